# Mail servers' scripts with the real servers, in namespaces of their own. They need root, and skip without.
mail_python = find_program('/usr/bin/python3')
foreach part : ['tables', 'relay', 'home']
  test('postfix-' + part, mail_python, args: ['-B', files('postfix_test.py'), share_dir, meshd, part],
    protocol: 'tap', suite: 'servers', timeout: 180)
  test('exim-' + part, mail_python, args: ['-B', files('exim_test.py'), share_dir, meshd,
    meson.project_source_root() / 'build/beside', part], protocol: 'tap', suite: 'servers', timeout: 400)
endforeach
test('opensmtpd-home', mail_python, args: ['-B', files('opensmtpd_test.py'), share_dir, meshd,
  meson.project_source_root() / 'build/beside'], protocol: 'tap', suite: 'servers', timeout: 120)
test('odd-servers', mail_python, args: ['-B', files('odd_test.py'), share_dir, meshd,
  meson.project_source_root() / 'build/beside'], protocol: 'tap', suite: 'servers', timeout: 300)
