/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/generator.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/wire/message.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"

enum {
	DOCUMENTS_MAX = 256,
	NEW_ENTRIES_MAX = 512, /* per edit; repeated edits can grow a list further */
	JUNK_LENGTH_MAX = 200,
};

enum word_kind {
	WORD_DOMAIN,
	WORD_HOST,
	WORD_MEMBER_NAME,
	WORD_ADDRESS,
	WORD_LOCAL_PART,
	WORD_JUNK,
	WORD_KINDS
};

enum list_edit { LIST_ADD, LIST_REMOVE, LIST_REPLACE, LIST_EDITS };

static void fill_record(struct generator *generator, const struct schema *schema, void *record);

/* --- Memory and the dictionary --- */

static void *scratch(struct generator *generator, size_t size)
{
	void **slot = array_add(&generator->scratch, &generator->scratch_count, sizeof *slot);

	*slot = allocate(1, size + 1);
	return *slot;
}

void generator_release(struct generator *generator)
{
	while (generator->scratch_count > 0)
		free(generator->scratch[--generator->scratch_count]);
}

void generator_learn_key(struct generator *generator, const uint8_t key[KEY_SIZE])
{
	memcpy(array_add(&generator->keys, &generator->key_count, KEY_SIZE), key, KEY_SIZE);
}

void generator_learn_document(struct generator *generator, struct bytes document)
{
	struct bytes *slot;

	if (generator->document_count < DOCUMENTS_MAX)
		slot = array_add(&generator->documents, &generator->document_count, sizeof *slot);
	else
		slot = &generator->documents[random_index(generator->world, DOCUMENTS_MAX)];
	free((void *)(uintptr_t)slot->data);
	*slot = bytes_of(array_copy(document.data, document.length, 1), document.length);
}

struct bytes generator_document(struct generator *generator)
{
	if (generator->document_count == 0)
		return bytes_of(NULL, 0);
	return generator->documents[random_index(generator->world, generator->document_count)];
}

/* --- Single values --- */

static uint64_t generate_number(struct world *world, uint64_t max)
{
	uint64_t now_ms = (uint64_t)node_wall_ms(random_node(world), world->now_ms);
	const uint64_t notable[] = {0, 1, max - 1, max, SMTP_PORT, MESH_PORT, now_ms / SECOND, now_ms};
	uint64_t number = notable[random_index(world, COUNT_OF(notable))];

	return number <= max && random_chance(world, 70) ? number : random_magnitude(world, max);
}

/* Writes a known key or pin, sometimes with a random suffix replaced. */
static void generate_key(struct generator *generator, uint8_t out[KEY_SIZE])
{
	struct world *world = generator->world;
	const struct node *node = random_node(world);
	const uint8_t *known = random_chance(world, 10) ? node->mta.pin : node->key;

	if (generator->key_count > 0 && random_chance(world, 25))
		known = generator->keys[random_index(world, generator->key_count)];
	memcpy(out, known, KEY_SIZE);
	if (random_chance(world, 30)) {
		unsigned prefix = random_index(world, KEY_SIZE);

		random_bytes(world, out + prefix, KEY_SIZE - prefix);
	}
}

static struct address generate_address(struct world *world)
{
	static const struct address loopback = {.length = ADDRESS_V4_BYTES, .bytes = {127, 0, 0, 1}};
	const struct node *node = random_node(world);
	struct address any = {.length = random_chance(world, 50) ? ADDRESS_V4_BYTES : ADDRESS_V6_BYTES};

	switch (random_index(world, 6)) {
	case 0:
		return node->vpn;
	case 1:
		return node->public.length > 0 ? node->public : node->vpn;
	case 2: /* a member's current or former address */
		return internet_address(1 + random_index(world, world->last_public));
	case 3:
		return internet_address(
		        INTERNET_SPARE_FIRST + random_index(world, INTERNET_SIZE - INTERNET_SPARE_FIRST));
	case 4:
		return loopback;
	default:
		random_bytes(world, any.bytes, any.length);
		return any;
	}
}

