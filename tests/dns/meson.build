# Writes the state DB of a member of a large community, for test_secondaries.py.
executable('large-community', 'large_community.c', dependencies: store_dep)
