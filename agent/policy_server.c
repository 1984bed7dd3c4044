/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/policy_server.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "store/control_socket.h"

enum {
	VALUE_SIZE = 4096, /* twice Postfix's line_length_limit */
	OUTBOUND_TIMEOUT_S = 60,
	DEFERRED_TIMEOUT_S = 1, /* a daemon that hangs delays the next answer by so long */
};

/* The attributes that we use. One that is missing or too long is empty. */
struct request {
	char fingerprint[VALUE_SIZE], sender[VALUE_SIZE], recipient[VALUE_SIZE];
};

static void take_attribute(const char *line, const char *prefix, char value[VALUE_SIZE])
{
	size_t length = strlen(prefix);

	if (strncmp(line, prefix, length) == 0 &&
	        snprintf(value, VALUE_SIZE, "%s", line + length) >= VALUE_SIZE)
		value[0] = '\0';
}

/* Reads up to an empty line. Returns false if the input ends first. */
static bool read_request(struct request *request)
{
	char *line = NULL;
	size_t size = 0;
	ssize_t length;

	*request = (struct request){.sender = ""};
	while ((length = getline(&line, &size, stdin)) > 0 && line[0] != '\n') {
		line[strcspn(line, "\n")] = '\0';
		take_attribute(line, "ccert_pubkey_fingerprint=", request->fingerprint);
		take_attribute(line, "sender=", request->sender);
		take_attribute(line, "recipient=", request->recipient);
	}
	free(line);
	return length > 0;
}

static void answer(const char *action)
{
	printf("action=%s\n\n", action);
	fflush(stdout);
}

/* Puts `text` into lower case, and deletes each `separator`. */
static void normalize(char *text, char separator)
{
	char *out = text;

	for (; *text != '\0'; text++) {
		if (*text != separator)
			*out++ = (char)tolower((unsigned char)*text);
	}
	*out = '\0';
}

static const char *action_of(const char *verdict)
{
	static const struct {
		const char *verdict, *action;
	} actions[] = {
	        {"permit", "OK"},
	        {"disabled", "DEFER this server relays no outgoing mail"},
	        {"unknown_key", "DEFER no friend has this TLS key"},
	        /* Receivers would check SPF against this relay's HELO name, and pass DMARC for its domain. */
	        {"null_sender", "DEFER the null sender is not relayed"},
	        {"foreign_sender", "DEFER the MX of the sender's domain doesn't name this friend"},
	        {"limit_reached", "DEFER this friend's daily limit of recipients is reached"},
	};

	for (size_t i = 0; i < ARRAY_COUNT(actions) && verdict != NULL; i++) {
		if (strcmp(actions[i].verdict, verdict) == 0)
			return actions[i].action;
	}
	return "DEFER meshd does not answer";
}

static void serve_outbound(const struct paths *paths, struct request *request)
{
	json_t *response;

	normalize(request->fingerprint, ':');
	response = control_socket_call(
	        paths, OUTBOUND_TIMEOUT_S, "policy", 2, (char *[]){request->fingerprint, request->sender});
	answer(action_of(json_string_value(json_object_get(json_object_get(response, "result"), "verdict"))));
	json_decref(response);
}

static void serve_deferred(const struct paths *paths, struct request *request)
{
	char *at = strrchr(request->recipient, '@');

	answer("DUNNO");
	if (at == NULL)
		return;
	normalize(at, '@');
	json_decref(control_socket_call(paths, DEFERRED_TIMEOUT_S, "deferred", 1, &at));
}

int policy_server_main(const struct paths *paths, const char *name)
{
	bool is_outbound = strcmp(name, "outbound") == 0;
	struct request request;

	if (!is_outbound && strcmp(name, "deferred") != 0) {
		fputs("no such policy\n", stderr);
		return EXIT_FAILURE;
	}
	while (read_request(&request)) {
		if (is_outbound)
			serve_outbound(paths, &request);
		else
			serve_deferred(paths, &request);
	}
	return EXIT_SUCCESS;
}
