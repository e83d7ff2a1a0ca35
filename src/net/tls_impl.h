// SPDX-License-Identifier: Apache-2.0
/* Private to the files that know OpenSSL. */
#pragma once
#include <openssl/ssl.h>

#include "net/tls.h"

/* A session of the configuration as it is now. NULL: memory. */
SSL *tls_config_session(struct tls_config *c);
/* What it holds now, referenced: SSL_CTX_free() it. */
SSL_CTX *tls_config_context(struct tls_config *c);
struct tls_config *tls_config_ref(struct tls_config *c);
/* Each reload and each change of the revoked keys increments this number. */
unsigned tls_config_generation(const struct tls_config *c);
/* Returns whether the session's peer has no certificate or one of a current CA, expired or not. */
bool tls_config_trusts(struct tls_config *c, const SSL *ssl);
/* Returns whether the certificate, which may be NULL, is for a revoked key. */
bool tls_config_is_revoked(struct tls_config *c, const X509 *certificate);
const char *tls_error_text(void); /* of this thread's last failure */
