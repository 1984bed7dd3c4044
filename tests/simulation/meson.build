# The deterministic simulator: many real cores in one process, under virtual time. See world.h.

# crypto.c stands in for these functions of libsodium.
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

simulator = executable('simulator',
  'alert_checker.c',
  'adversary.c',
  'byzantine.c',
  'campaign.c',
  'canaries.c',
  'checker.c',
  'crypto.c',
  'dns.c',
  'faults.c',
  'generator.c',
  'jobs.c',
  'mail.c',
  'main.c',
  'mta.c',
  'network.c',
  'node.c',
  'operators.c',
  'outcomes.c',
  'premises.c',
  'rules.c',
  'sabotage.c',
  'simulation.c',
  'status_checker.c',
  'world.c',
  '../../agent/log.c',
  dependencies: [store_dep, cc.find_library('m')],
  link_args: simulator_link_args)

fresh = find_program('with-fresh-seeds')
test('simulator-smoke', fresh, args: [simulator, '--seeds', '3', '--days', '0.1', '--partial'],
  suite: 'unit', timeout: 120)
test('simulator-sabotage', fresh, args: [simulator, '--sabotage', 'all'], suite: 'simulation', timeout: 600)
# It runs two seeds at a time.
test('simulator-seeds', fresh, args: [simulator, '--plan', files('seeds.txt')],
  suite: 'simulation', is_parallel: false, timeout: 1200)
