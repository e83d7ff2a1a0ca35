// SPDX-License-Identifier: Apache-2.0
/* A page of another site can make a visitor's browser send requests, though it cannot read the
 * answers or add headers of its own. Without access control those would run jobs. Pure. */
#pragma once
#include <stdbool.h>

/* Headers; NULL: there is none. */
struct request_source {
    const char *origin, *host, *fetch_site, *agent, *language;
    bool own_header; /* a token, or X-Requested-With */
};

bool origin_is_host(const char *origin, const char *host);
/* allowed: the Access-Control-Allow-Origin that the operator has configured, or NULL. */
bool may_be_forged(const struct request_source *r, const char *allowed);
