/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress stream, tested over loopback.
 */
#include "tests/unit/support/unit.h"

#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "agent/ingress/stream.h"

static void on_ready(void *owner, bool has_timed_out)
{
}

/* The kernel clears TCP_QUICKACK as soon as a connection looks interactive. */
static void sets_quickack_on_every_blocked_read(void **state)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t size = sizeof address;
	int listener = socket(AF_INET, SOCK_STREAM, 0), fd = socket(AF_INET, SOCK_STREAM, 0);
	struct stream *stream;
	uv_loop_t loop;

	assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, size), 0);
	assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
	uv_loop_init(&loop);
	stream = stream_open(&loop, fd, on_ready, NULL);
	for (unsigned i = 0; i < 2; i++) {
		int is_quick = 0;
		uint8_t byte;

		size = sizeof is_quick;
		assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, size), 0);
		assert_int_equal(stream_read(stream, &byte, 1), STREAM_AGAIN);
		assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, &size), 0);
		assert_true(is_quick);
	}
	stream_close(stream);
	uv_run(&loop, UV_RUN_NOWAIT);
	uv_loop_close(&loop);
	close(listener);
}

/* --- A peer that floods us with TLS records that carry no data --- */

enum { FLOOD_RECORDS = 100 };

static struct {
	uv_loop_t loop;
	SSL_CTX *context;
	int fd, peer_fd;
	struct stream *stream;
} rig;

static SSL_CTX *create_context(void)
{
	SSL_CTX *context = SSL_CTX_new(TLS_method());
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	X509 *certificate = X509_new();

	X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
	X509_gmtime_adj(X509_getm_notAfter(certificate), 0);
	X509_set_pubkey(certificate, key);
	X509_sign(certificate, key, NULL);
	assert_int_equal(SSL_CTX_use_cert_and_key(context, certificate, key, NULL, 1), 1);
	X509_free(certificate);
	EVP_PKEY_free(key);
	return context;
}

static int open_tls_stream(void **state)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
	rig.fd = fds[0];
	rig.peer_fd = fds[1];
	rig.context = create_context();
	uv_loop_init(&rig.loop);
	rig.stream = stream_open(&rig.loop, rig.fd, on_ready, NULL);
	stream_start_tls(rig.stream, SSL_new(rig.context));
	return 0;
}

static int close_tls_stream(void **state)
{
	stream_close(rig.stream);
	close(rig.peer_fd);
	SSL_CTX_free(rig.context);
	uv_run(&rig.loop, UV_RUN_NOWAIT);
	return uv_loop_close(&rig.loop);
}

static bool has_unread_input(void)
{
	int count = 0;

	return ioctl(rig.fd, FIONREAD, &count) == 0 && count > 0;
}

static void a_handshake_yields_during_a_flood_of_hello_requests(void **state)
{
	static const uint8_t hello_request[] = {SSL3_RT_HANDSHAKE, 3, 3, 0, 4, 0, 0, 0, 0};

	for (unsigned i = 0; i < FLOOD_RECORDS; i++)
		assert_int_equal(
		        write(rig.peer_fd, hello_request, sizeof hello_request), sizeof hello_request);
	SSL_set_connect_state(stream_tls(rig.stream));
	assert_true(stream_handshake(rig.stream) < 0);
	assert_true(has_unread_input());
}

static void a_read_yields_during_a_flood_of_key_updates_and_loses_no_data(void **state)
{
	SSL *peer = SSL_new(rig.context);
	uint8_t byte = 0;

	SSL_set_fd(peer, rig.peer_fd);
	SSL_set_accept_state(stream_tls(rig.stream));
	while (stream_handshake(rig.stream) == STREAM_AGAIN)
		SSL_connect(peer);
	for (unsigned i = 0; i < FLOOD_RECORDS; i++)
		assert_true(SSL_key_update(peer, SSL_KEY_UPDATE_NOT_REQUESTED) == 1 &&
		            SSL_do_handshake(peer) == 1);
	assert_int_equal(SSL_write(peer, "x", 1), 1);
	SSL_free(peer);

	assert_int_equal(stream_read(rig.stream, &byte, 1), STREAM_AGAIN);
	while (has_unread_input())
		assert_int_not_equal(stream_read(rig.stream, &byte, 1), STREAM_FAILED);
	assert_int_equal(byte, 'x');
}

#define TLS_CASE(test) cmocka_unit_test_setup_teardown(test, open_tls_stream, close_tls_stream)
UNIT_MAIN(T(sets_quickack_on_every_blocked_read),
        TLS_CASE(a_handshake_yields_during_a_flood_of_hello_requests),
        TLS_CASE(a_read_yields_during_a_flood_of_key_updates_and_loses_no_data))
