/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Extracting displayable headers from a message.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/util/alloc.h"
#include "store/codec/headers.h"

static const char *subject_of(const char *message)
{
	static char subject[SUBJECT_SIZE];

	subject_extract(text_bytes(message), subject);
	return subject;
}

static const char *shown(const char *value)
{
	char message[4096];

	snprintf(message, sizeof message, "Subject: %s\n", value);
	return subject_of(message);
}

static void extracts_and_unfolds_first_subject(void **state)
{
	(void)state;
	assert_string_equal(
	        subject_of("X-Subject: no\nSUBJECT:  one\n two\n\tthree\nSubject: no\n"), "one two three");
	assert_string_equal(subject_of("To: a\nSubject:cut"), "cut");
	assert_string_equal(subject_of("To: a\n\nSubject: in the body\n"), "");
	assert_string_equal(subject_of("To: a\nSubj"), "");
	assert_string_equal(subject_of("To: a\n"), "");
}

static void decodes_words_in_utf_8_and_latin_1(void **state)
{
	(void)state;
	assert_string_equal(shown("=?UTF-8?Q?a=C3=B1o_=3D=zz=?="), "a\xc3\xb1o ==zz=");
	assert_string_equal(shown("=?utf-8?b?YcOxbw==?="), "a\xc3\xb1o");
	assert_string_equal(
	        shown("=?ISO-8859-1?q?=F1?=  =?windows-1252?Q?=A1?= x =?koi8-r?Q?a=F1?="), "ñ¡ x aЯ");
}

static void converts_the_character_sets_of_mail(void **state)
{
	static const char *const cases[][2] = {
	        {"=?ISO-8859-15?Q?=A6=E1rka_=A4?=", "Šárka €"},
	        {"=?iso-8859-1?Q?O=92Neil?=", "O’Neil"},
	        {"=?iso-8859-2*pl?Q?=A3ukasz?=", "Łukasz"},
	        {"=?KOI8-R?B?6dfBzg==?=", "Иван"},
	        {"=?windows-1251?Q?=C8=E2=E0=ED?=", "Иван"},
	        {"=?windows-1255?Q?=E3=EF?=", "דן"}, /* this converter holds back the last letter */
	        {"=?gb2312?B?zfU=?=", "王"},
	        {"=?ks_c_5601-1987?B?seg=?=", "김"},
	        {"=?ISO-2022-JP?B?GyRCOzMbKEI=?= =?ISO-2022-JP?B?GyRCRUQbKEI=?=", "山田"},
	        {"=?utf8?Q?=C3=B1?=", "ñ"},
	        /* A character that is split between words */
	        {"=?utf-8?Q?Garc=C3?= =?UTF-8?B?rWE=?=", "García"},
	        {"=?Shift_JIS?Q?=8E?=\n =?Shift_JIS?Q?R?=", "山"},
	        /* Invalid bytes, and character sets that are unknown or not for mail */
	        {"=?Shift_JIS?Q?a=8E?=", "a"},
	        {"=?windows-1252?Q?a=81b=00c?=", "a?b?c"},
	        {"=?x-unknown?Q?Garc=EDa?=", "Garc?a"},
	        {"=?windows-9?Q?Garc=C3=ADa?=", "García"},
	        {"=?IBM037?Q?a=C1?=", "a?"},
	        {"=?windows-1251//IGNORE?Q?a=C8?=", "a?"},
	        {"=?*?Q?a?= =?koi8-r?B?=?=", "a"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++)
		assert_string_equal(shown(cases[i][0]), cases[i][1]);
}

static void leaves_malformed_encoded_word_unchanged(void **state)
{
	static const char *const words[] = {
	        "=?utf-8?B?*?=", "=?utf-8?X?a?=", "=?utf-8?Q?a", "=?utf-8?Q?a b?="};

	(void)state;
	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		assert_string_equal(shown(words[i]), words[i]);
}

static void replaces_terminal_and_bidi_control_characters(void **state)
{
	static const char *const visible[] = {"a ~", "\xc2\xa0", "\xe0\xa0\x80", "\xed\x9f\xbf",
	        "\xee\x80\x80", "\xf0\x90\x80\x80", "\xf4\x8f\xbf\xbf", "\xe2\x80\x8a", "\xe2\x80\x90",
	        "\xe2\x80\xa7", "\xe2\x80\xaf", "\xe2\x81\x9f", "\xe2\x81\xb0", "\u2764\ufe0f"};
	static const char *const hidden[] = {"\x1b", "\x7f", "\x9b", "\xc2\x9b", "\xc0\xaf", "\xe0\x9f\xbf",
	        "\xed\xa0\x80", "\xed\xbf\xbf", "\xf4\x90\x80\x80", "\xf9\x80\x80\x80", "\xe2\x82",
	        "\xd8\x9c", "\xe2\x80\x8b", "\xe2\x80\x8f", "\xe2\x80\xa8", "\xe2\x80\xae", "\xe2\x81\xa0",
	        "\xe2\x81\xaf", "\ufeff", "\u00ad", "\u3164", "\U000e0041"};

	(void)state;
	for (size_t i = 0; i < sizeof visible / sizeof *visible; i++)
		assert_string_equal(shown(visible[i]), visible[i]);
	for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++) {
		assert_int_equal(shown(hidden[i])[0], '?');
		assert_int_equal(strspn(shown(hidden[i]), "?"), strlen(shown(hidden[i])));
	}
	assert_string_equal(shown("\xc3z =?utf-8?Q?=0A?="), "?z ?");
}

