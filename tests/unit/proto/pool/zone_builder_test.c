/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The zone that ana builds. luz and the relays bea, cas and dia are friends of ana; the three serve luz.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/pool/zone_builder.h"
#include "tests/unit/support/fixtures.h"

#define POOL "mx.libre.test"
#define SRV_NAME "_relays._smtp._tcp." POOL
enum { RELAYS = 3, SYBILS = 120 };

static struct person ana, luz, bea, cas, dia;
static struct person *const relays[RELAYS] = {&bea, &cas, &dia};
static const struct beacon healthy = {.mail_up = true};
static struct settings settings;
static struct context ctx;
static struct members members;
static struct delegation delegation;
static struct reachability reachability;
static struct dnssec_monitor dnssec;
static struct zone_record *records;
static unsigned record_count;
static uint64_t seq;

static void send_card(struct person *person)
{
	assert_int_equal(person_send_card(person, ++seq, &members, &ctx), RESULT_OK);
}

static void send_beacon(const struct person *person, const struct beacon *beacon)
{
	assert_int_equal(person_send_beacon(person, ++seq, beacon, &members, &ctx), RESULT_OK);
}

static bool prepare_probe(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	return reachability_prepare(&reachability, &ctx, &members, subject, request);
}

static bool finish_probe(struct core *core, const struct observation *seen, const struct job_result *result)
{
	(void)core;
	reachability_on_result(&reachability, &ctx, &members, seen->subject, result);
	return true;
}

/* Probes all relays. The probe of `failing_relay` returns `status`, and the rest succeed. */
static void probe_all(const struct person *failing_relay, enum relay_probe_status status)
{
	struct effect effect;

	node_hooks[JOB_RELAY_PROBE] = (struct task_hooks){prepare_probe, finish_probe};
	reachability_run(&reachability, &ctx, &members);
	reachability_refresh(&reachability, &ctx);
	tasks_run(&ctx);
	while (context_effect_next(&ctx, &effect)) {
		if (effect_is_job(&effect, JOB_RELAY_PROBE)) {
			bool is_odd = failing_relay != NULL && memcmp(effect.request->relay_probe.key,
			                                               failing_relay->key, KEY_SIZE) == 0;

			tasks_on_result(
			        &ctx, &(struct job_result){.type = JOB_RELAY_PROBE,
			                      .id = effect.id,
			                      .relay_probe.status = is_odd ? status : RELAY_PROBE_CONFIRMED});
			tasks_run(&ctx);
		}
		effect_fini(&effect);
	}
	reachability_run(&reachability, &ctx, &members);
}

static int setup(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&bea, 'b', "bea");
	person_init(&cas, 'c', "cas");
	person_init(&dia, 'd', "dia");
	luz.card.relays = false;
	persons_befriend(&ana, &luz);
	for (unsigned i = 0; i < RELAYS; i++) {
		persons_befriend(&ana, relays[i]);
		persons_befriend(&luz, relays[i]);
		person_select(&luz, relays[i]);
		person_serve(relays[i], &luz);
	}
	settings = settings_of(&ana);
	settings.publish = true;
	node_init(&ctx, &members, &ana, &settings);
	send_card(&ana);
	send_card(&luz);
	for (unsigned i = 0; i < RELAYS; i++) {
		send_card(relays[i]);
		send_beacon(relays[i], &healthy);
	}
	delegation = (struct delegation){.count = 0};
	dnssec = (struct dnssec_monitor){.pools[0].pool = POOL};
	probe_all(NULL, RELAY_PROBE_CONFIRMED);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	free(records);
	records = NULL;
	reachability_fini(&reachability);
	node_fini(&ctx, &members);
	return 0;
}

static void build_pool(const char *pool)
{
	struct zone_view view = {.members = &members,
	        .delegation = &delegation,
	        .reachability = &reachability,
	        .dnssec = &dnssec};

	free(records);
	records = zone_build(&ctx, &view, pool, &record_count);
}

/* Builds the zone and returns the data of the RRset, with a blank before each address or name. */
static const char *lookup(const char *owner, enum zone_type type)
{
	static char text[8192];
	FILE *out = fmemopen(text, sizeof text, "w");

	text[0] = '\0';
	build_pool(POOL);
	for (const struct zone_record *record = records; record < records + record_count; record++) {
		if (record->type != type || strcmp(record->owner, owner) != 0)
			continue;
		if (type != ZONE_SPF) {
			fprintf(out, " %s",
			        type == ZONE_ADDRESS ? address_text(&record->address).text : record->target);
			continue;
		}
		fputs("spf", out);
		for (unsigned i = 0; i < record->spf.count; i++)
			fprintf(out, " %s", address_text(&record->spf.addresses[i]).text);
	}
	fclose(out);
	return text;
}

