/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/exit_report.h"

const char *const exit_port_keywords[EXIT_PORTS] = {
        [EXIT_PORT_UNTESTED] = "untested",
        [EXIT_PORT_OPEN] = "open",
        [EXIT_PORT_BLOCKED] = "blocked",
};

const char *const exit_names_keywords[EXIT_NAMES_STATES] = {
        [EXIT_NAMES_UNTESTED] = "untested",
        [EXIT_NAMES_OK] = "ok",
        [EXIT_NAMES_NO_PTR] = "no_ptr",
        [EXIT_NAMES_PTR_ELSEWHERE] = "ptr_elsewhere",
        [EXIT_NAMES_HELO_ELSEWHERE] = "helo_elsewhere",
};

const char *const bounce_helo_keywords[BOUNCE_HELOS] = {
        [BOUNCE_HELO_UNKNOWN] = "unknown",
        [BOUNCE_HELO_NAME] = "name",
        [BOUNCE_HELO_LITERAL] = "literal",
};