static void truncates_long_subject_at_character_boundary(void **state)
{
	char value[2000] = "";

	(void)state;
	memset(value, 'x', sizeof value - 1);
	assert_int_equal(strlen(shown(value)), SUBJECT_SIZE - 1);
	value[SUBJECT_SIZE - 2] = '\xc3';
	value[SUBJECT_SIZE - 1] = '\xb1';
	assert_int_equal(strlen(shown(value)), SUBJECT_SIZE - 2);
}

static void finds_the_address_and_name_in_from(void **state)
{
	static const char *const cases[][3] = {
	        {"From: a@b\n", "a@b", ""},
	        {"from:a@b (Ana <c@d>), e@f\n", "a@b", "Ana <c@d>"},
	        {"From: a@b(=?iso-8859-15?Q?=C1ngela?= (ventas))\n", "a@b", "Ángela (ventas)"},
	        {"From: \"Ventas\" <a@b> (Ana\n", "a@b", "Ventas (Ana)"},
	        {"From: a@b, c@d (Eva)\n", "a@b", ""},
	        {"From: \"Ana Gil <a@b>\n", "a@b", "Ana Gil"},
	        {"From: c@d\" <a@b>\n", "a@b", "c@d"},
	        {"From: \"Ana a@b\n", "a@b", "Ana"},
	        {"From: \"Ana \\\"Nita\\\"\" <a@b>\n", "a@b", "Ana \"Nita\""},
	        {"From: \"Gil, Ana\" via Ventas <a@b>\n", "a@b", "Gil, Ana via Ventas"},
	        {"From: Ana :( <a@b>\n", "a@b", "Ana :("},
	        {"From: (x (y) <c@d>) <a@b>\n", "a@b", "(x (y) <c@d>)"},
	        {"From: \"Gil, <c@d>\"\n\t<a@b>\n", "a@b", "Gil, <c@d>"},
	        {"From: =?utf-8?Q?T=C3=ADa=0A?= <a@b>\n", "a@b",
	                "T\xc3\xad"
	                "a?"},
	        {"From: <a\033@b", "a?@b", ""},
	        {"To: a@b\n\nFrom: a@b\n", "", ""},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct message_identity identity = identity_extract(text_bytes(cases[i][0]));

		assert_string_equal(identity.from, cases[i][1]);
		assert_string_equal(identity.from_name, cases[i][2]);
	}
}

