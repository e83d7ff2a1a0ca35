// SPDX-License-Identifier: Apache-2.0
/* Tables, colours, times: how Nomad's command line looks. */
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "base/vec.h"
#include "cli/internal.h"
#include "template/template.h"

int fail_api(struct cli *c, const char *what)
{
    return fail(c, "Error %s: %s", what, c->err.text);
}

const char *colorize(struct cli *c, const char *text)
{
    static const struct {
        const char *tag, *code;
    } tags[] = {
        {"[bold]", "\033[1m"},  {"[reset]", "\033[0m"},         {"[green]", "\033[32m"},
        {"[red]", "\033[31m"},  {"[yellow]", "\033[33m"},       {"[cyan]", "\033[36m"},
        {"[blue]", "\033[34m"}, {"[light_yellow]", "\033[93m"},
    };
    struct buf b = {0};
    bool used = false;
    for (const char *p = nonull(text); *p;) {
        size_t i = 0;
        while (i < ARRAY_LEN(tags) && !has_prefix(p, tags[i].tag))
            i++;
        if (i == ARRAY_LEN(tags)) {
            buf_addc(&b, *p++);
            continue;
        }
        if (c->color)
            buf_addz(&b, tags[i].code);
        used = true;
        p += strlen(tags[i].tag);
    }
    if (used && c->color)
        buf_addz(&b, "\033[0m");
    const char *r = arena_strndup(c->arena, nonull(b.p), b.n);
    buf_free(&b);
    return r;
}

void say_section(struct cli *c, const char *title, const char *text)
{
    say("\n%s\n%s", colorize(c, arena_printf(c->arena, "[bold]%s[reset]", title)), text);
}

void sort_texts(const struct strs *l)
{
    if (l->n > 1)
        qsort(l->items, l->n, sizeof(*l->items), compare_string_pointers);
}

const char *strs_text(struct cli *c, const struct strs *l, const char *glue)
{
    cleanup_buf struct buf text = {0};
    for (size_t i = 0; i < l->n; i++)
        buf_printf(&text, "%s%s", i ? glue : "", l->items[i]);
    return arena_strndup(c->arena, nonull(text.p), text.n);
}

const char *pairs_text(struct cli *c, const struct smap *m, const char *glue)
{
    struct strs pairs = {0};
    for (size_t i = 0; i < m->n; i++)
        strs_add(c->arena, &pairs,
                 arena_printf(c->arena, "%s=%s", m->items[i].key, nonull(m->items[i].value)));
    return strs_text(c, &pairs, glue);
}

void table_add(struct table *t, const char *const *cells, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (const char *p = nonull(cells[i]); *p; p++)
            buf_addc(&t->text, (unsigned char)*p < ' ' || *p == 0x7f ? ' ' : *p);
        buf_addc(&t->text, '\0');
    }
}

void table_end(struct table *t)
{
    buf_addc(&t->text, '\n');
}

void table_head(struct table *t, const char *names)
{
    for (const char *p = names; *p; p += strcspn(p, "|"), p += *p == '|') {
        buf_add(&t->text, p, strcspn(p, "|"));
        buf_addc(&t->text, '\0');
    }
    table_end(t);
}

const char *shell_quote_always(struct cli *c, const char *text)
{
    return text_shell_quote(c->arena, text);
}

const char *shell_quote(struct cli *c, const char *text)
{
    return text_shell_word(c->arena, text);
}

const char *number(struct cli *c, int64_t n)
{
    return arena_printf(c->arena, "%lld", (long long)n);
}

const char *bytes_text(struct cli *c, double n)
{
    char text[24];
    return arena_strdup(c->arena, size_text((uint64_t)MAX(n, 0), text));
}

bool confirmed(struct cli *c, const char *question, const char *canceled, int *ret_code)
{
    char line[16] = "";
    printf("%s ", question);
    fflush(stdout);
    bool heard = fgets(line, sizeof(line), stdin);
    line[strcspn(line, "\r\n")] = '\0';
    if (streq(line, "y"))
        return true;
    flag_accept(c, NULL); /* The user knows that a canceled command has no effect. */
    if (heard && (!*line || line[0] == 'n' || line[0] == 'N')) {
        say("%s", canceled);
        *ret_code = 0;
    } else { /* a script may go on as if it were done */
        say("%sNo confirmation detected. For confirmation, an exact 'y' is required.",
            heard ? "" : "\n");
        *ret_code = 1;
    }
    return false;
}

/* Width on screen: characters, not bytes. */
static size_t width(struct str s)
{
    size_t w = 0;
    for (size_t i = 0; i < s.n; i++)
        w += ((unsigned char)s.p[i] & 0xc0) != 0x80;
    return w;
}

