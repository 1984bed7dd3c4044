/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sentences for people stand in the code once, in English and Spanish side by side: SAY("the disk is full",
 * "el disco está lleno"). They are shown in the language of who reads them. Pure, but for that one choice.
 */
#pragma once

enum tongue { ENGLISH, SPANISH };
extern enum tongue tongue;

#define SAY(english, spanish) (tongue == SPANISH ? (spanish) : (english))

/* "es_AR.UTF-8", "es": Spanish. All else is English. */
void tongue_choose(const char *language);
