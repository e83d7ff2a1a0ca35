// SPDX-License-Identifier: Apache-2.0
/* urlParse and urlJoin, with the rules of Go's net/url. */
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>

#include "base/hex.h"
#include "template/functions/sprig.h"

enum part { URL_PATH, URL_HOST, URL_USER, URL_FRAGMENT };

struct url {
    struct str scheme, host, path, query, opaque, fragment, userinfo;
    const char *why; /* The parse error, or NULL. */
};

/* ---- percent-encoding ---- */

static bool needs_no_escape(char c, enum part part)
{
    static const char *const also[] = {[URL_PATH] = "$&+,/:;=@",
                                       [URL_HOST] = "!$&'()*+,;=:[]<>\"",
                                       [URL_USER] = "$&+,;=",
                                       [URL_FRAGMENT] = "$&+,/:;=?@!()*"};
    return isalnum((unsigned char)c) || (c && (strchr("-_.~", c) || strchr(also[part], c)));
}

static void escape_part(struct buf *b, struct str s, enum part part)
{
    for (size_t i = 0; i < s.n; i++)
        if (needs_no_escape(s.p[i], part))
            buf_addc(b, s.p[i]);
        else
            buf_printf(b, "%%%02X", (unsigned char)s.p[i]);
}

/* Replaces `*s` with its decoded form. */
static void unescape_part(const struct call *c, struct url *u, struct str *s, enum part part)
{
    char *out = arena_alloc(c->arena, s->n + 1);
    size_t n = 0;
    for (size_t i = 0; out && i < s->n; i++) {
        char x = s->p[i];
        uint32_t byte;
        if (x == '%') {
            if (!hex_parse(*s, i + 1, 2, &byte) ||
                (part == URL_HOST && s->p[i + 1] < '8' && memcmp(s->p + i, "%25", 3) != 0)) {
                u->why = "invalid URL escape";
                return;
            }
            x = (char)byte;
            i += 2;
        } else if (part == URL_HOST && (unsigned char)x < 0x80 && !needs_no_escape(x, part)) {
            u->why = "invalid character in host name";
            return;
        }
        out[n++] = x;
    }
    *s = str_n(out, out ? n : 0);
}

/* ---- urlParse ---- */

/* Returns the text before the first `c` and advances `*s` past that character. */
static struct str cut_at(struct str *s, char c)
{
    const char *at = s->n ? memchr(s->p, c, s->n) : NULL;
    struct str before = str_n(s->p, at ? (size_t)(at - s->p) : s->n);
    *s = str_n(s->p + before.n + (at != NULL), s->n - before.n - (at != NULL));
    return before;
}

static void take_scheme(const struct call *c, struct url *u, struct str *rest)
{
    cleanup_buf struct buf b = {0};
    struct any text;
    size_t n = 0;
    while (n < rest->n &&
           (isalpha((unsigned char)rest->p[n]) ||
            (n && (isdigit((unsigned char)rest->p[n]) || strchr("+-.", rest->p[n])) && rest->p[n])))
        n++;
    if (n == rest->n || rest->p[n] != ':')
        return;
    if (!n)
        u->why = "missing protocol scheme";
    text_lower(&b, str_n(rest->p, n));
    if (call_text(c, &b, &text) == 0)
        u->scheme = text.s;
    *rest = str_n(rest->p + n + 1, rest->n - n - 1);
}

static bool is_port(struct str s)
{
    for (size_t i = 1; i < s.n; i++)
        if (!isdigit((unsigned char)s.p[i]))
            return false;
    return !s.n || *s.p == ':';
}

static size_t port_at(struct str host)
{
    const char *end = host.p ? memrchr(host.p, ']', host.n) : NULL;
    size_t from = end ? (size_t)(end - host.p) + 1 : 0;
    const char *colon = host.p ? memrchr(host.p, ':', host.n) : NULL;
    return end ? from : colon ? (size_t)(colon - host.p) : host.n;
}

static void take_host(const struct call *c, struct url *u, struct str host)
{
    char z[64];
    struct in6_addr ip;
    size_t port = port_at(host);
    u->host = host;
    bool strict = str_eqz(u->scheme, "http") || str_eqz(u->scheme, "https");
    bool literal = host.n && *host.p == '[';
    bool colons = strict && !literal && text_find(host, str_of(":"), 0) < port;
    if (colons || !is_port(str_n(host.p + port, host.n - port)))
        u->why = "invalid port after host";
    else
        unescape_part(c, u, &u->host, URL_HOST);
    if (u->why || !u->host.n || !memchr(u->host.p, '[', u->host.n))
        return;
    port = port_at(u->host);
    size_t n = *u->host.p == '[' && port > 2 ? port - 2 : 0;
    const char *zone = n ? memchr(u->host.p + 1, '%', n) : NULL;
    snprintf(z, sizeof(z), "%.*s", (int)(zone ? (size_t)(zone - u->host.p) - 1 : n), u->host.p + 1);
    if (!n || inet_pton(AF_INET6, z, &ip) != 1)
        u->why = "invalid IP-literal";
}

