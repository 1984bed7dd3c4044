/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/identity.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/config_edit.h"

bool identity_read(const struct cli *cli, FILE *say, uint8_t key[KEY_SIZE])
{
	const char *path = path_of(cli->paths.etc, "key");
	uint8_t seed[crypto_sign_SEEDBYTES], secret[crypto_sign_SECRETKEYBYTES];
	char *text = file_text(path);
	size_t length = 0;
	bool good = text != NULL &&
	            sodium_hex2bin(seed, sizeof seed, text, strcspn(text, "\n"), NULL, &length, NULL) == 0 &&
	            length == sizeof seed;

	if (text == NULL && say != NULL && errno == ENOENT)
		fail(_("bring the file back from a copy. Is there none? Then make a new key: meshctl init"),
		        _("%s isn't there"), path);
	else if (text == NULL && say != NULL)
		fail_file(path);
	else if (!good && say != NULL)
		fail(_("bring the file back from a copy"), _("%s is no key"), path);
	if (good)
		crypto_sign_seed_keypair(key, secret, seed);
	sodium_memzero(seed, sizeof seed);
	sodium_memzero(secret, sizeof secret);
	if (text != NULL)
		sodium_memzero(text, strlen(text));
	free(text);
	return good;
}

bool identity_create(int directory, unsigned group)
{
	uint8_t seed[crypto_sign_SEEDBYTES];
	char hex[2 * sizeof seed + 2];
	struct stat stat;
	bool good;

	if (fstatat(directory, "key", &stat, 0) == 0)
		return true;
	randombytes_buf(seed, sizeof seed);
	sodium_bin2hex(hex, sizeof hex - 1, seed, sizeof seed);
	memcpy(hex + 2 * sizeof seed, "\n", 2);
	good = file_replace(directory, "key", hex, NULL, 0640, group);
	sodium_memzero(seed, sizeof seed);
	sodium_memzero(hex, sizeof hex);
	return good;
}
