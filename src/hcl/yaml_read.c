// SPDX-License-Identifier: Apache-2.0
/* Parses YAML into values, giving plain scalars the same types as Nomad's yamldecode(). */
#include "base/clock.h"
#include "base/yaml_reader.h"
#include "hcl/fn.h"
#include "hcl/yaml.h"

_Static_assert(sizeof(struct val) <= sizeof(struct yaml_value), "a value must fit");

static int yaml_fail(const void *ctx, yaml_mark_t at, const char *why)
{
    const struct site *site = ctx;
    return site_fail(site, "yamldecode(): line %zu, column %zu: %s", at.line + 1, at.column + 1,
                     why);
}

static bool to_bool(struct str s, struct val *ret)
{
    static const char *const yes[] = {"y",    "Y",    "yes", "Yes", "YES", "true",
                                      "True", "TRUE", "on",  "On",  "ON",  NULL},
                             *const no[] = {"n",     "N",     "no",  "No",  "NO",  "false",
                                            "False", "FALSE", "off", "Off", "OFF", NULL};
    if (!str_in_list(s, yes) && !str_in_list(s, no))
        return false;
    *ret = val_bool(str_in_list(s, yes));
    return true;
}

static bool to_based(struct str s, struct val *ret)
{
    int base = str_has_prefix(s, "0x") ? 16 : str_has_prefix(s, "0o") ? 8 : 0;
    if (!base || s.n < 3 || s.n > 17 ||
        strspn(s.p + 2, base == 16 ? "0123456789abcdefABCDEF" : "01234567") != s.n - 2)
        return false;
    *ret = val_int(strtoll(s.p + 2, NULL, base));
    return true;
}

static bool to_number(struct arena *a, struct str s, struct val *ret)
{
    char z[128];
    size_t sign = s.n && strchr("+-", s.p[0]);
    if (to_based(s, ret))
        return true;
    if (s.n <= sign || s.n >= sizeof(z) - 1 || s.p[sign] == '+' || s.p[sign] == '-')
        return false;
    /* ".5" and "5." are numbers here. */
    int n = snprintf(z, sizeof(z), "%.*s%s%.*s", (int)(sign && s.p[0] == '-'), "-",
                     s.p[sign] == '.' ? "0" : "", (int)(s.n - sign), s.p + sign);
    if (z[n - 1] == '.' && s.n > sign + 1)
        z[--n] = '\0';
    return number_parse(a, str_n(z, (size_t)n), ret);
}

/* A date without a time means midnight UTC. */
static bool to_time(const struct site *site, struct str s, struct val *ret)
{
    char z[48];
    nsec_t t;
    if (s.n < 10 || s.n > 40 || s.p[4] != '-' || s.p[7] != '-')
        return false;
    snprintf(z, sizeof(z), "%.*s%s", (int)s.n, s.p, s.n == 10 ? "T00:00:00Z" : "");
    if (z[10] == 't' || z[10] == ' ')
        z[10] = 'T';
    if (time_parse_rfc3339(str_of(z), &t) < 0)
        return false;
    char *fraction = strchr(z, '.');
    if (fraction)
        memmove(fraction, fraction + 1 + strspn(fraction + 1, "0123456789"),
                strlen(fraction + 1 + strspn(fraction + 1, "0123456789")) + 1);
    return site_str(site, str_of(z), ret) == 0;
}

static int plain_value(const struct site *site, const yaml_event_t *e, struct str s,
                       struct val *ret)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL},
                             *const nan[] = {".nan", ".NaN", ".NAN", NULL},
                             *const inf[] = {".inf",  ".Inf",  ".INF",  "+.inf", "+.Inf",
                                             "+.INF", "-.inf", "-.Inf", "-.INF", NULL};
    *ret = val_null();
    if (str_in_list(s, nan) || str_in_list(s, inf))
        return yaml_fail(site, e->start_mark, "the number is not finite");
    if (str_in_list(s, nulls) || to_bool(s, ret) || to_number(site->c->a, s, ret) ||
        to_time(site, s, ret))
        return 0;
    return site_str(site, s, ret);
}

/* A quoted scalar stays a string, whatever type its tag names. */
static int tagged_value(const struct site *site, const yaml_event_t *e, const char *tag,
                        struct str s, struct val *ret)
{
    static const char *const types[] = {YAML_BOOL_TAG, YAML_INT_TAG, YAML_FLOAT_TAG,
                                        YAML_TIMESTAMP_TAG, NULL};
    static const char *const texts[] = {YAML_STR_TAG, "!", "tag:yaml.org,2002:binary", NULL};
    if (streq(tag, YAML_NULL_TAG)) {
        *ret = val_null();
        return 0;
    }
    if (str_in_list(str_of(tag), types) && e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE)
        return plain_value(site, e, s, ret);
    return str_in_list(str_of(tag), types) || str_in_list(str_of(tag), texts)
               ? site_str(site, s, ret)
               : yaml_fail(site, e->start_mark, "the tag is not known");
}

