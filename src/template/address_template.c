// SPDX-License-Identifier: Apache-2.0
#include "template/address_template.h"

#include <errno.h>
#include <strings.h>

#include "base/cidr.h"
#include "base/quoted.h"
#include "base/regex.h"
#include "base/vec.h"
#include "template/response.h"

/* The special-purpose addresses of RFC 6890 and its updates, which go-sockaddr calls "private". */
#define SPECIAL                                                                                    \
    "0.0.0.0/8,10.0.0.0/8,100.64.0.0/10,127.0.0.0/8,169.254.0.0/16,172.16.0.0/12,192.0.0.0/24,"    \
    "192.0.2.0/24,192.88.99.0/24,192.168.0.0/16,198.18.0.0/15,198.51.100.0/24,203.0.113.0/24,"     \
    "240.0.0.0/4,::/127,::ffff:0:0/96,64:ff9b::/96,100::/64,2001::/23,2001:db8::/32,2002::/16,"    \
    "fc00::/7,fe80::/10"
/* The subset that routers do not forward. */
#define UNROUTED                                                                                   \
    "0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,192.0.0.0/24,192.0.2.0/24,198.51.100.0/24,"              \
    "203.0.113.0/24,240.0.0.0/4,::/127,::ffff:0:0/96,2001:db8::/32,fe80::/10"

struct found {
    const char *interface, *cidr;
    struct link_address address;
    bool is_default;
};

struct search {
    struct arena *a;
    struct val addresses;
    VEC(struct found) found;
    const char *text; /* The result, once the addresses have been converted to a string. */
    struct err *err;
};

static void search_free(struct search *s)
{
    vec_free(&s->found);
}

/* Returns 1 for a match, 0 for none, or -EINVAL. */
static int match_regex(struct search *s, const char *pattern, const char *text)
{
    cleanup_with(regex_release) struct regex re = {.allows_extensions = true};
    if (regex_compile(&re, str_of(pattern), NULL) < 0)
        return err_set(s->err, -EINVAL, "\"%s\" is no regular expression", pattern);
    const int r = regex_find(&re, str_of(text), &(struct regex_walk){0}, &(struct regex_match){0});
    return r < 0 ? err_set(s->err, -EINVAL, "matching \"%s\" takes too much work", pattern) : r;
}

static int match_network(struct search *s, const char *list, const struct found *f)
{
    char *cidrs = arena_strdup(s->a, list);
    for (char *p = cidrs; p && (p = strchr(p, '|'));)
        *p = ',';
    if (!cidrs)
        return -ENOMEM;
    int r = cidr_list_validate(cidrs, s->err);
    return r < 0 ? r : cidr_list_contains(cidrs, &f->address);
}

static const struct {
    const char *selector, *value, *networks; /* A leading "!" negates `networks`. */
} known[] = {
    {"flag", "up", "0.0.0.0/0,::/0"},
    {"flag", "forwardable", "!" UNROUTED},
    {"flag", "loopback", "127.0.0.0/8,::1/128"},
    {"flag", "link-local unicast", "169.254.0.0/16,fe80::/10"},
    {"flag", "global unicast", "!127.0.0.0/8,169.254.0.0/16,::1/128,fe80::/10"},
    {"type", "ip", "0.0.0.0/0,::/0"},
    {"type", "ipv4", "0.0.0.0/0"},
    {"type", "ipv6", "::/0"},
    {"rfc", "1918", "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16"},
    {"rfc", "4193", "fc00::/7"},
    {"rfc", "6598", "100.64.0.0/10"},
    {"rfc", "6890", SPECIAL},
};

/* Returns 1 or 0. The selector may be a plural, as in "flags". */
static int match_class(struct search *s, const char *selector, struct str value,
                       const struct found *f)
{
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        const bool is_negated = known[i].networks[0] == '!';
        if (strncasecmp(selector, known[i].selector, strlen(known[i].selector)) == 0 &&
            value.n == strlen(known[i].value) && strncasecmp(value.p, known[i].value, value.n) == 0)
            return cidr_list_contains(known[i].networks + is_negated, &f->address) != is_negated;
    }
    return err_set(s->err, -EINVAL, "\"%s\" \"" STR_FMT "\" is not supported here", selector,
                   STR_ARG(value));
}

/* Returns 1 or 0. One of several values between "|" is enough. */
static int match_selector(struct search *s, const char *selector, const char *value,
                          const struct found *f)
{
    if (strcasecmp(selector, "name") == 0)
        return match_regex(s, value, f->interface);
    if (strcasecmp(selector, "address") == 0)
        return match_regex(s, value, f->address.text);
    if (strcasecmp(selector, "network") == 0)
        return match_network(s, value, f);
    for (;;) {
        const size_t n = strcspn(value, "|");
        const int r = match_class(s, selector, str_n(value, n), f);
        if (r != 0 || !value[n])
            return r;
        value += n + 1;
    }
}

