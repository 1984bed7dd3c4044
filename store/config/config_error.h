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
#include "store/paths.h"

enum config_file { FILE_CONF, FILE_FRIENDS, FILE_DOMAINS, FILE_BLOCKED, CONFIG_FILE_COUNT };

/* "meshd.conf", "friends", "domains", "blocked". */
extern const char *const config_file_names[CONFIG_FILE_COUNT];

/*
 * Each comment lists the code's arguments in struct config_error: `subject` ("-" if unused), then `other` or
 * `detail` after the semicolon.
 */
enum config_error_code {
	CONFIG_OK,

	CONFIG_FILE_MISSING,
	CONFIG_UNREADABLE,  /* -; errno */
	CONFIG_PUNCTUATION, /* the character */
	CONFIG_INVISIBLE_CHARACTER,

	CONFIG_UNKNOWN_SETTING,    /* setting */
	CONFIG_MISSPELLED_SETTING, /* setting; the setting that was probably meant */
	CONFIG_NO_VALUE,           /* setting */
	CONFIG_TOO_MANY_VALUES,    /* setting; the maximum */
	CONFIG_ONE_PER_LINE,       /* setting */
	CONFIG_DUPLICATE,          /* setting or domain */
	CONFIG_BAD_CHOICE,         /* setting; the valid values */
	CONFIG_BAD_PORT,           /* value */
	CONFIG_BAD_ADDRESS,        /* value */
	CONFIG_BAD_NETWORK,        /* value */
	CONFIG_BAD_MAIL_ADDRESS,   /* value */
	CONFIG_BAD_PIN,            /* value */
	CONFIG_BAD_DATE,           /* value */
	CONFIG_BAD_DOMAIN,         /* value; enum domain_error */
	CONFIG_BAD_NAME,           /* value; enum member_name_error */
	CONFIG_BAD_KEY,            /* -; enum key_error */
	CONFIG_BAD_LIMIT,          /* setting; the maximum */
	CONFIG_BAD_QUOTA,
	CONFIG_BAD_LIFETIME,
	CONFIG_BAD_HOME,
	CONFIG_BAD_CERTIFICATE,
	CONFIG_BAD_QUARANTINE,
	CONFIG_BAD_PUBLIC_ADDRESS, /* value */
	CONFIG_MIXED_PUBLIC_ADDRESS,
	CONFIG_BAD_COMMAND,
	CONFIG_SECOND_PUBLIC_ADDRESS, /* "IPv4" or "IPv6" */
	CONFIG_TOO_MANY_POOLS,

	CONFIG_BAD_FRIEND_LINE,
	CONFIG_BAD_DOMAIN_LINE,
	CONFIG_BAD_BLOCKED_LINE,
	CONFIG_OWN_ADDRESS,       /* friend */
	CONFIG_SAME_NAME_OR_KEY,  /* friend; friend */
	CONFIG_SAME_ADDRESS,      /* friend; friend */
	CONFIG_UNKNOWN_FRIEND,    /* name */
	CONFIG_FRIEND_IS_BLOCKED, /* friend */

	CONFIG_NO_NAME,
	CONFIG_NO_VPN_ADDRESS,
	CONFIG_NO_POOL,
	CONFIG_NO_PUBLIC_ADDRESS, /* the setting that needs it */
	CONFIG_DYNAMIC_PUBLISHER,
	CONFIG_PUBLISHER_NOT_RELAY,
	CONFIG_ADDRESS_NOT_PUBLIC,    /* address */
	CONFIG_POOL_IS_CLAIMED,       /* domain */
	CONFIG_ALERT_TO_LOCAL_DOMAIN, /* domain */
	CONFIG_HOME_IS_RELAY,         /* -; port */
	CONFIG_PORT_CONFLICT,

	CONFIG_ERROR_COUNT
};

enum { CONFIG_ARGUMENT_SIZE = 256 };

struct config_error {
	enum config_error_code code; /* CONFIG_OK: there is no error */
	enum config_file file;
	unsigned line;                      /* from 1; 0: the file as a whole */
	char subject[CONFIG_ARGUMENT_SIZE]; /* raw input; may be truncated or invalid UTF-8 */
	char other[CONFIG_ARGUMENT_SIZE];
	int detail;
};

/* A text returned by value. `function(...).text` lives until the end of the full expression. */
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
