// SPDX-License-Identifier: Apache-2.0
/* Parses YAML into values, giving plain scalars the same types as Nomad's yamldecode(). */
#include <yaml.h>

#include "base/clock.h"
#include "hcl/fn.h"
#include "hcl/yaml.h"

struct anchor {
    const char *name;
    struct val value;
    size_t weight; /* Its number of nodes, which each alias counts again. */
    bool open;     /* its own value is being read */
};

struct reader_yaml {
    const struct site *s;
    yaml_parser_t parser;
    VEC(struct anchor) anchors;
    size_t nodes;
};

static int yaml_fail(const struct reader_yaml *y, yaml_mark_t at, const char *why)
{
    return site_fail(y->s, "yamldecode(): line %zu, column %zu: %s", at.line + 1, at.column + 1,
                     why);
}

static int next_event(struct reader_yaml *y, yaml_event_t *ret)
{
    int r = site_work(y->s, 1);
    if (r < 0)
        return r;
    if (yaml_parser_parse(&y->parser, ret))
        return 0;
    if (y->parser.error == YAML_MEMORY_ERROR)
        return site_oom(y->s);
    return yaml_fail(y, y->parser.problem_mark,
                     y->parser.problem ? y->parser.problem : "is no YAML");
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
static bool to_time(const struct reader_yaml *y, struct str s, struct val *ret)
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
    return site_str(y->s, str_of(z), ret) == 0;
}

static int plain_value(struct reader_yaml *y, const yaml_event_t *e, struct str s, struct val *ret)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL},
                             *const nan[] = {".nan", ".NaN", ".NAN", NULL},
                             *const inf[] = {".inf",  ".Inf",  ".INF",  "+.inf", "+.Inf",
                                             "+.INF", "-.inf", "-.Inf", "-.INF", NULL};
    *ret = val_null();
    if (str_in_list(s, nan) || str_in_list(s, inf))
        return yaml_fail(y, e->start_mark, "the number is not finite");
    if (str_in_list(s, nulls) || to_bool(s, ret) || to_number(y->s->c->a, s, ret) ||
        to_time(y, s, ret))
        return 0;
    return site_str(y->s, s, ret);
}

/* A quoted scalar stays a string, whatever type its tag names. */
static int tagged_value(struct reader_yaml *y, const yaml_event_t *e, const char *tag, struct str s,
                        struct val *ret)
{
    static const char *const types[] = {YAML_BOOL_TAG, YAML_INT_TAG, YAML_FLOAT_TAG,
                                        YAML_TIMESTAMP_TAG, NULL};
    static const char *const texts[] = {YAML_STR_TAG, "!", "tag:yaml.org,2002:binary", NULL};
    if (streq(tag, YAML_NULL_TAG)) {
        *ret = val_null();
        return 0;
    }
    if (str_in_list(str_of(tag), types) && e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE)
        return plain_value(y, e, s, ret);
    return str_in_list(str_of(tag), types) || str_in_list(str_of(tag), texts)
               ? site_str(y->s, s, ret)
               : yaml_fail(y, e->start_mark, "the tag is not known");
}

static int read_scalar(struct reader_yaml *y, const yaml_event_t *e, struct val *ret)
{
    struct str s = str_n((const char *)e->data.scalar.value, e->data.scalar.length);
    const char *tag = (const char *)e->data.scalar.tag;
    if (tag)
        return tagged_value(y, e, tag, s, ret);
    return e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? plain_value(y, e, s, ret)
                                                           : site_str(y->s, s, ret);
}

static int read_node(struct reader_yaml *y, const yaml_event_t *e, unsigned depth, struct val *ret);

static int read_sequence(struct reader_yaml *y, unsigned depth, struct val *ret)
{
    VEC(struct val) items = {0};
    int r = 0;
    for (bool more = true; r == 0 && more;) {
        yaml_event_t e;
        struct val v;
        if ((r = next_event(y, &e)) < 0)
            break;
        more = e.type != YAML_SEQUENCE_END_EVENT;
        if (more && (r = read_node(y, &e, depth + 1, &v)) == 0 && vec_push(&items, v) < 0)
            r = site_oom(y->s);
        yaml_event_delete(&e);
    }
    if (r == 0)
        r = site_list(y->s, items.items, items.n, ret);
    vec_free(&items);
    return r;
}

typedef VEC(struct val_entry) entries;

/* Handles `<<: *other`. As in Nomad, later entries win, also within a list of maps. */
static int merge_mapping(struct reader_yaml *y, yaml_mark_t at, struct val from, entries *to)
{
    if (from.type == VAL_LIST) {
        int r = site_work(y->s, from.list.n);
        for (size_t i = 0; r == 0 && i < from.list.n; i++)
            r = merge_mapping(y, at, from.list.items[i], to);
        return r;
    }
    if (from.type != VAL_MAP)
        return yaml_fail(y, at, "only a mapping can be merged by \"<<\"");
    for (size_t i = 0; i < from.map.n; i++)
        if (vec_push(to, from.map.entries[i]) < 0)
            return site_oom(y->s);
    return 0;
}

