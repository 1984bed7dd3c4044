/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/turns.h"

#include <string.h>

#include "proto/util/assert.h"
#include "proto/util/clock.h"

bool turns_apply_to(const struct relay_session *session)
{
	return !session->smtp.envelope.origin.is_live && !session->is_canary;
}

bool turns_apply_to_upload(const struct relay_session *session, uint64_t size)
{
	return turns_apply_to(session) && session->smtp.state == SMTP_IN_DATA && size > LARGE_MESSAGE_SIZE;
}

/* Returns how many turns `relay` holds, or all relays if it is nullptr. */
static unsigned count_held(const struct turns *turns, const uint8_t *relay)
{
	unsigned count = 0;

	for (const struct turn *turn = turns->held; turn != nullptr; turn = turn->next)
		count += relay == nullptr || memcmp(turn->relay, relay, KEY_SIZE) == 0;
	return count;
}

/* Returns the longest waiting among the relays that hold the fewest turns, or nullptr. */
static struct turn *find_next(const struct turns *turns)
{
	struct turn *next = nullptr;
	unsigned fewest = 0;

	for (struct turn *turn = turns->waiting; turn != nullptr; turn = turn->next) {
		unsigned count = count_held(turns, turn->relay);

		if (next == nullptr || count < fewest) {
			next = turn;
			fewest = count;
		}
	}
	return next;
}

static void append(struct turn **list, struct turn *turn)
{
	while (*list != nullptr)
		list = &(*list)->next;
	*list = turn;
	turn->next = nullptr;
}

void turns_join(
        struct turns *turns, struct turn *turn, const uint8_t relay[KEY_SIZE], void *owner, int64_t now_ms)
{
	INVARIANT(turn->state == TURN_NONE);
	*turn = (struct turn){.state = TURN_WAITING, .owner = owner, .joined_ms = now_ms};
	memcpy(turn->relay, relay, KEY_SIZE);
	append(&turns->waiting, turn);
}

int64_t turns_wait_left_ms(const struct turn *upload)
{
	int64_t waited_ms = upload->state == TURN_HELD ? upload->granted_ms - upload->joined_ms : 0;

	return max_ms(TURN_WAIT_MS - waited_ms, 1);
}

void turns_leave(struct turns *turns, struct turn *turn)
{
	struct turn **link = turn->state == TURN_HELD ? &turns->held : &turns->waiting;

	if (turn->state == TURN_NONE)
		return;
	while (*link != turn)
		link = &(*link)->next;
	*link = turn->next;
	turn->state = TURN_NONE;
}

void *turns_grant(struct turns *turns, int64_t now_ms)
{
	struct turn *next = find_next(turns);

	if (next == nullptr ||
	        count_held(turns, turns->is_per_relay ? next->relay : nullptr) + turns->closing_count >=
	                TURNS_MAX)
		return nullptr;
	turns_leave(turns, next);
	next->state = TURN_HELD;
	next->granted_ms = now_ms;
	append(&turns->held, next);
	return next->owner;
}

bool turns_must_yield(
        const struct turns *turns, const struct turn *turn, struct pauses pauses, int64_t now_ms)
{
	if (turns->waiting == nullptr)
		return false;
	if (turn->state != TURN_HELD)
		return pauses.current_ms >= TURN_PAUSE_MS;
	if (pauses.total_ms >= TURN_PAUSE_MS)
		return true;
	/* With a difference of one, the two relays would only trade places. */
	return now_ms - turn->granted_ms >= TURN_SLICE_MS &&
	       count_held(turns, turn->relay) > count_held(turns, find_next(turns)->relay) + 1;
}
