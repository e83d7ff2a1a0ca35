// SPDX-License-Identifier: Apache-2.0
#include "net/system_ca.h"

#include <errno.h>
#include <fts.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>
#include <sys/stat.h>

#include "base/macros.h"
#include "base/hex.h"

void system_ca_clear(struct system_ca *ca)
{
    X509_STORE_free(take_ptr(ca->store));
}

static struct timespec change_time(const char *path)
{
    struct stat st;
    return path && stat(path, &st) == 0 ? st.st_ctim : (struct timespec){0};
}

static CURLcode refresh_store(struct system_ca *ca)
{
    const curl_version_info_data *paths = curl_version_info(CURLVERSION_NOW);
    const struct timespec changed[] = {change_time(paths->cainfo), change_time(paths->capath)};
    if (ca->store && memcmp(changed, ca->changed, sizeof(changed)) == 0)
        return CURLE_OK;
    system_ca_clear(ca);
    ca->store = X509_STORE_new();
    if (!ca->store)
        return CURLE_OUT_OF_MEMORY;
    memcpy(ca->changed, changed, sizeof(changed));
    X509_STORE_set_flags(ca->store, X509_V_FLAG_PARTIAL_CHAIN); /* libcurl sets this too. */
    if (paths->cainfo || paths->capath
            ? X509_STORE_load_locations(ca->store, paths->cainfo, paths->capath)
            : X509_STORE_set_default_paths(ca->store))
        return CURLE_OK;
    ERR_clear_error();
    system_ca_clear(ca);
    return CURLE_SSL_CACERT_BADFILE;
}

CURLcode system_ca_context_cb(CURL *h unused_arg, void *ctx, void *user)
{
    struct system_ca *ca = user;
    CURLcode r = refresh_store(ca);
    if (r == CURLE_OK && !(SSL_CTX_set1_verify_cert_store(ctx, ca->store) &&
                           SSL_CTX_set1_chain_cert_store(ctx, ca->store)))
        return CURLE_OUT_OF_MEMORY;
    return r;
}

void system_ca_use(struct system_ca *ca, CURL *h)
{
    if (curl_easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, system_ca_context_cb) != CURLE_OK)
        return; /* This libcurl does not use OpenSSL, so it loads the authorities itself. */
    curl_easy_setopt(h, CURLOPT_SSL_CTX_DATA, ca);
    curl_easy_setopt(h, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(h, CURLOPT_CAPATH, NULL);
}

static CURLcode directory_context_cb(CURL *h unused_arg, void *ctx, void *path)
{
    char *const roots[] = {path, NULL};
    FTS *tree = fts_open(roots, FTS_LOGICAL | FTS_NOCHDIR, NULL);
    bool has_any = false;
    for (const FTSENT *entry; tree && (entry = fts_read(tree));)
        if (entry->fts_info == FTS_F)
            has_any |= X509_STORE_load_file(SSL_CTX_get_cert_store(ctx), entry->fts_path);
    if (tree)
        fts_close(tree);
    ERR_clear_error();
    return has_any ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
}

void ca_directory_use(const char *path, CURL *h)
{
    if (curl_easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, directory_context_cb) == CURLE_OK)
        curl_easy_setopt(h, CURLOPT_SSL_CTX_DATA, path);
    else
        curl_easy_setopt(h, CURLOPT_CAPATH, path);
}

static CURLcode optional_directory_context_cb(CURL *h, void *ctx, void *path)
{
    (void)directory_context_cb(h, ctx, path);
    return CURLE_OK;
}

void ca_directory_add(const char *path, CURL *h)
{
    if (curl_easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, optional_directory_context_cb) == CURLE_OK)
        curl_easy_setopt(h, CURLOPT_SSL_CTX_DATA, path);
}

static CURLcode pem_context_cb(CURL *h unused_arg, void *ctx, void *pem)
{
    BIO *text = BIO_new_mem_buf(pem, -1);
    STACK_OF(X509_INFO) *items = text ? PEM_X509_INFO_read_bio(text, NULL, NULL, NULL) : NULL;
    bool has_any = false;
    for (int i = 0; i < sk_X509_INFO_num(items); i++) {
        X509 *certificate = sk_X509_INFO_value(items, i)->x509;
        has_any |= certificate && X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), certificate);
    }
    sk_X509_INFO_pop_free(items, X509_INFO_free);
    BIO_free(text);
    ERR_clear_error();
    return has_any ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
}

/* CURLOPT_CAINFO_BLOB would need libcurl 7.77. libcurl shares connections and TLS sessions between
 * handles with equal options, and does not compare callbacks. So each text is also named by a CA
 * directory that cannot exist. */
int ca_pem_use(const char *pem, CURL *h)
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    cleanup_buf struct buf name = {0};
    if (!SHA256((const unsigned char *)pem, strlen(pem), digest))
        return -ENOMEM;
    buf_addz(&name, "/dev/null/");
    hex_encode(&name, digest, sizeof(digest));
    if (name.failed || curl_easy_setopt(h, CURLOPT_CAPATH, name.p) != CURLE_OK)
        return -ENOMEM;
    curl_easy_setopt(h, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(h, CURLOPT_SSL_CTX_DATA, pem);
    return curl_easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, pem_context_cb) == CURLE_OK ? 0
                                                                                     : -EOPNOTSUPP;
}
