/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/recipient_probe.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

struct recipient_probe {
	struct ingress *ingress;
	struct upstream_request request;
	struct exchange_result trusted_result; /* the reply to 127.0.0.1 */
	upstream_done_fn *done;
	void *context;
};

static void finish(struct recipient_probe *probe, const struct exchange_result *result)
{
	probe->done(probe->context, result);
	free(probe);
}

/*
 * Takes Exim's reply to the second probe, but only if it is "unknown user". Any other refusal may concern our
 * untrusted source address and not the recipient, so then the first reply stands.
 */
static void on_untrusted_result(void *context, const struct exchange_result *result)
{
	struct recipient_probe *probe = context;

	finish(probe, result->is_unknown_user && result->code / 100 == 5 ? result : &probe->trusted_result);
}

static void on_trusted_result(void *context, const struct exchange_result *result)
{
	static const struct address untrusted_loopback = {ADDRESS_V4_BYTES, {127, 25, 25, 25}};
	struct recipient_probe *probe = context;

	if (result->code / 100 != 2 || !result->is_exim ||
	        !settings_home_is_local(probe->ingress->settings)) {
		finish(probe, result);
		return;
	}
	probe->trusted_result = *result;
	probe->request.client = untrusted_loopback;
	upstream_start(probe->ingress, &probe->request, on_untrusted_result, probe);
}

static void start(struct ingress *ingress, const struct upstream_request *request, upstream_done_fn *done,
        void *context)
{
	struct recipient_probe *probe = allocate(1, sizeof *probe);

	*probe = (struct recipient_probe){
	        .ingress = ingress, .request = *request, .done = done, .context = context};
	upstream_start(ingress, request, on_trusted_result, probe);
}

void recipient_probe_start(
        struct ingress *ingress, const struct envelope *envelope, upstream_done_fn *done, void *context)
{
	struct upstream_request request = upstream_probe_of("", envelope->domain);

	memcpy(request.plan.envelope.recipient, envelope->recipient, sizeof envelope->recipient);
	request.plan.envelope.is_utf8 = envelope->is_utf8;
	start(ingress, &request, done, context);
}

void recipient_probe_postmaster(
        struct ingress *ingress, const char *domain, upstream_done_fn *done, void *context)
{
	struct upstream_request request = upstream_probe_of("postmaster", domain);

	start(ingress, &request, done, context);
}
