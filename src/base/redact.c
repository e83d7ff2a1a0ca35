// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include <stdbool.h>
#include <string.h>

#define URL_END " \"'<>"

struct copy {
    char *to;
    const char *from;
};

static void keep(struct copy *c, size_t n)
{
    memmove(c->to, c->from, n);
    c->to += n;
    c->from += n;
}

/* Behind "://": "user:password@host/path?name=value&name=value". */
static void copy_url(struct copy *c, bool http)
{
    size_t n = strcspn(c->from, "/?#" URL_END);
    const char *at = memrchr(c->from, '@', n);
    const char *colon = at ? memchr(c->from, ':', (size_t)(at - c->from)) : NULL;
    if (at && http) {
        c->from = at + 1;
    } else if (colon) {
        keep(c, (size_t)(colon + 1 - c->from));
        c->from = at;
    }
    keep(c, strcspn(c->from, "?" URL_END));
    while (*c->from && !strchr(URL_END, *c->from)) {
        keep(c, strcspn(c->from, "=" URL_END));
        if (*c->from == '=') {
            keep(c, 1);
            c->from += strcspn(c->from, "&" URL_END);
        }
    }
}

void redact_urls(char *text)
{
    struct copy c = {text, text};
    for (const char *url; (url = strstr(c.from, "://"));) {
        bool http = (url - c.from >= 4 && !memcmp(url - 4, "http", 4)) ||
                    (url - c.from >= 5 && !memcmp(url - 5, "https", 5));
        keep(&c, (size_t)(url + 3 - c.from));
        copy_url(&c, http);
    }
    keep(&c, strlen(c.from) + 1);
}
