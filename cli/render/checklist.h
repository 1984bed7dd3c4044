/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The parts of `status` that guide a new operator. meshd decides which step is next (setup_step.h).
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* Returns true if the view has a setup step. Its "cause", if any, then describes that step. */
bool checklist_is_open(const json_t *view);

/* Returns true if the view has a setup step and nothing else needs action. */
bool checklist_is_only_concern(const json_t *view);

/* Returns true if the operator should now publish the records that `meshctl dns` lists. */
bool checklist_awaits_records(const json_t *view);

/* Returns a new JSON string that describes the step, or NULL if the headline of the cause does. */
json_t *checklist_headline_new(const json_t *view);

/* Prints all steps, and marks the finished ones and the next. */
void print_checklist(FILE *out, const json_t *view);

/* Prints the instructions for the next step. */
void print_next_step(FILE *out, const json_t *view);

/* Returns the translated instructions for a server that has a friend but no role. */
const char *choose_role_text(bool has_public_address);

/* Prints what is "still_missing". Steps that have a command share one line, with the first command. */
void print_optional_steps(FILE *out, const json_t *view);
