/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/rescue.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/util/alloc.h"

/* Report header, followed by the copy's recipients, digests and content. */
struct report_head {
	uint32_t kind;
	int32_t error;
	uint32_t recipient_count, digest_count, content_length;
	uint8_t relay[KEY_SIZE];
	struct mailbox sender;
};

static bool send_all(int socket, const void *data, size_t length)
{
	for (size_t done = 0; done < length;) {
		ssize_t count = send(socket, (const char *)data + done, length - done, MSG_NOSIGNAL);

		if (count < 0 && errno != EINTR)
			return false;
		done += count > 0 ? (size_t)count : 0;
	}
	return true;
}

static bool receive_all(int socket, void *data, size_t length)
{
	for (size_t done = 0; done < length;) {
		ssize_t count = read(socket, (char *)data + done, length - done);

		if (count == 0 || (count < 0 && errno != EINTR))
			return false;
		done += count > 0 ? (size_t)count : 0;
	}
	return true;
}

bool rescue_send_digests(int socket, const struct rescue_digest *digests, unsigned count)
{
	return send_all(socket, &count, sizeof count) && send_all(socket, digests, count * sizeof *digests);
}

bool rescue_receive_digests(int socket, struct rescue_server *rescue_server)
{
	struct rescue_digest digest;
	unsigned count;

	if (!receive_all(socket, &count, sizeof count))
		return false;
	for (unsigned i = 0; i < count; i++) {
		if (!receive_all(socket, &digest, sizeof digest))
			return false;
		rescue_server_add_digest(rescue_server, &digest);
	}
	return true;
}

bool rescue_send_report(int socket, const struct rescue_report *report)
{
	const struct rescue_copy *copy = &report->copy;
	struct report_head head = {.kind = report->kind,
	        .error = report->error,
	        .recipient_count = copy->recipient_count,
	        .digest_count = copy->digest_count,
	        .content_length = (uint32_t)copy->content.length,
	        .sender = copy->sender};

	memcpy(head.relay, copy->relay, KEY_SIZE);
	return send_all(socket, &head, sizeof head) &&
	       send_all(socket, copy->recipients, copy->recipient_count * sizeof *copy->recipients) &&
	       send_all(socket, copy->digests, copy->digest_count * sizeof *copy->digests) &&
	       send_all(socket, copy->content.data, copy->content.length);
}

static bool is_valid(const struct report_head *head)
{
	if (head->kind == RESCUE_COPY && (head->recipient_count == 0 || head->digest_count == 0))
		return false;
	if (head->kind == RESCUE_SKIPPED && head->recipient_count == 0)
		return false;
	return head->kind < RESCUE_REPORT_KINDS && head->recipient_count <= RECIPIENTS_MAX &&
	       head->digest_count <= 1 + head->recipient_count && head->content_length <= COPY_SIZE_MAX;
}

static void sanitize_mailbox(struct mailbox *address)
{
	address->text[MAILBOX_SIZE - 1] = '\0';
	make_printable(address->text);
}

bool rescue_receive_report(int socket, struct rescue_report *report)
{
	struct rescue_copy *copy = &report->copy;
	struct report_head head;
	uint8_t *content;

	copy->content = bytes_of(NULL, 0);
	if (!receive_all(socket, &head, sizeof head) || !is_valid(&head))
		return false;
	content = allocate(head.content_length + 1, 1);
	if (!receive_all(socket, copy->recipients, head.recipient_count * sizeof *copy->recipients) ||
	        !receive_all(socket, copy->digests, head.digest_count * sizeof *copy->digests) ||
	        !receive_all(socket, content, head.content_length)) {
		free(content);
		return false;
	}
	report->kind = (enum rescue_report_kind)head.kind;
	report->error = head.error;
	memcpy(copy->relay, head.relay, KEY_SIZE);
	copy->sender = head.sender;
	copy->recipient_count = head.recipient_count;
	copy->digest_count = head.digest_count;
	copy->content = bytes_of(content, head.content_length);
	sanitize_mailbox(&copy->sender);
	for (unsigned i = 0; i < copy->recipient_count; i++)
		sanitize_mailbox(&copy->recipients[i]);
	return true;
}

/* --- The lock --- */

/* The file is in /run so that only root can create it and take the write lock. */
static struct path lock_path(const struct paths *paths)
{
	struct path path;

	snprintf(path.text, sizeof path.text, "%s/run/meshd-rescue-%s.lock", paths->prefix, paths->net);
	return path;
}

bool rescue_lock_take(const struct paths *paths, gid_t group)
{
	int fd = open(lock_path(paths).text, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0640);

	return fd >= 0 && fchown(fd, (uid_t)-1, group) == 0 &&
	       fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK}) == 0;
}

bool rescue_lock_is_taken(const struct paths *paths)
{
	int fd = open(lock_path(paths).text, O_RDONLY | O_CLOEXEC);
	struct flock lock = {.l_type = F_RDLCK};
	bool is_taken;

	if (fd < 0)
		return false;
	is_taken = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type == F_WRLCK;
	close(fd);
	return is_taken;
}
