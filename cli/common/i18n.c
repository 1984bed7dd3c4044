/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/common/i18n.h"

#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/common/net_option.h"

#define TEXT_DOMAIN "meshd"

/*
 * gettext ignores LANGUAGE while the locale is named "C" and, since glibc 2.39, "C.UTF-8" (glibc bug 16621).
 * That is often the only locale there is. A name that starts with a slash is a path relative to the locale
 * directory (glibc manual, "Locale Names"), so this loads the same locale under a name that gettext accepts.
 * cli/scripts/lib.d/messages.sh does the same.
 */
#define FALLBACK_LOCALE "/C.UTF-8"

static char selected_language[sizeof "en"] = "en";

/* Returns the message locale from the environment, whether or not it is installed. */
static const char *requested_locale(void)
{
	static const char *const variables[] = {"LC_ALL", "LC_MESSAGES", "LANG"};

	for (size_t i = 0; i < sizeof variables / sizeof *variables; i++) {
		const char *value = getenv(variables[i]);

		if (value != NULL && value[0] != '\0')
			return value;
	}
	return "C";
}

void i18n_init(const char *language)
{
	const char *name = language != NULL && language[0] != '\0' ? language : requested_locale();
	size_t letters = strspn(name, "abcdefghijklmnopqrstuvwxyz");

	snprintf(selected_language, sizeof selected_language, "%.2s", letters == 2 ? name : "en");
	setenv("LANGUAGE", selected_language, 1);

	/* Switching to "C" and back makes gettext forget the translations that it has cached. */
	setlocale(LC_MESSAGES, "C");
	/* musl ignores LANGUAGE but accepts any locale name. glibc rejects a two-letter name. */
	if (setlocale(LC_MESSAGES, selected_language) == NULL &&
	        setlocale(LC_MESSAGES, FALLBACK_LOCALE) == NULL)
		setlocale(LC_MESSAGES, "");
	setlocale(LC_CTYPE, "C.UTF-8");

	bindtextdomain(TEXT_DOMAIN, i18n_directory());
	bind_textdomain_codeset(TEXT_DOMAIN, "UTF-8");
	textdomain(TEXT_DOMAIN);
}

const char *i18n_language(void)
{
	return selected_language;
}

const char *i18n_directory(void)
{
	static char directory[PATH_MAX];
	const char *share = getenv("MESHD_SHARE");

	if (share == NULL)
		return MESHD_LOCALEDIR;
	snprintf(directory, sizeof directory, "%s/locale", share);
	return directory;
}

const char *translate(const char *message)
{
	return message[0] != '\0' ? net_option_add(gettext(message)) : message;
}

const char *translate_plural(const char *singular, const char *plural, unsigned long count)
{
	return net_option_add(dngettext(TEXT_DOMAIN, singular, plural, count));
}
