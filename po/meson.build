# Message catalogs for meshctl and its scripts. dev/translations extracts the messages.
catalogs = import('i18n').gettext('meshd')[0]
