people = static_library('people', 'cluster.c', 'fixtures.c', 'network.c',
  include_directories: root_inc, dependencies: codec_dep)
foreach name : [
  'address',
  'address_audit',
  'alerts',
  'alloc',
  'announce',
  'assert',
  'beacon',
  'buffer',
  'card',
  'codec',
  'config_error',
  'config_parse',
  'core_view',
  'delegation',
  'dialer',
  'documents',
  'domain',
  'error',
  'event_limit',
  'file',
  'gossip',
  'members',
  'key',
  'lines',
  'message',
  'msgpack',
  'path_check',
  'peers',
  'process',
  'reachability',
  'reason',
  'relay_filter',
  'relay_selection',
  'restart',
  'rng',
  'schema',
  'session',
  'settings',
  'signed_doc',
  'sorted',
  'sorted_set',
  'sybil',
  'trust_graph',
  'warnings',
  'zone_builder',
  'zone_publisher',
]
  test(name, executable(name + '_test', name + '_test.c', include_directories: root_inc, link_with: people,
    dependencies: [store_dep, cmocka]), suite: 'unit', protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'])
endforeach
executable('noise_main', 'noise_main.c', dependencies: proto_dep) # for test_noise.py
foreach name : [
  'accept_limit',
  'alert_message',
  'control',
  'log',
  'smtp_reply',
  'state_restore',
  'xfr_response',
  'zone_rr',
]
  test(name, executable(name + '_test', name + '_test.c', include_directories: root_inc,
    link_with: [people, agent_lib], dependencies: [agent_deps, cmocka]),
    suite: 'unit', protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'])
endforeach

# The tests of proto/relay/ and proto/mta/ share a rig, which takes the place of peer_send().
relay_rig = static_library('relay_rig', 'relay_rig.c', dependencies: [codec_dep, cmocka])
foreach name : [
  'home_monitor',
  'local_recipients',
  'mta_monitor',
  'mx_monitor',
  'outbound_policy',
  'queue_flush',
  'queue_monitor',
  'recipient_maps',
  'relay_reporter',
  'relay_status',
  'route_maps',
  'route_owner',
  'route_policy',
  'routes',
]
  program = executable(name + '_test', name + '_test.c', link_with: [relay_rig, people],
    link_args: '-Wl,--wrap=peer_send', dependencies: [codec_dep, cmocka])
  test(name, program, suite: 'unit', protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'])
endforeach