/* Returns PREFIX KEY16 SUFFIX.POOL. Valid until the next call. */
static const char *name_of(const char *prefix, const struct person *person)
{
	static char name[DOMAIN_LENGTH_MAX + 1];

	snprintf(name, sizeof name, "%s%s." POOL, prefix, key16_text(person->key).text);
	return name;
}

static const char *host_of(const struct person *person)
{
	static char name[DOMAIN_LENGTH_MAX + 1];

	snprintf(name, sizeof name, "%s-%.8s." POOL, person->card.name, key_text(person->key).text);
	return name;
}

static const char *addresses_of(const struct person *person)
{
	return lookup(name_of("", person), ZONE_ADDRESS);
}

static unsigned count_entries(const char *rrset)
{
	unsigned count = 0;

	for (; *rrset != '\0'; rrset++)
		count += *rrset == ' ';
	return count;
}

#define ANA " 198.51.100.1"
#define BEA " 198.51.100.2"
#define CAS " 198.51.100.3"
#define DIA " 198.51.100.4"

/*
 * dia is the only link to the others, and stopped forwarding their beacons when they reported "down".
 * SPEC 10.4
 */
static void beacons_never_withdraw_relay(void **state)
{
	(void)state;
	send_beacon(&bea, &(struct beacon){.mail_up = false});
	send_beacon(&cas, &(struct beacon){.mail_up = true, .draining = true});
	assert_string_equal(addresses_of(&luz), BEA CAS DIA);
	ctx.now.mono_ms += 100 * ALIVE_MS;
	send_beacon(&dia, &healthy);
	assert_string_equal(addresses_of(&luz), BEA CAS DIA);
}

/* SPEC 10.4 */
static void silent_relay_is_withdrawn_but_keeps_host_name(void **state)
{
	(void)state;
	probe_all(&cas, RELAY_PROBE_UNREACHABLE);
	assert_string_equal(addresses_of(&luz), BEA CAS DIA);
	ctx.now.mono_ms += 30000;
	probe_all(&cas, RELAY_PROBE_UNREACHABLE);
	assert_string_equal(addresses_of(&luz), BEA DIA);
	assert_string_equal(lookup(host_of(&cas), ZONE_ADDRESS), CAS);
}

/* SPEC 10.3 */
static void ignores_serves_list_in_relay_card(void **state)
{
	(void)state;
	cas.serves_count = 0;
	send_card(&cas);
	assert_string_equal(addresses_of(&luz), BEA CAS DIA);
}

/* cas lists fake friends whose keys share a prefix with the other relays and sort before them. SPEC 10.3 */
static void key_without_card_cannot_shadow_relay(void **state)
{
	static struct person phantom;

	(void)state;
	memcpy(phantom.key, bea.key, KEY16_SIZE);
	persons_befriend(&cas, &phantom);
	memcpy(phantom.key, dia.key, KEY16_SIZE);
	persons_befriend(&cas, &phantom);
	send_card(&cas);
	assert_string_equal(addresses_of(&luz), BEA CAS DIA);
}

/* SPEC 10.5 */
static void removes_wrong_host_everywhere_without_emptying_names(void **state)
{
	(void)state;
	delegation = (struct delegation){.publishers = &bea.key, .publisher_count = 1};
	luz.selected_count = 1;
	send_card(&luz);
	assert_string_equal(lookup("*." POOL, ZONE_ADDRESS), ANA);
	probe_all(&bea, RELAY_PROBE_WRONG_HOST);
	assert_string_equal(lookup("*." POOL, ZONE_ADDRESS), ANA);
	assert_string_equal(addresses_of(&luz), ANA);
	assert_string_equal(lookup(host_of(&bea), ZONE_ADDRESS), "");
}

/* SPEC 10.3 */
static void omits_new_address_until_probed(void **state)
{
	(void)state;
	delegation = (struct delegation){.publishers = &cas.key, .publisher_count = 1};
	cas.card.public4.bytes[3] = 200;
	send_card(&cas);
	assert_string_equal(addresses_of(&luz), BEA DIA);
	assert_string_equal(lookup(host_of(&cas), ZONE_ADDRESS), "");
	assert_string_equal(lookup("*." POOL, ZONE_ADDRESS), ANA);
	probe_all(NULL, RELAY_PROBE_CONFIRMED);
	assert_string_equal(addresses_of(&luz), BEA " 198.51.100.200" DIA);
}

