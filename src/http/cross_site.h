// SPDX-License-Identifier: Apache-2.0
/* Detects cross-site request forgery (CSRF). A page on another site can make a browser send
 * requests to the API, although it cannot read the responses or add custom headers. With ACLs
 * disabled, such requests could run jobs. Both functions are pure. */
#pragma once
#include <stdbool.h>

/* The headers Origin, Host, Sec-Fetch-Site, User-Agent and Accept-Language. A missing one is
 * NULL. */
struct request_source {
    const char *origin, *host, *fetch_site, *agent, *language;
    bool has_custom_header; /* The request has a token header or X-Requested-With. */
};

/* Returns whether the origin, without its scheme, equals the Host header. */
bool origin_is_host(const char *origin, const char *host);
/* Returns whether another site may have caused the request. `allowed` is the configured
 * Access-Control-Allow-Origin, or NULL. */
bool may_be_forged(const struct request_source *r, const char *allowed);
