/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cert.c -- keys and certificates that the process makes for itself, and
 * whether those that are there are still good enough.
 * Any thread; heap.
 * Contract: tls.h; RFC 5280. */
#include "issue.h"

#include <stdlib.h>
#include <string.h>

#define DAY_S		86400
#define CLOCK_SKEW_S	300
#define LONG_LIFE_S	(INT64_C(90) * DAY_S)
#define DUE_FROM	70		/* percent of its life, then it is */
#define DUE_TO		90		/* replaced */
#define SPKI_MAX	1024
#define PUBLIC_PEM_MAX	4096

int
tls__spec_check(const struct tls_cert_spec *s, struct pin_err *err)
{
	uint32_t kind = s->flags & (TLS_CERT_CA | TLS_CERT_SERVER |
	    TLS_CERT_CLIENT);
	uint8_t ip[16];
	size_t i, n = 0;

	if (kind == 0 || s->cn == NULL || s->cn[0] == '\0' || (s->days == 0 &&
	    s->seconds <= 0) ||
	    ((kind & TLS_CERT_CA) && kind != TLS_CERT_CA))
		return (pin_err_set(err, PIN_EINVAL,
		    "certificate needs a purpose, a name and days"));
	if (strlen(s->cn) > 64)		/* RFC 5280 ub-common-name */
		return (pin_err_set(err, PIN_EINVAL,
		    "common name longer than 64 bytes: %s", s->cn));
	for (i = 0; s->orgs != NULL && s->orgs[i] != NULL; i++)
		if (i == TLS_ORGS_MAX || s->orgs[i][0] == '\0' ||
		    strlen(s->orgs[i]) > 64)
			return (pin_err_set(err, PIN_EINVAL,
			    "organization is empty, longer than 64 bytes or "
			    "one too many: %s", s->orgs[i]));
	for (i = 0; s->dns != NULL && s->dns[i] != NULL; i++, n++)
		if (s->dns[i][0] == '\0' || strlen(s->dns[i]) > TLS_NAME_MAX)
			return (pin_err_set(err, PIN_EINVAL,
			    "bad DNS name: %s", s->dns[i]));
	for (i = 0; s->ips != NULL && s->ips[i] != NULL; i++, n++)
		if (tls__ip_parse(s->ips[i], ip) == 0)
			return (pin_err_set(err, PIN_EINVAL,
			    "bad address: %s", s->ips[i]));
	if (n > TLS_SANS_MAX)
		return (pin_err_set(err, PIN_ELIMIT,
		    "more than %d names in a certificate", TLS_SANS_MAX));
	return (PIN_OK);
}

/* ---- times ---------------------------------------------------------- */

int64_t
tls_cert_backdate(int64_t life_s)
{
	return (life_s / 10 < CLOCK_SKEW_S ? life_s / 10 : CLOCK_SKEW_S);
}

/* The moment follows from the certificate's own bytes: whoever asks gets the
 * same answer, and many certificates made at once do not end at once. */
static int64_t
due_of(const mbedtls_x509_crt *crt)
{
	int64_t from = tls__unix(&crt->valid_from), life = tls__crt_end(crt) -
	    from;
	uint8_t hash[32];

	tls_sha256(crt->raw.p, crt->raw.len, hash);
	return (from + life * DUE_FROM / 100 + life * (DUE_TO - DUE_FROM) /
	    100 * hash[0] / 256);
}

static int64_t
time_of(const char *pem, int64_t (*which)(const mbedtls_x509_crt *))
{
	mbedtls_x509_crt crt;
	int64_t t = 0;

	mbedtls_x509_crt_init(&crt);
	if (mbedtls_x509_crt_parse(&crt, (const unsigned char *)pem,
	    strlen(pem) + 1) == 0)
		t = which(&crt);
	mbedtls_x509_crt_free(&crt);
	return (t);
}

int64_t
tls_cert_due(const char *pem)
{
	return (time_of(pem, due_of));
}

