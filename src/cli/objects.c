// SPDX-License-Identifier: Apache-2.0
#include "cli/objects.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, read,    \
             write, erase, many, one, ...)                                                         \
    const struct named_kind type##_kind = {text, "/v1/" many, "/v1/" one, &type##_schema};
NAMED_KINDS(KIND)
#undef KIND

const char *named_path(struct cli *c, const struct named_kind *k, const char *name)
{
    return arena_printf(c->arena, "%s/%s", k->one, url_escape(c, name));
}

static const char *list_text(struct cli *c, const struct objs *l)
{
    struct table t = {{0}};
    table_row(&t, "Name", "Description");
    OBJS_FOR (const struct described, o, *l)
        table_row(&t, o->name, nonull(o->description));
    return table_format(c->arena, &t);
}

int named_list(struct cli *c, const struct named_kind *k)
{
    struct objs l;
    if (api_get_list(c, k->schema, list_path(c, k->list), &l))
        return fail_api(c, arena_printf(c->arena, "retrieving %ss", k->what));
    say("%s", flag_on(c, "json") ? print_json_list(c, k->schema, &l) : list_text(c, &l));
    if (!flag_on(c, "json"))
        say_next_page(c);
    return 0;
}

int named_find(struct cli *c, const struct named_kind *k, const char *prefix, void **ret)
{
    struct objs l;
    if (api_get_list(c, k->schema,
                     arena_printf(c->arena, "%s?prefix=%s", k->list, url_escape(c, prefix)), &l))
        return fail_api(c, arena_printf(c->arena, "retrieving %ss", k->what));
    OBJS_FOR (struct described, o, l)
        if (l.n == 1 || streq(o->name, prefix)) {
            *ret = o;
            return 0;
        }
    if (l.n)
        return fail(c, "Prefix matched multiple %ss\n\n%s", k->what, list_text(c, &l));
    return fail(c, "No %s with prefix \"%s\" found", k->what, prefix);
}

int named_delete(struct cli *c, const struct named_kind *k)
{
    if (api_send(c, "DELETE", named_path(c, k, c->args[0]), NULL, NULL, NULL))
        return fail_api(c, arena_printf(c->arena, "deleting %s", k->what));
    say("Successfully deleted %s \"%s\"!", k->what, c->args[0]);
    return 0;
}

int named_apply(struct cli *c, const struct named_kind *k, const void *o)
{
    const char *name = ((const struct described *)o)->name;
    struct buf b = {0};
    if (isempty(name))
        return fail(c, "Error applying %s: its name is missing", k->what);
    model_json(k->schema, o, &b, 0);
    int r = api_send(c, "PUT", named_path(c, k, name), b.p, NULL, NULL);
    buf_free(&b);
    if (r)
        return fail_api(c, arena_printf(c->arena, "applying %s", k->what));
    say("Successfully applied %s \"%s\"!", k->what, name);
    return 0;
}

int named_write_example(struct cli *c, const char *path, const char *text, mode_t mode)
{
    size_t n = strlen(text);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0 && errno == EEXIST)
        return fail(c, "File \"%s\" already exists", path);
    bool ok = fd >= 0 && write(fd, text, n) == (ssize_t)n;
    if (fd < 0 || close(fd) < 0 || !ok)
        return fail(c, "Failed to write \"%s\": %s", path, strerror(errno));
    return 0;
}
