# Hostile members for test_members.py.
executable('meshd-liar', 'liar.c', '../../agent/main.c',
  include_directories: root_inc, link_with: agent_lib, dependencies: agent_deps,
  link_args: ['-Wl,--wrap=card_decode', '-Wl,--wrap=card_sign', '-Wl,--wrap=beacon_sign'])
executable('hostile-peer', 'hostile_peer.c',
  include_directories: root_inc, link_with: agent_lib, dependencies: agent_deps)
