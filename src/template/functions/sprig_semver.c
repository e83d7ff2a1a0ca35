// SPDX-License-Identifier: Apache-2.0
/* Sprig's semver and semverCompare: versions in the order of semver.org, and constraints such as
 * "^1.2" or ">= 1, < 3 || 5.x". */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>

#include "template/functions/number.h"
#include "template/functions/sprig.h"

struct version {
    uint64_t part[3];
    int known; /* The number of parts given; the rest are missing or "x". */
    struct str pre, metadata;
};

/* ---- reading ---- */

static bool is_x(char c)
{
    return c == 'x' || c == 'X' || c == '*';
}

/* Returns the length of the leading dot-separated identifiers, each of letters, digits and "-". */
static size_t words_at(struct str s)
{
    size_t n = 0, word = 0;
    for (; n < s.n && (isalnum((unsigned char)s.p[n]) || s.p[n] == '-' || (s.p[n] == '.' && word));
         n++)
        word = s.p[n] == '.' ? 0 : word + 1;
    return n && !word ? n - 1 : n;
}

static struct str take_bytes(struct str *s, size_t n)
{
    struct str taken = str_n(s->p, n);
    *s = str_n(s->p + n, s->n - n);
    return taken;
}

static bool take_words(struct str *s, char sign, struct str *ret)
{
    *ret = (struct str){0};
    if (!s->n || *s->p != sign)
        return true;
    take_bytes(s, 1);
    *ret = take_bytes(s, words_at(*s));
    return ret->n > 0;
}

/* A numeric pre-release identifier must not have a leading zero. */
static bool is_valid_prerelease(struct str s)
{
    while (s.n) {
        size_t n = 0, digits = 0;
        for (; n < s.n && s.p[n] != '.'; n++)
            digits += isdigit((unsigned char)s.p[n]) != 0;
        if (digits == n && n > 1 && *s.p == '0')
            return false;
        take_bytes(&s, MIN(n + 1, s.n));
    }
    return true;
}

/* Parses a version at the start of `*s`. With `wild`, a part may be "x". */
static bool take_version(struct str *s, bool wild, struct version *ret)
{
    *ret = (struct version){0};
    if (s->n && *s->p == 'v')
        take_bytes(s, 1);
    for (int i = 0, open = 1; i < 3; i++) {
        size_t n = 0, dot = i > 0;
        if (dot && (!s->n || *s->p != '.'))
            break;
        while (dot + n < s->n &&
               (isdigit((unsigned char)s->p[dot + n]) || (wild && is_x(s->p[dot + n]))))
            n++;
        if (!n && !i)
            return false;
        if (!n)
            break;
        struct str part = take_bytes(s, dot + n);
        part = str_n(part.p + dot, n);
        open = open && !(n == 1 && is_x(*part.p));
        if (open && !number_from_unsigned(part, 10, &ret->part[i]))
            return false;
        ret->known += open;
    }
    return take_words(s, '-', &ret->pre) && take_words(s, '+', &ret->metadata) &&
           is_valid_prerelease(ret->pre);
}

/* ---- order ---- */

static int compare_word(struct str a, struct str b)
{
    uint64_t x = 0, y = 0;
    bool m = number_from_unsigned(a, 10, &x), n = number_from_unsigned(b, 10, &y);
    if (str_eq(a, b))
        return 0;
    if (!a.n || !b.n)
        return a.n ? 1 : -1;
    if (m && n)
        return x > y ? 1 : -1;
    return m ? -1 : n ? 1 : str_cmp(a, b) > 0 ? 1 : -1;
}

static int compare_pre(struct str a, struct str b)
{
    int r = 0;
    if (!a.n || !b.n)
        return a.n ? -1 : b.n ? 1 : 0;
    while (r == 0 && (a.n || b.n)) {
        size_t m = MIN(text_find(a, str_of("."), 0), a.n),
               n = MIN(text_find(b, str_of("."), 0), b.n);
        r = compare_word(str_n(a.p, m), str_n(b.p, n));
        take_bytes(&a, MIN(m + 1, a.n));
        take_bytes(&b, MIN(n + 1, b.n));
    }
    return r;
}

static int compare_versions(const struct version *a, const struct version *b)
{
    for (int i = 0; i < 3; i++)
        if (a->part[i] != b->part[i])
            return a->part[i] < b->part[i] ? -1 : 1;
    return compare_pre(a->pre, b->pre);
}

/* ---- constraints ---- */

static bool same_to(const struct version *a, const struct version *b, int parts)
{
    return memcmp(a->part, b->part, (size_t)parts * sizeof(*a->part)) == 0;
}

/* ~1.2.3: below 1.3; ~1: below 2. */
static bool matches_tilde(const struct version *v, const struct version *c)
{
    bool zero = !c->part[0] && !c->part[1] && !c->part[2] && (c->known == 0 || c->known == 3);
    return compare_versions(v, c) >= 0 && (zero || same_to(v, c, c->known == 1 ? 1 : 2));
}

