# Files on disk, shared by the programs: configuration, key and the LMDB cache.
libuv = dependency('libuv')
lmdb = cc.find_library('lmdb')
store_lib = static_library('store',
  'config.c',
  'config_error.c',
  'config_files.c',
  'config_parse.c',
  'config_parser.c',
  'config_settings.c',
  'current_address.c',
  'file.c',
  'identity.c',
  'ingress_relays.c',
  'ingress_status.c',
  'json_file.c',
  'lines.c',
  'local_addresses.c',
  'message_log.c',
  'paths.c',
  'process.c',
  'quarantine.c',
  'subject.c',
  'spelling.c',
  'state_db.c',
  'vpn_config.c',
  dependencies: [proto_dep, libuv, lmdb, jansson])
store_dep = declare_dependency(link_with: store_lib, dependencies: [proto_dep, libuv, lmdb, jansson])
