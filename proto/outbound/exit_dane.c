/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/exit_dane.h"

const char *const exit_dane_keywords[EXIT_DANE_STATES] = {
        [EXIT_DANE_UNTESTED] = "untested",
        [EXIT_DANE_ON] = "on",
        [EXIT_DANE_OFF] = "off",
        [EXIT_DANE_STOPPED] = "stopped",
};

void exit_dane_restore(struct exit_dane *dane)
{
	dane->has_worked = true;
}

bool exit_dane_prepare(struct exit_dane *dane, struct context *ctx)
{
	if (settings_is_exit(ctx->settings))
		return true;
	if (dane->has_worked)
		context_persist(ctx, PERSIST_EXIT_DANE, bytes_of(nullptr, 0));
	*dane = (struct exit_dane){};
	return false;
}

bool exit_dane_on_result(struct exit_dane *dane, struct context *ctx, const struct job_result *result)
{
	if (result->error != JOB_OK)
		return false;
	dane->unvalidating = result->exit_dane.unvalidating;
	if (dane->unvalidating.length != 0) {
		dane->state = dane->has_worked ? EXIT_DANE_STOPPED : EXIT_DANE_OFF;
		return dane->state == EXIT_DANE_OFF;
	}
	if (!dane->has_worked)
		context_persist(ctx, PERSIST_EXIT_DANE, text_bytes(exit_dane_keywords[EXIT_DANE_ON]));
	dane->has_worked = true;
	dane->state = EXIT_DANE_ON;
	return true;
}
