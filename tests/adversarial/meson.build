# Hostile friends, strangers, and user meshd who wants to be root: meson test --suite hostile. They need root.
liar = executable('meshd-liar', 'liar.c', '../../agent/main.c', include_directories: root_inc, link_with: agent_lib, dependencies: agent_deps,
  link_args: ['-Wl,--wrap=card_decode', '-Wl,--wrap=card_sign', '-Wl,--wrap=beacon_sign'])
hostile_crowd = executable('meshd-crowd', 'crowd.c', include_directories: root_inc, link_with: agent_lib, dependencies: agent_deps)
hostile_python = find_program('/usr/bin/python3')
test('friends', hostile_python, args: ['-B', files('friends_test.py'), meson.project_build_root(), liar, hostile_crowd], depends: [meshd, meshctl],
  protocol: 'tap', suite: 'hostile', timeout: 1200, priority: 10)
test('meshd', hostile_python, args: ['-B', files('meshd_test.py'), share_dir, meshd, meshctl],
  protocol: 'tap', suite: 'hostile', timeout: 300)
