# meshctl: thin. It edits root's files itself, and asks meshd for the rest.
meshctl = executable('meshctl',
  'autodetect.c',
  'cli.c',
  'commands/domains.c',
  'commands/friends.c',
  'commands/init.c',
  'commands/lifecycle.c',
  'commands/query.c',
  'config_edit.c',
  'control_client.c',
  'i18n.c',
  'identity.c',
  'main.c',
  'script.c',
  'tinc.c',
  include_directories: root_inc,
  c_args: [
    '-DMESHD_SHARE="@0@"'.format(get_option('prefix') / get_option('datadir') / 'meshd'),
    '-DMESHD_LOCALEDIR="@0@"'.format(get_option('prefix') / get_option('localedir')),
  ],
  dependencies: store_dep, install: true)
install_data('completion.bash', rename: 'meshctl', install_dir: get_option('datadir') / 'bash-completion/completions')

# The scripts that root runs.
install_subdir('scripts', install_dir: get_option('datadir') / 'meshd', strip_directory: true)
