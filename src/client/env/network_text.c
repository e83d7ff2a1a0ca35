// SPDX-License-Identifier: Apache-2.0
#include "client/env/network_text.h"

#include <strings.h>

#include "base/hash.h"
#include "dns/resolv_conf.h"

static bool is_loopback(struct str address)
{
    return str_has_prefix(address, "127.") || str_eqz(address, "::1");
}

/* ---- hosts ---- */

/* Advances `text` past the next piece before one of the separators. Returns false at the end. */
static bool next_piece(struct str *text, const char *separators, struct str *ret)
{
    size_t start = 0, end;
    while (start < text->n && strchr(separators, text->p[start]))
        start++;
    for (end = start; end < text->n && !strchr(separators, text->p[end]);)
        end++;
    if (start == end)
        return false;
    *ret = str_n(text->p + start, end - start);
    *text = str_n(text->p + end, text->n - end);
    return true;
}

/* Splits the next line that has an entry. */
static bool next_entry(struct str *text, struct str *ret_address, struct str *ret_names)
{
    while (next_piece(text, "\r\n", ret_names)) {
        const char *comment = memchr(ret_names->p, '#', ret_names->n);
        ret_names->n = comment ? (size_t)(comment - ret_names->p) : ret_names->n;
        if (next_piece(ret_names, " \t", ret_address))
            return true;
    }
    return false;
}

/* Matches the host's name, with or without a domain. */
static bool is_machine_name(const struct hosts *h, struct str name)
{
    const size_t n = strlen(nonull(h->machine_name));
    return n && name.n >= n && strncasecmp(name.p, h->machine_name, n) == 0 &&
           (name.n == n || name.p[n] == '.') && !str_has_prefix(name, "localhost");
}

static void add_name(struct map *taken, struct str name, struct buf *names)
{
    if (!name.n || map_get(taken, name))
        return;
    names->failed |= map_put(taken, name, taken, NULL) < 0;
    buf_printf(names, " " STR_FMT, STR_ARG(name));
}

static void print_entry(struct str address, const struct buf *names, struct buf *out)
{
    out->failed |= names->failed;
    if (address.n && names->n)
        buf_printf(out, STR_FMT "%s\n", STR_ARG(address), names->p);
}

static void print_machine_entries(const struct hosts *h, const struct map *taken, struct buf *out)
{
    cleanup_buf struct buf names = {0};
    struct str text = h->machine, address, rest, name;
    while (next_entry(&text, &address, &rest)) {
        buf_reset(&names);
        while (next_piece(&rest, " \t", &name))
            if (!map_get(taken, name) && !(is_loopback(address) && is_machine_name(h, name)))
                buf_printf(&names, " " STR_FMT, STR_ARG(name));
        print_entry(address, &names, out);
    }
}

void hosts_print(const struct hosts *h, struct buf *out)
{
    static const char *const standard[] = {"localhost", "ip6-localhost", "ip6-loopback"};
    const char *address = h->network ? h->network->address : NULL,
               *address6 = h->network ? h->network->address_ipv6 : NULL;
    cleanup_map struct map taken = {0};
    cleanup_buf struct buf names = {0};
    struct str name;
    for (size_t i = 0; i < ARRAY_LEN(h->names); i++)
        if (!streq(h->names[i], "localhost"))
            add_name(&taken, str_of(h->names[i]), &names);
    buf_printf(out, "127.0.0.1 localhost%s\n", isempty(address) ? nonull(names.p) : "");
    buf_addz(out, "::1 localhost ip6-localhost ip6-loopback\n");
    print_entry(str_of(address), &names, out);
    if (!streq(address6, address))
        print_entry(str_of(address6), &names, out);
    for (size_t i = 0; i < ARRAY_LEN(standard); i++)
        add_name(&taken, str_of(standard[i]), &names);
    for (size_t i = 0; h->extra && i < h->extra->n; i++) {
        buf_printf(out, "%s %s\n", h->extra->items[i].key, h->extra->items[i].value);
        for (struct str rest = str_of(h->extra->items[i].value); next_piece(&rest, " ", &name);)
            add_name(&taken, name, &names);
    }
    print_machine_entries(h, &taken, out);
}

/* ---- resolv.conf ---- */

bool resolv_conf_has_remote(struct str machine)
{
    struct str server;
    while (resolv_conf_next_server(&machine, &server))
        if (!is_loopback(server))
            return true;
    return false;
}

static struct dns_config merge_sources(const struct resolv_conf *c)
{
    struct dns_config dns = {0};
    for (size_t i = 0; i < ARRAY_LEN(c->dns); i++) {
        if (!c->dns[i])
            continue;
        dns.servers = dns.servers.n ? dns.servers : c->dns[i]->servers;
        dns.searches = dns.searches.n ? dns.searches : c->dns[i]->searches;
        dns.options = dns.options.n ? dns.options : c->dns[i]->options;
    }
    return dns;
}

/* The host's servers do not follow ours as a fallback, because musl queries all servers at once and
 * would take their NXDOMAIN for a service. */
static void print_servers(const struct resolv_conf *c, const struct strs *own, struct buf *out)
{
    struct str text = c->machine, server;
    for (size_t i = 0; i < own->n; i++)
        buf_printf(out, "nameserver %s\n", own->items[i]);
    if (!own->n && !isempty(c->server))
        buf_printf(out, "nameserver %s\n", c->server);
    while (!own->n && isempty(c->server) && resolv_conf_next_server(&text, &server))
        if (!c->own_loopback || !is_loopback(server))
            buf_printf(out, "nameserver " STR_FMT "\n", STR_ARG(server));
}

static void print_words(const char *keyword, const struct strs *words, struct buf *out)
{
    for (size_t i = 0; i < words->n; i++)
        buf_printf(out, "%s %s%s", i ? "" : keyword, words->items[i], i + 1 < words->n ? "" : "\n");
}

/* Of the keywords "domain" and "search", the last line counts. */
static void print_machine_search(struct str machine, struct buf *out)
{
    static const char *const keywords[] = {"domain", "search"};
    struct str last = {0}, words;
    for (size_t i = 0; i < ARRAY_LEN(keywords); i++)
        for (struct str text = machine; resolv_conf_next(&text, keywords[i], &words);)
            last = !last.p || words.p > last.p ? words : last;
    if (last.n)
        buf_printf(out, "search " STR_FMT "\n", STR_ARG(last));
}

void resolv_conf_print(const struct resolv_conf *c, struct buf *out)
{
    const struct dns_config dns = merge_sources(c);
    struct str text = c->machine, words;
    print_servers(c, &dns.servers, out);
    print_words("search", &dns.searches, out);
    if (!dns.searches.n)
        print_machine_search(c->machine, out);
    print_words("options", &dns.options, out);
    while (!dns.options.n && resolv_conf_next(&text, "options", &words))
        buf_printf(out, "options " STR_FMT "\n", STR_ARG(words));
}
