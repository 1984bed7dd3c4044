/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Assertions of invariants; on in release builds too. Never for input of any kind. Pure.
 *
 * And of memory: a process that gets none says so in a line and ends with status 1. A power cut may end it at
 * any moment, too: files are whole at all times, and the service manager starts it again.
 */
#pragma once

_Noreturn void invariant_failed(const char *text, const char *file, int line);

#define INVARIANT(cond) ((cond) ? (void)0 : invariant_failed(#cond, __FILE__, __LINE__))

_Noreturn void memory_lost(const char *file, int line);

#define MEMORY(cond) ((cond) ? (void)0 : memory_lost(__FILE__, __LINE__))
