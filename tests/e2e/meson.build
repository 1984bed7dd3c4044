# A community with real servers, in namespaces of its own: meson test --suite lab. It needs root, and takes some minutes.
test('story', find_program('/usr/bin/python3'), args: ['-B', files('story_test.py'), meson.project_build_root()],
  depends: [meshd, meshctl], suite: 'lab', protocol: 'tap', timeout: 1800, priority: 10)
foreach group : ['friends', 'letters', 'filters', 'firewalls', 'servers', 'doctor', 'relays', 'zone', 'names'] # the slowest first
  test('cures-' + group, find_program('/usr/bin/python3'), args: ['-B', files('remedies_test.py'), meson.project_build_root(), group],
    depends: [meshd, meshctl], suite: 'lab', protocol: 'tap', timeout: 900, priority: 9)
endforeach
test('faults', find_program('/usr/bin/python3'), args: ['-B', files('faults.py'), meson.project_build_root(), '30'],
  depends: [meshd, meshctl], suite: 'lab', protocol: 'tap', timeout: 900, priority: 10)
test('story-exim', find_program('/usr/bin/python3'), args: ['-B', files('exim_test.py'), meson.project_build_root()],
  depends: [meshd, meshctl], suite: 'lab', protocol: 'tap', timeout: 600, priority: 9)
test('vpn', find_program('/usr/bin/python3'), args: ['-B', files('vpn_test.py'), meson.project_build_root()],
  depends: [meshd, meshctl], suite: 'lab', protocol: 'tap', timeout: 600, priority: 9)
test('each-cure', find_program('/usr/bin/python3'), args: ['-B', files('reader.py')], suite: 'unit')
