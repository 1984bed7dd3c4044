# The deterministic simulator: many real cores in one process, under virtual time. See world.h.

# crypto.c stubs out these libsodium functions.
simulator_link_args = []
foreach name : [
  'aead_chacha20poly1305_ietf_decrypt',
  'aead_chacha20poly1305_ietf_encrypt',
  'generichash',
  'scalarmult',
  'scalarmult_base',
  'sign_detached',
  'sign_verify_detached',
]
  simulator_link_args += '-Wl,--wrap=crypto_' + name
endforeach

world_lib = static_library('world',
  'addresses.c',
  'adversary.c',
  'alert_checker.c',
  'byzantine.c',
  'campaign.c',
  'canaries.c',
  'checker.c',
  'commands.c',
  'dead_relay.c',
  'dns.c',
  'faults.c',
  'generator.c',
  'jobs.c',
  'mail.c',
  'mta.c',
  'network.c',
  'node.c',
  'operators.c',
  'outcomes.c',
  'friend_removal_checker.c',
  'friend_removals.c',
  'preconditions.c',
  'rules.c',
  'sabotage.c',
  'secondary.c',
  'siege.c',
  'simulation.c',
  'static_mx.c',
  'status_checker.c',
  'world.c',
  '../../agent/log.c',
  dependencies: store_dep)
world_dep = declare_dependency(link_with: world_lib, dependencies: [store_dep, cc.find_library('m')])
simulator = executable('simulator', 'main.c', 'crypto.c',
  dependencies: world_dep, link_args: simulator_link_args)

test('simulator-commands',
  executable('command_coverage', 'command_coverage.c', dependencies: [world_dep, cli_dep, cmocka]),
  suite: 'unit', protocol: 'tap', env: unit_env)
test('simulator-fault-pairs',
  executable('fault_pairs', 'fault_pairs.c', 'crypto.c', link_with: people,
    dependencies: [store_dep, cmocka], link_args: simulator_link_args),
  suite: 'simulation', protocol: 'tap', env: unit_env, timeout: 600)

fresh = find_program('with-fresh-seeds')
test('simulator-smoke', fresh, args: [simulator, '--seeds', '3', '--days', '0.1', '--partial'],
  suite: 'unit', timeout: 120)
test('simulator-short', fresh, args: [simulator, '--seeds', '4', '--days', '0.25', '--partial'],
  suite: 'simulation', timeout: 300)
test('simulator-sabotage', fresh, args: [simulator, '--sabotage', 'all'],
  suite: ['simulation', 'long'], timeout: 600)
# This test runs two seeds at a time.
test('simulator-seeds', fresh, args: [simulator, '--plan', files('seeds.txt')],
  suite: ['simulation', 'long'], is_parallel: false, timeout: 1200)
