/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/error.h"

const char *result_text(enum result r)
{
	static const char *const texts[] = {
	        [RESULT_OK] = "ok",
	        [RESULT_TRUNCATED] = "truncated",
	        [RESULT_TRAILING] = "trailing bytes",
	        [RESULT_NONCANONICAL] = "not canonical",
	        [RESULT_MALFORMED] = "malformed",
	        [RESULT_UNKNOWN_FORMAT] = "unknown format",
	        [RESULT_BAD_NAME] = "bad name",
	        [RESULT_BAD_SIGNATURE] = "bad signature",
	        [RESULT_BAD_KEY] = "bad key",
	        [RESULT_DECRYPT] = "decryption failed",
	        [RESULT_UNSOLICITED] = "not asked for",
	        [RESULT_STALE] = "not newer than what is held",
	        [RESULT_UNKNOWN_SIGNER] = "unknown author",
	        [RESULT_TOO_LARGE] = "too large",
	        [RESULT_FULL] = "full",
	        [RESULT_IO] = "input/output error",
	        [RESULT_BAD_CONFIG] = "bad configuration",
	};

	return texts[r];
}
