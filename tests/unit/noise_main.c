/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * noise_main PROLOGUE STATIC EPHEMERAL STATIC EPHEMERAL PAYLOAD...: the messages of a handshake, and what
 * follows it, between an initiator and a responder with these keys; a line each, then the hash. All in hex.
 * Each message is read by the other end.
 */
#include "proto/peer/noise.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

static struct bytes hex(const char *text, uint8_t *out, size_t size)
{
	size_t length = 0;

	if (sodium_hex2bin(out, size, text, strlen(text), NULL, &length, NULL) != 0)
		exit(2);
	return bytes_of(out, length);
}

static void print(struct bytes bytes)
{
	for (size_t i = 0; i < bytes.length; i++)
		printf("%02x", bytes.data[i]);
	puts("");
}

int main(int argc, char **argv)
{
	uint8_t prologue[256], keys[4][NOISE_KEY_SIZE], payload[1024], out[2048], back[2048];
	struct noise_handshake ends[2];
	struct noise_cipher send[2], receive[2];
	struct bytes start;

	if (argc < 6 || sodium_init() < 0)
		return 2;
	start = hex(argv[1], prologue, sizeof prologue);
	for (int i = 0; i < 4; i++)
		hex(argv[2 + i], keys[i], NOISE_KEY_SIZE);
	for (int i = 0; i < 2; i++)
		noise_init(&ends[i], i == 0, start, keys[2 * i], keys[2 * i + 1]);
	for (int i = 6; i < argc; i++) {
		struct bytes text = hex(argv[i], payload, sizeof payload);
		int writer = i % 2;
		size_t length = text.length + NOISE_TAG_SIZE, read = text.length;

		if (i < 6 + NOISE_MESSAGES) {
			if (noise_write(&ends[writer], text, out, &length) != RESULT_OK ||
			        noise_read(&ends[!writer], bytes_of(out, length), back, &read) != RESULT_OK)
				return 1;
		} else if (noise_encrypt(&send[writer], text, out) != RESULT_OK ||
		           noise_decrypt(&receive[!writer], bytes_of(out, length), back) != RESULT_OK) {
			return 1;
		}
		if (!bytes_equal(text, bytes_of(back, read)))
			return 1;
		print(bytes_of(out, length));
		if (i == 5 + NOISE_MESSAGES) {
			for (int end = 0; end < 2; end++)
				noise_split(&ends[end], &send[end], &receive[end]);
		}
	}
	print(bytes_of(ends[0].hash, NOISE_HASH_SIZE));
	return 0;
}
