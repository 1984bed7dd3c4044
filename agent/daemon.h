/* SPDX-License-Identifier: GPL-3.0-or-later */
#pragma once

#include "store/config_files.h"

/* Runs until it is told to end; an exit status. */
int daemon_run(const struct paths *paths);
