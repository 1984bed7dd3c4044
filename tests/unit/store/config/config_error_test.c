/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <errno.h>
#include <string.h>

#include "store/config/config_error.h"

static const struct paths paths = {.etc = "/etc/meshd/libre"};

static void every_code_has_a_unique_name_and_a_reason(void **state)
{
	(void)state;
	for (enum config_error_code code = 0; code < CONFIG_ERROR_COUNT; code++) {
		struct config_error error = {.code = code, .subject = "x", .detail = 1};

		assert_int_equal(config_error_from_name(config_error_name(code)), code);
		assert_true(strlen(config_error_reason(&error).text) > 5);
	}
	assert_int_equal(config_error_from_name("from_a_later_version"), CONFIG_ERROR_COUNT);
}

static void every_syntax_error_has_a_text(void **state)
{
	(void)state;
	for (enum domain_error error = DOMAIN_VALID + 1; error < DOMAIN_ERROR_COUNT; error++)
		assert_string_not_equal(domain_error_text(error), "");
	for (enum member_name_error error = MEMBER_NAME_VALID + 1; error < MEMBER_NAME_ERROR_COUNT; error++)
		assert_string_not_equal(member_name_error_text(error), "");
	for (enum key_error error = KEY_VALID + 1; error < KEY_ERROR_COUNT; error++)
		assert_string_not_equal(key_error_text(error), "");
}

static void message_includes_file_line_and_arguments(void **state)
{
	struct config_error error = {CONFIG_BAD_DOMAIN, FILE_DOMAINS, 3, "a.b.", "", DOMAIN_TRAILING_DOT};

	(void)state;
	assert_string_equal(config_error_text(&paths, &error).text,
	        "/etc/meshd/libre/domains, line 3: "
	        "invalid domain \"a.b.\": it ends in a dot. Remove the dot");
	error.detail = -1; /* as a compromised meshd might send it */
	assert_string_equal(config_error_reason(&error).text, "invalid domain \"a.b.\": ");
}

static void suggested_fix_includes_file_path(void **state)
{
	struct config_error error = {.code = CONFIG_UNREADABLE, .file = FILE_BLOCKED, .detail = EACCES};

	(void)state;
	assert_string_equal(
	        config_error_text(&paths, &error).text, "/etc/meshd/libre/blocked: Permission denied");
	assert_non_null(
	        strstr(config_error_remedy(&paths, &error).text, "chmod g+r /etc/meshd/libre/blocked"));
	error = (struct config_error){.code = CONFIG_FILE_MISSING, .file = FILE_CONF};
	assert_string_equal(config_error_remedy(&paths, &error).text, "To fix this, run:\n  meshctl init");
}

UNIT_MAIN(T(every_code_has_a_unique_name_and_a_reason), T(every_syntax_error_has_a_text),
        T(message_includes_file_line_and_arguments), T(suggested_fix_includes_file_path))
