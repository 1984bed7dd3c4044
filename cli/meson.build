# meshctl edits the configuration itself, and queries meshd for all state. Tests link the library.
cli_deps = [store_dep, jansson, dependency('libcrypto')]
cli_lib = static_library('cli',
  'autodetect.c',
  'cli.c',
  'command_table.c',
  'commands/backup.c',
  'commands/block.c',
  'commands/config.c',
  'commands/domains.c',
  'commands/friends.c',
  'commands/init.c',
  'commands/lifecycle.c',
  'commands/quarantine.c',
  'commands/query.c',
  'commands/queue.c',
  'commands/setup.c',
  'commands/status.c',
  'commands/vpn_monitor.c',
  'config_edit.c',
  'control_client.c',
  'help.c',
  'i18n.c',
  'keyline.c',
  'output.c',
  'public_address.c',
  'render/age.c',
  'render/config_error.c',
  'render/failure_text.c',
  'render/finding_text.c',
  'render/lists.c',
  'render/messages.c',
  'render/metrics.c',
  'render/outbound.c',
  'render/page.c',
  'render/status.c',
  'render/text.c',
  'render/why.c',
  'script.c',
  'tls_key.c',
  'vpn.c',
  include_directories: root_inc,
  c_args: [
    '-DMESHD_SHARE="@0@"'.format(get_option('prefix') / get_option('datadir') / 'meshd'),
    '-DMESHD_LOCALEDIR="@0@"'.format(get_option('prefix') / get_option('localedir')),
  ],
  dependencies: cli_deps)
cli_dep = declare_dependency(link_with: cli_lib, dependencies: cli_deps)
meshctl = executable('meshctl', 'main.c', dependencies: cli_dep, install: true)
install_data('completion.bash', rename: 'meshctl',
  install_dir: get_option('datadir') / 'bash-completion/completions')

# The scripts that root runs.
install_subdir('scripts', install_dir: get_option('datadir') / 'meshd', strip_directory: true)
