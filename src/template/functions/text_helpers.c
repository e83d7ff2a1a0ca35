// SPDX-License-Identifier: Apache-2.0
/* The string helpers that template functions share: trimming, searching, splitting and joining. */
#include <errno.h>

#include "template/functions/text.h"

struct str text_trim(struct str s)
{
    return text_trim_left(text_trim_right(s));
}

static bool set_has(struct str set, uint32_t c)
{
    while (set.n)
        if (utf8_next(&set) == c)
            return true;
    return false;
}

struct str text_trim_set(struct str s, struct str set)
{
    for (struct str rest = s; s.n && set_has(set, utf8_next(&rest)); s = rest)
        ;
    while (s.n) {
        size_t at = s.n - 1;
        while (at && s.n - at < 4 && (s.p[at] & 0xc0) == 0x80)
            at--;
        struct str last = str_n(s.p + at, s.n - at);
        if (utf8_len(last.p, last.n) != last.n)
            last = str_n(s.p + s.n - 1, 1);
        size_t n = last.n;
        if (!set_has(set, utf8_next(&last)))
            break;
        s.n -= n;
    }
    return s;
}

struct str text_trim_prefix(struct str s, struct str prefix)
{
    bool has = s.n >= prefix.n && memcmp(s.p, prefix.p, prefix.n) == 0;
    return has ? str_n(s.p + prefix.n, s.n - prefix.n) : s;
}

struct str text_trim_suffix(struct str s, struct str suffix)
{
    bool has = s.n >= suffix.n && memcmp(s.p + s.n - suffix.n, suffix.p, suffix.n) == 0;
    return has ? str_n(s.p, s.n - suffix.n) : s;
}

size_t text_find(struct str s, struct str what, size_t from)
{
    const char *text = nonull(s.p);
    const char *hit = from <= s.n ? memmem(text + from, s.n - from, nonull(what.p), what.n) : NULL;
    return hit ? (size_t)(hit - text) : SIZE_MAX;
}

/* Returns the piece at `*at` and advances `*at` past its separator, or to SIZE_MAX after the last
 * piece. */
static struct str next_piece(struct str s, struct str sep, bool last, size_t *at)
{
    size_t from = *at, end = SIZE_MAX;
    if (!last && sep.n)
        end = text_find(s, sep, from);
    else if (!last && from < s.n)
        end = from + MAX(utf8_len(s.p + from, s.n - from), (size_t)1);
    if (end == SIZE_MAX || (!sep.n && end >= s.n)) {
        *at = SIZE_MAX;
        return str_n(s.p + from, s.n - from);
    }
    *at = end + sep.n;
    return str_n(s.p + from, end - from);
}

int text_split(const struct call *c, struct str s, struct str sep, int64_t limit, struct any *ret)
{
    size_t n = 0;
    if (limit == 0 || (!s.n && !sep.n)) {
        *ret = limit ? any_list_of(&any_type_strings, NULL, 0) : (struct any){&any_type_strings};
        return 0;
    }
    for (size_t at = 0; at != SIZE_MAX; n++)
        next_piece(s, sep, (int64_t)n + 1 == limit, &at);
    if (call_check_size(c, sizeof(struct any), n) < 0)
        return -EINVAL;
    struct any *items = arena_array(c->arena, struct any, n);
    if (!items)
        return -ENOMEM;
    for (size_t i = 0, at = 0; i < n; i++)
        items[i] = any_str(next_piece(s, sep, (int64_t)i + 1 == limit, &at));
    *ret = any_list_of(&any_type_strings, items, n);
    return 0;
}

int text_replace(const struct call *c, struct str s, struct str from, struct str to,
                 struct any *ret)
{
    cleanup_buf struct buf b = {0};
    size_t done = 0;
    if (call_check_size(c, to.n + 1, s.n / MAX(from.n, (size_t)1) + 1) < 0)
        return -EINVAL;
    for (size_t at = 0; (at = text_find(s, from, at)) != SIZE_MAX;) {
        buf_add(&b, s.p + done, at - done);
        buf_add_str(&b, to);
        done = at + from.n;
        if (!from.n && at == s.n)
            break;
        at = from.n ? done : at + MAX(utf8_len(s.p + at, s.n - at), (size_t)1);
    }
    buf_add(&b, s.p + done, s.n - done);
    return call_text(c, &b, ret);
}

int text_join(const struct call *c, struct any texts, struct str sep, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    if (call_check_size(c, sep.n + 1, texts.list.n) < 0)
        return -EINVAL;
    for (size_t i = 0; i < texts.list.n; i++) {
        buf_add_str(&b, i ? sep : (struct str){0});
        buf_add_str(&b, texts.list.items[i].s);
    }
    return call_text(c, &b, ret);
}
