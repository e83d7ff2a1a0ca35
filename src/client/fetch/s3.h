// SPDX-License-Identifier: Apache-2.0
/* Downloads artifacts from S3-compatible object stores: either one object, or all objects below a
 * prefix. The agent uses the pure functions of the first section to parse and validate a source.
 * The others run in the fetcher process, and the downloads block. */
#pragma once
#include <curl/curl.h>

#include "client/fetch/parts.h"

/* ---- s3_source.c: pure functions of a job's artifact block ---- */

/* Returns true for "s3::...", "s3://..." and a host name of Amazon S3 without a scheme. */
bool s3_is_source(const char *source);
/* Converts such a source to an http or https URL. Returns -EOPNOTSUPP if it names no server. */
int s3_source_url(struct arena *a, const char *source, const char **ret, struct err *err);
/* Fills s->s3 from s->url, and rewrites the path in the encoding that is signed. The query stays.
 * The region is set only if the host name contains one. Returns -EINVAL for an invalid URL. */
int s3_locate(struct arena *a, struct fetch_spec *s, struct err *err);
/* Applies defaults after the options have been read. Returns -EINVAL if they contradict each
 * other. */
int s3_check_options(struct fetch_spec *s, struct err *err);
/* Returns true if the key can only be a prefix: it is empty or ends with a slash. */
bool s3_key_is_prefix(const char *key);
/* Returns -EOPNOTSUPP for a key with a "." or ".." segment. libcurl would remove it and request
 * another object, and version 8.14 does not sign with CURLOPT_PATH_AS_IS. */
int s3_check_key(const char *key, struct err *err);
/* Returns the job's credentials, or else those in s->env. All are empty for anonymous access. */
struct s3_credentials s3_credentials_of(const struct fetch_spec *s);
/* Returns -EINVAL if the result of s3_credentials_of() is incomplete or malformed. The message
 * quotes no value. */
int s3_check_credentials(const struct fetch_spec *s, struct err *err);
/* s3_sign() signs the path and the query as they are written, so these two return URLs in
 * canonical form: strictly encoded, with sorted parameters. NULL means that memory is short. */
const char *s3_object_url(struct arena *a, const char *bucket_url, const char *key,
                          const char *version);
const char *s3_list_url(struct arena *a, const char *bucket_url, const char *prefix,
                        const char *token);

/* ---- s3_xml.c: responses ---- */

struct s3_page {
    struct strs keys, sizes; /* They have an item for each object. A size may be empty. */
    const char *next_token;  /* NULL on the last page. */
};
/* Parses a response to ListObjectsV2. Returns -EREMOTEIO if it is invalid. */
int s3_parse_page(struct arena *a, struct str xml, struct s3_page *ret, struct err *err);
/* Returns "Code: Message" from an error response, or NULL if `xml` is not one. A message that
 * repeats one of the credentials is left out. */
const char *s3_error_text(struct arena *a, struct str xml, const struct s3_credentials *hidden);

/* ---- s3_download.c ---- */

/* The requests for one artifact share a connection and a deadline. */
struct s3_session {
    const struct fetch_spec *spec;
    struct s3_credentials credentials;
    CURL *curl;
    nsec_t deadline; /* Monotonic time, or 0 for no limit. */
    long status;     /* The HTTP status of the last response. */
};
int s3_session_open(const struct fetch_spec *s, struct s3_session *ret, struct err *err);
void s3_session_close(struct s3_session *session);
/* Returns true if the download of an object has failed, but the source may still be a prefix. */
bool s3_may_be_prefix(const struct s3_session *session);
/* Downloads all objects below the source's key into a directory. Returns -ENOENT if there are none
 * or the store refuses to list them, and -EPERM for too many or for a key that leads outside. */
int s3_download_prefix(struct s3_session *session, int dir_fd, fetch_progress_cb progress,
                       void *user, int64_t *ret_bytes, struct err *err);

/* ---- s3_sign.c ---- */

/* Fills an empty map with the headers of a signed request. The URL is from s3_object_url() or
 * s3_list_url(). Returns 0 or -ENOMEM. */
int s3_sign(const struct s3_session *s, struct arena *a, const char *url, struct smap *headers);

/* ---- fetch_download.c ---- */

/* Works like fetch_download() with a signed request and without the job's headers. A redirect is
 * followed without credentials. A `max_bytes` of 0 is no limit. `listed_size` is the object's size
 * according to a listing, or 0. */
int fetch_download_s3(struct s3_session *session, const char *url, int fd, int64_t max_bytes,
                      int64_t listed_size, fetch_progress_cb progress, void *user, struct err *err);
