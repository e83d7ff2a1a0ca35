// SPDX-License-Identifier: Apache-2.0
#include "http/cross_site.h"

#include <strings.h>

#include "base/str.h"

bool origin_is_host(const char *origin, const char *host)
{
    const char *at = strstr(origin, "://");
    return at && strcasecmp(at + 3, nonull(host)) == 0;
}

bool may_be_forged(const struct request_source *r, const char *allowed)
{
    if (r->has_custom_header || streq(allowed, "*") || (allowed && streq(allowed, r->origin)))
        return false;
    if (r->fetch_site)
        return !streq(r->fetch_site, "same-origin") && !streq(r->fetch_site, "none");
    if (r->origin)
        return !origin_is_host(r->origin, r->host);
    /* Without TLS, a browser's GET, such as for an image, has neither of those headers. */
    return r->language && has_prefix(nonull(r->agent), "Mozilla/");
}
