/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fatal errors: failed invariants and out of memory. Both are enabled in release builds.
 *
 * Exiting is safe at any point: files are replaced atomically, and the service manager restarts meshd.
 */
#pragma once

/* Aborts if `condition` is false. For bugs only: no input from a peer, a file or a clock may trigger it. */
#define INVARIANT(condition) ((condition) ? (void)0 : invariant_failed(#condition, __FILE__, __LINE__))

/* Exits with status 1, without a core dump, if `condition` is false because an allocation has failed. */
#define MEMORY(condition) ((condition) ? (void)0 : out_of_memory(__FILE__, __LINE__))

/* These functions print one line to stderr and terminate. Call them through the macros above. */
_Noreturn void invariant_failed(const char *condition, const char *file, int line);
_Noreturn void out_of_memory(const char *file, int line);
