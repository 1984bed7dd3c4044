/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/error.h"

const char *result_name(enum result result)
{
	static const char *const names[RESULT_COUNT] = {
	        [RESULT_OK] = "ok",
	        [RESULT_TRUNCATED] = "truncated",
	        [RESULT_TRAILING] = "trailing-bytes",
	        [RESULT_NONCANONICAL] = "not-canonical",
	        [RESULT_MALFORMED] = "malformed",
	        [RESULT_UNKNOWN_FORMAT] = "unknown-format",
	        [RESULT_BAD_NAME] = "bad-name",
	        [RESULT_BAD_SIGNATURE] = "bad-signature",
	        [RESULT_BAD_KEY] = "bad-key",
	        [RESULT_DECRYPT] = "decryption-failed",
	        [RESULT_UNSOLICITED] = "unsolicited",
	        [RESULT_STALE] = "stale",
	        [RESULT_UNKNOWN_SIGNER] = "unknown-signer",
	        [RESULT_OTHER_COMMUNITY] = "other-community",
	        [RESULT_TOO_LARGE] = "too-large",
	        [RESULT_FULL] = "full",
	        [RESULT_IO] = "io-error",
	        [RESULT_BAD_CONFIG] = "bad-config",
	};

	return names[result];
}
