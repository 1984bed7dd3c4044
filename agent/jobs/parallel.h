/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs blocking work on several threads, so that one unresponsive server does not delay the others.
 */
#pragma once

/* Processes item `index`. Calls run concurrently, so each must write only its own data. */
typedef void parallel_fn(void *context, unsigned index);

/* Calls `work` for each index below `count`, on up to 32 threads. Returns when all calls have finished. */
void parallel_for(unsigned count, parallel_fn *work, void *context);
