/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state/lmdb_table.h"

#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/util/sorted.h"
#include "store/os/paths.h"

enum {
	ENTRY_SPACE = 1024,        /* bytes: the longest entry has under 400, and pages may be half empty */
	SPARE_SPACE = 1024 * 1024, /* bytes, for LMDB's own pages */
	DAMAGED = EBADMSG,         /* the errno for a crash and for LMDB's own errors */
};

struct transaction {
	struct path path;
	size_t file_size; /* bytes; 0 for a new file */
	mode_t mode;      /* of a new file */
	const struct lookup_table *wanted;
	enum table_change change;
};

/* Postfix stores the terminating NUL of keys and values. */
static MDB_val value_of(const char *text)
{
	return (MDB_val){.mv_size = strlen(text) + 1, .mv_data = unconst(text)};
}

static bool values_equal(MDB_val a, MDB_val b)
{
	return bytes_equal(bytes_of(a.mv_data, a.mv_size), bytes_of(b.mv_data, b.mv_size));
}

static bool is_wanted(const struct lookup_table *wanted, MDB_val key, MDB_val value)
{
	if (strnlen(key.mv_data, key.mv_size) + 1 != key.mv_size)
		return false;
	const struct lookup_entry *entry =
	        sorted_find(wanted->entries, wanted->count, sizeof *wanted->entries, key.mv_data, by_name_at);

	return entry != NULL && values_equal(value, value_of(entry->value));
}

/* This and the next three functions return 0, an errno or a negative LMDB code. */
static int delete_unwanted(MDB_txn *txn, MDB_dbi dbi, const struct lookup_table *wanted)
{
	MDB_cursor *cursor;
	MDB_val key, value;
	int error = mdb_cursor_open(txn, dbi, &cursor);

	while (error == 0 && (error = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
		/* A damaged index can hide a key from Postfix's lookups although a scan finds it. */
		if (mdb_get(txn, dbi, &key, &value) != 0)
			return MDB_CORRUPTED;
		if (!is_wanted(wanted, key, value))
			error = mdb_cursor_del(cursor, 0);
	}
	return error == MDB_NOTFOUND ? 0 : error;
}

static int put_changed(MDB_txn *txn, MDB_dbi dbi, const struct lookup_table *wanted)
{
	int error = 0;

	for (unsigned i = 0; error == 0 && i < wanted->count; i++) {
		MDB_val key = value_of(wanted->entries[i].key), value = value_of(wanted->entries[i].value),
		        old;

		if (mdb_get(txn, dbi, &key, &old) != 0 || !values_equal(old, value))
			error = mdb_put(txn, dbi, &key, &value, 0);
	}
	return error;
}

/* Runs one transaction. With MDB_RDONLY in `flags`, it fails if the table needs any change. */
static int apply(MDB_env *env, unsigned flags, const struct transaction *todo)
{
	MDB_txn *txn;
	MDB_dbi dbi;
	int error;

	if ((error = mdb_txn_begin(env, NULL, flags, &txn)) != 0 ||
	        (error = mdb_dbi_open(txn, NULL, 0, &dbi)) != 0 ||
	        (error = delete_unwanted(txn, dbi, todo->wanted)) != 0)
		return error;
	if (todo->change == TABLE_MATCH && (error = put_changed(txn, dbi, todo->wanted)) != 0)
		return error;
	return mdb_txn_commit(txn);
}

/* Frees nothing, and holds the lock until the process exits. */
static int transact(const struct transaction *todo)
{
	/* Every page may be copied once. Postfix enlarges its own map when a table outgrows it. */
	const size_t map_size = 2 * todo->file_size + (size_t)todo->wanted->count * ENTRY_SPACE + SPARE_SPACE;
	MDB_env *env;
	int error, fd;

	if ((error = mdb_env_create(&env)) != 0 || (error = mdb_env_set_mapsize(env, map_size)) != 0 ||
	        (error = mdb_env_open(env, todo->path.text, MDB_NOSUBDIR | MDB_NOLOCK, todo->mode)) != 0 ||
	        (error = mdb_env_get_fd(env, &fd)) != 0)
		return error;
	if (fcntl(fd, F_SETLKW, &(struct flock){.l_type = F_WRLCK, .l_whence = SEEK_SET}) != 0)
		return errno;
	/* Writing to a damaged page can succeed and yet lose entries, so check the result. */
	if ((error = apply(env, 0, todo)) != 0 || (error = apply(env, MDB_RDONLY, todo)) != 0)
		return error;
	/* A commit without changes syncs nothing, not even the header of a new file. */
	return todo->file_size == 0 ? mdb_env_sync(env, 1) : 0;
}

/* Runs transact() in a child, because a damaged file can crash LMDB. Returns 0 or an errno. */
static int transact_in_child(const struct transaction *todo)
{
	const pid_t child = fork();
	int status;

	if (child == 0) {
		signal(SIGBUS, SIG_DFL); /* a sanitizer would report these as our bugs */
		signal(SIGSEGV, SIG_DFL);
		status = transact(todo);
		_exit(status < 0 ? DAMAGED : status);
	}
	if (child < 0 || waitpid(child, &status, 0) != child)
		return EAGAIN;
	if (WIFSIGNALED(status))
		return WTERMSIG(status) == SIGKILL ? EINTR : DAMAGED;
	return WEXITSTATUS(status);
}

/* Returns true if the error does not suggest a problem with the file. LMDB reports a short write as EIO. */
static bool is_transient(int error)
{
	return error == ENOSPC || error == EDQUOT || error == EIO || error == EINTR || error == EAGAIN;
}

bool lmdb_table_write(
        const char *directory, const char *name, const struct lookup_table *wanted, enum table_change change)
{
	const struct path path = path_join(directory, name);
	struct transaction todo = {.path = path, .mode = 0644, .wanted = wanted, .change = change};
	struct stat status;
	int error;

	if (stat(path.text, &status) == 0 && status.st_size > 0) {
		todo.file_size = (size_t)status.st_size;
		errno = transact_in_child(&todo);
		if (errno == 0 || is_transient(errno))
			return errno == 0;
	}
	/* Root makes the directory setgid so that only Postfix can read the tables, and thus lock them. */
	if (stat(directory, &status) == 0 && (status.st_mode & S_ISGID) != 0)
		todo.mode = 0640;
	todo.path = path_join(directory, ".table.new");
	todo.file_size = 0;
	unlink(todo.path.text); /* may be left over from a crash */
	error = transact_in_child(&todo);
	if (error == 0 && rename(todo.path.text, path.text) != 0)
		error = errno;
	unlink(todo.path.text);
	errno = error;
	return error == 0;
}