int64_t
tls_cert_end(const char *pem)
{
	return (time_of(pem, tls__crt_end));
}

/* ---- making --------------------------------------------------------- */

/* Valid from a little earlier on, as a clock may be behind ours. With a long
 * life that is a day: a new machine's clock is often wrong by a time zone, and
 * setting it back must not lock the cluster out of itself. */
static void
set_times(struct issue *i, const struct tls_cert_spec *s, int64_t now)
{
	int64_t life = s->seconds > 0 ? s->seconds : (int64_t)s->days * DAY_S;

	i->from_s = now - (life >= LONG_LIFE_S ? DAY_S :
	    tls_cert_backdate(life));
	i->to_s = now + life;
}

static int
make(struct authority *by, const struct tls_cert_spec *s, char **cert,
    char **key, struct pin_err *err)
{
	uint8_t spki[SPKI_MAX], name[TLS_CERT_MAX], names[TLS_CERT_MAX];
	struct issue i = { .spki = spki, .ca = (s->flags & TLS_CERT_CA) != 0,
	    .usage = USAGE(USAGE_SIGNATURE) };
	mbedtls_pk_context own;
	struct der d;
	int rc;

	mbedtls_pk_init(&own);
	rc = issue_key(by->self ? &by->key : &own, &by->rng, spki,
	    sizeof(spki), &i.spki_len, err);
	set_times(&i, s, pin_host_wall(by->host) / 1000000000);
	if (i.ca)
		i.usage |= USAGE(USAGE_CERT_SIGN) | USAGE(USAGE_CRL_SIGN);
	if (s->flags & TLS_CERT_SERVER)
		i.purposes |= 1u << PURPOSE_SERVER;
	if (s->flags & TLS_CERT_CLIENT)
		i.purposes |= 1u << PURPOSE_CLIENT;
	der_init(&d, name, sizeof(name));
	der_name(&d, s->cn, s->orgs);
	i.subject = d.p;
	i.subject_len = der_len(&d);
	if (rc == PIN_OK && d.failed == 0) {
		der_init(&d, names, sizeof(names));
		(void)der_alt_names(&d, s->dns, s->ips);
		i.names = d.p;
		i.names_len = der_len(&d);
	}
	if (rc == PIN_OK && d.failed != 0)
		rc = tls__err(err, PIN_ELIMIT, d.failed, "certificate");
	if (rc == PIN_OK)
		rc = authority_sign(by, &i, cert, err);
	if (rc == PIN_OK)
		rc = issue_key_pem(by->self ? &by->key : &own, key, err);
	mbedtls_pk_free(&own);
	return (rc);
}

int
tls_cert_make(struct pin_host *host, const struct tls_cert_spec *spec,
    const char *ca_cert, const char *ca_key, char **cert, char **key,
    struct pin_err *err)
{
	struct authority by;
	int rc;

	*cert = *key = NULL;
	rc = tls__spec_check(spec, err);
	if (rc != PIN_OK)
		return (rc);
	rc = authority_open(&by, host, ca_cert, ca_key, err);
	if (rc == PIN_OK)
		rc = make(&by, spec, cert, key, err);
	authority_close(&by);
	if (rc != PIN_OK) {
		free(*cert);
		*cert = NULL;
		issue_pem_drop(key);
	}
	return (rc);
}

int
tls_ca_check(struct pin_host *host, const char *ca_cert, const char *ca_key,
    struct pin_err *err)
{
	struct authority by;
	int rc = authority_open(&by, host, ca_cert, ca_key, err);

	authority_close(&by);
	return (rc);
}

int
tls_key_make(struct pin_host *host, char **pem, char **public_pem,
    struct pin_err *err)
{
	struct authority by;
	uint8_t spki[SPKI_MAX];
	size_t len;
	int rc;

