/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "store/config_parse.h"

#define GOOD "name luz\nvpn_address 10.66.0.21\n"
#define KEY "5pph6s2ksmbi7fhi3nql3qwxogwbyabc7ajyd2fawkmuqfkbzv3cbqzki4"
#define LONG "a234567890123456789012345678901234567890123456789012345678901"
#define OTHER "v5arvzjs2qgj3en4lc6zyjowpqxctbyhgcsnwulrmvqgtueqjhm4czb4fm"

static struct config config;
static struct fault fault;

static enum result read(const char *conf, const char *friends, const char *domains, const char *denied)
{
	const char *const texts[FILES] = {conf, friends, domains, denied};
	enum result result = config_parse(texts, &config, &fault);

	return result;
}

static void each_mistake_is_named_with_its_line(void **state)
{
	static const struct {
		const char *conf, *friends, *domains, *denied;
		enum file file;
		unsigned line;
		const char *says;
	} table[] = {
	        {NULL, "", "", "", FILE_CONF, 0, "missing"},
	        {"", "", "", "", FILE_CONF, 0, "name"},
	        {"name luz\n", "", "", "", FILE_CONF, 0, "address in the VPN"},
	        {GOOD "relai yes\n", "", "", "", FILE_CONF, 3, "Do you mean relay?"},
	        {GOOD "Relay yes\n", "", "", "", FILE_CONF, 3, "Do you mean relay?"},
	        {GOOD "relay: yes\n", "", "", "", FILE_CONF, 3, "Do you mean relay?"},
	        {GOOD "colour red\n", "", "", "", FILE_CONF, 3, "man meshd.conf"},
	        {GOOD "relay\n", "", "", "", FILE_CONF, 3, "no value"},
	        {GOOD "relay maybe\n", "", "", "", FILE_CONF, 3, "yes or no"},
	        {GOOD "relay = yes\n", "", "", "", FILE_CONF, 3, "= doesn't belong"},
	        {GOOD "relay=yes\n", "", "", "", FILE_CONF, 3, "= doesn't belong"},
	        {GOOD "pool \"mx.libre.example\"\n", "", "", "", FILE_CONF, 3, "\" doesn't belong"},
	        {GOOD "; a word\n", "", "", "", FILE_CONF, 3, "; doesn't belong"},
	        {GOOD "relay\u00a0yes\n", "", "", "", FILE_CONF, 3, "can't be seen"},
	        {GOOD "pool \u201cmx.libre.example\u201d\n", "", "", "", FILE_CONF, 3, "can't be seen"},
	        {GOOD "relay no\n\1\1\1\1", "", "", "", FILE_CONF, 4, "can't be seen"},
	        {GOOD "relay no yes\n", "", "", "", FILE_CONF, 3, "only 1"},
	        {GOOD "# words\n\nname eva\n", "", "", "", FILE_CONF, 5, "twice"},
	        {"name mail-1\n", "", "", "", FILE_CONF, 1, "underscores"},
	        {GOOD "public_address 10.66\n", "", "", "", FILE_CONF, 3, "10.66.0.21"},
	        {GOOD "public_address 203.0.113.21/24\n", "", "", "", FILE_CONF, 3, "10.66.0.21"},
	        {GOOD "public_address mail.luz.example\n", "", "", "", FILE_CONF, 3, "10.66.0.21"},
	        {GOOD "public_address 8.8.8.8 2001:db8::1\n", "", "", "", FILE_CONF, 3, "a line for each"},
	        {GOOD "public_address 8.8.8.8\npublic_address 8.8.4.4\n", "", "", "", FILE_CONF, 4,
	                "delete one"},
	        {GOOD "public_address 192.168.1.5\n", "", "", "", FILE_CONF, 0, "your router"},
	        {GOOD "pool libre\n", "", "", "", FILE_CONF, 3, "pool"},
	        {GOOD "pool mx.libre.example.\n", "", "", "", FILE_CONF, 3, "ends in a dot"},
	        {GOOD "publish yes\n", "", "", "", FILE_CONF, 0, "pool"},
	        {GOOD "relay yes\n", "", "", "", FILE_CONF, 0, "no public IPv4"},
	        {GOOD "port 0\n", "", "", "", FILE_CONF, 3, "from 1 to 65535"},
	        {GOOD "ingress_port 25000000\n", "", "", "", FILE_CONF, 3, "from 1 to 65535"},
	        {GOOD "outbound_limit yes\n", "", "", "", FILE_CONF, 3, "no, or a number"},
	        {GOOD "resolvers 9.9.9.9 1.1.1.1 8.8.8.8 8.8.4.4\n", "", "", "", FILE_CONF, 3, "only 3"},
	        {GOOD "alert_to luz\n", "", "", "", FILE_CONF, 3, "mail address"},
	        {GOOD "alert_to eva@luz.example\n", "", "luz.example\n", "", FILE_CONF, 0, "another server"},
	        {GOOD "mta sendmail\n", "", "", "", FILE_CONF, 3, "postfix"},
	        {GOOD "home mail.luz.example 25\n", "", "", "", FILE_CONF, 3, "key"},
	        {GOOD "queue_quota 500\n", "", "", "", FILE_CONF, 3, "MiB"},
	        {GOOD "queue_quota 0 10\n", "", "", "", FILE_CONF, 3, "MiB"},
	        {GOOD "queue_quota 5 5\nqueue_quota 6 6\n", "", "", "", FILE_CONF, 4, "twice"},
	        {GOOD "queue_quota 5 5 eva\n", "ana " KEY " 10.66.0.11\n", "", "", FILE_CONF, 3, "eva"},
	        {GOOD, "ana " KEY " 10.66.0.21 10656\n", "", "", FILE_FRIENDS, 1, "own address"},
	        {GOOD, "ana " KEY " 10.66.0.11\neva " OTHER " 10.66.0.11 10656\n", "", "", FILE_FRIENDS, 2,
	                "same VPN address"},
	        {GOOD, "ana\n", "", "", FILE_FRIENDS, 1, "NAME KEY ADDRESS"},
	        {GOOD, "correomesh1 ana " KEY " 10.66.0.11 10655\n", "", "", FILE_FRIENDS, 1,
	                "then type: meshctl friend"},
	        {GOOD, "ana " KEY "x 10.66.0.11\n", "", "", FILE_FRIENDS, 1, "KEY"},
	        {GOOD, "ana " KEY " 10.66.0.11 mesh\n", "", "", FILE_FRIENDS, 1, "from 1 to 65535"},
	        {GOOD, "ana " KEY " 10.66.0.11\nana " OTHER " 10.66.0.12\n", "", "", FILE_FRIENDS, 2,
	                "same name"},
	        {GOOD, "a-na " KEY " 10.66.0.11\n", "", "", FILE_FRIENDS, 1, "a-na"},
	        {GOOD, "luz " KEY " 10.66.0.21\n", "", "", FILE_FRIENDS, 1, "own address"},
	        {GOOD, "", "Luz.example\n", "", FILE_DOMAINS, 1, "upper-case"},
	        {GOOD, "", "\nluz.example.\n", "", FILE_DOMAINS, 2, "ends in a dot"},
	        {GOOD, "", "pe\u00f1a.example\n", "", FILE_DOMAINS, 1, "xn--"},
	        {GOOD, "", "marta@luz.example\n", "", FILE_DOMAINS, 1, "has an @"},
	        {GOOD, "", "luz.example tienda.example\n", "", FILE_DOMAINS, 1, "a line of its own"},
	        {GOOD, "", LONG "." LONG "." LONG "." LONG "." LONG "\n", "", FILE_DOMAINS, 1, "longer"},
	        {GOOD, "", "luz.example from ana\n", "", FILE_DOMAINS, 1, "nobody"},
	        {GOOD, "", "luz.example ana\n", "", FILE_DOMAINS, 1, "from"},
	        {GOOD, "ana " KEY " 10.66.0.11\n", "luz.example\nluz.example from ana\n", "", FILE_DOMAINS, 2,
	                "twice"},
	        {GOOD, "ana " KEY " 10.66.0.11\n", "luz.example from ana\nluz.example\n", "", FILE_DOMAINS, 2,
	                "twice"},
	        {GOOD, "", "", "ana\n", FILE_DENIED, 1, "then type: meshctl deny"},
	        {GOOD, "", "", KEY " ana 21.12.2026\n", FILE_DENIED, 1, "2026-12-21"},
	        {GOOD, "", "", KEY " ana 2026-12-21 relased\n", FILE_DENIED, 1, "the word released"},
	        {GOOD, "ana " KEY " 10.66.0.11\n", "", KEY " ana\n", FILE_DENIED, 1, "in the file friends"},
	};

	(void)state;
	for (unsigned i = 0; i < sizeof table / sizeof *table; i++) {
		enum result result = read(table[i].conf, table[i].friends, table[i].domains, table[i].denied);

		print_message("# %s: %s [%s]\n", file_names[fault.file], fault.text, fault.remedy);
		assert_int_not_equal(result, RESULT_OK);
		assert_int_equal(fault.file, table[i].file);
		assert_int_equal(fault.line, table[i].line);
		assert_non_null(strstr(fault.text, table[i].says) != NULL
		                        ? fault.text
		                        : strstr(fault.remedy, table[i].says));
		config_fini(&config);
	}
}

