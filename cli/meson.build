# meshctl edits the configuration itself, and queries meshd for all state. Tests link the library.
cli_deps = [store_dep, jansson, dependency('libcrypto'), dependency('libmicrohttpd', version: '>=0.9.73')]

# The bytes of the style sheet, as the initializer of a C array.
page_style = custom_target('page_style', input: 'web/page.css', output: 'page.css.inc', capture: true,
  command: ['sh', '-ec', 'od -An -v -tu1 "$0" | sed "s/[0-9][0-9]*/&,/g"', '@INPUT@'])

cli_lib = static_library('cli',
  'autodetect.c',
  'cli.c',
  'command_table.c',
  'commands/absence_notice.c',
  'commands/backup.c',
  'commands/block.c',
  'commands/complete.c',
  'commands/config.c',
  'commands/dnssec.c',
  'commands/domains.c',
  'commands/friends.c',
  'commands/init.c',
  'commands/lifecycle.c',
  'commands/quarantine.c',
  'commands/query.c',
  'commands/queue.c',
  'commands/serve.c',
  'commands/setup.c',
  'commands/status.c',
  'commands/vpn_monitor.c',
  'commands/trace.c',
  'config_edit.c',
  'control_client.c',
  'help.c',
  'i18n.c',
  'keyline.c',
  'output.c',
  'paste.c',
  'public_address.c',
  'queue_client.c',
  'render/age.c',
  'render/config_error.c',
  'render/diagnosis_messages.c',
  'render/dnssec.c',
  'render/failure_text.c',
  'render/finding_text.c',
  'render/lists.c',
  'render/messages.c',
  'render/outbound.c',
  'render/relay_lines.c',
  'render/status.c',
  'render/text.c',
  'render/trace.c',
  'render/warning_messages.c',
  'render/why.c',
  'script.c',
  'since.c',
  'tls_key.c',
  'vpn.c',
  'web/html.c',
  'web/http_server.c',
  'web/metrics.c',
  'web/page.c',
  'web/page_relays.c',
  'web/tone.c',
  page_style,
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
install_data('completion.zsh', rename: '_meshctl',
  install_dir: get_option('datadir') / 'zsh/vendor-completions')

# The scripts that root runs.
install_subdir('scripts', install_dir: get_option('datadir') / 'meshd', strip_directory: true)
