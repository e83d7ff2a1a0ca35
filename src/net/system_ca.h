// SPDX-License-Identifier: Apache-2.0
/* Lets libcurl's connections share one parsed copy of the system's CA certificates. Otherwise
 * libcurl parses them for each connection, which takes tens of milliseconds and a megabyte; its own
 * cache is off in builds that also have a CA directory, such as Debian's. Call system_ca_use() on
 * each easy handle, and system_ca_clear() to free the copy. */
#pragma once
#include <curl/curl.h>
#include <openssl/types.h>
#include <time.h>

/* A zeroed struct is empty. It is not thread-safe. */
struct system_ca {
    X509_STORE *store;
    struct timespec changed[2]; /* The ctime of the bundle and of the directory at the last load. */
};

/* Makes the handle verify servers with `ca`, which must outlive its transfers. The authorities are
 * loaded for the first TLS connection, and again when they have changed. */
void system_ca_use(struct system_ca *ca, CURL *h);
/* This is the CURLOPT_SSL_CTX_FUNCTION that system_ca_use() sets, with a system_ca as `user`. A
 * function that replaces it must call it. */
CURLcode system_ca_context_cb(CURL *h, void *ctx, void *user);
/* Makes the handle trust the PEM files below the directory, whatever their names. They are read for
 * each new connection. `path` must outlive the handle's transfers. */
void ca_directory_use(const char *path, CURL *h);
/* Works like ca_directory_use(), but the directory need not contain a certificate. */
void ca_directory_add(const char *path, CURL *h);
/* Makes the handle trust only the certificates in `pem`, which must outlive its transfers. Returns
 * 0, -ENOMEM, or -EOPNOTSUPP if libcurl does not use OpenSSL. */
int ca_pem_use(const char *pem, CURL *h);
void system_ca_clear(struct system_ca *ca);
