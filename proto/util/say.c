/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/say.h"

#include <string.h>

enum tongue tongue;

void tongue_choose(const char *language)
{
	tongue = language != NULL && strncmp(language, "es", 2) == 0 ? SPANISH : ENGLISH;
}
