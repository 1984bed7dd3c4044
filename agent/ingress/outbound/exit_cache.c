/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/outbound/exit_cache.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

struct idle_exit {
	struct idle_exit *next;
	struct ingress *ingress;
	struct exit exit;
	struct stream *stream;
	struct exchange exchange;
};

/* Frees the entry and returns its stream. */
static struct stream *remove_entry(struct idle_exit *entry)
{
	struct idle_exit **link = &entry->ingress->smarthost.idle_exits;
	struct stream *stream = entry->stream;

	while (*link != entry)
		link = &(*link)->next;
	*link = entry->next;
	free(entry);
	return stream;
}

static void on_expired(void *owner, bool has_timed_out)
{
	struct stream *stream = remove_entry(owner);
	struct bytes quit = text_bytes("QUIT\r\n");

	(void)has_timed_out;
	(void)stream_write(stream, &quit);
	stream_close(stream);
}

void exit_cache_put(struct ingress *ingress, const struct exit *exit, struct stream *stream,
        const struct exchange *exchange)
{
	struct idle_exit *entry = allocate(1, sizeof *entry);

	*entry = (struct idle_exit){
	        .next = ingress->smarthost.idle_exits,
	        .ingress = ingress,
	        .exit = *exit,
	        .stream = stream,
	        .exchange = *exchange,
	};
	ingress->smarthost.idle_exits = entry;
	stream_set_owner(stream, on_expired, entry);
	stream_set_timeout(stream, EXIT_IDLE_MS);
}

struct stream *exit_cache_take(struct ingress *ingress, const struct exit *exit, struct exchange *exchange)
{
	for (struct idle_exit *entry = ingress->smarthost.idle_exits; entry != NULL; entry = entry->next) {
		if (address_compare(&entry->exit.address, &exit->address) == 0 &&
		        memcmp(entry->exit.pin, exit->pin, PIN_SIZE) == 0) {
			*exchange = entry->exchange;
			return remove_entry(entry);
		}
	}
	return NULL;
}