static int filter_addresses(struct search *s, const char *selector, const char *value, bool keep)
{
    size_t n = 0;
    for (size_t i = 0; i < s->found.n; i++) {
        int r = match_selector(s, selector, value, &s->found.items[i]);
        if (r < 0)
            return r;
        if (r == keep)
            s->found.items[n++] = s->found.items[i];
    }
    s->found.n = n;
    return 0;
}

enum sort_key { BY_ADDRESS, BY_DEFAULT, BY_NAME, BY_PRIVATE, BY_SIZE, BY_TYPE };

/* Default and private addresses, large networks and IPv4 come first. */
static int compare_addresses(enum sort_key key, const struct found *x, const struct found *y)
{
    const int type = (x->address.family == AF_INET6) - (y->address.family == AF_INET6);
    switch (key) {
    case BY_ADDRESS:
        return type ? type : memcmp(x->address.bytes, y->address.bytes, sizeof(x->address.bytes));
    case BY_DEFAULT:
        return y->is_default - x->is_default;
    case BY_NAME:
        return strcmp(x->interface, y->interface);
    case BY_PRIVATE:
        return cidr_list_contains(SPECIAL, &y->address) - cidr_list_contains(SPECIAL, &x->address);
    case BY_SIZE:
        return type ? type : (int)x->address.prefix_length - (int)y->address.prefix_length;
    default:
        return type;
    }
}

/* This is a stable insertion sort. */
static void sort_by(struct search *s, enum sort_key key, int direction)
{
    struct found *items = s->found.items;
    for (size_t i = 1; i < s->found.n; i++) {
        const struct found f = items[i];
        size_t at = i;
        for (; at > 0 && direction * compare_addresses(key, &items[at - 1], &f) > 0; at--)
            items[at] = items[at - 1];
        items[at] = f;
    }
}

/* Sorts by a list such as "default,-size", beginning with its least significant key. */
static int sort_addresses(struct search *s, const char *list)
{
    static const char *const names[] = {"address", "default", "name", "private", "size", "type"};
    for (struct str rest = str_of(list); rest.n;) {
        struct str word = response_cut(&rest, ',');
        if (!word.n) {
            word = rest;
            rest.n = 0;
        }
        word = response_trim(word, ' ');
        const struct str name = response_trim(response_trim(word, '+'), '-');
        size_t key = 0;
        while (key < ARRAY_LEN(names) && !str_eqz(name, names[key]))
            key++;
        if (key == ARRAY_LEN(names))
            return err_set(s->err, -EINVAL, "cannot sort by \"" STR_FMT "\"", STR_ARG(word));
        sort_by(s, (enum sort_key)key, *word.p == '-' ? -1 : 1);
    }
    return 0;
}

