// SPDX-License-Identifier: Apache-2.0
/* `nomad agent`'s flags: Go's way of writing them, the table's names. */
#include <errno.h>

#include "agent/config_parts.h"

struct given {
    const char *name, *value;
    const struct setting *setting; /* NULL: -dev, -config */
};

const struct setting *setting_by_flag(struct str flag)
{
    for (size_t i = 0; i < n_settings; i++)
        if (settings[i].flag && str_eqz(flag, settings[i].flag))
            return &settings[i];
    return NULL;
}

static int unknown(struct arena *a, struct str name, struct err *err)
{
    const char **names = arena_array(a, const char *, n_settings + 2);
    size_t n = 0;
    if (!names)
        return -ENOMEM;
    names[n++] = "dev";
    names[n++] = "config";
    for (size_t i = 0; i < n_settings; i++)
        if (settings[i].flag)
            names[n++] = settings[i].flag;
    const char *near = nearest_name(name, names, n);
    return err_set(err, -EINVAL, "flag provided but not defined: -%.*s%s%s%s", STR_ARG(name),
                   near ? " (did you mean -" : "", nonull(near), near ? "?)" : "");
}

/* One word, and the next if it is the value. 1: help. */
static int take(struct arena *a, char **argv, int argc, int *i, struct given *ret, struct err *err)
{
    const char *word = argv[*i];
    if (word[0] != '-' || !word[1])
        return err_set(err, -EINVAL, "unexpected argument \"%s\"", word);
    word += word[1] == '-' ? 2 : 1;
    const char *eq = strchr(word, '=');
    struct str name = eq ? str_n(word, (size_t)(eq - word)) : str_of(word);
    if (str_eqz(name, "h") || str_eqz(name, "help"))
        return 1;
    bool dev = str_eqz(name, "dev"), config = str_eqz(name, "config");
    const struct setting *s = setting_by_flag(name);
    if (!s && !dev && !config)
        return unknown(a, name, err);
    *ret = (struct given){arena_str(a, name), eq ? eq + 1 : NULL, s};
    if (!eq && (config || (s && s->arg))) {
        if (*i + 1 >= argc)
            return err_set(err, -EINVAL, "flag needs an argument: -%s", ret->name);
        ret->value = argv[++*i];
    }
    return ret->name ? 0 : -ENOMEM;
}

static int set_map(struct arena *a, struct smap *m, const struct given *g, struct err *err)
{
    const char *eq = strchr(g->value, '=');
    if (!eq || eq == g->value)
        return err_set(err, -EINVAL, "-%s wants key=value, found \"%s\"", g->name, g->value);
    return smap_set(a, m, arena_strndup(a, g->value, (size_t)(eq - g->value)), eq + 1);
}

static int add_words(struct arena *a, struct strs *l, const char *list)
{
    int r = 0;
    for (const char *p = list; r == 0 && *p; p += strspn(p, ",")) {
        size_t n = strcspn(p, ",");
        r = strs_add(a, l, arena_strndup(a, p, n));
        p += n;
    }
    return r;
}

static int set_bool(const struct given *g, bool *ret, struct err *err)
{
    if (parse_bool(str_of(g->value ? g->value : "true"), ret) < 0)
        return err_set(err, -EINVAL, "-%s wants true or false, found \"%s\"", g->name, g->value);
    return 0;
}

static int without_value(struct arena *a, struct agent_config *c, const struct given *g,
                         struct err *err)
{
    const struct setting *s = g->setting;
    if (s->use == USE_REFUSED && !streq(g->value, "false"))
        return err_set(err, -EINVAL, "-%s: %s", g->name, s->text);
    if (s->use == USE_REFUSED || s->use == USE_IGNORED ||
        setting_matches_fixed(s, val_str(str_of(g->value ? g->value : "true"))))
        return 0;
    return strs_add(a, &c->warnings,
                    arena_printf(a, "-%s has no effect%s: %s", g->name,
                                 s->use == USE_FIXED ? "" : " yet", s->text));
}

static int apply(struct arena *a, struct agent_config *c, const struct given *g, struct err *err)
{
    const struct setting *s = g->setting;
    if (!s)
        return streq(g->name, "dev") ? set_bool(g, &c->dev, err) : 0;
    if (!setting_has_value(s))
        return without_value(a, c, g, err);
    c->places[s - settings] = (struct config_place){.flag = g->name};
    return config_set_from_text(a, c, s, g->name, g->value, err);
}

int config_set_from_text(struct arena *a, struct agent_config *c, const struct setting *s,
                         const char *name, const char *text, struct err *err)
{
    const struct given *g = &(struct given){name, text, s};
    void *p = field_ptr(&s->f, c);
    if (s->f.type == FT_BOOL)
        return set_bool(g, p, err);
    if (s->f.type == FT_SMAP)
        return set_map(a, p, g, err);
    if (s->f.type == FT_STRS)
        return add_words(a, p, g->value);
    if (s->f.type == FT_STR) {
        *(const char **)p = g->value;
        return 0;
    }
    assert(s->f.type == FT_INT || s->f.type == FT_DUR);
    if (s->f.type == FT_DUR ? duration_parse(str_of(g->value), p) < 0
                            : parse_i64(str_of(g->value), p) < 0)
        return err_set(err, -EINVAL, "-%s wants a %s, found \"%s\"", g->name,
                       s->f.type == FT_DUR ? "duration such as 30s" : "number", g->value);
    return config_check_range(c, s, err);
}

int agent_config_flags(struct arena *a, struct agent_config *c, int argc, char **argv,
                       struct err *err)
{
    struct given *all = arena_array(a, struct given, (size_t)argc + 1);
    size_t n = 0;
    int r = all ? 0 : -ENOMEM;
    for (int i = 0; r == 0 && i < argc; i++)
        r = take(a, argv, argc, &i, &all[n++], err);
    for (size_t i = 0; r == 0 && i < n; i++)
        if (streq(all[i].name, "config"))
            r = agent_config_read(a, c, all[i].value, err);
    for (size_t i = 0; r == 0 && i < n; i++)
        r = apply(a, c, &all[i], err);
    return r;
}
