/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state/state_db.h"

#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"
#include "store/os/paths.h"

#define MAP_BYTES ((size_t)1024 * 1024 * 1024) /* address space only; the file grows as needed */

enum { FILE_MODE = 0600, FLAGS = MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOMETASYNC };

struct change {
	char name[STATE_DB_NAME_MAX + 1];
	uint8_t *data;
	size_t length; /* 0 deletes the entry */
};

struct state_db {
	char path[sizeof(struct path)];
	MDB_env *env;           /* NULL until the first flush has created the file */
	struct change *changes; /* not yet flushed; sorted by name */
	unsigned count;
};

static MDB_env *env_open(const char *path, unsigned flags)
{
	MDB_env *env = NULL;
	int status = mdb_env_create(&env);

	if (status == 0)
		status = mdb_env_set_mapsize(env, MAP_BYTES);
	if (status == 0)
		status = mdb_env_open(env, path, FLAGS | flags, FILE_MODE);
	if (status == 0)
		return env;
	if (env != NULL)
		mdb_env_close(env);
	return NULL;
}

struct state_db *state_db_create(const char *path)
{
	struct state_db *db = allocate(1, sizeof *db);

	snprintf(db->path, sizeof db->path, "%s", path);
	return db;
}

static void drop_changes(struct state_db *db)
{
	while (db->count > 0)
		free(db->changes[--db->count].data);
	free(db->changes);
	db->changes = NULL;
}

void state_db_close(struct state_db *db)
{
	drop_changes(db);
	if (db->env != NULL)
		mdb_env_close(db->env);
	free(db);
}

void state_db_put(struct state_db *db, const char *name, struct bytes value)
{
	unsigned index = sorted_lower_bound(db->changes, db->count, sizeof *db->changes, name, by_name);
	struct change *change = db->changes + index;

	if (index == db->count || strcmp(change->name, name) != 0) {
		change = array_insert(&db->changes, &db->count, index, sizeof *change);
		snprintf(change->name, sizeof change->name, "%s", name);
	}
	free(change->data);
	change->data = array_copy(value.data, value.length, 1);
	change->length = value.length;
}

static bool write_changes(const struct state_db *db)
{
	MDB_txn *txn;
	MDB_dbi dbi;
	int status = mdb_txn_begin(db->env, NULL, 0, &txn);

	if (status != 0)
		return false;
	status = mdb_dbi_open(txn, NULL, 0, &dbi);
	for (const struct change *change = db->changes; status == 0 && change < db->changes + db->count;
	        change++) {
		MDB_val key = {.mv_data = unconst(change->name), .mv_size = strlen(change->name)};
		MDB_val data = {.mv_data = change->data, .mv_size = change->length};

		status = change->length > 0 ? mdb_put(txn, dbi, &key, &data, 0)
		                            : mdb_del(txn, dbi, &key, NULL);
		status = status == MDB_NOTFOUND ? 0 : status;
	}
	if (status != 0)
		mdb_txn_abort(txn);
	return status == 0 && mdb_txn_commit(txn) == 0;
}

/* Writes the changes to a new file, which replaces the old one only once it is completely on disk. */
static bool create_file(struct state_db *db)
{
	char temporary[sizeof db->path + sizeof ".new"];

	snprintf(temporary, sizeof temporary, "%s.new", db->path);
	unlink(temporary);
	db->env = env_open(temporary, 0);
	if (db->env != NULL && write_changes(db) && mdb_env_sync(db->env, 1) == 0 &&
	        rename(temporary, db->path) == 0)
		return true;
	if (db->env != NULL)
		mdb_env_close(db->env);
	db->env = NULL;
	unlink(temporary);
	return false;
}

bool state_db_flush(struct state_db *db)
{
	bool is_written = db->count == 0 || (db->env != NULL ? write_changes(db) : create_file(db));

	if (is_written)
		drop_changes(db);
	return is_written;
}

static void visit_entries(MDB_txn *txn, state_db_visitor *visit, void *context)
{
	MDB_dbi dbi;
	MDB_cursor *cursor;
	MDB_val key, value;
	char name[STATE_DB_NAME_MAX + 1];

	if (mdb_dbi_open(txn, NULL, 0, &dbi) != 0 || mdb_cursor_open(txn, dbi, &cursor) != 0)
		return;
	while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
		if (key.mv_size > STATE_DB_NAME_MAX)
			continue;
		snprintf(name, sizeof name, "%.*s", (int)key.mv_size, (const char *)key.mv_data);
		visit(context, name, bytes_of(value.mv_data, value.mv_size));
	}
	mdb_cursor_close(cursor);
}

void state_db_read(const char *path, state_db_visitor *visit, void *context)
{
	MDB_env *env = env_open(path, MDB_RDONLY);
	MDB_txn *txn;

	if (env == NULL)
		return;
	if (mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) == 0) {
		visit_entries(txn, visit, context);
		mdb_txn_abort(txn);
	}
	mdb_env_close(env);
}
