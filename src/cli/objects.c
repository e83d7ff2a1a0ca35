// SPDX-License-Identifier: Apache-2.0
#include "base/write.h"
#include "cli/objects.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

/* Returns a time such as "2026-12-20 15:03:22.5 +0000 UTC". */
const char *moment_text(struct cli *c, nsec_t t)
{
    cleanup_buf struct buf b = {0};
    if (t == 0)
        return "<none>";
    time_format_rfc3339(&b, t);
    return arena_printf(c->arena, "%.10s %.*s +0000 UTC", b.p, (int)b.n - 12, b.p + 11);
}

const char *go_duration_text(struct cli *c, nsec_t d)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, d);
    return arena_strndup(c->arena, nonull(b.p), b.n);
}

const char *object_path(struct cli *c, const struct object_kind *kind, const char *key)
{
    return arena_printf(c->arena, "%s/%s", kind->http.object, url_escape(c, key));
}

/* --- output --- */

static const char *field_text(struct cli *c, const struct field *f, const void *value)
{
    switch (f->type) {
    case FT_BOOL:
        return *(const bool *)value ? "true" : "false";
    case FT_INT:
    case FT_UINT:
        return number(c, *(const int64_t *)value);
    case FT_DUR:
        return go_duration_text(c, *(const nsec_t *)value);
    case FT_TIME:
        return moment_text(c, *(const nsec_t *)value);
    case FT_UUID:
        return arena_strdup(c->arena, UUID_Z((const struct uuid *)value));
    default:
        assert(f->type == FT_STR); /* Other types need the view's `cell` function. */
        return *(const char *const *)value;
    }
}

static const char *cell_text(struct cli *c, const struct object_view *view, const char *label,
                             const void *object)
{
    const char *text = view->cell ? view->cell(c, label, object) : NULL;
    cleanup_buf struct buf name = {0};
    if (text)
        return text;
    for (const char *p = label; *p; p++)
        if (*p != ' ')
            buf_addc(&name, *p);
    const struct field *f = schema_field(view->kind->schema, str_n(name.p, name.n));
    assert(f);
    return field_text(c, f, field_ptr(f, object));
}

static const char *list_text(struct cli *c, const struct object_view *view, const struct objs *list)
{
    struct table t = {{0}};
    table_head(&t, view->columns);
    OBJS_FOR (const void, object, *list) {
        for (char *rest = arena_strdup(c->arena, view->columns), *label;
             (label = strsep(&rest, "|"));)
            table_cells(&t, cell_text(c, view, label, object));
        table_end(&t);
    }
    return table_format(c->arena, &t);
}

int object_print(struct cli *c, const struct object_view *view, const void *object)
{
    struct table t = {{0}};
    if (flag_on(c, "json")) {
        say("%s", print_json(c, view->kind->schema, object));
        return 0;
    }
    for (char *rest = arena_strdup(c->arena, view->details), *label; (label = strsep(&rest, "|"));)
        table_row(&t, label, cell_text(c, view, label, object));
    say("%s", kv_format(c->arena, &t));
    if (view->print_more)
        view->print_more(c, object);
    return 0;
}

/* --- requests --- */

int object_list(struct cli *c)
{
    const struct object_view *view = c->cmd->view;
    const struct schema *schema = view->kind->stub_schema ?: view->kind->schema;
    struct objs list;
    if (api_get_list(c, schema, list_path(c, view->kind->http.list), &list))
        return fail_api(c, view->listing
                               ?: arena_printf(c->arena, "retrieving %ss", view->kind->text));
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, schema, &list));
        return 0;
    }
    say("%s", !list.n && view->empty ? view->empty : list_text(c, view, &list));
    say_next_page(c);
    return 0;
}

int object_find(struct cli *c, const struct object_view *view, const char *prefix, void **ret)
{
    const struct object_kind *kind = view->kind;
    const char *path =
        arena_printf(c->arena, "%s?prefix=%s", kind->http.list, url_escape(c, prefix));
    struct objs list;
    if (api_get_list(c, kind->schema, path, &list))
        return fail_api(c, arena_printf(c->arena, "retrieving %ss", kind->text));
    OBJS_FOR (void, object, list)
        if (list.n == 1 || streq(object_key_of(kind, object).name, prefix)) {
            *ret = object;
            return 0;
        }
    if (list.n)
        return fail(c, "Prefix matched multiple %ss\n\n%s", kind->text, list_text(c, view, &list));
    return fail(c, "No %s with prefix \"%s\" found", kind->text, prefix);
}

int object_info(struct cli *c)
{
    const struct object_view *view = c->cmd->view;
    void *object = NULL;
    if (view->matches_prefix)
        return object_find(c, view, c->args[0], &object) ?: object_print(c, view, object);
    if (api_get(c, view->kind->schema, object_path(c, view->kind, c->args[0]), &object) || !object)
        return fail_api(c, view->reading ?: arena_printf(c->arena, "reading %s", view->kind->text));
    return object_print(c, view, object);
}

int object_delete(struct cli *c)
{
    const struct object_view *view = c->cmd->view;
    if (api_send(c, "DELETE", object_path(c, view->kind, c->args[0]), NULL, NULL, NULL))
        return fail_api(c,
                        view->deleting ?: arena_printf(c->arena, "deleting %s", view->kind->text));
    if (view->deleted)
        say(view->deleted, c->args[0]);
    else
        say("Successfully deleted %s \"%s\"!", view->kind->text, c->args[0]);
    return 0;
}

int object_apply(struct cli *c, const struct object_kind *kind, const void *object)
{
    const char *name = object_key_of(kind, object).name;
    cleanup_buf struct buf body = {0};
    if (isempty(name))
        return fail(c, "Error applying %s: its name is missing", kind->text);
    model_json(kind->schema, object, &body, 0);
    if (api_send(c, "PUT", object_path(c, kind, name), body.p, NULL, NULL))
        return fail_api(c, arena_printf(c->arena, "applying %s", kind->text));
    say("Successfully applied %s \"%s\"!", kind->text, name);
    return 0;
}

int object_put(struct cli *c, const struct object_view *view, const char *key, const void *object,
               const char *action)
{
    const struct object_kind *kind = view->kind;
    cleanup_buf struct buf body = {0};
    void *stored;
    model_json(kind->schema, object, &body, JSONF_SECRETS);
    if (api_send(c, "PUT", key ? object_path(c, kind, key) : kind->http.create, body.p,
                 kind->schema, &stored))
        return fail_api(c, action);
    return stored ? object_print(c, view, stored)
                  : fail(c, "Error %s: the response has no %s", action, kind->text);
}

int write_example_file(struct cli *c, const char *path, const char *text, mode_t mode)
{
    size_t n = strlen(text);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0 && errno == EEXIST)
        return fail(c, "File \"%s\" already exists", path);
    bool ok = fd >= 0 && write_all(fd, str_n(text, n)) == 0;
    if (fd < 0 || close(fd) < 0 || !ok)
        return fail(c, "Failed to write \"%s\": %s", path, strerror(errno));
    return 0;
}
