// SPDX-License-Identifier: Apache-2.0
/* The table and a configuration as text: the effective settings, differences, help, reference. */
#include <errno.h>
#include <stdio.h>

#include "agent/config_parts.h"
#include "drivers/table.h"
#include "model/json.h"

static void add_value(const struct setting *s, const struct agent_config *c, struct buf *out)
{
    struct json_writer w = json_writer(out, 0);
    if (s->f.type == FT_DUR) {
        buf_addc(out, '"');
        duration_format(out, *(const nsec_t *)field_ptr(&s->f, c));
        buf_addc(out, '"');
    } else {
        jw_field(&w, &s->f, c);
    }
}

void agent_config_print(const struct agent_config *c, struct buf *out)
{
    for (size_t i = 0; i < n_settings; i++) {
        if (!setting_has_value(&settings[i]))
            continue;
        buf_printf(out, "%s = ", settings[i].f.hcl);
        add_value(&settings[i], c, out);
        buf_addc(out, '\n');
    }
}

int agent_config_changes(struct arena *a, const struct agent_config *old,
                         const struct agent_config *new, struct strs *ret_live,
                         struct strs *ret_restart)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < n_settings; i++) {
        const struct setting *s = &settings[i];
        cleanup_buf struct buf before = {0}, after = {0};
        if (!setting_has_value(s))
            continue;
        add_value(s, old, &before);
        add_value(s, new, &after);
        const struct schema alone = {.fields = &s->f, .n_fields = 1};
        const bool looks_same = str_eq(buf_str(&before), buf_str(&after)); /* Secrets do. */
        if (looks_same && model_equal(&alone, old, new, true))
            continue;
        const char *text = looks_same
                               ? arena_printf(a, "%s has changed", s->f.hcl)
                               : arena_printf(a, "%s: %s -> %s", s->f.hcl, before.p, after.p);
        r = text ? strs_add(a, s->use == USE_LIVE ? ret_live : ret_restart, text) : -ENOMEM;
    }
    return r;
}

/* Go's names are paths, too; entries of one group stand together in the table. */
static void write_group(struct json_writer *w, const struct agent_config *c, const char *group)
{
    size_t n = strlen(group);
    const char *done = "";
    jw_obj_begin(w);
    for (size_t i = 0; i < n_settings; i++) {
        const struct setting *s = &settings[i];
        const char *rest = nonull(s->f.name) + n;
        if (!setting_has_value(s) || !has_prefix(s->f.name, group))
            continue;
        size_t part = strcspn(rest, ".");
        char key[128];
        if (!rest[part]) {
            jw_key(w, rest);
            jw_field(w, &s->f, c);
        } else if (strncmp(done, s->f.name, n + part + 1) != 0) {
            done = s->f.name;
            snprintf(key, sizeof(key), "%.*s", (int)part, rest);
            jw_key(w, key);
            snprintf(key, sizeof(key), "%.*s", (int)(n + part + 1), s->f.name);
            write_group(w, c, key);
        }
    }
    jw_obj_end(w);
}

int agent_config_value(struct arena *a, const struct agent_config *c, struct val *ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    write_group(&w, c, "");
    return b.failed ? -ENOMEM : val_from_json(a, buf_str(&b), ret, NULL);
}

static const char *type_name(const struct setting *s)
{
    switch ((enum ftype)s->f.type) {
    case FT_BOOL:
    case FT_TRI:
        return "boolean";
    case FT_INT:
        return "number";
    case FT_DUR:
        return "duration";
    case FT_SMAP:
        return "map of strings";
    case FT_OBJS:
        return "blocks";
    case FT_OMAP:
        return "named blocks";
    case FT_STRS:
        return "list of strings";
    default:
        return "string";
    }
}

void usage_add_wrapped(struct buf *out, const char *text, int indent)
{
    int col = indent;
    for (const char *p = text; *p;) {
        int n = (int)strcspn(p, " ");
        if (col > indent && col + n >= USAGE_WIDTH) {
            buf_printf(out, "\n%*s", indent, "");
            col = indent;
        }
        buf_printf(out, "%s%.*s", col > indent ? " " : "", n, p);
        col += n + (col > indent);
        p += n + strspn(p + n, " ");
    }
    buf_addc(out, '\n');
}

void usage_add_option(struct buf *out, const char *name, const char *arg, const char *text)
{
    enum { TEXT_COLUMN = 27 };
    const size_t start = out->n;
    buf_printf(out, "  -%s%s%s", name, arg ? "=" : "", nonull(arg));
    const int gap = TEXT_COLUMN - (int)(out->n - start);
    buf_printf(out, "%s%*s", gap < 2 ? "\n" : "", gap < 2 ? TEXT_COLUMN : gap, "");
    usage_add_wrapped(out, text, TEXT_COLUMN);
}

