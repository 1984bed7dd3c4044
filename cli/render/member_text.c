/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/member_text.h"

#include <stdlib.h>
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/age.h"
#include "proto/util/alloc.h"

enum contact member_contact(const json_t *member)
{
	if (field_flag(member, "is_self"))
		return CONTACT_SELF;
	if (field_flag(member, "is_friend"))
		return field_flag(member, "connected") ? CONTACT_CONNECTED : CONTACT_NOT_CONNECTED;
	if (json_object_get(member, "heard_age_s") == NULL || field_flag(member, "in_grace_period") ||
	        field_flag(member, "is_overdue"))
		return CONTACT_NO_NEWS;
	return CONTACT_HEARD;
}

struct label contact_label(const json_t *member)
{
	static const char *const without_age[CONTACTS] = {
	        [CONTACT_SELF] = N_("you"),
	        [CONTACT_CONNECTED] = N_("connected"),
	        [CONTACT_NOT_CONNECTED] = N_("not connected"),
	        [CONTACT_NO_NEWS] = N_("no news yet"),
	};
	struct age_text age = age_text(field_integer(member, "heard_age_s"));
	enum contact contact = member_contact(member);
	struct label label;

	if (field_flag(member, "in_grace_period"))
		snprintf(label.text, sizeof label.text, "%s", _("former member"));
	else if (contact == CONTACT_HEARD)
		snprintf(label.text, sizeof label.text, _("heard %s ago"), age.text);
	else if (contact == CONTACT_NO_NEWS && field_flag(member, "is_overdue"))
		snprintf(label.text, sizeof label.text, _("no news for %s"), age.text);
	else
		snprintf(label.text, sizeof label.text, "%s", _(without_age[contact]));
	return label;
}

const char *relay_problem(const json_t *member)
{
	bool is_draining = field_flag(member, "is_draining");

	if (field_flag(member, "is_mta_down"))
		return is_draining ? _("draining, MTA down") : _("MTA down");
	return is_draining ? _("draining") : NULL;
}

struct label roles_label(const json_t *member, const char *none)
{
	static const struct code_text roles[] = {
	        {"offers_relay", N_("relay")},
	        {"is_exit", N_("exit")},
	        {"is_publisher", N_("DNS")},
	};
	struct label label = {""};

	for (size_t i = 0; i < ARRAY_COUNT(roles); i++) {
		size_t length = strlen(label.text);

		if (field_flag(member, roles[i].code))
			snprintf(label.text + length, sizeof label.text - length, "%s%s",
			        length > 0 ? ", " : "", _(roles[i].text));
	}
	if (label.text[0] == '\0')
		snprintf(label.text, sizeof label.text, "%s", none);
	return label;
}

bool member_lists(const json_t *member, const char *list, const json_t *other)
{
	return list_contains(json_object_get(member, list), json_object_get(other, "key"));
}

int member_compare(const json_t *a, const json_t *b)
{
	int order = field_flag(b, "is_self") - field_flag(a, "is_self");

	if (order == 0)
		order = field_flag(b, "is_friend") - field_flag(a, "is_friend");
	if (order == 0)
		order = strcasecmp(field_text(a, "name"), field_text(b, "name"));
	return order != 0 ? order : strcmp(field_text(a, "key"), field_text(b, "key"));
}

struct sort_item {
	json_t *value;
	int (*compare)(const json_t *a, const json_t *b);
};

static int compare_items(const void *a, const void *b)
{
	const struct sort_item *left = a, *right = b;

	return left->compare(left->value, right->value);
}

void list_sort(json_t *list, int (*compare)(const json_t *a, const json_t *b))
{
	size_t count = json_array_size(list);
	struct sort_item *items = allocate(count + 1, sizeof *items);

	for (size_t i = 0; i < count; i++)
		items[i] = (struct sort_item){json_incref(json_array_get(list, i)), compare};
	qsort(items, count, sizeof *items, compare_items);
	for (size_t i = 0; i < count; i++)
		json_array_set_new(list, i, items[i].value);
	free(items);
}