static int read_pair(struct reader_yaml *y, const yaml_event_t *k, unsigned depth, entries *to)
{
    yaml_event_t e;
    struct val_entry pair;
    struct val key;
    bool merges = k->type == YAML_SCALAR_EVENT && !k->data.scalar.tag &&
                  k->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                  streq((const char *)k->data.scalar.value, "<<");
    int r = read_node(y, k, depth + 1, &key);
    if (r < 0)
        return r;
    if (key.type == VAL_NULL || key.type == VAL_LIST || key.type == VAL_MAP)
        return yaml_fail(y, k->start_mark, "a key must be a text");
    if ((r = site_text(y->s, key, "the key", &pair.key)) < 0 || (r = next_event(y, &e)) < 0)
        return r;
    r = read_node(y, &e, depth + 1, &pair.value);
    yaml_event_delete(&e);
    if (r == 0 && merges)
        return merge_mapping(y, k->start_mark, pair.value, to);
    return r < 0 ? r : vec_push(to, pair) < 0 ? site_oom(y->s) : 0;
}

static int read_mapping(struct reader_yaml *y, unsigned depth, struct val *ret)
{
    entries all = {0};
    int r = 0;
    for (bool more = true; r == 0 && more;) {
        yaml_event_t k;
        if ((r = next_event(y, &k)) < 0)
            break;
        more = k.type != YAML_MAPPING_END_EVENT;
        if (more)
            r = read_pair(y, &k, depth, &all);
        yaml_event_delete(&k);
    }
    if (r == 0)
        r = site_map(y->s, all.items, all.n, ret);
    vec_free(&all);
    return r;
}

static int read_alias(struct reader_yaml *y, const yaml_event_t *e, struct val *ret)
{
    enum { NAMES_A_STEP = 16 };
    for (size_t i = y->anchors.n; i > 0; i--) {
        const struct anchor *a = &y->anchors.items[i - 1];
        int r = i % NAMES_A_STEP ? 0 : site_work(y->s, 1);
        if (r < 0)
            return r;
        if (!streq(a->name, (const char *)e->data.alias.anchor))
            continue;
        if (a->open)
            return yaml_fail(y, e->start_mark, "an anchor is used inside of what it names");
        y->nodes += a->weight;
        *ret = a->value;
        return y->nodes > HCL_VALUE_MAX
                   ? yaml_fail(y, e->start_mark, "the value has too many parts")
                   : 0;
    }
    return yaml_fail(y, e->start_mark, "no anchor of this name stands before");
}

static int read_content(struct reader_yaml *y, const yaml_event_t *e, unsigned depth,
                        struct val *ret)
{
    switch (e->type) {
    case YAML_SCALAR_EVENT:
        return read_scalar(y, e, ret);
    case YAML_SEQUENCE_START_EVENT:
        return read_sequence(y, depth, ret);
    case YAML_MAPPING_START_EVENT:
        return read_mapping(y, depth, ret);
    default:
        return yaml_fail(y, e->start_mark, "a value is missing");
    }
}

static int read_node(struct reader_yaml *y, const yaml_event_t *e, unsigned depth, struct val *ret)
{
    if (depth > HCL_DEPTH_MAX)
        return yaml_fail(y, e->start_mark, "nested too deep");
    if (e->type == YAML_ALIAS_EVENT)
        return read_alias(y, e, ret);
    const yaml_char_t *name = e->type == YAML_SCALAR_EVENT           ? e->data.scalar.anchor
                              : e->type == YAML_SEQUENCE_START_EVENT ? e->data.sequence_start.anchor
                              : e->type == YAML_MAPPING_START_EVENT  ? e->data.mapping_start.anchor
                                                                     : NULL;
    size_t before = y->nodes++, at = y->anchors.n;
    if (name) {
        struct anchor a = {.name = arena_strdup(y->s->c->a, (const char *)name), .open = true};
        if (!a.name || vec_push(&y->anchors, a) < 0)
            return site_oom(y->s);
    }
    int r = read_content(y, e, depth, ret);
    if (r == 0 && name)
        y->anchors.items[at] = (struct anchor){
            .name = y->anchors.items[at].name, .value = *ret, .weight = y->nodes - before};
    return r;
}

/* Reads exactly one document. */
static int read_document(struct reader_yaml *y, struct val *ret)
{
    enum { START, DOCUMENT, VALUE, DOCUMENT_END, END };
    int r = 0;
    for (int at = START; r == 0 && at <= END; at++) {
        yaml_event_t e;
        if ((r = next_event(y, &e)) < 0)
            return r;
        if (at == DOCUMENT && e.type != YAML_DOCUMENT_START_EVENT)
            r = yaml_fail(y, e.start_mark, "the text is empty");
        else if (at == VALUE)
            r = read_node(y, &e, 1, ret);
        else if (at == END && e.type != YAML_STREAM_END_EVENT)
            r = yaml_fail(y, e.start_mark, "there is something behind the value");
        yaml_event_delete(&e);
    }
    return r;
}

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
    struct reader_yaml y = {.s = s};
    int r = charge_directives(s, text);
    if (r < 0)
        return r;
    if (!yaml_parser_initialize(&y.parser))
        return site_oom(s);
    yaml_parser_set_encoding(&y.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&y.parser, (const unsigned char *)text.p, text.n);
    r = read_document(&y, ret);
    yaml_parser_delete(&y.parser);
    vec_free(&y.anchors);
    return r;
}
