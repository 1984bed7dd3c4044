# A story with four real name servers, in namespaces of its own. It needs root, and takes some minutes.
crowd = executable('crowd', 'crowd.c', include_directories: root_inc, link_with: agent_lib, dependencies: agent_deps)
test('names', find_program('/usr/bin/python3'), args: ['-B', files('names_test.py'), meson.project_build_root()],
  depends: [meshd, meshctl, crowd], suite: 'servers', protocol: 'tap', timeout: 900, priority: 10)
