/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Included by every file that dev/mutate instruments. The switches live in a file with one byte per mutant.
 * An environment variable would not work, because tests start programs with an empty environment.
 */
#pragma once

#include <stdio.h>
#include <sys/mman.h>

enum { MUTANTS_MAX = 4096 };                    /* as in judge.py */
enum { MUTANT_OFF, MUTANT_REACHED, MUTANT_ON }; /* likewise */

static unsigned char *mutant_switches;

/* Runs before main(), while the program still has its privileges. */
__attribute__((constructor)) static void mutant_map_switches(void)
{
	FILE *file = fopen("/dev/mutants", "r+");

	if (file == NULL)
		return;
	void *bytes = mmap(NULL, MUTANTS_MAX, PROT_READ | PROT_WRITE, MAP_SHARED, fileno(file), 0);

	mutant_switches = bytes != MAP_FAILED ? bytes : NULL;
	fclose(file);
}

/* Returns 1 if this mutant is switched on. Otherwise records that its function has been called. */
static int mutant_is_on(unsigned number)
{
	if (mutant_switches == NULL)
		return 0;
	if (mutant_switches[number] == MUTANT_OFF)
		mutant_switches[number] = MUTANT_REACHED;
	return mutant_switches[number] == MUTANT_ON;
}
