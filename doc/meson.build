# Preserve the source layout so that relative links work.
install_subdir('.', install_dir: get_option('datadir') / 'doc/meshd/doc', strip_directory: true,
  exclude_files: ['meson.build'])
install_data('../README.md', '../README.es.md', '../SECURITY.md', '../SPEC.md', '../CONTRIBUTING.md',
  '../CHANGELOG.md', install_dir: get_option('datadir') / 'doc/meshd')

install_man('meshctl.1', 'meshd.8', 'meshd-ingress.8', 'meshd.conf.5')
install_man('es/meshctl.1', 'es/meshd.8', 'es/meshd-ingress.8', 'es/meshd.conf.5', locale: 'es')
foreach directory : ['man8', 'es/man8']
  install_symlink('meshd-milter.8', pointing_to: 'meshd.8', install_dir: get_option('mandir') / directory)
endforeach
install_data('alerts.yml', 'grafana.json', install_dir: get_option('datadir') / 'meshd')