	*pem = *public_pem = NULL;
	rc = authority_open(&by, host, NULL, NULL, err);
	if (rc == PIN_OK)
		rc = issue_key(&by.key, &by.rng, spki, sizeof(spki), &len,
		    err);
	if (rc == PIN_OK)
		rc = issue_key_pem(&by.key, pem, err);
	authority_close(&by);
	if (rc == PIN_OK)
		rc = tls_key_public(host, *pem, public_pem, err);
	if (rc != PIN_OK)
		issue_pem_drop(pem);
	return (rc);
}

int
tls_key_public(struct pin_host *host, const char *pem, char **public_pem,
    struct pin_err *err)
{
	mbedtls_ctr_drbg_context rng;
	mbedtls_pk_context key;
	int rc, r;

	*public_pem = NULL;
	rc = tls__init(err);
	if (rc != PIN_OK)
		return (rc);
	mbedtls_pk_init(&key);
	rc = tls__rng_open(&rng, host, err);
	if (rc == PIN_OK) {
		r = tls__pk_parse(&key, (const unsigned char *)pem,
		    strlen(pem) + 1, mbedtls_ctr_drbg_random, &rng);
		*public_pem = pin_xcalloc(1, PUBLIC_PEM_MAX);
		if (r == 0)
			r = mbedtls_pk_write_pubkey_pem(&key,
			    (unsigned char *)*public_pem, PUBLIC_PEM_MAX);
		if (r != 0)
			rc = tls__err(err, PIN_ECONFIG, r, "private key");
	}
	if (rc != PIN_OK)
		issue_pem_drop(public_pem);
	mbedtls_pk_free(&key);
	mbedtls_ctr_drbg_free(&rng);
	return (rc);
}

/* ---- is it still good enough? --------------------------------------- */

int
tls_cert_signed_by(const char *cert_pem, const char *ca_pem)
{
	mbedtls_x509_crt crt, ca;
	uint32_t flags = 0;
	int parsed;

	mbedtls_x509_crt_init(&crt);
	mbedtls_x509_crt_init(&ca);
	parsed = mbedtls_x509_crt_parse(&crt, (const unsigned char *)cert_pem,
	    strlen(cert_pem) + 1) == 0 &&
	    mbedtls_x509_crt_parse(&ca, (const unsigned char *)ca_pem,
	    strlen(ca_pem) + 1) == 0;
	/* Its answer is nonzero for an old certificate too, which is another
	 * question: only the flag about trust counts here. */
	if (parsed)
		(void)mbedtls_x509_crt_verify(&crt, &ca, NULL, NULL, &flags,
		    NULL, NULL);
	mbedtls_x509_crt_free(&crt);
	mbedtls_x509_crt_free(&ca);
	return (parsed && (flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) == 0);
}

int
tls_cert_covers(const char *cert_pem, const struct tls_cert_spec *spec,
    int64_t now_s)
{
	mbedtls_x509_crt crt;
	const char *const *n;
	int ok;

	mbedtls_x509_crt_init(&crt);
	ok = mbedtls_x509_crt_parse(&crt, (const unsigned char *)cert_pem,
	    strlen(cert_pem) + 1) == 0;
	ok = ok && now_s < due_of(&crt);
	for (n = spec->dns; ok && n != NULL && *n != NULL; n++)
		ok = tls__check_name(&crt, *n, NULL) == PIN_OK;
	for (n = spec->ips; ok && n != NULL && *n != NULL; n++)
		ok = tls__check_name(&crt, *n, NULL) == PIN_OK;
	if (ok && (spec->flags & TLS_CERT_SERVER))
		ok = tls__check_usage(&crt, 1, NULL) == PIN_OK;
	if (ok && (spec->flags & TLS_CERT_CLIENT))
		ok = tls__check_usage(&crt, 0, NULL) == PIN_OK;
	mbedtls_x509_crt_free(&crt);
	return (ok);
}

void
tls_sha1(const void *p, size_t len, uint8_t out[20])
{
	int r = tls__sha1(p, len, out);

	PIN_ASSERT(r == 0);
	(void)r;
}
