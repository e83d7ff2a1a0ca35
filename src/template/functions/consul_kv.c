// SPDX-License-Identifier: Apache-2.0
/* The template functions for Consul's KV store: key, keyExists, keyOrDefault, ls, safeLs, tree and
 * safeTree. */
#include <errno.h>

#include "template/response.h"

static const char *const pair_fields[] = {
    "Path", "Key", "Value", "CreateIndex", "ModifyIndex", "LockIndex", "Flags", "Session", NULL};
static const char *const pair_from[] = {"s Key",         "s Key",       "s Value", "u CreateIndex",
                                        "u ModifyIndex", "u LockIndex", "u Flags", "s Session"};
enum { PAIR_KEY = 1 };
static const struct any_type pair_type = {
    .name = "*dependency.KeyPair", .kind = ANY_STRUCT, .pointer = true, .fields = pair_fields};
static const struct any_type pairs_type = {
    .name = "[]*dependency.KeyPair", .kind = ANY_LIST, .elem = &pair_type};
static const struct response_shape pair_shape = {&pair_type, pair_from};

/* Strips a leading slash, unless no name follows and it therefore means the root. */
static struct str without_slash(struct str s)
{
    const bool has_name = s.n > 1 && s.p[1] != '?' && s.p[1] != '@';
    return has_name && *s.p == '/' ? str_n(s.p + 1, s.n - 1) : s;
}

static int fn_key(const struct call *c, struct any *ret)
{
    struct str key = without_slash(c->args[0].s);
    bool exists = streq(c->name, "keyExists");
    struct val v;
    *ret = exists ? any_bool(false) : c->n > 1 ? c->args[1] : any_strz("");
    int r = key.n ? call_lookup(c, "key", &key, 1, &v) : 0;
    if (r <= 0)
        return r;
    if (exists)
        *ret = any_bool(v.type != VAL_NULL);
    else if (v.type == VAL_NULL)
        return c->n == 1 ? call_wait(c, "key", &key, 1) : 0;
    else if (v.type != VAL_STR || v.s.n)
        return response_text(c->arena, v, ret);
    return 0;
}

/* The prefix without "?ns=x" and "@dc". */
static struct str bare_prefix(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] == '?' || s.p[i] == '@')
            return str_n(s.p, i);
    return s;
}

static struct str strip_prefix(struct str path, struct str prefix)
{
    if (path.n >= prefix.n && memcmp(path.p, prefix.p, prefix.n) == 0)
        path = str_n(path.p + prefix.n, path.n - prefix.n);
    while (path.n && *path.p == '/')
        path = str_n(path.p + 1, path.n - 1);
    return path;
}

/* `ls` lists only top-level keys, and `tree` lists all keys except folders. */
static bool is_shown(struct str key, bool tree)
{
    return key.n && (tree ? key.p[key.n - 1] != '/' : !memchr(key.p, '/', key.n));
}

static int fn_pairs(const struct call *c, struct any *ret)
{
    struct str prefix = without_slash(c->args[0].s), bare = bare_prefix(prefix);
    bool safe = has_prefix(c->name, "safe"),
         tree = streq(c->name, "tree") || streq(c->name, "safeTree");
    const char *function = tree ? "tree" : "ls";
    struct val v;
    *ret = any_list_of(&pairs_type, NULL, 0);
    int r = c->args[0].s.n ? call_lookup(c, function, &prefix, 1, &v) : 0;
    if (r <= 0)
        return r;
    r = response_list(c->arena, &pair_shape, &pairs_type, v, ret);
    struct any *items = (struct any *)ret->list.items;
    size_t n = 0;
    for (size_t i = 0; r == 0 && i < ret->list.n; i++) {
        struct any *fields = (struct any *)items[i].fields;
        if (!fields)
            continue;
        fields[PAIR_KEY].s = strip_prefix(fields[PAIR_KEY].s, bare);
        if (is_shown(fields[PAIR_KEY].s, tree))
            items[n++] = items[i];
    }
    ret->list.n = n;
    return r == 0 && safe && !n ? call_wait(c, function, &prefix, 1) : r;
}

const struct function fn_consul_keys[] = {
    {"key", "s", fn_key},           {"keyExists", "s", fn_key},
    {"keyOrDefault", "ss", fn_key}, {"ls", "s", fn_pairs},
    {"safeLs", "s", fn_pairs},      {"safeTree", "s", fn_pairs},
    {"tree", "s", fn_pairs},        {0}};
