/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/tls_key.h"

#include <errno.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include "store/os/file.h"
#include "store/os/paths.h"

/*
 * Peers verify only the key's hash, so make the certificate valid at any date. This notAfter means "never
 * expires" (RFC 5280 4.1.2.5).
 */
static const char valid_from[] = "20000101000000Z";
static const char valid_until[] = "99991231235959Z";
static const unsigned char common_name[] = "ingress.invalid";

static bool sign_certificate(X509 *certificate, EVP_PKEY *key)
{
	X509_NAME *name = X509_NAME_new();
	bool is_signed = name != NULL && X509_set_version(certificate, X509_VERSION_3) == 1 &&
	                 ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1 &&
	                 ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), valid_from) == 1 &&
	                 ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), valid_until) == 1 &&
	                 X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, common_name, -1, -1, 0) == 1 &&
	                 X509_set_subject_name(certificate, name) == 1 &&
	                 X509_set_issuer_name(certificate, name) == 1 &&
	                 X509_set_pubkey(certificate, key) == 1 &&
	                 X509_sign(certificate, key, EVP_sha256()) > 0;

	X509_NAME_free(name);
	return is_signed;
}

/* Writes a new key, its certificate and a NUL. The key comes first, as Postfix's chain files require. */
static bool generate(BIO *pem)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	X509 *certificate = X509_new();
	bool is_done = key != NULL && certificate != NULL && sign_certificate(certificate, key) &&
	               PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) == 1 &&
	               PEM_write_bio_X509(pem, certificate) == 1 && BIO_write(pem, "", 1) == 1;

	X509_free(certificate);
	EVP_PKEY_free(key);
	return is_done;
}

bool tls_key_create(int directory, gid_t group)
{
	struct stat status;
	char *text = NULL;
	bool is_written = false;

	if (fstatat(directory, TLS_KEY_FILE, &status, 0) == 0)
		return true;
	if (!file_is_missing(directory, TLS_KEY_FILE))
		return false;
	BIO *pem = BIO_new(BIO_s_secmem());

	if (pem != NULL && generate(pem) && BIO_get_mem_data(pem, &text) > 0)
		is_written = file_replace(
		        directory, TLS_KEY_FILE, text, (struct file_access){(uid_t)-1, group, 0640});
	else
		errno = ENOTSUP;
	BIO_free(pem);
	return is_written;
}
