# meshd: one event loop around the core. Work that may block runs as a job, in a child process.
ldns = dependency('ldns')
# Its pkg-config file on Debian asks for headers of libraries that only static linking needs.
unbound = meson.get_compiler('c').find_library('unbound', has_headers: 'unbound.h')
openssl = [dependency('libssl'), dependency('libcrypto')]

# The line formats of jobs need only the core, so tests link them without the rest.
codec_lib = static_library('codec', 'jobs/codec.c', 'jobs/codec_audit.c', 'jobs/codec_dnssec.c',
  'jobs/fields.c',
  dependencies: store_dep)
codec_dep = declare_dependency(link_with: codec_lib, dependencies: store_dep)

agent_deps = [store_dep, codec_dep, libuv, ldns, unbound, openssl, jansson]
agent_lib = static_library('agent',
  'agent.c',
  'control/commands.c',
  'control/json.c',
  'control/json_dnssec.c',
  'control/server.c',
  'daemon.c',
  'effects.c',
  'host_monitor.c',
  'jobs/alert_mail.c',
  'jobs/alert_message.c',
  'jobs/blocking_io.c',
  'jobs/canary_message.c',
  'jobs/dns_client.c',
  'jobs/dns_dane.c',
  'jobs/dns_delegation.c',
  'jobs/dns_host.c',
  'jobs/dns_iterator.c',
  'jobs/dns_mx.c',
  'jobs/dns_pool_dnssec.c',
  'jobs/dns_rrsig.c',
  'jobs/dns_sign.c',
  'jobs/dns_validator.c',
  'jobs/domain_audit.c',
  'jobs/ingress_files.c',
  'jobs/mta_driver.c',
  'jobs/mx_host_probe.c',
  'jobs/parallel.c',
  'jobs/pool.c',
  'jobs/script_tools.c',
  'jobs/smtp_client.c',
  'jobs/smtp_probe.c',
  'jobs/worker.c',
  'log.c',
  'net/accept_limit.c',
  'net/path_watch.c',
  'net/sockaddr.c',
  'net/socket_table.c',
  'net/tls.c',
  'net/transport.c',
  'net/xfr_response.c',
  'net/xfr_server.c',
  'net/zone_rr.c',
  'net/zone_signer.c',
  'network_monitor.c',
  'sd_notify.c',
  'state_restore.c',
  include_directories: root_inc,
  c_args: '-DMESHD_SHARE="@0@"'.format(get_option('prefix') / get_option('datadir') / 'meshd'),
  dependencies: agent_deps)
meshd = executable('meshd', 'main.c', include_directories: root_inc, link_with: agent_lib,
  dependencies: agent_deps, install: true, install_dir: get_option('sbindir'))

# The ingress: a process of its own, without meshd's key or state.
meshd_ingress = executable('meshd-ingress',
  'ingress/confine.c',
  'ingress/connection.c',
  'ingress/main.c',
  'ingress/proxy_check.c',
  'ingress/recipient_probe.c',
  'ingress/records.c',
  'ingress/release.c',
  'ingress/server_monitor.c',
  'ingress/stream.c',
  'ingress/transparent.c',
  'ingress/upstream.c',
  link_with: agent_lib, dependencies: [agent_deps, dependency('libseccomp')],
  install: true, install_dir: get_option('sbindir'))

# systemd searches /usr and /usr/local for these files. Without systemd they are unused.
foreach unit : ['meshd@.service', 'meshd-ingress@.service', 'meshd-vpn@.service', 'meshd-web@.service',
    'meshd-certificate@.service', 'meshd-certificate@.timer']
  configure_file(input: 'systemd' / unit + '.in', output: unit,
    configuration: {
      'bindir': get_option('prefix') / get_option('bindir'),
      'sbindir': get_option('prefix') / get_option('sbindir'),
      'datadir': get_option('prefix') / get_option('datadir'),
    },
    install: true, install_dir: get_option('prefix') / 'lib/systemd/system')
endforeach
install_data('systemd/meshd.sysusers', rename: 'meshd.conf',
  install_dir: get_option('prefix') / 'lib/sysusers.d')

# One driver script for each MTA.
install_subdir('drivers', install_dir: get_option('datadir') / 'meshd', strip_directory: true)
