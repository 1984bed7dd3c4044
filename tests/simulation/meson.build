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
  'simulation.c',
  'world.c',
  '../../agent/log.c',
  dependencies: [codec_dep, cc.find_library('m')],
  link_args: simulator_link_args)

test('simulator-smoke', simulator, args: ['--seeds', '3', '--days', '0.1'], suite: 'unit', timeout: 120)

# Each campaign runs two seeds at a time. They are short, to fit into dev/check; dev/simulate runs more.
foreach name, args : {
  'long': ['--first-seed', '1', '--seeds', '8', '--days', '1'],
  'short': ['--first-seed', '101', '--seeds', '28', '--days', '0.25'],
  'byzantine': ['--first-seed', '301', '--seeds', '28', '--days', '0.25', '--byzantine'],
  'lost-address': ['--first-seed', '1000', '--seeds', '4', '--days', '0.5', '--only', 'lose-address-unseen'],
}
  test('simulator-' + name, simulator, args: args, suite: 'simulation', is_parallel: false, timeout: 600)
endforeach
