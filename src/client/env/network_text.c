// SPDX-License-Identifier: Apache-2.0
#include "client/env/network_text.h"

#include <string.h>

void hosts_print(const struct alloc_network_status *at, const char *hostname, struct buf *out)
{
    bool reachable = at && !isempty(at->address);
    buf_printf(out, "127.0.0.1 localhost%s%s\n", reachable || isempty(hostname) ? "" : " ",
               reachable ? "" : nonull(hostname));
    buf_printf(out, "::1 localhost ip6-localhost ip6-loopback\n");
    if (!reachable || isempty(hostname))
        return;
    buf_printf(out, "%s %s\n", at->address, hostname);
    if (!isempty(at->address_ipv6))
        buf_printf(out, "%s %s\n", at->address_ipv6, hostname);
}

/* The next "keyword value..." of a resolv.conf; false at the end. */
static bool next_line(struct str *text, const char *keyword, struct str *ret)
{
    size_t n = strlen(keyword);
    while (text->n) {
        const char *end = memchr(text->p, '\n', text->n);
        struct str line = str_n(text->p, end ? (size_t)(end - text->p) : text->n);
        size_t used = line.n + (end != NULL);
        *text = str_n(text->p + used, text->n - used);
        if (line.n <= n || memcmp(line.p, keyword, n) != 0 ||
            (line.p[n] != ' ' && line.p[n] != '\t'))
            continue;
        while (n < line.n && (line.p[n] == ' ' || line.p[n] == '\t'))
            n++;
        *ret = str_n(line.p + n, line.n - n);
        return true;
    }
    return false;
}

/* What follows the address is a comment. */
bool resolv_conf_next_server(struct str *text, struct str *ret)
{
    size_t n = 0;
    if (!next_line(text, "nameserver", ret))
        return false;
    while (n < ret->n && !strchr(" \t#;\r", ret->p[n]))
        n++;
    *ret = str_n(ret->p, n);
    return true;
}

static bool is_loopback(struct str server)
{
    return str_has_prefix(server, "127.") || str_eqz(server, "::1");
}

bool resolv_conf_serves(struct str machine)
{
    struct str server;
    while (resolv_conf_next_server(&machine, &server))
        if (!is_loopback(server))
            return true;
    return false;
}

static void print_servers(const struct resolv_conf *c, struct buf *out)
{
    struct str text = c->machine, server;
    for (size_t i = 0; c->dns && i < c->dns->servers.n; i++)
        buf_printf(out, "nameserver %s\n", c->dns->servers.items[i]);
    if (c->dns && c->dns->servers.n)
        return;
    if (c->server)
        buf_printf(out, "nameserver %s\n", c->server);
    while (!c->server && resolv_conf_next_server(&text, &server))
        if (!c->own_loopback || !is_loopback(server))
            buf_printf(out, "nameserver " STR_FMT "\n", STR_ARG(server));
}

static void print_words(const char *keyword, const struct strs *own, struct str machine,
                        struct buf *out)
{
    struct str words;
    if (own && own->n) {
        buf_addz(out, keyword);
        for (size_t i = 0; i < own->n; i++)
            buf_printf(out, " %s", own->items[i]);
        buf_addc(out, '\n');
    } else if (next_line(&machine, keyword, &words)) {
        buf_printf(out, "%s " STR_FMT "\n", keyword, STR_ARG(words));
    }
}

void resolv_conf_print(const struct resolv_conf *c, struct buf *out)
{
    print_servers(c, out);
    print_words("search", c->dns ? &c->dns->searches : NULL, c->machine, out);
    print_words("options", c->dns ? &c->dns->options : NULL, c->machine, out);
}
