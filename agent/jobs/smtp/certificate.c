/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/smtp/certificate.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "proto/util/assert.h"

enum { TLSA_USAGE, TLSA_SELECTOR, TLSA_MATCHING_TYPE, TLSA_DATA, TLSA_FIELDS };

/* Returns an SSL object that never connects. OpenSSL keeps names and TLSA records nowhere else. */
static SSL *create_verifier(void)
{
	SSL_CTX *context = SSL_CTX_new(TLS_client_method());
	SSL *verifier;

	MEMORY(context != NULL && SSL_CTX_dane_enable(context) > 0);
	verifier = SSL_new(context);
	MEMORY(verifier != NULL);
	SSL_CTX_free(context);
	return verifier;
}

/* Verifies the peer of `tls` by the rules of `verifier`. Returns X509_V_OK or OpenSSL's error code. */
static int verify(SSL *verifier, const SSL *tls)
{
	X509_STORE *authorities = SSL_CTX_get_cert_store(SSL_get_SSL_CTX(verifier));
	X509_STORE_CTX *check = X509_STORE_CTX_new();
	int error;

	MEMORY(check != NULL);
	MEMORY(X509_STORE_CTX_init(check, authorities, SSL_get0_peer_certificate(tls),
	               SSL_get_peer_cert_chain(tls)) == 1);
	X509_STORE_CTX_set_default(check, "ssl_server");
	X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check), SSL_get0_param(verifier));
	X509_STORE_CTX_set0_dane(check, SSL_get0_dane(verifier));
	error = X509_verify_cert(check) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check);
	X509_STORE_CTX_free(check);
	return error;
}

bool certificate_is_trusted(const SSL *tls, const char *host)
{
	SSL *verifier = create_verifier();
	bool is_trusted = SSL_CTX_set_default_verify_paths(SSL_get_SSL_CTX(verifier)) == 1 &&
	                  SSL_set1_host(verifier, host) == 1 && verify(verifier, tls) == X509_V_OK;

	SSL_free(verifier);
	return is_trusted;
}

unsigned certificate_names(const SSL *tls, struct domain_name *names, unsigned max)
{
	GENERAL_NAMES *list =
	        X509_get_ext_d2i(SSL_get0_peer_certificate(tls), NID_subject_alt_name, NULL, NULL);
	unsigned count = 0;

	for (int i = 0; i < sk_GENERAL_NAME_num(list) && count < max; i++) {
		const GENERAL_NAME *entry = sk_GENERAL_NAME_value(list, i);

		if (entry->type != GEN_DNS)
			continue;
		const char *name = (const char *)ASN1_STRING_get0_data(entry->d.dNSName);
		int length = ASN1_STRING_length(entry->d.dNSName);

		if (domain_check(name, (size_t)length) == RESULT_OK)
			snprintf(names[count++].text, sizeof names->text, "%.*s", length, name);
	}
	GENERAL_NAMES_free(list);
	return count;
}

static uint8_t parameter_of(const ldns_rr *record, size_t field)
{
	return ldns_rdf2native_int8(ldns_rr_rdf(record, field));
}

/* Returns false if the record is unusable. SMTP does not use the PKIX usages (RFC 7672 3.1.3). */
static bool add_record(SSL *verifier, const ldns_rr *record)
{
	const ldns_rdf *data = ldns_rr_rdf(record, TLSA_DATA);

	if (!dns_record_is(record, NULL, LDNS_RR_TYPE_TLSA) || ldns_rr_rd_count(record) != TLSA_FIELDS ||
	        parameter_of(record, TLSA_USAGE) < LDNS_TLSA_USAGE_DANE_TA)
		return false;
	return SSL_dane_tlsa_add(verifier, parameter_of(record, TLSA_USAGE),
	               parameter_of(record, TLSA_SELECTOR), parameter_of(record, TLSA_MATCHING_TYPE),
	               ldns_rdf_data(data), ldns_rdf_size(data)) > 0;
}

enum dane_check certificate_check_dane(const SSL *tls, const char *host, const char *domain,
        const ldns_rr_list *records, struct reason *reason)
{
	SSL *verifier = create_verifier();
	bool is_enabled = SSL_dane_enable(verifier, host) > 0 && SSL_add1_host(verifier, domain) == 1;
	enum dane_check result = DANE_CHECK_NOT_RUN;
	bool has_record = false;

	SSL_dane_set_flags(verifier, DANE_FLAG_NO_DANE_EE_NAMECHECKS);
	for (size_t i = 0; is_enabled && i < ldns_rr_list_rr_count(records); i++)
		has_record |= add_record(verifier, ldns_rr_list_rr(records, i));
	if (has_record) {
		int error = verify(verifier, tls);

		result = error == X509_V_OK ? DANE_CHECK_PASSED : DANE_CHECK_FAILED;
		if (error != X509_V_OK)
			*reason = text_reason(X509_verify_cert_error_string(error));
	}
	SSL_free(verifier);
	return result;
}