static void take_user(const struct call *c, struct url *u, struct str user)
{
    cleanup_buf struct buf b = {0};
    struct any text;
    bool password = memchr(user.p, ':', user.n) != NULL;
    for (size_t i = 0; i < user.n; i++)
        if (!isalnum((unsigned char)user.p[i]) &&
            !(user.p[i] && strchr("-._:~!$&'()*+,;=%@", user.p[i])))
            u->why = "net/url: invalid userinfo";
    struct str name = cut_at(&user, ':');
    unescape_part(c, u, &name, URL_USER);
    unescape_part(c, u, &user, URL_USER);
    escape_part(&b, name, URL_USER);
    buf_addz(&b, password ? ":" : "");
    escape_part(&b, user, URL_USER);
    if (call_text(c, &b, &text) == 0)
        u->userinfo = text.s;
}

static void parse_url(const struct call *c, struct str s, struct url *u)
{
    for (size_t i = 0; i < s.n; i++)
        if ((unsigned char)s.p[i] < 0x20 || s.p[i] == 0x7f)
            u->why = "invalid control character in URL";
    struct str rest = cut_at(&s, '#');
    u->fragment = s;
    unescape_part(c, u, &u->fragment, URL_FRAGMENT);
    take_scheme(c, u, &rest);
    u->query = rest;
    u->path = cut_at(&u->query, '?');
    size_t slash = MIN(text_find(u->path, str_of("/"), 0), u->path.n);
    if (slash && u->scheme.n) {
        u->opaque = u->path;
        u->path.n = 0;
    } else if (slash && memchr(u->path.p, ':', slash)) {
        u->why = "first path segment in URL cannot contain colon";
    } else if (u->path.n > 1 && memcmp(u->path.p, "//", 2) == 0 &&
               (u->scheme.n || u->path.n == 2 || u->path.p[2] != '/')) {
        struct str host = str_n(u->path.p + 2, u->path.n - 2);
        size_t n = MIN(text_find(host, str_of("/"), 0), host.n);
        u->path = str_n(host.p + n, host.n - n);
        const char *at = n ? memrchr(host.p, '@', n) : NULL;
        size_t user = at ? (size_t)(at - host.p) : 0;
        take_host(c, u, str_n(host.p + user + (at != NULL), n - user - (at != NULL)));
        if (at)
            take_user(c, u, str_n(host.p, user));
    }
    unescape_part(c, u, &u->path, URL_PATH);
}

/* Returns the host without its port and brackets. */
static struct str host_name(struct str host)
{
    host.n = port_at(host);
    bool brackets = host.n > 1 && *host.p == '[';
    return brackets ? str_n(host.p + 1, host.n - 2) : host;
}

static int fn_url_parse(const struct call *c, struct any *ret)
{
    struct url u = {0};
    parse_url(c, c->args[0].s, &u);
    if (u.why)
        return call_fail(c, "unable to parse url: %s", u.why);
    const struct {
        const char *key;
        struct str value;
    } parts[] = {{"fragment", u.fragment}, {"host", u.host},        {"hostname", host_name(u.host)},
                 {"opaque", u.opaque},     {"path", u.path},        {"query", u.query},
                 {"scheme", u.scheme},     {"userinfo", u.userinfo}};
    int r = (*ret = any_map_new(c->arena, &any_type_map)).type ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(parts); i++)
        r = any_setz(c->arena, *ret, parts[i].key, any_str(parts[i].value));
    return r;
}

/* ---- urlJoin ---- */

static int get_component(const struct call *c, const char *key, struct str *ret)
{
    const struct any *v = any_getz(c->args[0], key);
    if (v && !any_is_text(*v))
        return call_fail(c, "unable to parse %s key, must be of type string, but %s found", key,
                         any_kind_name(*v));
    *ret = v ? v->s : (struct str){0};
    return 0;
}

static void join_url(struct buf *b, const struct url *u)
{
    if (u->scheme.n) {
        buf_add_str(b, u->scheme);
        buf_addc(b, ':');
    }
    if (u->opaque.n) {
        buf_add_str(b, u->opaque);
    } else {
        if (u->host.n || u->userinfo.n || (u->scheme.n && u->path.n))
            buf_addz(b, "//");
        buf_add_str(b, u->userinfo);
        buf_addz(b, u->userinfo.n ? "@" : "");
        escape_part(b, u->host, URL_HOST);
        if (u->path.n && *u->path.p != '/' && u->host.n)
            buf_addc(b, '/');
        size_t slash = MIN(text_find(u->path, str_of("/"), 0), u->path.n);
        if (!b->n && slash && memchr(u->path.p, ':', slash))
            buf_addz(b, "./");
        escape_part(b, u->path, URL_PATH);
    }
    buf_addz(b, u->query.n ? "?" : "");
    buf_add_str(b, u->query);
    buf_addz(b, u->fragment.n ? "#" : "");
    escape_part(b, u->fragment, URL_FRAGMENT);
}

static int fn_url_join(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct url u = {0};
    struct str user = {0};
    if (get_component(c, "scheme", &u.scheme) < 0 || get_component(c, "host", &u.host) < 0 ||
        get_component(c, "path", &u.path) < 0 || get_component(c, "query", &u.query) < 0 ||
        get_component(c, "opaque", &u.opaque) < 0 ||
        get_component(c, "fragment", &u.fragment) < 0 || get_component(c, "userinfo", &user) < 0)
        return -EINVAL;
    if (user.n)
        take_user(c, &u, user);
    if (u.why)
        return call_fail(c, "unable to parse userinfo in dict: %s", u.why);
    join_url(&b, &u);
    return call_text(c, &b, ret);
}

const struct function fn_sprig_url[] = {
    {"urlJoin", "M", fn_url_join}, {"urlParse", "s", fn_url_parse}, {0}};