/* Writes a member's domain, a subdomain of one, or an unrelated domain. */
static void generate_domain(struct world *world, char *out, size_t size)
{
	const char *known = random_domain(world)->name;
	unsigned number = (unsigned)random_magnitude(world, UINT16_MAX);

	if (random_chance(world, 60))
		snprintf(out, size, "%s", known);
	else
		snprintf(out, size, "d%u.%.200s", number, random_chance(world, 50) ? known : "example");
}

static void generate_host(struct world *world, char *out, size_t size)
{
	const struct node *node = random_node(world);
	const struct pool *pool = &world->pools[0];

	switch (random_index(world, 4)) {
	case 0:
		snprintf(out, size, "%s", member_host(world, 0, node->key).text);
		break;
	case 1:
		snprintf(out, size, "%s", pool->servers[random_index(world, WORLD_PUBLISHERS)].name);
		break;
	case 2:
		snprintf(out, size, "%s", pool->name);
		break;
	default:
		snprintf(out, size, "%s", mta_banner(node).text);
	}
}

static struct domain_name generate_word(struct world *world, enum word_kind kind)
{
	struct domain_name word = {.text = ""};
	struct address address;

	switch (kind) {
	case WORD_DOMAIN:
		generate_domain(world, word.text, sizeof word.text);
		break;
	case WORD_HOST:
		generate_host(world, word.text, sizeof word.text);
		break;
	case WORD_MEMBER_NAME:
		snprintf(word.text, sizeof word.text, "%s", random_node(world)->name);
		break;
	case WORD_ADDRESS:
		address = generate_address(world);
		snprintf(word.text, sizeof word.text, "%s", address_text(&address).text);
		break;
	case WORD_LOCAL_PART:
		snprintf(word.text, sizeof word.text, "%s",
		        random_chance(world, 20) ? "*" : mta_local_parts[random_index(world, WORLD_USERS)]);
		break;
	case WORD_JUNK: /* any bytes, or none */
	case WORD_KINDS:
		random_bytes(world, (uint8_t *)word.text, random_magnitude(world, JUNK_LENGTH_MAX) - 1);
		break;
	}
	return word;
}

static struct domain_name generate_any_word(struct world *world)
{
	return generate_word(world, (enum word_kind)random_index(world, WORD_KINDS));
}

/* Returns a copy of at most `max` bytes of `text`, which lives until generator_release(). */
static struct bytes copy_text(struct generator *generator, const char *text, size_t max)
{
	size_t length = strnlen(text, max);

	return bytes_of(memcpy(scratch(generator, length), text, length), length);
}

/* --- Lists --- */

/* A list as separate entries. Lines include their line feed. */
struct entries {
	struct bytes *list;
	unsigned count;
};

static void entries_add(struct entries *entries, struct bytes entry)
{
	*(struct bytes *)array_add(&entries->list, &entries->count, sizeof entry) = entry;
}

/* Adds the entries of an encoded list. An `entry_size` of 0 means lines. */
static void entries_split(struct entries *entries, struct bytes list, size_t entry_size)
{
	while (list.length > 0) {
		const uint8_t *line_feed = entry_size == 0 ? memchr(list.data, '\n', list.length) : NULL;
		size_t length = line_feed != NULL ? (size_t)(line_feed - list.data) + 1 : entry_size;

		if (length == 0 || length > list.length)
			return;
		entries_add(entries, bytes_of(list.data, length));
		list = bytes_of(list.data + length, list.length - length);
	}
}

