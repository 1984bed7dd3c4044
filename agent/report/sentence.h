/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A sentence for people, in both languages, with {names} in it that are filled in. Pure.
 */
#pragma once

#include <stddef.h>

struct sentence {
	const char *english, *spanish;
};

/* What stands for {domain} and so on. NULL: nothing. */
struct values {
	const char *domain, *mx, *pool, *port;
	const char *at;     /* whose server it is about */
	const char *ask;    /* "ask rosa to type: "; nothing: it is this server itself */
	const char *reason; /* what was said there. {why} is the same as the end of a sentence: ": WORDS." or
	                       "." */
	const char *since, *count;
};

void sentence_fill(const struct sentence *sentence, const struct values *values, char *out, size_t size);