bool agent_flag_next(size_t *i, struct agent_flag *ret)
{
    static const struct agent_flag no_settings[] = {
        {"dev", NULL,
         "Run a server and a client in one agent, with the state in memory and " DRIVERS_OF_DEV
         " allowed. On exit, all of its tasks are stopped and removed",
         ""},
        {"config", "<path>",
         "Configuration file, or directory whose *.hcl and *.json are read in lexical order. May "
         "be repeated. Later files override earlier ones, and flags override files",
         ""},
    };
    const size_t before = ARRAY_LEN(no_settings);
    for (; *i < before + n_settings; ++*i) {
        const struct setting *s = *i < before ? NULL : &settings[*i - before];
        if (s && (!s->flag || !setting_has_value(s)))
            continue;
        *ret =
            s ? (struct agent_flag){s->flag, s->arg, s->text, nonull(s->f.def)} : no_settings[*i];
        ++*i;
        return true;
    }
    return false;
}

void settings_usage(struct buf *out)
{
    struct agent_flag f;
    for (size_t i = 0; agent_flag_next(&i, &f);) {
        cleanup_buf struct buf text = {0};
        buf_printf(&text, *f.def ? "%s (default %s)" : "%s", f.text, f.def);
        usage_add_option(out, f.name, f.arg, nonull(text.p));
    }
}

/* Appends a description, and turns each "docs/page.md" in it into a Markdown link. */
static void add_with_links(const char *text, struct buf *out)
{
    for (const char *at, *end; (at = strstr(text, "docs/")) && (end = strstr(at, ".md"));
         text = end + strlen(".md")) {
        const char *page = at + strlen("docs/");
        const int n = (int)(end - page);
        buf_printf(out, "%.*s[%.*s](%.*s.md)", (int)(at - text), text, n, page, n, page);
    }
    buf_addz(out, text);
}

static void add_row(const struct setting *s, struct buf *out)
{
    buf_printf(out, "| `%s` | %s | %s%s%s | ", s->f.hcl, type_name(s), s->f.def ? "`" : "",
               nonull(s->f.def), s->f.def ? "`" : "");
    add_with_links(s->text, out);
    buf_addz(out, s->use == USE_LIVE ? ". Changes on reload" : "");
    if (s->flag)
        buf_printf(out, ". Flag `-%s`", s->flag);
    if (s->legacy_options)
        buf_printf(out, ". Legacy option `%s`", s->legacy_options);
    buf_addz(out, " |\n");
}

/* The settings from `first` on that do nothing for the same reason, in one row. */
static void add_reason(const struct setting *first, struct buf *out)
{
    const struct setting *end = settings + n_settings;
    const char *sep = "";
    buf_printf(out, "| %s | ", first->text);
    for (const struct setting *s = first; s < end; s++)
        if (!setting_has_value(s) && s->use == first->use && streq(s->text, first->text)) {
            buf_printf(out, "%s`%s`", sep, s->f.hcl);
            if (s->fixed)
                buf_printf(out, " (no warning for `%s`)", *s->fixed ? s->fixed : "[]");
            sep = ", ";
        }
    buf_printf(out, " | %s |\n", first->use == USE_IGNORED ? "" : "yes");
}

static bool has_row(const struct setting *s)
{
    for (const struct setting *before = settings; before < s; before++)
        if (!setting_has_value(before) && before->use == s->use && streq(before->text, s->text))
            return true;
    return false;
}

void settings_reference(struct buf *out)
{
    static const enum setting_use uses[] = {USE_LATER, USE_NEVER, USE_FIXED, USE_IGNORED};
    buf_addz(out, "## Settings\n\n| setting | type | default | what it does |\n"
                  "| --- | --- | --- | --- |\n");
    for (size_t i = 0; i < n_settings; i++)
        if (setting_has_value(&settings[i]))
            add_row(&settings[i], out);
    for (size_t i = 0; i < n_settings; i++)
        if (settings[i].use == USE_REFUSED)
            buf_printf(out, "\n`%s` is refused if enabled: %s.\n", settings[i].f.hcl,
                       settings[i].text);
    buf_addz(out,
             "\n## Settings of Nomad without effect\n\n| why | settings | warning in the log |\n"
             "| --- | --- | --- |\n");
    for (size_t k = 0; k < ARRAY_LEN(uses); k++)
        for (size_t i = 0; i < n_settings; i++)
            if (!setting_has_value(&settings[i]) && settings[i].use == uses[k] &&
                !has_row(&settings[i]))
                add_reason(&settings[i], out);
}

bool agent_config_names(const struct agent_config *c, const char *prefix)
{
    for (size_t i = 0; i < n_settings; i++)
        if (has_prefix(settings[i].f.hcl, prefix) && (c->places[i].range.src || c->places[i].flag))
            return true;
    return false;
}