static int compare_entries(const void *a, const void *b)
{
	return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* Encodes the entries in order and without duplicates, as many as fit into `max` bytes. Frees `entries`. */
static struct bytes entries_join(struct generator *generator, struct entries *entries, size_t max)
{
	size_t total = 0, length = 0;
	uint8_t *joined;

	if (entries->count > 1)
		qsort(entries->list, entries->count, sizeof *entries->list, compare_entries);
	for (unsigned i = 0; i < entries->count; i++)
		total += entries->list[i].length;
	joined = scratch(generator, total);
	for (unsigned i = 0; i < entries->count; i++) {
		struct bytes entry = entries->list[i];

		if ((i > 0 && bytes_equal(entry, entries->list[i - 1])) || length + entry.length > max)
			continue;
		memcpy(joined + length, entry.data, entry.length);
		length += entry.length;
	}
	free(entries->list);
	return bytes_of(joined, length);
}

struct bytes generator_merge(struct generator *generator, struct bytes a, struct bytes b, size_t entry_size)
{
	struct entries entries = {.count = 0};

	entries_split(&entries, a, entry_size);
	entries_split(&entries, b, entry_size);
	return entries_join(generator, &entries, SIZE_MAX);
}

struct bytes generator_merge_lines(struct generator *generator, struct bytes a, struct bytes b)
{
	return generator_merge(generator, a, b, 0);
}

static struct bytes generate_entry(struct generator *generator, size_t entry_size, enum word_kind kind)
{
	uint8_t key[KEY_SIZE];
	uint8_t *entry;

	if (entry_size == 0) {
		char line[DOMAIN_LENGTH_MAX + 2];

		snprintf(line, sizeof line, "%s\n", generate_word(generator->world, kind).text);
		return copy_text(generator, line, sizeof line);
	}
	generate_key(generator, key);
	entry = memcpy(scratch(generator, entry_size), key, entry_size);
	if (entry_size == REACHED_ENTRY_SIZE) {
		struct address address = generate_address(generator->world);

		reached_entry(key, &address, entry);
	}
	return bytes_of(entry, entry_size);
}

/* Returns `list` with entries added, removed or replaced, in at most `max` bytes. */
static struct bytes edit_list(struct generator *generator, struct bytes list, size_t entry_size, size_t max)
{
	struct world *world = generator->world;
	enum list_edit edit = (enum list_edit)random_index(world, LIST_EDITS);
	enum word_kind kind = (enum word_kind)random_index(world, WORD_KINDS);
	uint64_t additions = edit == LIST_REMOVE ? 0 : random_magnitude(world, NEW_ENTRIES_MAX);
	struct entries entries = {.count = 0};

	if (edit != LIST_REPLACE)
		entries_split(&entries, list, entry_size);
	if (edit == LIST_REMOVE && entries.count > 0) {
		for (uint64_t left = random_magnitude(world, entries.count); left > 0; left--) {
			unsigned removed = random_index(world, entries.count);

			entries.list[removed] = entries.list[--entries.count];
		}
	}
	for (; additions > 0 && entries.count * entry_size < max; additions--)
		entries_add(&entries, generate_entry(generator, entry_size, kind));
	return entries_join(generator, &entries, max);
}

/*
 * The schema does not describe a byte string's contents, so guess: a document or a list of fixed-size
 * entries.
 */
static struct bytes mutate_binary(struct generator *generator, struct bytes value, size_t max)
{
	static const size_t entry_sizes[] = {KEY_SIZE, KEY16_SIZE, REACHED_ENTRY_SIZE};
	unsigned choice = random_index(generator->world, COUNT_OF(entry_sizes) + 1);

	if (choice == COUNT_OF(entry_sizes))
		return generator_document(generator);
	return edit_list(generator, value, entry_sizes[choice], max);
}

/* Text is one word, or a list of lines. */
static struct bytes mutate_text(struct generator *generator, struct bytes value, size_t max)
{
	if (random_chance(generator->world, 30))
		return copy_text(generator, generate_any_word(generator->world).text, max);
	return edit_list(generator, value, 0, max);
}

/* --- Fields and records --- */

static void store_number(void *at, size_t size, uint64_t number)
{
	if (size == sizeof(uint64_t))
		*(uint64_t *)at = number;
	else if (size == sizeof(uint32_t))
		*(uint32_t *)at = (uint32_t)number;
	else if (size == sizeof(uint16_t))
		*(uint16_t *)at = (uint16_t)number;
	else
		*(uint8_t *)at = (uint8_t)number;
}

/* Fills a fixed-size field with a key, truncated or padded with random bytes. */
static uint8_t *fill_fixed(struct generator *generator, uint8_t *out, size_t size)
{
	uint8_t key[KEY_SIZE];

	generate_key(generator, key);
	memcpy(out, key, size < KEY_SIZE ? size : KEY_SIZE);
	if (size > KEY_SIZE)
		random_bytes(generator->world, out + KEY_SIZE, size - KEY_SIZE);
	return out;
}

static void fill_array(struct generator *generator, const struct field *field, uint8_t *record)
{
	unsigned count = random_index(generator->world, (unsigned)field->max + 1);

	memcpy(record + field->count_offset, &count, sizeof count);
	for (unsigned i = 0; i < count; i++)
		fill_record(generator, field->element, record + field->offset + i * field->element->size);
}

void generator_mutate(struct generator *generator, const struct field *field, void *record)
{
	struct world *world = generator->world;
	void *at = (uint8_t *)record + field->offset;
	struct bytes *view = at;
	size_t max = (size_t)field->max;

	switch (field->type) {
	case FIELD_UINT:
		store_number(at, field->size, generate_number(world, field->max));
		break;
	case FIELD_ENUM: /* includes one value past the known range */
		store_number(at, field->size, 1 + random_index(world, (unsigned)field->max));
		break;
	case FIELD_FLAG:
		*(bool *)at = random_chance(world, 50);
		break;
	case FIELD_COPY:
	case FIELD_KEY:
		fill_fixed(generator, at, field->size);
		break;
	case FIELD_FIXED:
		*(const uint8_t **)at = fill_fixed(generator, scratch(generator, max), max);
		break;
	case FIELD_BIN:
		*view = mutate_binary(generator, *view, max);
		break;
	case FIELD_STR:
		*view = mutate_text(generator, *view, max);
		break;
	case FIELD_DOMAIN:
		*view = copy_text(generator, generate_word(world, WORD_DOMAIN).text, DOMAIN_LENGTH_MAX);
		break;
	case FIELD_STRING:
		snprintf(at, field->size, "%s", generate_any_word(world).text);
		break;
	case FIELD_REASON:
		snprintf(((struct reason *)at)->text, REASON_SIZE, "%.199s", generate_any_word(world).text);
		break;
	case FIELD_ADDRESS:
		*(struct address *)at = generate_address(world);
		break;
	case FIELD_OPTIONAL_ADDRESS:
		*(struct address *)at =
		        random_chance(world, 20) ? (struct address){.length = 0} : generate_address(world);
		break;
	case FIELD_ARRAY:
		fill_array(generator, field, record);
		break;
	case FIELD_RECORD:
		fill_record(generator, field->element, at);
		break;
	case FIELD_TEXT:
	case FIELD_LINES:
	case FIELD_NAMES:
	case FIELD_BUFFER:
	case FIELD_LIST:
		INVARIANT(false); /* these types never appear on the wire */
	}
}

void generator_splice(const struct field *field, void *record, const void *donor)
{
	uint8_t *to = record;
	const uint8_t *from = donor;

	if (field->type == FIELD_ARRAY)
		memcpy(to + field->count_offset, from + field->count_offset, sizeof(unsigned));
	memcpy(to + field->offset, from + field->offset, field->size);
}

/* Generates all fields of a zeroed record. */
static void fill_record(struct generator *generator, const struct schema *schema, void *record)
{
	for (unsigned i = 0; i < schema->count; i++)
		generator_mutate(generator, &schema->fields[i], record);
}

void generator_write_message(struct generator *generator, struct buffer *out)
{
	struct world *world = generator->world;
	struct message message = {.type = (enum message_type)(1 + random_index(world, MESSAGE_TYPES - 1))};
	const struct schema *entry_schema = message_layouts[message.type].list_entry;

	fill_record(generator, &message_layouts[message.type].fields, &message);
	if (entry_schema != NULL) {
		uint8_t *entries;

		message.count = (unsigned)random_magnitude(world, LIST_ENTRIES_MAX + 1) - 1;
		entries = scratch(generator, message.count * entry_schema->size);
		for (unsigned i = 0; i < message.count; i++)
			fill_record(generator, entry_schema, entries + i * entry_schema->size);
		message.entries = entries;
	}
	message_write(out, &message);
}