static int read_scalar(const void *site, const yaml_event_t *e, void *ret)
{
    struct str s = str_n((const char *)e->data.scalar.value, e->data.scalar.length);
    const char *tag = (const char *)e->data.scalar.tag;
    if (tag)
        return tagged_value(site, e, tag, s, ret);
    return e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? plain_value(site, e, s, ret)
                                                           : site_str(site, s, ret);
}

static int make_list(const void *site, const struct yaml_item *items, size_t n, void *ret)
{
    cleanup_vec VEC(struct val) all = {0};
    for (size_t i = 0; i < n; i++)
        if (vec_push(&all, YAML_VALUE_AS(struct val, items[i].value)) < 0)
            return site_oom(site);
    return site_list(site, all.items, n, ret);
}

typedef VEC(struct val_entry) entries;

/* Handles `<<: *other`. As in Nomad, later entries win, also within a list of maps. */
static int merge_mapping(const struct site *site, yaml_mark_t at, struct val from, entries *to)
{
    if (from.type == VAL_LIST) {
        int r = site_work(site, from.list.n);
        for (size_t i = 0; r == 0 && i < from.list.n; i++)
            r = merge_mapping(site, at, from.list.items[i], to);
        return r;
    }
    if (from.type != VAL_MAP)
        return yaml_fail(site, at, "only a mapping can be merged by \"<<\"");
    for (size_t i = 0; i < from.map.n; i++)
        if (vec_push(to, from.map.entries[i]) < 0)
            return site_oom(site);
    return 0;
}

static int add_pair(const struct site *site, const struct yaml_item pair[2], entries *to)
{
    const struct val key = YAML_VALUE_AS(struct val, pair[0].value);
    struct val_entry entry = {.value = YAML_VALUE_AS(struct val, pair[1].value)};
    if (key.type == VAL_NULL || key.type == VAL_LIST || key.type == VAL_MAP)
        return yaml_fail(site, pair->at, "a key must be a text");
    if (pair->is_merge_key && !pair->has_tag)
        return merge_mapping(site, pair->at, entry.value, to);
    const int r = site_text(site, key, "the key", &entry.key);
    return r < 0 ? r : vec_push(to, entry);
}

static int make_map(const void *site, const struct yaml_item *items, size_t n, void *ret)
{
    cleanup_vec entries all = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < n; i += 2)
        r = add_pair(site, &items[i], &all);
    return r < 0 ? r : site_map(site, all.items, all.n, ret);
}

static int charge_event(const void *site)
{
    return site_work(site, 1);
}

static int charge_alias(const void *site, yaml_mark_t at, size_t n_compared, struct yaml_size size,
                        struct yaml_size total)
{
    enum { NAMES_PER_STEP = 16 };
    return total.nodes > HCL_VALUE_MAX ? yaml_fail(site, at, "the value has too many parts")
                                       : site_work(site, n_compared / NAMES_PER_STEP);
}

static const struct yaml_dialect dialect = {
    .depth_max = HCL_DEPTH_MAX,
    .needs_one_document = true,
    .recursive_alias = "an anchor is used inside of what it names",
    .unknown_alias = "no anchor of this name stands before",
    .fail = yaml_fail,
    .charge_event = charge_event,
    .charge_alias = charge_alias,
    .scalar = read_scalar,
    .sequence = make_list,
    .mapping = make_map,
};

/* libyaml compares each %TAG directive with the others, and each tag with every directive. */
static int charge_directives(const struct site *s, struct str text)
{
    size_t count = 0;
    for (const char *p = text.p, *end = p + text.n; (p = memmem(p, (size_t)(end - p), "%TAG", 4));
         p++)
        count++;
    return site_work(s, count * (text.n / BUDGET_STEP_BYTES));
}

int hcl_yaml_read(const struct site *s, struct str text, struct val *ret)
{
    struct yaml_value value;
    int r = charge_directives(s, text);
    if (r == 0)
        r = yaml_read(&dialect, s, s->c->a, text, &value);
    if (r == 0)
        *ret = YAML_VALUE_AS(struct val, value);
    return r == -ENOMEM ? site_oom(s) : r;
}