static void deduplicates_relays_with_same_address(void **state)
{
	(void)state;
	dia.card.public4 = bea.card.public4;
	send_card(&dia);
	probe_all(NULL, RELAY_PROBE_CONFIRMED);
	assert_string_equal(addresses_of(&luz), BEA CAS);
}

static void ipv6_is_published_only_if_all_relays_and_the_home_have_it(void **state)
{
	(void)state;
	for (uint8_t i = 0; i < RELAYS; i++) {
		assert_string_equal(addresses_of(&luz), BEA CAS DIA);
		relays[i]->card.public6 = (struct address){ADDRESS_V6_BYTES, {0x2a, 0x02, [15] = i + 1}};
		send_card(relays[i]);
		probe_all(NULL, RELAY_PROBE_CONFIRMED);
	}
	assert_string_equal(addresses_of(&luz), BEA CAS DIA " 2a02::1 2a02::2 2a02::3");
	assert_string_equal(lookup(host_of(&bea), ZONE_ADDRESS), BEA " 2a02::1");
	luz.card.is_ipv4_only = true;
	send_card(&luz);
	assert_string_equal(addresses_of(&luz), BEA CAS DIA);
}

static void spf_names_only_the_members_own_exits(void **state)
{
	(void)state;
	bea.card.offers_outbound = true;
	send_card(&bea);
	cas.card.offers_outbound = true;
	cas.friend_count = 0; /* luz still names cas */
	send_card(&cas);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf" BEA);
	assert_string_equal(lookup(name_of("_spf.", &dia), ZONE_SPF), "spf");
	assert_string_equal(lookup("_spf." POOL, ZONE_SPF), "");

	/* SPEC 9.8: a friend that luz does not select cannot make itself her exit. */
	luz.selected_count = 0;
	send_card(&luz);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf");
}

/* SPEC 9.11 */
static void spf_keeps_an_unselected_exit_that_the_card_names(void **state)
{
	(void)state;
	bea.card.offers_outbound = true;
	send_card(&bea);
	luz.card.exits = bytes_of(bea.key, KEY16_SIZE);
	send_card(&luz);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf" BEA);
	bea.card.offers_outbound = false;
	send_card(&bea);
	luz.selected_count = 0;
	send_card(&luz);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf" BEA);
}

/* SPEC 7.5, 10.5. luz is the only link to her exit eva. */
static void spf_keeps_a_removed_exit_while_it_answers(void **state)
{
	struct person eva;

	(void)state;
	person_init(&eva, 'e', "eva");
	persons_befriend(&luz, &eva);
	luz.card.exits = bytes_of(eva.key, KEY16_SIZE);
	send_card(&luz);
	send_card(&eva);
	probe_all(nullptr, RELAY_PROBE_CONFIRMED);
	luz.friend_count = 0;
	send_card(&luz);
	reachability_run(&reachability, &ctx, &members);
	assert_true(members_find(&members, eva.key)->in_grace_period);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf 198.51.100.5");
	probe_all(&eva, RELAY_PROBE_UNREACHABLE);
	ctx.now.mono_ms += 30000;
	probe_all(&eva, RELAY_PROBE_UNREACHABLE);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf");
}

/* Makes cas introduce fake relays that select themselves, offer outbound relaying and are up. */
static void add_fake_relays(unsigned count)
{
	struct person *sybils[SYBILS];

	for (unsigned i = 0; i < count; i++) {
		sybils[i] = person_generate(i);
		sybils[i]->card.offers_outbound = true;
		person_select(sybils[i], sybils[i]);
		persons_befriend(&cas, sybils[i]);
		if (cas.selected_count < CARD_SELECTED_MAX)
			person_select(&cas, sybils[i]);
	}
	send_card(&cas);
	for (unsigned i = 0; i < count; i++) {
		send_card(sybils[i]);
		send_beacon(sybils[i], &healthy);
		free(sybils[i]);
	}
}

static void fake_relays_cannot_overflow_rrsets_or_displace_real_ones(void **state)
{
	(void)state;
	add_fake_relays(SYBILS);
	assert_int_equal(
	        /* the reached relays and ourselves */
	        count_entries(lookup(SRV_NAME, ZONE_SRV)), RELAYS + 1);
	probe_all(NULL, RELAY_PROBE_CONFIRMED);
	assert_int_equal(count_entries(lookup(SRV_NAME, ZONE_SRV)), ZONE_SRV_MAX);
	assert_non_null(strstr(lookup(SRV_NAME, ZONE_SRV), host_of(&dia)));
	assert_int_equal(count_entries(lookup(SRV_NAME, ZONE_ADDRESS)), ZONE_DISCOVERY_ADDRESSES_MAX);
	assert_non_null(strstr(lookup(SRV_NAME, ZONE_ADDRESS), DIA));
	assert_int_equal(count_entries(lookup(name_of("_spf.", &cas), ZONE_SPF)), ZONE_EXITS_MAX);
	assert_string_equal(lookup(name_of("_spf.", &luz), ZONE_SPF), "spf");
}