/* False at the end of the row, which is passed. */
static bool next_cell(struct str *text, struct str *ret)
{
    if (text->n == 0)
        return false;
    bool end = *text->p == '\n';
    struct str cell = end ? str_n(text->p, 0) : str_of(text->p);
    text->p += cell.n + 1;
    text->n -= cell.n + 1;
    while (cell.n && cell.p[0] == ' ')
        cell.p++, cell.n--;
    while (cell.n && cell.p[cell.n - 1] == ' ')
        cell.n--;
    *ret = cell.n ? cell : str_of("<none>");
    return !end;
}

enum { COLUMNS_MAX = 64 };

static const char *format(struct arena *a, struct table *t, const char *glue)
{
    size_t widths[COLUMNS_MAX] = {0};
    struct buf out = {0};
    struct str cell;
    for (struct str text = buf_str(&t->text); text.n;)
        for (size_t i = 0; next_cell(&text, &cell); i++)
            if (i < COLUMNS_MAX)
                widths[i] = MAX(widths[i], width(cell));
    for (struct str text = buf_str(&t->text); text.n;) {
        if (out.n)
            buf_addc(&out, '\n');
        int gap = 0; /* from the cell's end to the next column */
        for (size_t i = 0; next_cell(&text, &cell); i++) {
            buf_printf(&out, "%*s%s", gap, "", i ? glue : "");
            buf_add_str(&out, cell);
            gap = i < COLUMNS_MAX ? (int)(widths[i] - width(cell)) : 0;
        }
    }
    const char *r = arena_strndup(a, nonull(out.p), out.n);
    buf_free(&out);
    buf_free(&t->text);
    return r;
}

const char *table_format(struct arena *a, struct table *t)
{
    return format(a, t, "  ");
}

const char *kv_format(struct arena *a, struct table *t)
{
    return format(a, t, " = ");
}

const char *id_short(struct cli *c, const struct uuid *id)
{
    const char *z = arena_strdup(c->arena, UUID_Z(id));
    return flag_on(c, "verbose") || strlen(z) < 8 ? z : arena_strndup(c->arena, z, 8);
}

const char *time_text(struct cli *c, nsec_t t)
{
    struct buf b = {0};
    if (t == 0)
        return "N/A";
    time_format_local(&b, t);
    const char *r = arena_strndup(c->arena, b.p, b.n);
    buf_free(&b);
    return r;
}

const char *time_ago(struct cli *c, nsec_t t)
{
    struct buf b = {0};
    if (t == 0)
        return "";
    time_format_ago(&b, t, now_wall());
    const char *r = arena_strndup(c->arena, b.p, b.n);
    buf_free(&b);
    return r;
}

static const char *taken(struct cli *c, struct buf *b)
{
    const char *r = arena_strndup(c->arena, nonull(b->p), b->n);
    buf_free(b);
    return r;
}

const char *format_json(struct cli *c, const struct schema *s, const void *obj)
{
    struct buf b = {0};
    model_json(s, obj, &b, JSONF_PRETTY | JSONF_SECRETS);
    return taken(c, &b);
}

const char *format_compact_json(struct cli *c, const struct schema *s, const void *obj)
{
    struct buf b = {0};
    model_json(s, obj, &b, JSONF_SECRETS);
    return taken(c, &b);
}

const char *format_val(struct cli *c, struct val v)
{
    struct buf b = {0};
    val_to_json(v, &b, JSONF_PRETTY);
    return taken(c, &b);
}

const char *json_text(struct cli *c, const char *text)
{
    return format_val(c, val_str(str_of(nonull(text))));
}

const char *print_text(struct cli *c, struct buf *b)
{
    struct buf out = {0};
    struct val v;
    say_data_follows();
    if (!c->template)
        return taken(c, b);
    flag_accept(c, "t");
    int r = val_from_json(c->arena, buf_str(b), &v, &c->err);
    if (r == 0)
        r = template_render(c->arena, c->template, v, &out, &c->err);
    buf_free(b);
    if (r < 0) {
        c->template_failed = true;
        fail(c, "Error formatting the data: %s", c->err.text);
    }
    return taken(c, &out);
}

const char *print_val(struct cli *c, struct val v)
{
    struct buf b = {0};
    val_to_json(v, &b, JSONF_PRETTY);
    return print_text(c, &b);
}

const char *print_json_list(struct cli *c, const struct schema *s, const struct objs *l)
{
    struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_PRETTY | JSONF_SECRETS);
    jw_objs(&w, s, l);
    return print_text(c, &b);
}

const char *print_json(struct cli *c, const struct schema *s, const void *obj)
{
    struct buf b = {0};
    model_json(s, obj, &b, JSONF_PRETTY | JSONF_SECRETS);
    return print_text(c, &b);
}
