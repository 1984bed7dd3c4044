/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/context.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

void node_fini(struct node *node)
{
	struct effect effect;

	while (node_effect_next(node, &effect))
		free(effect.data);
	settings_destroy(node->settings);
	entropy_fini(&node->entropy);
}

struct effect *node_put(struct node *node, enum effect_type type, struct writer *w)
{
	struct effect *effect = array_add(&node->effects, &node->effect_count, sizeof *effect);

	effect->type = type;
	if (w != NULL)
		effect->data = writer_take_text(w, &effect->length);
	return effect;
}

uint64_t node_ask(struct node *node, enum effect_type type, struct writer *w)
{
	return node_put(node, type, w)->id = ++node->last_id;
}

uint64_t node_job(struct node *node, enum job job, struct writer *w)
{
	struct effect *effect = node_put(node, EFFECT_JOB, w);

	effect->job = job;
	return effect->id = ++node->last_id;
}

void node_keep(struct node *node, const char *name, struct bytes value)
{
	struct writer w = {.max = value.length + 1};
	struct effect *effect;

	writer_raw(&w, value.data, value.length);
	effect = node_put(node, EFFECT_KEEP, &w);
	snprintf(effect->name, sizeof effect->name, "%s", name);
}

void node_say(struct node *node, const char *format, ...)
{
	char text[512];
	struct writer w = {.max = sizeof text + 1};
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	writer_raw(&w, text, strlen(text));
	node_put(node, EFFECT_SAY, &w);
}

bool node_effect_next(struct node *node, struct effect *out)
{
	if (node->effects_taken < node->effect_count) {
		*out = node->effects[node->effects_taken++];
		return true;
	}
	free(node->effects);
	node->effects = NULL;
	node->effect_count = node->effects_taken = 0;
	return false;
}

int64_t node_jitter(struct node *node, int64_t ms)
{
	return ms + entropy_uniform(&node->entropy, (uint32_t)(ms / 4 + 1));
}

void words_copy(struct bytes words, char out[WORDS_SIZE])
{
	size_t length = words.length < WORDS_SIZE - 1 ? words.length : WORDS_SIZE - 1;

	for (size_t i = 0; i < length; i++)
		out[i] = words.data[i] >= ' ' && words.data[i] <= '~' ? (char)words.data[i] : '?';
	out[length] = '\0';
}
