// SPDX-License-Identifier: Apache-2.0
#include "client/volume/lvm_list.h"

#include <errno.h>
#include <stdio.h>

#define FIELDS 9
/* LVM allows 127 characters, including the group's name and with hyphens doubled. */
#define SNAPSHOT_MAX 50

/* ---- the list ---- */

static const char fields[] = "vg_name,lv_name,lv_size,vg_extent_size,lv_attr,pool_lv,data_percent,"
                             "metadata_percent,lv_tags";
const char *const lvm_list_command[] = {
    "lvs", "--noheadings", "--nosuffix", "--units", "b", "--separator",
    "|",   "--options",    fields,       NULL};

static size_t split_fields(struct str line, struct str ret[FIELDS])
{
    size_t n = 0;
    for (const char *end; n < FIELDS; n++) {
        end = line.n ? memchr(line.p, '|', line.n) : NULL;
        ret[n] = str_n(line.p, end ? (size_t)(end - line.p) : line.n);
        if (!end)
            return n + 1;
        line = str_n(end + 1, line.n - ret[n].n - 1);
    }
    return FIELDS + 1;
}

static bool has_tag(struct str tags, const char *tag)
{
    for (size_t n; tags.n; tags = str_n(tags.p + n, tags.n - n)) {
        const char *end = memchr(tags.p, ',', tags.n);
        n = end ? (size_t)(end - tags.p) : tags.n;
        if (str_eqz(str_n(tags.p, n), tag))
            return true;
        n += end ? 1 : 0;
    }
    return false;
}

/* The field is empty for an inactive volume. */
static double parse_percent(struct str s)
{
    double value = 0;
    return s.n && parse_double(s, &value) == 0 ? value : 0;
}

static int read_line(struct arena *a, struct str line, struct lvm_volume *ret)
{
    struct str f[FIELDS];
    if (split_fields(line, f) != FIELDS || f[4].n < 6 || parse_i64(f[2], &ret->size) < 0 ||
        parse_i64(f[3], &ret->extent) < 0 || ret->size < 0 || ret->extent < 1)
        return -EBADMSG;
    ret->group = arena_strndup(a, f[0].p, f[0].n);
    ret->name = arena_strndup(a, f[1].p, f[1].n);
    ret->pool = arena_strndup(a, f[5].p, f[5].n);
    ret->path = arena_printf(a, STR_FMT "/" STR_FMT, STR_ARG(f[0]), STR_ARG(f[1]));
    ret->is_pool = f[4].p[0] == 't';
    ret->active = f[4].p[4] == 'a';
    ret->full = MAX(parse_percent(f[6]), parse_percent(f[7]));
    ret->unfinished = has_tag(f[8], LVM_UNFINISHED);
    return ret->group && ret->name && ret->pool && ret->path ? 0 : -ENOMEM;
}

static struct str next_line(struct str *rest)
{
    struct str line = str_take_line(rest);
    while (line.n && *line.p == ' ')
        line = str_n(line.p + 1, line.n - 1);
    return line;
}

int lvm_list_read(struct arena *a, struct str out, struct lvm_list *ret, struct err *err)
{
    size_t lines = 1, n = 0;
    for (size_t i = 0; i < out.n; i++)
        lines += out.p[i] == '\n';
    struct lvm_volume *all = arena_array(a, struct lvm_volume, lines);
    if (!all)
        return -ENOMEM;
    while (out.n) {
        struct str line = next_line(&out);
        int r = line.n ? read_line(a, line, &all[n++]) : 0;
        if (r < 0)
            return err_errno(err, r, "lvs: \"" STR_FMT "\"", STR_ARG(line));
    }
    *ret = (struct lvm_list){all, n};
    return 0;
}

const struct lvm_volume *lvm_find(const struct lvm_list *l, const char *name)
{
    for (size_t i = 0; i < l->n; i++)
        if (streq(l->items[i].name, name))
            return &l->items[i];
    return NULL;
}

const struct lvm_volume *lvm_find_path(const struct lvm_list *l, const char *path)
{
    for (size_t i = 0; i < l->n; i++)
        if (streq(l->items[i].path, path))
            return &l->items[i];
    return NULL;
}

/* ---- names ---- */

const char *lvm_name(struct arena *a, const struct uuid *id)
{
    return arena_printf(a, "nomad-%s", UUID_Z(id));
}

const char *lvm_restored_name(struct arena *a, const struct uuid *id)
{
    return arena_printf(a, "nomad-%s.restored", UUID_Z(id));
}

static bool is_plain(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.';
}

/* LVM's reserved words all contain "_", which is escaped as "+5f". */
const char *lvm_snapshot_name(struct arena *a, const struct uuid *id, const char *snapshot)
{
    char text[SNAPSHOT_MAX + 4];
    size_t n = 0;
    for (const char *p = snapshot; *p; p++) {
        if (is_plain(*p))
            text[n++] = *p;
        else
            n += (size_t)snprintf(text + n, 4, "+%02x", (unsigned char)*p);
        if (n > SNAPSHOT_MAX)
            return NULL;
    }
    return arena_printf(a, "nomad-%s-%.*s", UUID_Z(id), (int)n, text);
}

const char *lvm_snapshot_of(struct arena *a, const struct uuid *id, const char *name)
{
    char text[SNAPSHOT_MAX + 1];
    size_t n = 0;
    const char *prefix = arena_printf(a, "nomad-%s-", UUID_Z(id));
    if (!prefix || !has_prefix(name, prefix))
        return NULL;
    for (const char *p = name + strlen(prefix); *p; n++) {
        unsigned byte = (unsigned char)*p;
        if (n == SNAPSHOT_MAX || (*p == '+' && sscanf(p, "+%2x", &byte) != 1))
            return NULL;
        text[n] = (char)byte;
        p += *p == '+' ? strnlen(p, 3) : 1;
    }
    return n ? arena_strndup(a, text, n) : NULL;
}
