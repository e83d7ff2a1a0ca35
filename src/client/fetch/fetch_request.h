// SPDX-License-Identifier: Apache-2.0
/* Prepares a libcurl handle for one request of a download: its headers, credentials, proxy and TLS
 * settings. libcurl follows no redirects, because all of these depend on the server. */
#pragma once
#include "client/fetch/fetch_url.h"
#include "client/fetch/s3.h"

struct fetch_request {
    const struct fetch_spec *spec;
    const struct fetch_url *source;  /* The credentials are meant for this URL. */
    const struct fetch_url *url;     /* It differs from `source` after a redirect. */
    const char *agent_login;         /* The "user:password" from the agent's netrc file, or NULL. */
    const struct s3_session *signer; /* It is NULL for a request without a signature. */
    int64_t range_from;              /* It is -1 for the whole file. */
    const char *condition, *validator; /* The name and value of the range's conditional header. */
    struct curl_slist *headers, *connect_to; /* fetch_request_prepare() sets these. */
};

/* Resets the handle and sets its options. The request must outlive the transfer. */
int fetch_request_prepare(struct fetch_request *request, struct arena *a, CURL *curl,
                          struct err *err);
void fetch_request_clear(struct fetch_request *request);