/* ^1.2.3: below 2; ^0.2.3: below 0.3; ^0.0.3: only that. */
static bool matches_caret(const struct version *v, const struct version *c)
{
    int parts = c->part[0] || c->known == 1 ? 1 : c->part[1] || c->known == 2 ? 2 : 3;
    return compare_versions(v, c) >= 0 && same_to(v, c, parts);
}

static bool unequal(const struct version *v, const struct version *c)
{
    if (c->known == 3 || c->known == 0)
        return compare_versions(v, c) != 0;
    if (c->known == 2 && same_to(v, c, 2))
        return (v->pre.n || c->pre.n) && compare_pre(v->pre, c->pre) != 0;
    return !same_to(v, c, c->known);
}

static bool greater(const struct version *v, const struct version *c)
{
    if (c->known == 1 || c->known == 2)
        return v->part[0] > c->part[0] ||
               (c->known == 2 && v->part[0] == c->part[0] && v->part[1] > c->part[1]);
    return compare_versions(v, c) > 0;
}

static bool at_most(const struct version *v, const struct version *c)
{
    if (c->known == 3)
        return compare_versions(v, c) <= 0;
    return v->part[0] < c->part[0] ||
           (v->part[0] == c->part[0] && (v->part[1] <= c->part[1] || c->known == 1));
}

static bool satisfies(struct str op, const struct version *v, const struct version *c)
{
    if (v->pre.n && !c->pre.n && !(str_eqz(op, "!=") && c->known == 3))
        return false;
    if (str_eqz(op, "!="))
        return unequal(v, c);
    if (str_eqz(op, ">"))
        return greater(v, c);
    if (str_eqz(op, "<"))
        return compare_versions(v, c) < 0;
    if (str_eqz(op, ">=") || str_eqz(op, "=>"))
        return compare_versions(v, c) >= 0;
    if (str_eqz(op, "<=") || str_eqz(op, "=<"))
        return at_most(v, c);
    if (str_eqz(op, "^"))
        return matches_caret(v, c);
    return *nonull(op.p) == '~' && op.n ? matches_tilde(v, c)
           : c->known < 3               ? matches_tilde(v, c)
                                        : compare_versions(v, c) == 0;
}

static void skip_blanks(struct str *s)
{
    while (s->n && isspace((unsigned char)*s->p))
        take_bytes(s, 1);
}

static struct str take_operator(struct str *s)
{
    static const char *const all[] = {"!=", ">=", "=>", "<=", "=<", "~>", "=", ">", "<", "~", "^"};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (s->n >= strlen(all[i]) && memcmp(s->p, all[i], strlen(all[i])) == 0)
            return take_bytes(s, strlen(all[i]));
    return (struct str){0};
}

/* Parses the upper bound of a range such as "1.2 - 1.4". */
static bool take_range(struct str *s, struct version *ret)
{
    struct str rest = *s;
    skip_blanks(&rest);
    if (rest.p == s->p || rest.n < 2 || *rest.p != '-' || !isspace((unsigned char)rest.p[1]))
        return false;
    take_bytes(&rest, 1);
    skip_blanks(&rest);
    if (!take_version(&rest, true, ret))
        return false;
    *s = rest;
    return true;
}

/* Evaluates the constraints between two "||". Returns 1 if all hold, 0 if not, or -EINVAL for a
 * syntax error. */
static int satisfies_all(struct str s, const struct version *v)
{
    bool all = true;
    for (int i = 0; i == 0 || s.n; i++) {
        struct version c, to;
        skip_blanks(&s);
        struct str op = take_operator(&s);
        skip_blanks(&s);
        if (!take_version(&s, true, &c))
            return -EINVAL;
        if (!op.n && take_range(&s, &to))
            all = all && satisfies(str_of(">="), v, &c) && satisfies(str_of("<="), v, &to);
        else
            all = all && satisfies(op, v, &c);
        const char *end = s.p;
        skip_blanks(&s);
        if (s.n && *s.p == ',')
            take_bytes(&s, 1);
        else if (s.n && s.p == end)
            return -EINVAL;
    }
    return all;
}

static int fn_semver_compare(const struct call *c, struct any *ret)
{
    struct str rest = c->args[1].s, all = c->args[0].s;
    struct version v;
    bool valid = take_version(&rest, false, &v) && !rest.n;
    *ret = any_bool(false);
    for (size_t end = 0; end != SIZE_MAX;) {
        end = text_find(all, str_of("||"), 0);
        int r = satisfies_all(str_n(all.p, MIN(end, all.n)), &v);
        if (r < 0)
            return call_fail(c, "improper constraint: " STR_FMT, STR_ARG(c->args[0].s));
        ret->b = ret->b || r > 0;
        if (end != SIZE_MAX)
            take_bytes(&all, end + 2);
    }
    return valid ? 0 : call_fail(c, "Invalid Semantic Version");
}

