/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Translates meshctl's messages with gettext. The catalogs are in po/; dev/translations updates them.
 *
 * Many servers have LANG set (by ssh, or in /etc/default/locale) to a locale that was never generated. Plain
 * gettext then falls back to English; this module makes it translate anyway. Output is always UTF-8.
 */
#pragma once

#include <libintl.h>

/* Translates a string literal. */
#define _(message) translate(message)

/* Override ngettext() so that commands in plural messages also get --net (net_option.h). */
#undef ngettext
#define ngettext(singular, plural, count) translate_plural(singular, plural, count)

/* Marks a string literal in a static table for extraction. Pass it to translate() when it is shown. */
#define N_(message) message

/*
 * Selects the language of all later messages: `language` (an ISO 639-1 code such as "es"), or, if that is
 * NULL or empty, the language of LC_ALL, LC_MESSAGES or LANG. May be called again. Sets LANGUAGE in the
 * environment.
 */
void i18n_init(const char *language);

/* Returns the selected language as an ISO 639-1 code; "en" in the C locale. */
const char *i18n_language(void);

/* Returns the directory of the catalogs: $MESHD_SHARE/locale if that is set, else the installed one. */
const char *i18n_directory(void);

/*
 * Like gettext(), but maps "" to "" instead of the catalog header. Also adds --net to any meshctl commands in
 * the message, if needed (net_option.h).
 */
const char *translate(const char *message) __attribute__((format_arg(1)));

/* Like translate(), but picks the plural form for `count`. */
const char *translate_plural(const char *singular, const char *plural, unsigned long count)
        __attribute__((format_arg(1), format_arg(2)));
