// SPDX-License-Identifier: Apache-2.0
/* Splits and compares the HTTP URLs of a download. It accepts what go-getter accepts and libcurl
 * does not, such as spaces in the path and "@" in the user name. All functions are pure. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

struct fetch_url {
    const char *text;      /* The escaped URL, without user information and fragment. */
    const char *origin;    /* The beginning of `text`, such as "https://host:8443". */
    const char *authority; /* The host and the optional port, as they are written. */
    const char *host;
    const char *port;  /* It is the scheme's default if the URL has none. */
    const char *login; /* The decoded "user:password", or NULL. */
    bool is_tls;
};

/* Returns -EINVAL for other schemes, a missing host or a control character. The error does not
 * quote the URL. */
int fetch_url_parse(struct arena *a, const char *text, struct fetch_url *ret, struct err *err);
/* Resolves the Location of a redirect. */
int fetch_url_resolve(struct arena *a, const struct fetch_url *base, const char *location,
                      struct fetch_url *ret, struct err *err);
/* Returns whether the credentials for `source` may be sent to `target`. That must have the same
 * origin, or be an upgrade from HTTP to HTTPS on the same host. */
bool fetch_url_shares_credentials(const struct fetch_url *source, const struct fetch_url *target);
/* Returns the URL without the parameters of a presigned URL, which differ in each redirect to the
 * same object. Validators are comparable only between URLs for which this is equal. Returns NULL
 * if memory is short. */
const char *fetch_url_resource(struct arena *a, const struct fetch_url *url);
