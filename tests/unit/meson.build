unit_env = {'CMOCKA_MESSAGE_OUTPUT': 'TAP', 'VECTORS_DIR': meson.project_source_root() / 'tests/vectors'}
# Optimising the tests themselves would take far longer than running them. _FORTIFY_SOURCE needs it.
unoptimised = ['-O0', '-U_FORTIFY_SOURCE']
people = static_library('people', 'cluster.c', 'fixtures.c', 'network.c', 'vectors.c',
  include_directories: root_inc, dependencies: store_dep)
foreach name : [
  'address',
  'admission',
  'alerts',
  'alloc',
  'announce',
  'assert',
  'beacon',
  'buffer',
  'canary',
  'card',
  'check_round',
  'claims',
  'job_codec',
  'config_error',
  'config_parse',
  'core_view',
  'data_codec',
  'delegation',
  'dialer',
  'dnssec_findings',
  'dnssec_monitor',
  'documents',
  'domain',
  'domain_auditor',
  'domain_findings',
  'ds_guard',
  'durability',
  'envelope',
  'error',
  'event_history',
  'event_limit',
  'eviction',
  'exchange',
  'exit',
  'file',
  'finding',
  'gossip',
  'home_findings',
  'ingress_monitor',
  'members',
  'kept_mail',
  'public_clients',
  'key',
  'lines',
  'message',
  'milter_session',
  'occupancy',
  'msgpack',
  'path_check',
  'static_mx',
  'peers',
  'pool_warnings',
  'process',
  'public_address',
  'quarantine_notice',
  'queue_query',
  'reachability',
  'reason',
  'record_json',
  'relay_filter',
  'relay_roster',
  'relay_selection',
  'relay_session',
  'restart',
  'rng',
  'schema',
  'session',
  'settings',
  'signed_doc',
  'sorted',
  'sorted_set',
  'subject',
  'sybil',
  'task',
  'token_bucket',
  'trial',
  'trust_graph',
  'unclaimed_domains',
  'vectors',
  'verdict',
  'way',
  'warnings',
  'zone_builder',
  'zone_publisher',
]
  test(name, executable(name + '_test', name + '_test.c', c_args: unoptimised, link_with: people,
    dependencies: [store_dep, cmocka]), suite: 'unit', protocol: 'tap', env: unit_env)
endforeach
executable('noise_main', 'noise_main.c', dependencies: proto_dep) # for test_noise.py
foreach name : [
  'accept_limit',
  'alert_message',
  'control',
  'control_answers',
  'log',
  'route_file',
  'smtp_reply',
  'state_restore',
  'xfr_response',
  'zone_rr',
  'zone_signer',
]
  test(name, executable(name + '_test', name + '_test.c', c_args: unoptimised,
    link_with: [people, agent_lib], dependencies: [agent_deps, cmocka]),
    suite: 'unit', protocol: 'tap', env: unit_env)
endforeach
test('validator', executable('validator_test', 'validator_test.c', link_with: agent_lib,
  link_args: ['-Wl,--wrap=blocking_connect,--wrap=blocking_send',
    '-Wl,--wrap=ub_ctx_set_fwd,--wrap=ub_ctx_set_option'],
  dependencies: [agent_deps, cmocka]), suite: 'unit', protocol: 'tap', env: unit_env)
foreach name, wrapped : {'transport': [], 'xfr_server': ['-Wl,--wrap=sockaddr_of,--wrap=job_pool_start']}
  test(name, executable(name + '_test', name + '_test.c', 'loop.c', link_with: agent_lib, link_args: wrapped,
    dependencies: [agent_deps, cmocka]), suite: 'unit', protocol: 'tap', env: unit_env)
endforeach

# These play the surroundings of one module of the agent. Their stand-ins ignore most arguments.
surroundings = static_library('surroundings', 'loop.c', 'scratch.c', dependencies: agent_deps)
foreach name : [
  'control_server',
  'effects',
  'host_monitor',
  'path_watch',
  'records',
  'sd_notify',
  'socket_table',
  'upstream',
]
  test(name, executable(name + '_test', name + '_test.c', c_args: [unoptimised, '-Wno-unused-parameter'],
    link_with: [surroundings, ingress_lib, agent_lib], dependencies: [agent_deps, cmocka]),
    suite: 'unit', protocol: 'tap', env: unit_env)
endforeach

# The tests of proto/relay/ and proto/mta/ share a rig around one core.
relay_rig = static_library('relay_rig', 'relay_rig.c', dependencies: [store_dep, cmocka])
foreach name : [
  'absence_notice',
  'home_monitor',
  'local_recipients',
  'mta_monitor',
  'mx_monitor',
  'open_relay',
  'identity',
  'outbound_policy',
  'own_route',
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
  program = executable(name + '_test', name + '_test.c', c_args: unoptimised,
    link_with: [relay_rig, people], dependencies: [store_dep, cmocka])
  test(name, program, suite: 'unit', protocol: 'tap', env: unit_env)
endforeach
