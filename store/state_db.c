/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state_db.h"

#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"
#include "store/config_files.h"

#define MAP_BYTES ((size_t)1024 * 1024 * 1024)
enum { NAME_MAX_BYTES = 255, FILE_MODE = 0600, FLAGS = MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOMETASYNC };

struct put {
	char name[NAME_MAX_BYTES + 1];
	uint8_t *data;
	size_t length;
};

struct state_db {
	char path[PATH_SIZE + 64];
	MDB_env *env;     /* NULL: the new file isn't there yet */
	struct put *puts; /* that wait, in order of name */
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
	struct state_db *keep = allocate(1, sizeof *keep);

	snprintf(keep->path, sizeof keep->path, "%s", path);
	return keep;
}

static void forget_puts(struct state_db *keep)
{
	while (keep->count > 0)
		free(keep->puts[--keep->count].data);
	free(keep->puts);
	keep->puts = NULL;
}

void state_db_close(struct state_db *keep)
{
	forget_puts(keep);
	if (keep->env != NULL)
		mdb_env_close(keep->env);
	free(keep);
}

void state_db_put(struct state_db *keep, const char *name, struct bytes value)
{
	unsigned endpoint = sorted_lower_bound(keep->puts, keep->count, sizeof *keep->puts, name, by_name);
	struct put *put = keep->puts + endpoint;

	if (endpoint == keep->count || strcmp(put->name, name) != 0) {
		put = array_insert(&keep->puts, &keep->count, endpoint, sizeof *put);
		snprintf(put->name, sizeof put->name, "%s", name);
	}
	free(put->data);
	put->data = array_copy(value.data, value.length, 1);
	put->length = value.length;
}

static bool write_puts(const struct state_db *keep)
{
	MDB_txn *txn;
	MDB_dbi dbi;
	int status = mdb_txn_begin(keep->env, NULL, 0, &txn);

	if (status != 0)
		return false;
	status = mdb_dbi_open(txn, NULL, 0, &dbi);
	for (const struct put *put = keep->puts; status == 0 && put < keep->puts + keep->count; put++) {
		MDB_val key = {.mv_data = (void *)(uintptr_t)put->name, .mv_size = strlen(put->name)};
		MDB_val data = {.mv_data = put->data, .mv_size = put->length};

		status = put->length > 0 ? mdb_put(txn, dbi, &key, &data, 0) : mdb_del(txn, dbi, &key, NULL);
		status = status == MDB_NOTFOUND ? 0 : status;
	}
	if (status != 0)
		mdb_txn_abort(txn);
	return status == 0 && mdb_txn_commit(txn) == 0;
}

/* The old file stays until all of the new one is on the disk. */
static bool begin_file(struct state_db *keep)
{
	char fresh[sizeof keep->path + 4];

	snprintf(fresh, sizeof fresh, "%s.new", keep->path);
	unlink(fresh);
	keep->env = env_open(fresh, 0);
	if (keep->env != NULL && write_puts(keep) && mdb_env_sync(keep->env, 1) == 0 &&
	        rename(fresh, keep->path) == 0)
		return true;
	if (keep->env != NULL)
		mdb_env_close(keep->env);
	keep->env = NULL;
	unlink(fresh);
	return false;
}

bool state_db_flush(struct state_db *keep)
{
	bool is_written = keep->count == 0 || (keep->env != NULL ? write_puts(keep) : begin_file(keep));

	if (is_written)
		forget_puts(keep);
	return is_written;
}

void state_db_read(
        const char *path, void (*each)(void *context, const char *name, struct bytes value), void *context)
{
	MDB_env *env = env_open(path, MDB_RDONLY);
	MDB_txn *txn = NULL;
	MDB_cursor *cursor = NULL;
	MDB_dbi dbi;
	MDB_val key, value;
	char name[NAME_MAX_BYTES + 1];

	if (env == NULL || mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) != 0 ||
	        mdb_dbi_open(txn, NULL, 0, &dbi) != 0 || mdb_cursor_open(txn, dbi, &cursor) != 0)
		return;
	while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
		if (key.mv_size > NAME_MAX_BYTES)
			continue;
		snprintf(name, sizeof name, "%.*s", (int)key.mv_size, (const char *)key.mv_data);
		each(context, name, bytes_of(value.mv_data, value.mv_size));
	}
	mdb_cursor_close(cursor);
	mdb_txn_abort(txn);
	mdb_env_close(env);
}
