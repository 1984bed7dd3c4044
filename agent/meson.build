# meshd: one event loop around the core. Work that may block runs as a job, in a child process.
ldns = dependency('ldns')
# Avoid pkg-config: Debian's file requires development packages that only static linking needs.
unbound = meson.get_compiler('c').find_library('unbound', has_headers: 'unbound.h')
openssl = [dependency('libssl'), dependency('libcrypto')]

agent_deps = [store_dep, libuv, ldns, unbound, openssl, jansson]
agent_lib = static_library('agent',
  'agent.c',
  'control/commands.c',
  'control/json.c',
  'control/json_dns.c',
  'control/json_dnssec.c',
  'control/json_exit.c',
  'control/json_fields.c',
  'control/json_outage.c',
  'control/json_outbound.c',
  'control/json_friend_removal.c',
  'control/server.c',
  'daemon.c',
  'debug_log.c',
  'deferred_socket.c',
  'effects.c',
  'guard/guard.c',
  'guard/steering.c',
  'host_monitor.c',
  'idn_filter.c',
  'jobs/blocking_io.c',
  'jobs/dns/client.c',
  'jobs/dns/dane.c',
  'jobs/dns/delegation.c',
  'jobs/dns/exit_names.c',
  'jobs/dns/helo_lookup.c',
  'jobs/dns/host.c',
  'jobs/dns/iterator.c',
  'jobs/dns/mx.c',
  'jobs/dns/mx_here.c',
  'jobs/dns/pool_dnssec.c',
  'jobs/dns/reverse.c',
  'jobs/dns/rrsig.c',
  'jobs/dns/sign.c',
  'jobs/dns/spf.c',
  'jobs/dns/spf_evaluation.c',
  'jobs/dns/spf_queries.c',
  'jobs/dns/spf_record.c',
  'jobs/dns/update.c',
  'jobs/dns/validator.c',
  'jobs/domain_audit.c',
  'jobs/ingress_files.c',
  'jobs/mta_driver.c',
  'jobs/parallel.c',
  'jobs/recipients.c',
  'jobs/runner.c',
  'jobs/script_tools.c',
  'jobs/smtp/alert_mail.c',
  'jobs/smtp/alert_message.c',
  'jobs/smtp/alert_transfer.c',
  'jobs/smtp/canary_message.c',
  'jobs/smtp/certificate.c',
  'jobs/smtp/client.c',
  'jobs/smtp/exit_port.c',
  'jobs/smtp/exit_probe.c',
  'jobs/smtp/mx_host_probe.c',
  'jobs/smtp/probes.c',
  'jobs/table_files.c',
  'jobs/tls_audit.c',
  'jobs/worker.c',
  'log.c',
  'milter/route_file.c',
  'milter/workers.c',
  'net/accept_limit.c',
  'net/dns_message.c',
  'net/path_watch.c',
  'net/sockaddr.c',
  'net/socket_table.c',
  'net/tls.c',
  'net/transport.c',
  'net/xfr_response.c',
  'net/xfr_server.c',
  'net/zone_rr.c',
  'net/zone_signer.c',
  'policy_server.c',
  'sd_notify.c',
  'state_restore.c',
  include_directories: root_inc,
  c_args: [
    '-DDNS_ROOT_HINTS_PATH="@0@"'.format(paths['root_hints']),
    '-DDNS_ROOT_KEY_PATH="@0@"'.format(paths['root_key']),
  ],
  dependencies: agent_deps)
meshd = executable('meshd', 'main.c', include_directories: root_inc, link_with: agent_lib,
  dependencies: agent_deps, install: true, install_dir: get_option('sbindir'))

# The ingress is a separate process with no access to meshd's key or state.
ingress_lib = static_library('ingress',
  'ingress/confine.c',
  'ingress/connection.c',
  'ingress/listen.c',
  'ingress/outbound/exit_link.c',
  'ingress/outbound/smarthost.c',
  'ingress/outbound/smarthost_client.c',
  'ingress/records.c',
  'ingress/release.c',
  'ingress/rescue.c',
  'ingress/stream.c',
  'ingress/transaction.c',
  'ingress/upstream/domain_scan.c',
  'ingress/upstream/nat_check.c',
  'ingress/upstream/proxy_check.c',
  'ingress/upstream/open_relay_check.c',
  'ingress/upstream/resumption.c',
  'ingress/upstream/server_monitor.c',
  'ingress/upstream/server_check.c',
  'ingress/upstream/transparent.c',
  'ingress/upstream/upstream.c',
  'ingress/upstream/address_finder.c',
  dependencies: [agent_deps, dependency('libseccomp')])
meshd_ingress = executable('meshd-ingress', 'ingress/main.c', link_with: [ingress_lib, agent_lib],
  dependencies: agent_deps, install: true, install_dir: get_option('sbindir'))

# The relay runs one milter process per session, so link only what it needs. Use -z now, because lazy binding
# would spill registers that may hold mail onto a freshly wiped stack.
meshd_milter = executable('meshd-milter', 'milter/home_link.c', 'milter/launch.c', 'milter/main.c',
  'milter/serve.c', 'milter/tls_client.c',
  c_args: '-DPOSTFIX_CONFIG_DIR="@0@"'.format(paths['postfix_config_dir']),
  link_with: agent_lib, link_args: '-Wl,-z,now', dependencies: agent_deps,
  install: true, install_dir: get_option('sbindir'))

# systemd searches /usr and /usr/local for these files. Without systemd they are unused.
foreach unit : ['meshd@.service', 'meshd-ingress@.service', 'meshd-vpn@.service', 'meshd-web@.service',
    'meshd-certificate@.service', 'meshd-certificate@.timer', 'meshd-relay@.service',
    'meshd-relay-config@.service', 'meshd-relay-config@.timer', 'meshd-relay-guard@.service']
  configure_file(input: 'systemd' / unit + '.in', output: unit, configuration: paths,
    install: true, install_dir: get_option('prefix') / 'lib/systemd/system')
endforeach
install_data('systemd/journald-relay.conf', rename: '10-memory.conf',
  install_dir: get_option('prefix') / 'lib/systemd/journald@meshd-relay.conf.d')
install_data('systemd/meshd.sysusers', rename: 'meshd.conf',
  install_dir: get_option('prefix') / 'lib/sysusers.d')

# One driver script for each MTA.
install_subdir('drivers', install_dir: get_option('datadir') / 'meshd', strip_directory: true)