/* ---- a version as a value ---- */

enum { MAJOR, MINOR, PATCH, PRE, METADATA, ORIGINAL, N_FIELDS };

static int fn_major(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[MAJOR];
    return 0;
}

static int fn_metadata(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[METADATA];
    return 0;
}

static int fn_minor(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[MINOR];
    return 0;
}

static int fn_original(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[ORIGINAL];
    return 0;
}

static int fn_patch(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[PATCH];
    return 0;
}

static int fn_prerelease(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[PRE];
    return 0;
}

static struct version version_of(struct any v)
{
    struct version r = {.known = 3, .pre = v.fields[PRE].s};
    for (int i = 0; i < 3; i++)
        r.part[i] = v.fields[i].u;
    return r;
}

static int fn_compare(const struct call *c, struct any *ret)
{
    *ret = any_int(0);
    if (c->args[1].type != c->args[0].type)
        return call_fail(c, "wrong type for value; expected *semver.Version; got %s",
                         any_type_name(c->args[1]));
    struct version a = version_of(c->args[0]), b = version_of(c->args[1]);
    *ret = any_int(compare_versions(&a, &b));
    return 0;
}

static void version_text(struct buf *b, struct any v)
{
    buf_printf(b, "%" PRIu64 ".%" PRIu64 ".%" PRIu64, v.fields[MAJOR].u, v.fields[MINOR].u,
               v.fields[PATCH].u);
    if (v.fields[PRE].s.n)
        buf_printf(b, "-" STR_FMT, STR_ARG(v.fields[PRE].s));
    if (v.fields[METADATA].s.n)
        buf_printf(b, "+" STR_FMT, STR_ARG(v.fields[METADATA].s));
}

static int fn_equal(const struct call *c, struct any *ret)
{
    int r = fn_compare(c, ret);
    *ret = any_bool(ret->i == 0);
    return r;
}

static int fn_greater_than(const struct call *c, struct any *ret)
{
    int r = fn_compare(c, ret);
    *ret = any_bool(ret->i > 0);
    return r;
}

static int fn_less_than(const struct call *c, struct any *ret)
{
    int r = fn_compare(c, ret);
    *ret = any_bool(ret->i < 0);
    return r;
}

static int next_version(const struct call *c, int part, struct any *ret)
{
    struct any *fields = arena_memdup(c->arena, c->args[0].fields, N_FIELDS * sizeof(*fields));
    if (!fields)
        return -ENOMEM;
    if (part < PATCH || !fields[PRE].s.n) /* The patch after 1.2.3-beta is 1.2.3. */
        fields[part].u++;
    for (int i = part + 1; i <= PATCH; i++)
        fields[i].u = 0;
    fields[PRE].s.n = fields[METADATA].s.n = 0;
    *ret = (struct any){.type = c->args[0].type, .fields = fields};
    return 0;
}

static int fn_inc_major(const struct call *c, struct any *ret)
{
    return next_version(c, MAJOR, ret);
}

static int fn_inc_minor(const struct call *c, struct any *ret)
{
    return next_version(c, MINOR, ret);
}

static int fn_inc_patch(const struct call *c, struct any *ret)
{
    return next_version(c, PATCH, ret);
}

static const struct function methods[] = {
    {"Compare", "v", fn_compare},          {"Equal", "v", fn_equal},
    {"GreaterThan", "v", fn_greater_than}, {"IncMajor", "", fn_inc_major},
    {"IncMinor", "", fn_inc_minor},        {"IncPatch", "", fn_inc_patch},
    {"LessThan", "v", fn_less_than},       {"Major", "", fn_major},
    {"Metadata", "", fn_metadata},         {"Minor", "", fn_minor},
    {"Original", "", fn_original},         {"Patch", "", fn_patch},
    {"Prerelease", "", fn_prerelease},     {0},
};
static const struct any_type type = {.name = "*semver.Version",
                                     .kind = ANY_STRUCT,
                                     .pointer = true,
                                     .methods = methods,
                                     .text = version_text,
                                     .json_is_text = true};

static int fn_semver(const struct call *c, struct any *ret)
{
    struct str rest = c->args[0].s;
    struct version v;
    if (!take_version(&rest, false, &v) || rest.n)
        return call_fail(c, "Invalid Semantic Version");
    struct any *fields = arena_array(c->arena, struct any, N_FIELDS);
    if (!fields)
        return -ENOMEM;
    for (int i = 0; i < 3; i++)
        fields[i] = any_uint64(v.part[i]);
    fields[PRE] = any_str(v.pre);
    fields[METADATA] = any_str(v.metadata);
    fields[ORIGINAL] = c->args[0];
    *ret = (struct any){.type = &type, .fields = fields};
    return 0;
}

const struct function fn_sprig_semver[] = {
    {"semver", "s", fn_semver}, {"semverCompare", "ss", fn_semver_compare}, {0}};
