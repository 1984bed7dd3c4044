install_man('meshctl.1', 'meshd.8', 'meshd-ingress.8', 'meshd.conf.5')
install_man('es/meshctl.1', 'es/meshd.8', 'es/meshd-ingress.8', 'es/meshd.conf.5', locale: 'es')
install_data('alerts.yml', install_dir: get_option('datadir') / 'doc/meshd')