static void the_four_files_say_who_is_who(void **state)
{
	uint8_t key[KEY_SIZE];

	(void)state;
	assert_int_equal(
	        read("\tname  luz\r\nvpn_address 10.66.0.21\r\npublic_address 8.8.8.8 # since "
	             "\u201cMay\u201d\npool mx.libre.example\nrelay yes\nresolvers 127.0.0.1\noutbound_limit 200",
	                "ana " KEY " 10.66.0.11 10656\n", "luz.example\nlan.example from ana\n",
	                OTHER " eva 2026-12-21\n"),
	        RESULT_OK);
	assert_string_equal(config.settings.name, "luz");
	assert_int_equal(config.settings.friends[0].endpoint.port, 10656);
	assert_int_equal(config.settings.domain_count, 1);
	assert_string_equal(config.settings.accepts[0].domain.text, "lan.example");
	assert_int_equal(config.settings.denied[0].since_s, 1797811200);
	assert_int_equal(config.settings.outbound_limit, 200);
	assert_true(config_find_friend(&config, "ana", key) && config_find_friend(&config, "5pph6s2k", key));
	assert_false(config_find_friend(&config, "eva", key));
	config_fini(&config);
}

static void a_friends_quota_overrides_the_general_one(void **state)
{
	const struct settings *settings = &config.settings;

	(void)state;
	assert_int_equal(read(GOOD "queue_quota 7 8 ana\nqueue_quota 500 60\nqueue_quota 1 1 eva\n",
	                         "ana " KEY " 10.66.0.11\n", "", OTHER " eva\n"),
	        RESULT_OK);
	assert_int_equal(settings_queue_quota(settings, settings->friends[0].key).messages, 7);
	assert_int_equal(settings_queue_quota(settings, settings->denied[0].key).mib, 60);
	config_fini(&config);
}

UNIT_MAIN(T(a_friends_quota_overrides_the_general_one), T(each_mistake_is_named_with_its_line),
        T(the_four_files_say_who_is_who))