static int load_addresses(struct search *s, bool only_default)
{
    for (size_t i = 0; s->addresses.type == VAL_LIST && i < s->addresses.list.n; i++) {
        const struct val item = s->addresses.list.items[i], name = response_at(item, "Interface"),
                         cidr = response_at(item, "CIDR");
        struct found f = {.is_default = val_eq(response_at(item, "Default"), val_bool(true))};
        if (name.type != VAL_STR || cidr.type != VAL_STR || cidr_parse(cidr.s, &f.address) < 0 ||
            (only_default && !f.is_default))
            continue;
        f.interface = name.s.p;
        f.cidr = cidr.s.p;
        f.address.text = arena_strndup(s->a, f.cidr, strcspn(f.cidr, "/"));
        if (!f.address.text || vec_push(&s->found, f) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int join_attribute(struct search *s, const char *what, const char *between, size_t max)
{
    cleanup_buf struct buf b = {0};
    const bool is_name = strcasecmp(what, "name") == 0, is_cidr = strcasecmp(what, "string") == 0;
    if (!is_name && !is_cidr && strcasecmp(what, "address") != 0)
        return err_set(s->err, -EINVAL,
                       "\"%s\" is not supported here: \"address\", \"name\" or \"string\"", what);
    for (size_t i = 0; i < MIN(s->found.n, max); i++) {
        const struct found *f = &s->found.items[i];
        buf_addz(&b, i ? between : "");
        buf_addz(&b, is_name ? f->interface : is_cidr ? f->cidr : f->address.text);
    }
    s->text = arena_strndup(s->a, nonull(b.p), b.n);
    return s->text && !b.failed ? 0 : -ENOMEM;
}

/* Runs the first command of a pipeline, such as GetPrivateIP, GetPrivateIPs or
 * GetPrivateInterfaces. */
static int run_source(struct search *s, const char *verb, const char *arg)
{
    static const char *const kinds[] = {"GetAll", "GetDefault", "GetPrivate", "GetPublic",
                                        "GetInterface"};
    size_t k = 0;
    while (k < ARRAY_LEN(kinds) && !has_prefix(verb, kinds[k]))
        k++;
    const char *what = k < ARRAY_LEN(kinds) ? verb + strlen(kinds[k]) : "";
    bool list = streq(what, "Interfaces"), one = streq(what, "IP"), all = streq(what, "IPs");
    if (k < 2 ? !list : k < 4 ? !list && !one && !all : !one && !all)
        return err_set(s->err, -EINVAL, "\"%s\" is not known here", verb);
    int r = load_addresses(s, k == 1);
    if (r == 0 && k >= 2)
        r = sort_addresses(s, k == 4 || all ? "type,size" : "default,type,size");
    if (r == 0 && k >= 2 && !(k == 4 && all))
        r = filter_addresses(s, "flag", "forwardable", true);
    if (r == 0 && (k == 2 || k == 3))
        r = filter_addresses(s, "rfc", "6890", k == 2);
    if (r == 0 && k == 4)
        r = filter_addresses(s, "name", arg, true);
    return r < 0 || list ? r : join_attribute(s, "address", " ", one ? 1 : SIZE_MAX);
}

static int limit_addresses(struct search *s, const char *number)
{
    uint64_t n;
    if (parse_u64(str_of(number), &n) < 0)
        return err_set(s->err, -EINVAL, "limit wants a number, not \"%s\"", number);
    s->found.n = MIN(s->found.n, n);
    return 0;
}

enum { WORDS_MAX = 3 };

static int run_stage(struct search *s, const char *const *w, bool first)
{
    if (first)
        return run_source(s, w[0], w[1]);
    if (s->text)
        return err_set(s->err, -EINVAL, "nothing can follow where addresses have become text");
    if (streq(w[0], "include") || streq(w[0], "exclude"))
        return filter_addresses(s, w[1], w[2], *w[0] == 'i');
    if (streq(w[0], "limit"))
        return limit_addresses(s, w[1]);
    if (streq(w[0], "sort"))
        return sort_addresses(s, w[1]);
    if (streq(w[0], "attr"))
        return join_attribute(s, w[1], "", 1);
    if (streq(w[0], "join"))
        return join_attribute(s, w[1], w[2], SIZE_MAX);
    return err_set(s->err, -EINVAL,
                   "\"%s\" is not known here (include, exclude, sort, limit, attr, join)", w[0]);
}

static const char *skip_blanks(const char *p, const char *end)
{
    while (p < end && (unsigned char)*p <= ' ')
        p++;
    return p;
}

/* Reads a word or a quoted string, and the blanks around it. The word is "" at the end of a
 * command. */
static int next_word(struct search *s, struct str *rest, const char **ret)
{
    const char *end = rest->p + rest->n, *from = skip_blanks(rest->p, end), *p = from, *why = "";
    if (p < end && (*p == '"' || *p == '`')) {
        struct str text;
        int r = quoted_parse(s->a, &p, end, &text, &why);
        if (r < 0)
            return err_set(s->err, r, "%s", why);
        *ret = text.p;
    } else {
        while (p < end && (unsigned char)*p > ' ' && *p != '|')
            p++;
        *ret = arena_strndup(s->a, from, (size_t)(p - from));
    }
    p = skip_blanks(p, end);
    *rest = str_n(p, (size_t)(end - p));
    return *ret ? 0 : -ENOMEM;
}

int address_expression(struct arena *a, struct val addresses, struct str expression,
                       const char **ret, struct err *err)
{
    cleanup_with(search_free) struct search s = {.a = a, .addresses = addresses, .err = err};
    struct str rest = expression.n ? expression : str_of("");
    for (bool first = true; first || rest.n; first = false) {
        const char *words[WORDS_MAX];
        int r = 0;
        for (size_t i = 0; r == 0 && i < WORDS_MAX; i++)
            r = next_word(&s, &rest, &words[i]);
        if (r == 0 && rest.n && *rest.p != '|')
            r = err_set(err, -EINVAL, "there is something behind \"%s\"", words[0]);
        if (r == 0)
            r = run_stage(&s, words, first);
        if (r < 0)
            return r;
        if (rest.n)
            rest = str_n(rest.p + 1, rest.n - 1);
    }
    if (!s.text)
        return err_set(err, -EINVAL, "a list of addresses must end in attr or join");
    *ret = s.text;
    return 0;
}

int address_template(struct arena *a, struct val addresses, const char *text, const char **ret,
                     struct err *err)
{
    cleanup_buf struct buf out = {0};
    for (const char *open; (open = strstr(text, "{{"));) {
        const char *close = strstr(open, "}}"), *found = "";
        if (!close)
            return err_set(err, -EINVAL, "\"}}\" is missing");
        int r = address_expression(a, addresses, str_n(open + 2, (size_t)(close - open) - 2),
                                   &found, err);
        if (r < 0)
            return r;
        if (!*found)
            return err_set(err, -EINVAL, "no address of this machine is like that");
        buf_add(&out, text, (size_t)(open - text));
        buf_addz(&out, found);
        text = close + 2;
    }
    buf_addz(&out, text);
    *ret = out.failed ? NULL : arena_strndup(a, out.p, out.n);
    return *ret ? 0 : -ENOMEM;
}
