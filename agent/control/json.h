/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The core's views (proto/core_view.h) as JSON. doc/meshctl.schema.json describes the fields.
 *
 * Enums become stable string codes, and monotonic times become ages. There is no prose: meshctl renders it.
 * Each function returns a new reference.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"
#include "proto/event.h"
#include "store/config/config_files.h"

/* Data that the agent adds to the core's view of this server. The pointers are borrowed. */
struct instance {
	const struct core *core;
	const struct paths *paths;
	const struct config_error *config_error; /* CONFIG_OK if there is none */
	enum mta mta;                            /* the operator's own mail server */
};

/* Describes this server: its roles, health, diagnoses and warnings. */
json_t *json_status(const struct instance *instance);

/*
 * Describes the state of one domain, for `meshctl why`. Returns NULL if the domain is neither ours, nor
 * claimed by a member, nor routed.
 */
json_t *json_why(const struct instance *instance, const char *domain);

/* Lists the members that `word` matches (see core_view_members()), or all if it is NULL. */
json_t *json_members(const struct core *core, const char *word);

/* Lists the routes of this relay. */
json_t *json_routes(const struct core *core);

/* Lists the mail that is queued at relays. */
json_t *json_queue(const struct core *core);

/* Describes the responses received so far to a queue query. Returns NULL if `id` is unknown. */
json_t *json_queue_query(const struct core *core, uint32_t id);

/* Describes an error in the configuration files. */
json_t *json_config_error(const struct paths *paths, const struct config_error *error);

struct log_entry;

/* Describes one event for the `log` command. `time_s` is Unix time. */
json_t *json_log_entry(const struct event_record *record, int64_t time_s);