static void discovery_name_has_the_addresses_of_working_relays(void **state)
{
	(void)state;
	send_beacon(&ana, &healthy);
	assert_int_equal(count_entries(lookup(SRV_NAME, ZONE_ADDRESS)), RELAYS + 1);
	send_beacon(&ana, &(struct beacon){.mail_up = false});
	probe_all(&cas, RELAY_PROBE_WRONG_HOST);
	assert_int_equal(count_entries(lookup(SRV_NAME, ZONE_ADDRESS)), 2);
	assert_non_null(strstr(lookup(SRV_NAME, ZONE_ADDRESS), BEA));
	assert_non_null(strstr(lookup(SRV_NAME, ZONE_ADDRESS), DIA));
}

static bool zone_has_address(const struct address *address)
{
	build_pool(POOL);
	for (unsigned i = 0; i < record_count; i++) {
		if (records[i].type == ZONE_ADDRESS && address_compare(&records[i].address, address) == 0)
			return true;
	}
	return false;
}

static void blocking_member_removes_its_fake_relay_immediately(void **state)
{
	struct blocked blocked = {.since_s = ctx.now.wall_ms / 1000};
	struct person *sybil = person_generate(0);

	(void)state;
	add_fake_relays(1);
	memcpy(blocked.key, cas.key, KEY_SIZE);
	settings.blocked = &blocked;
	settings.blocked_count = 1;
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	members_invalidate(&members);
	trust_graph_run(&members, &ctx);
	assert_true(members_find(&members, sybil->key)->in_grace_period);
	assert_false(zone_has_address(&sybil->card.public4));
	assert_false(zone_has_address(&sybil->card.vpn.address));
	assert_false(zone_has_address(&cas.card.public4));

	probe_all(NULL, RELAY_PROBE_CONFIRMED); /* it was never reached, and is not probed any more */
	assert_false(zone_has_address(&sybil->card.public4));
	free(sybil);
}

/* SPEC 7.5. luz is the only link to eva, and to her relay paz. */
static void a_member_in_its_grace_period_keeps_its_relays(void **state)
{
	struct person eva, paz;

	(void)state;
	person_init(&eva, 'e', "eva");
	person_init(&paz, 'p', "paz");
	persons_befriend(&luz, &eva);
	persons_befriend(&eva, &paz);
	person_select(&eva, &paz);
	person_serve(&paz, &eva);
	send_card(&luz);
	send_card(&eva);
	send_card(&paz);
	probe_all(NULL, RELAY_PROBE_CONFIRMED);
	reachability_fini(&reachability); /* as at a restart */
	luz.friend_count = 0;
	send_card(&luz);
	probe_all(NULL, RELAY_PROBE_CONFIRMED);
	assert_true(members_find(&members, eva.key)->in_grace_period);
	assert_string_equal(addresses_of(&eva) + 1, address_text(&paz.card.public4).text);
	assert_string_equal(lookup(host_of(&paz), ZONE_ADDRESS), "");
}

/* Edits the table directly, because generating a key with a given KEY8 would take a day. */
static void a_forged_host_name_gets_no_address(void **state)
{
	struct member *forger = members_find(&members, cas.key);

	(void)state;
	memcpy(forger->key, bea.key, 5);
	forger->key[5] = UINT8_MAX; /* keeps the table sorted */
	snprintf(forger->card.name, sizeof forger->card.name, "bea");
	assert_string_equal(lookup(host_of(&bea), ZONE_ADDRESS), "");
	assert_non_null(strstr(addresses_of(&luz), BEA));
}

