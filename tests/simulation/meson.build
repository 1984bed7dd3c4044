# The judge: many cores under virtual time, seen from outside. dev/simulate builds and calls it.
judge_args = []
foreach name : ['generichash', 'sign_detached', 'sign_verify_detached', 'scalarmult', 'scalarmult_base',
    'aead_chacha20poly1305_ietf_encrypt', 'aead_chacha20poly1305_ietf_decrypt']
  judge_args += '-Wl,--wrap=crypto_' + name
endforeach
judge_exe = executable('simulator',
  'operators.c',
  'crypto.c',
  'dns.c',
  'faults.c',
  'checker.c',
  'messages.c',
  'byzantine.c',
  'main.c',
  'mta.c',
  'world.c',
  dependencies: [codec_dep, cc.find_library('m')],
  link_args: judge_args)
test('short-seeds', judge_exe, args: ['--seeds', '6', '--days', '0.25'], suite: 'unit')
test('long-seeds', judge_exe, args: ['--seeds', '40', '--days', '1'], suite: 'worlds', timeout: 600)
test('more-worlds', judge_exe, args: ['--seeds', '200', '--first-seed', '41', '--days', '0.25'], suite: 'worlds', timeout: 600)
