/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs blocking work side by side within one worker process, so that a silent server delays no other.
 */
#pragma once

/* Does the part `index` of some work. Parts run at the same time, so each writes only to its own data. */
typedef void parallel_fn(void *context, unsigned index);

/* Calls `work` for each index below `count`, on up to 32 threads. Returns when all calls have finished. */
void parallel_for(unsigned count, parallel_fn *work, void *context);