/* SPEC 10.2 */
static void name_servers_match_parent_zone(void **state)
{
	static struct name_server servers[2 * ZONE_NS_MAX];

	(void)state;
	assert_string_equal(lookup(POOL, ZONE_NS) + 1, host_of(&ana));
	for (unsigned i = 0; i < 2 * ZONE_NS_MAX; i++) {
		servers[i] =
		        (struct name_server){.pool = POOL, .address = {ADDRESS_V4_BYTES, {192, 0, 2, 1}}};
		snprintf(servers[i].name, sizeof servers[i].name, "ns%u.test", i);
	}
	snprintf(servers[0].name, sizeof servers[0].name, "%s", host_of(&bea));
	servers[1] = servers[0];
	delegation = (struct delegation){.list = servers, .count = 2 * ZONE_NS_MAX};
	assert_int_equal(count_entries(lookup(POOL, ZONE_NS)), ZONE_NS_MAX);
	assert_string_equal(lookup(host_of(&bea), ZONE_ADDRESS), " 192.0.2.1");

	servers[1].address.bytes[3] = 2;
	servers[1].address6 = (struct address){ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}};
	assert_string_equal(lookup(host_of(&bea), ZONE_ADDRESS), " 192.0.2.1 192.0.2.2 2001:db8::1");
}

static void omits_only_the_overlong_name(void **state)
{
	char pool[DOMAIN_LENGTH_MAX - 25] = "";
	unsigned before;

	(void)state;
	memset(pool, 'p', sizeof pool - 1);
	build_pool(pool);
	before = record_count;
	snprintf(cas.card.name, sizeof cas.card.name, "a_name_of_thirty_two_characters_");
	send_card(&cas);
	build_pool(pool);
	assert_int_equal(record_count, before - 2); /* its A and SRV records */
}

/* Gives `person` one TLS key, whose pin begins with the initial of its name. */
static void give_pin(struct person *person)
{
	person->card.mx_pins = (struct mx_pins){.pins[0][0] = (uint8_t)person->card.name[0], .count = 1};
	send_card(person);
}

/* Builds the zone and returns the first byte of each pin or DNSKEY of the RRset. */
static const char *initials(const char *owner, enum zone_type type)
{
	static char text[32];
	size_t length = 0;

	build_pool(POOL);
	for (const struct zone_record *record = records; record < records + record_count; record++) {
		if (record->type == type && strcmp(record->owner, owner) == 0)
			text[length++] = (char)(type == ZONE_TLSA ? record->pin[0] : record->dnskey[0]);
	}
	text[length] = '\0';
	return text;
}

/* SPEC 10.5 */
static void tlsa_covers_all_relays_and_publisher(void **state)
{
	(void)state;
	give_pin(&ana);
	assert_string_equal(initials(name_of("_25._tcp.", &luz), ZONE_TLSA), "");
	assert_string_equal(initials(name_of("_25._tcp.", &bea), ZONE_TLSA), "a");
	give_pin(&bea);
	give_pin(&cas);
	send_beacon(&cas, &(struct beacon){.mail_up = false});
	assert_string_equal(initials(name_of("_25._tcp.", &luz), ZONE_TLSA), "bca");
	dia.card.mx_pins = bea.card.mx_pins;
	send_card(&dia);
	assert_string_equal(initials(name_of("_25._tcp.", &luz), ZONE_TLSA), "bca");
}

/* SPEC 10.5 */
static void forged_publisher_cannot_add_key_to_zone(void **state)
{
	(void)state;
	give_pin(&ana);
	give_pin(&dia);
	delegation.publishers = &dia.key;
	delegation.publisher_count = 1;
	ctx.settings->dnskey[0] = 'a';
	dnssec.pools[0].keys[0] = (struct pool_key){.is_known = true, .dnskey = {'b'}};
	dnssec.pools[0].key_count = 2;
	assert_string_equal(initials(POOL, ZONE_DNSKEY), "ab");
	assert_string_equal(initials("*." POOL, ZONE_TLSA), "a");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(tlsa_covers_all_relays_and_publisher), CASE(forged_publisher_cannot_add_key_to_zone),
        CASE(beacons_never_withdraw_relay), CASE(silent_relay_is_withdrawn_but_keeps_host_name),
        CASE(ignores_serves_list_in_relay_card), CASE(key_without_card_cannot_shadow_relay),
        CASE(removes_wrong_host_everywhere_without_emptying_names), CASE(omits_new_address_until_probed),
        CASE(deduplicates_relays_with_same_address),
        CASE(ipv6_is_published_only_if_all_relays_and_the_home_have_it),
        CASE(spf_names_only_the_members_own_exits), CASE(spf_keeps_an_unselected_exit_that_the_card_names),
        CASE(spf_keeps_a_removed_exit_while_it_answers),
        CASE(fake_relays_cannot_overflow_rrsets_or_displace_real_ones),
        CASE(discovery_name_has_the_addresses_of_working_relays),
        CASE(blocking_member_removes_its_fake_relay_immediately),
        CASE(a_member_in_its_grace_period_keeps_its_relays), CASE(a_forged_host_name_gets_no_address),
        CASE(name_servers_match_parent_zone), CASE(omits_only_the_overlong_name))
