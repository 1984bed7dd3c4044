/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/identity.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "store/codec/lines.h"
#include "store/os/file.h"

enum { SEED_DIGITS = 2 * crypto_sign_SEEDBYTES };

_Static_assert(IDENTITY_SECRET_SIZE == crypto_sign_SECRETKEYBYTES, "the secret is libsodium's");

enum result identity_load(const struct paths *paths, uint8_t public_key[KEY_SIZE], uint8_t *secret)
{
	uint8_t seed[crypto_sign_SEEDBYTES], unwanted_secret[IDENTITY_SECRET_SIZE];
	char *text = file_read(path_join(paths->etc, IDENTITY_FILE).text);

	if (text == NULL)
		return RESULT_IO;
	struct lines lines = lines_of(text_bytes(text));
	struct line line;
	bool is_valid =
	        lines_next(&lines, &line) && line.count == 1 && field_hex(line.fields[0], seed, sizeof seed);

	if (is_valid)
		crypto_sign_seed_keypair(public_key, secret != NULL ? secret : unwanted_secret, seed);
	sodium_memzero(seed, sizeof seed);
	sodium_memzero(unwanted_secret, sizeof unwanted_secret);
	sodium_memzero(text, strlen(text));
	free(text);
	return is_valid ? RESULT_OK : RESULT_BAD_KEY;
}

bool identity_create(int directory, gid_t group)
{
	uint8_t seed[crypto_sign_SEEDBYTES];
	char text[SEED_DIGITS + sizeof "\n"] = "";
	struct stat status;

	if (fstatat(directory, IDENTITY_FILE, &status, 0) == 0)
		return true;
	if (!file_is_missing(directory, IDENTITY_FILE))
		return false;
	randombytes_buf(seed, sizeof seed);
	sodium_bin2hex(text, sizeof text, seed, sizeof seed);
	text[SEED_DIGITS] = '\n';
	bool is_written =
	        file_replace(directory, IDENTITY_FILE, text, (struct file_access){(uid_t)-1, group, 0640});

	sodium_memzero(seed, sizeof seed);
	sodium_memzero(text, sizeof text);
	return is_written;
}
