/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/fuzz.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* --- Replacements for proto/util/assert.c, since libFuzzer needs a signal to save the input --- */

void invariant_failed(const char *condition, const char *file, int line)
{
	dprintf(STDERR_FILENO, "invariant failed: %s (%s:%d)\n", condition, file, line);
	abort();
}

void out_of_memory(const char *file, int line)
{
	invariant_failed("MEMORY()", file, line);
}

/* --- Deterministic randomness, reset for each input --- */

static uint32_t random_state;

static const char *random_name(void)
{
	return "fuzz";
}

static uint32_t random_number(void)
{
	random_state = random_state * 1664525 + 1013904223;
	return random_state;
}

static void random_fill(void *buffer, size_t size)
{
	for (size_t i = 0; i < size; i++)
		((uint8_t *)buffer)[i] = (uint8_t)(random_number() >> 24);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static randombytes_implementation generator = {
	        .implementation_name = random_name, .random = random_number, .buf = random_fill};
	static bool is_initialized;
	struct bytes input = bytes_of(data, size);
	uint8_t key = fuzz_take_byte(&input);

	if (!is_initialized)
		INVARIANT(randombytes_set_implementation(&generator) == 0 && sodium_init() >= 0);
	is_initialized = true;
	random_state = 0;
	for (const struct fuzz_parser *parser = fuzz_parsers; parser->run != NULL; parser++) {
		if ((uint8_t)parser->key == key)
			parser->run(input);
	}
	return 0;
}

/* --- The input --- */

struct bytes fuzz_take(struct bytes *input, size_t length)
{
	struct bytes head = bytes_of(input->data, length < input->length ? length : input->length);

	*input = bytes_of(input->data + head.length, input->length - head.length);
	return head;
}

uint8_t fuzz_take_byte(struct bytes *input)
{
	return input->length > 0 ? fuzz_take(input, 1).data[0] : 0;
}

struct bytes fuzz_take_until(struct bytes *input, const char *end)
{
	const uint8_t *found = memmem(input->data, input->length, end, strlen(end));
	struct bytes head = fuzz_take(input, found != NULL ? (size_t)(found - input->data) : SIZE_MAX);

	fuzz_take(input, strlen(end));
	return head;
}

struct bytes fuzz_take_section(struct bytes *input)
{
	return fuzz_take_until(input, "~~");
}

struct bytes fuzz_take_line(struct bytes *input)
{
	return fuzz_take_until(input, "\n");
}

char *fuzz_string(struct bytes text)
{
	return array_copy(text.data, text.length, 1);
}

/* --- Output checks. Coverage feedback from these would only slow and mislead the fuzzer. --- */

#ifdef __clang__
__attribute__((no_sanitize("coverage")))
#endif
bool fuzz_is_printable(const char *text, const char *also)
{
	for (; *text != '\0'; text++) {
		if ((*text < ' ' || *text > '~') && strchr(also, *text) == NULL)
			return false;
	}
	return true;
}

static struct {
	FILE *real_stdout, *real_stderr;
	char *text;
	size_t length;
} capture;

void fuzz_capture_begin(void)
{
	capture.real_stdout = stdout;
	capture.real_stderr = stderr;
	stdout = stderr = open_memstream(&capture.text, &capture.length);
	MEMORY(stdout != NULL);
}

char *fuzz_capture_end(void)
{
	fclose(stdout);
	stdout = capture.real_stdout;
	stderr = capture.real_stderr;
	return capture.text;
}
