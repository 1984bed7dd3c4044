/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Configuration error codes and messages.
 *
 * The messages live here instead of cli/ because both meshctl and meshd print them. meshctl translates them
 * with gettext(); meshd sets no locale and logs them in English.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/types/key.h"
#include "store/os/paths.h"

enum config_file { FILE_CONF, FILE_FRIENDS, FILE_DOMAINS, FILE_BLOCKED, CONFIG_FILE_COUNT };

/* "meshd.conf", "friends", "domains", "blocked". */
extern const char *const config_file_names[CONFIG_FILE_COUNT];

/* Each comment lists the fields of struct config_error that the code sets. */
enum config_error_code {
	CONFIG_OK,

	CONFIG_FILE_MISSING,
	CONFIG_UNREADABLE,  /* detail: errno */
	CONFIG_PUNCTUATION, /* subject: the character */
	CONFIG_INVISIBLE_CHARACTER,
	CONFIG_UTF16,

	CONFIG_UNKNOWN_SETTING,    /* subject: the setting */
	CONFIG_MISSPELLED_SETTING, /* subject: the setting; other: the suggested spelling */
	CONFIG_NO_VALUE,           /* subject: the setting */
	CONFIG_TOO_MANY_VALUES,    /* subject: the setting; detail: the maximum */
	CONFIG_ONE_PER_LINE,       /* subject: the setting */
	CONFIG_DUPLICATE,          /* subject: the repeated setting or value */
	CONFIG_BAD_CHOICE,         /* subject: the setting; other: its valid values */
	CONFIG_BAD_PORT,           /* subject: the bad value */
	CONFIG_BAD_ADDRESS,        /* subject: the bad value */
	CONFIG_UNUSABLE_ADDRESS,   /* subject: the address */
	CONFIG_BAD_NETWORK,        /* subject: the bad value */
	CONFIG_BAD_MAIL_ADDRESS,   /* subject: the bad value */
	CONFIG_BAD_PIN,            /* subject: the bad value */
	CONFIG_BAD_DATE,           /* subject: the bad value */
	CONFIG_BAD_DOMAIN,         /* subject: the bad value; detail: enum domain_error */
	CONFIG_BAD_NAME,           /* subject: the bad value; detail: enum member_name_error */
	CONFIG_BAD_KEY,            /* detail: enum key_error */
	CONFIG_BAD_LIMIT,          /* subject: the setting; detail: the maximum */
	CONFIG_BAD_QUOTA,
	CONFIG_BAD_LIFETIME,
	CONFIG_BAD_HOME,
	CONFIG_BAD_CERTIFICATE,
	CONFIG_BAD_QUARANTINE,
	CONFIG_BAD_PUBLIC_ADDRESS, /* subject: the bad value */
	CONFIG_MIXED_PUBLIC_ADDRESS,
	CONFIG_BAD_COMMAND,
	CONFIG_SECOND_PUBLIC_ADDRESS, /* subject: "IPv4" or "IPv6" */
	CONFIG_TOO_MANY_POOLS,

	CONFIG_BAD_FRIEND_LINE,
	CONFIG_BAD_DOMAIN_LINE,
	CONFIG_BAD_BLOCKED_LINE,
	CONFIG_OWN_ADDRESS,       /* subject: the friend's name */
	CONFIG_SAME_NAME_OR_KEY,  /* subject and other: the two friends' names */
	CONFIG_SAME_ADDRESS,      /* subject and other: the two friends' names */
	CONFIG_UNKNOWN_FRIEND,    /* subject: the unknown name */
	CONFIG_FRIEND_IS_BLOCKED, /* subject: the friend's name */
	CONFIG_TOO_MANY_FRIENDS,  /* detail: the maximum */
	CONFIG_TOO_MANY_DOMAINS,  /* detail: the maximum, in KiB */
	CONFIG_TOO_MANY_EXITS,    /* detail: the maximum on a relay */

	CONFIG_NO_NAME,
	CONFIG_NO_VPN_ADDRESS,
	CONFIG_NO_POOL,
	CONFIG_NO_PUBLIC_ADDRESS, /* subject: the setting that requires a public address */
	CONFIG_DYNAMIC_PUBLISHER,
	CONFIG_PUBLISHER_NOT_RELAY,
	CONFIG_ADDRESS_NOT_PUBLIC,    /* subject: the address */
	CONFIG_POOL_IS_CLAIMED,       /* subject: the domain */
	CONFIG_ALERT_TO_LOCAL_DOMAIN, /* subject: the domain */
	CONFIG_HOME_IS_RELAY,         /* detail: the port */
	CONFIG_PORT_CONFLICT,

	CONFIG_ERROR_COUNT
};

enum { CONFIG_ARGUMENT_SIZE = 256 };

struct config_error {
	enum config_error_code code; /* CONFIG_OK if there is no error */
	enum config_file file;
	unsigned line;                      /* 1-based; 0 if the error is not on a specific line */
	char subject[CONFIG_ARGUMENT_SIZE]; /* raw input; may be truncated or invalid UTF-8 */
	char other[CONFIG_ARGUMENT_SIZE];
	int detail;
};

/* A string returned by value. `function(...).text` lives until the end of the full expression. */
struct config_message {
	char text[2048];
};

/* Returns the name of a code in JSON, such as "bad_port". */
const char *config_error_name(enum config_error_code code);

/* Returns the code with that name, or CONFIG_ERROR_COUNT if there is none. */
enum config_error_code config_error_from_name(const char *name);

/* Returns what is wrong, without the location. `error->code` must be below CONFIG_ERROR_COUNT. */
struct config_message config_error_reason(const struct config_error *error);

/* Returns "PATH, line N: REASON". */
struct config_message config_error_text(const struct paths *paths, const struct config_error *error);

/* Returns the suggested fix, or "" if the reason makes it obvious. */
struct config_message config_error_remedy(const struct paths *paths, const struct config_error *error);

/* Return why a value is invalid, as a clause to follow "VALUE: ". Static storage; "" for no error. */
const char *domain_error_text(enum domain_error error);
const char *member_name_error_text(enum member_name_error error);
const char *key_error_text(enum key_error error);
