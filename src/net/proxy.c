// SPDX-License-Identifier: Apache-2.0
#include "net/proxy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

#include "base/str.h"

struct host {
    struct str name, port;
    unsigned char ip[16];
    int family; /* AF_UNSPEC for a host name. */
};

static int read_ip(struct str s, unsigned char ip[16])
{
    char z[INET6_ADDRSTRLEN];
    if (s.n >= sizeof(z))
        return AF_UNSPEC;
    snprintf(z, sizeof(z), STR_FMT, STR_ARG(s));
    return inet_pton(AF_INET, z, ip) == 1    ? AF_INET
           : inet_pton(AF_INET6, z, ip) == 1 ? AF_INET6
                                             : AF_UNSPEC;
}

/* Parses "name", "name:port", "[::1]:port" or "::1". */
static struct host read_host(struct str s)
{
    struct host h = {.name = s};
    const char *end = s.p + s.n, *from = s.p;
    if (s.n && *s.p == '[') {
        const char *close = memchr(s.p, ']', s.n);
        h.name = str_n(s.p + 1, (size_t)((close ? close : end) - s.p) - 1);
        from = close ? close : end;
    }
    h.family = read_ip(h.name, h.ip);
    const char *colon =
        h.family == AF_UNSPEC || from > s.p ? memchr(from, ':', (size_t)(end - from)) : NULL;
    if (!colon)
        return h;
    h.port = str_n(colon + 1, (size_t)(end - colon) - 1);
    if (from == s.p) {
        h.name = str_n(s.p, (size_t)(colon - s.p));
        h.family = read_ip(h.name, h.ip);
    }
    return h;
}

static bool ends_in(struct str name, struct str domain)
{
    return name.n >= domain.n && strncasecmp(name.p + name.n - domain.n, domain.p, domain.n) == 0;
}

static bool is_loopback(const struct host *h)
{
    static const unsigned char one[16] = {[15] = 1};
    return h->family == AF_INET ? h->ip[0] == 127
           : h->family == AF_INET6
               ? memcmp(h->ip, one, sizeof(one)) == 0
               : ends_in(h->name, str_of(".localhost")) ||
                     (h->name.n == strlen("localhost") && ends_in(h->name, str_of("localhost")));
}

static bool in_network(const struct host *h, struct str net)
{
    const char *slash = memchr(net.p, '/', net.n);
    unsigned char ip[16];
    uint64_t bits;
    if (!slash || parse_u64(str_n(slash + 1, (size_t)(net.p + net.n - slash) - 1), &bits) < 0 ||
        read_ip(str_n(net.p, (size_t)(slash - net.p)), ip) != h->family ||
        bits > (h->family == AF_INET ? 32 : 128))
        return false;
    for (size_t i = 0; i < bits; i++)
        if (((ip[i / 8] ^ h->ip[i / 8]) >> (7 - i % 8)) & 1)
            return false;
    return true;
}

/* Matches one entry of no_proxy: "*", an IP address or network, "x.org" (with its subdomains) or
 * ".x.org" (subdomains only). A port may follow. */
static bool matches_no_proxy(const struct host *h, struct str word, bool dot_includes_domain)
{
    if (str_eqz(word, "*"))
        return true;
    if (h->family != AF_UNSPEC && in_network(h, word))
        return true;
    struct host w = read_host(word);
    if (w.port.n && !str_eq(w.port, h->port))
        return false;
    if (w.family != AF_UNSPEC || h->family != AF_UNSPEC)
        return w.family == h->family && memcmp(w.ip, h->ip, w.family == AF_INET ? 4 : 16) == 0;
    if (str_has_prefix(w.name, "*.") || (dot_includes_domain && str_has_prefix(w.name, ".")))
        w.name = str_n(w.name.p + 1, w.name.n - 1);
    w.name.n -= str_has_suffix(w.name, ".");
    if (!w.name.n || !ends_in(h->name, w.name))
        return false;
    return *w.name.p == '.' || h->name.n == w.name.n || h->name.p[h->name.n - w.name.n - 1] == '.';
}

static const char *read_env(proxy_env_fn env, const char *upper, const char *lower)
{
    const char *v = env(upper);
    return isempty(v) ? nonull(env(lower)) : v;
}

const char *proxy_select(const struct proxy_settings *settings, const char *url)
{
    const bool tls = has_prefix(url, "https://");
    if (!tls && !has_prefix(url, "http://"))
        return "";
    url += strlen(tls ? "https://" : "http://");
    const char *at = memrchr(url, '@', strcspn(url, "/?#")), *host = at ? at + 1 : url;
    struct host h = read_host(str_n(host, strcspn(host, "/?#")));
    h.name.n -= str_has_suffix(h.name, ".");
    if (!h.port.n)
        h.port = str_of(tls ? "443" : "80");
    if (is_loopback(&h))
        return "";
    for (const char *p = nonull(settings->no_proxy); *(p += strspn(p, ", \t"));) {
        const struct str word = str_n(p, strcspn(p, ", \t"));
        if (matches_no_proxy(&h, word, settings->dot_includes_domain))
            return "";
        p += word.n;
    }
    return nonull(tls ? settings->https : settings->http);
}

const char *proxy_for(const char *url, proxy_env_fn env)
{
    const struct proxy_settings settings = {.http = read_env(env, "HTTP_PROXY", "http_proxy"),
                                            .https = read_env(env, "HTTPS_PROXY", "https_proxy"),
                                            .no_proxy = read_env(env, "NO_PROXY", "no_proxy")};
    return proxy_select(&settings, url);
}