static void bounds_the_message_id(void **state)
{
	char message[2000];
	struct message_identity identity = identity_extract(text_bytes("Message-Id:\n <1@b> (x)\n"));

	(void)state;
	assert_string_equal(identity.message_id, "1@b");
	identity = identity_extract(text_bytes("Message-ID: 1.b \n"));
	assert_string_equal(identity.message_id, "1.b");
	snprintf(message, sizeof message, "Message-ID: <%01500d@b>\n", 1);
	identity = identity_extract(text_bytes(message));
	assert_int_equal(strlen(identity.message_id), HEADER_ADDRESS_SIZE - 1);
}

static int64_t received_at(const char *date)
{
	char message[200];

	snprintf(message, sizeof message, "Received: from a;b\n\tby c; %s\nReceived: x\n", date);
	return received_time_extract(text_bytes(message));
}

static void reads_the_time_of_the_first_received_header(void **state)
{
	(void)state;
	assert_int_equal(received_at("Fri, 15 Jan 2027 08:00:00 +0000 (UTC)"), 1800000000);
	assert_int_equal(received_at("Fri,\n 15 Jan 2027 04:30:00 -0330"), 1800000000);
	assert_int_equal(received_at("Fri, 15 Jan 2027 08:00:00"), 0);
	assert_int_equal(received_at("Fri, 15 Jan 1927 08:00:00 +0000"), 0);
}

static void a_long_helo_name_does_not_set_the_time(void **state)
{
	char message[2200];

	(void)state;
	for (int length = 900; length < 2000; length++) {
		snprintf(message, sizeof message,
		        "Received: from %0*d\n\tfor <\"; Fri, 1 Jan 2021 00:00:00 +0000\"@luz.test>;"
		        " Fri, 15 Jan 2027 08:00:00 +0000 (UTC)\n\n",
		        length, 0);
		assert_int_equal(received_time_extract(text_bytes(message)), 1800000000);
	}
}

static void finds_the_domain_of_each_signature(void **state)
{
	char message[4096];

	(void)state;
	snprintf(message, sizeof message,
	        "DKIM-Signature: v=1; bd=no; b=%02000d;\n\td =\n LUZ.test ; s=a\n"
	        "dkim-signature:d=two.test\n"
	        "DKIM-Signature: i=@no.test; h=d=no.test\n"
	        "DKIM-Signature: d=%0300d.luz.test\n"
	        "X-Google-DKIM-Signature: d=no.test\n"
	        "From: \"a@no.test\" <b@Luz.test>\n"
	        "\nDKIM-Signature: d=body.test\nX-Mesh-Ingress: 1\n",
	        0, 0);
	const struct message_origin origin = origin_extract(text_bytes(message));

	assert_string_equal(origin.author.text, "luz.test");
	assert_int_equal(origin.signer_count, 4);
	assert_string_equal(origin.signers[0].text, "luz.test");
	assert_string_equal(origin.signers[1].text, "two.test");
	assert_string_equal(origin.signers[2].text, "");
	assert_string_equal(origin.signers[3].text, "");
	assert_false(origin.is_forwarded);
	assert_true(origin_extract(text_bytes("Received: x\nX-Mesh-Ingress: 1\n\n")).is_forwarded);
	assert_int_equal(
	        origin_extract(text_bytes("DKIM-Signature: d=a.test\n\nDKIM-Signature:")).signer_count, 1);
}

UNIT_MAIN(T(finds_the_domain_of_each_signature), T(finds_the_address_and_name_in_from),
        T(bounds_the_message_id), T(reads_the_time_of_the_first_received_header),
        T(a_long_helo_name_does_not_set_the_time), T(extracts_and_unfolds_first_subject),
        T(decodes_words_in_utf_8_and_latin_1), T(converts_the_character_sets_of_mail),
        T(leaves_malformed_encoded_word_unchanged), T(replaces_terminal_and_bidi_control_characters),
        T(truncates_long_subject_at_character_boundary))
