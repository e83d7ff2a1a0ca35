// SPDX-License-Identifier: Apache-2.0
#include <ctype.h>
#include <errno.h>

#include "base/hash.h"
#include "client/task/task_env.h"

#define NAME_MAX_LEN 256

static bool name_char(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-' || c == '.';
}

/* env["X"], attr["X"], meta["X"]: the key in `name` is "X", "attr.X", "meta.X". */
static bool indexed_name(struct str ref, char name[NAME_MAX_LEN])
{
    static const struct {
        const char *open, *prefix;
    } forms[] = {{"env[\"", ""}, {"attr[\"", "attr."}, {"meta[\"", "meta."}};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        size_t o = strlen(forms[i].open), p = strlen(forms[i].prefix);
        if (!str_has_prefix(ref, forms[i].open) || !str_has_suffix(ref, "\"]") || ref.n < o + 2 ||
            p + ref.n - o - 2 >= NAME_MAX_LEN)
            continue;
        memcpy(name, forms[i].prefix, p);
        memcpy(name + p, ref.p + o, ref.n - o - 2);
        name[p + ref.n - o - 2] = 0;
        return true;
    }
    return false;
}

static bool plain_name(struct str ref, char name[NAME_MAX_LEN])
{
    if (ref.n == 0 || ref.n >= NAME_MAX_LEN)
        return false;
    for (size_t i = 0; i < ref.n; i++)
        if (!name_char(ref.p[i]))
            return false;
    memcpy(name, ref.p, ref.n);
    name[ref.n] = 0;
    return true;
}

static bool is_named_after_text(const char *name)
{
    static const char *const prefixes[] = {
        "NOMAD_ADDR_",     "NOMAD_IP_",         "NOMAD_PORT_", "NOMAD_HOST_ADDR_",
        "NOMAD_HOST_IP_",  "NOMAD_HOST_PORT_",  "NOMAD_META_", "NOMAD_ALLOC_ADDR_",
        "NOMAD_ALLOC_IP_", "NOMAD_ALLOC_PORT_", "NOMAD_IPv4_", "NOMAD_IPv6_",
        "NOMAD_TOKEN_"};
    for (size_t i = 0; has_prefix(name, "NOMAD_") && i < ARRAY_LEN(prefixes); i++)
        if (has_prefix(name, prefixes[i]))
            return true;
    return false;
}

static void clean(char *name)
{
    for (char *p = name; *p; p++)
        if (!isalnum((unsigned char)*p) && *p != '_' && *p != '.')
            *p = '_';
}

const char *task_env_name(struct arena *a, const char *name)
{
    char *own = is_named_after_text(name) ? arena_strdup(a, name) : NULL;
    if (!own)
        return is_named_after_text(name) ? NULL : name;
    clean(own);
    return own;
}

static const char *env_value(const struct task_env *e, char *name)
{
    if (is_named_after_text(name))
        clean(name);
    return e->building ? map_get(e->building, str_of(name)) : smap_get(&e->env, name);
}

static const char *look_up(const struct task_env *e, struct str ref)
{
    char name[NAME_MAX_LEN];
    if (indexed_name(ref, name))
        return has_prefix(ref.p, "env[") ? env_value(e, name) : smap_get(&e->node, name);
    if (!plain_name(ref, name))
        return NULL;
    const char *v = smap_get(&e->node, name);
    if (!v)
        v = env_value(e, name);
    return v || !has_prefix(name, "env.") ? v : env_value(e, name + strlen("env."));
}

int task_env_failure(const struct task_env *e)
{
    return e->inserted && e->inserted->state != BUDGET_OK ? -E2BIG : -ENOMEM;
}

int task_env_explain(int r, struct err *err)
{
    return r != -E2BIG ? r
                       : err_set(err, r,
                                 "references such as ${NAME} insert too much text (the limit is %d "
                                 "MiB for a task, and %d MiB divided by the groups, the tasks and "
                                 "the number of the allocation)",
                                 TASK_ENV_INSERTED_MIB, TASK_ENV_JOB_INSERTED_MIB);
}

const char *task_env_replace(const struct task_env *e, struct arena *a, const char *text)
{
    if (!text || !strstr(text, "${"))
        return text;
    cleanup_buf struct buf b = {0};
    const char *close = text;
    for (const char *p = text; *p;) {
        const char *open = strstr(p, "${");
        if (open && close <= open) /* Otherwise it is still the first one after `open`. */
            close = strchr(open, '}');
        if (!open || !close) {
            buf_addz(&b, p);
            break;
        }
        buf_add(&b, p, (size_t)(open - p));
        const char *v = look_up(e, str_n(open + 2, (size_t)(close - open - 2)));
        if (v && e->inserted && !budget_hold(e->inserted, strlen(v)))
            return NULL;
        if (v) {
            buf_addz(&b, v);
            p = close + 1;
        } else { /* go on behind "${": the name may hold another reference */
            buf_addz(&b, "${");
            p = open + 2;
        }
    }
    return b.failed ? NULL : arena_strndup(a, nonull(b.p), b.n);
}

static int replace_str(const struct task_env *e, struct arena *a, struct str s, struct str *ret)
{
    const char *z = task_env_replace(e, a, s.p);
    if (!z && s.p)
        return task_env_failure(e);
    *ret = str_of(z);
    return 0;
}

static int replace_map(const struct task_env *e, struct arena *a, struct val v, struct val *ret)
{
    struct val_entry *items = arena_array(a, struct val_entry, v.map.n + 1);
    if (!items)
        return -ENOMEM;
    for (size_t i = 0; i < v.map.n; i++)
        if (replace_str(e, a, v.map.entries[i].key, &items[i].key) < 0 ||
            task_env_replace_val(e, a, v.map.entries[i].value, &items[i].value) < 0)
            return task_env_failure(e);
    *ret = val_map_of(items, v.map.n);
    return 0;
}

int task_env_replace_val(const struct task_env *e, struct arena *a, struct val v, struct val *ret)
{
    struct str s = {0};
    switch (v.type) {
    case VAL_STR:
        if (replace_str(e, a, v.s, &s) < 0)
            return task_env_failure(e);
        *ret = val_str(s);
        return 0;
    case VAL_LIST: {
        struct val *items = arena_array(a, struct val, v.list.n + 1);
        if (!items)
            return -ENOMEM;
        for (size_t i = 0; i < v.list.n; i++)
            if (task_env_replace_val(e, a, v.list.items[i], &items[i]) < 0)
                return task_env_failure(e);
        *ret = (struct val){.type = VAL_LIST, .list = {items, v.list.n}};
        return 0;
    }
    case VAL_MAP:
        return replace_map(e, a, v, ret);
    default:
        *ret = v;
        return 0;
    }
}

static int replace_fields(const struct task_env *e, struct arena *a, const struct schema *s,
                          void *obj);

static int replace_strs(const struct task_env *e, struct arena *a, struct strs *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (!(l->items[i] = task_env_replace(e, a, nonull(l->items[i]))))
            return -ENOMEM;
    return 0;
}

static int replace_smap(const struct task_env *e, struct arena *a, struct smap *m)
{
    struct smap out = {0};
    for (size_t i = 0; i < m->n; i++) {
        const char *key = task_env_replace(e, a, m->items[i].key),
                   *value = task_env_replace(e, a, nonull(m->items[i].value));
        if (!key || !value || smap_push(a, &out, key, value) < 0)
            return -ENOMEM;
    }
    *m = out;
    return map_sort(a, m);
}

static int replace_field(const struct task_env *e, struct arena *a, const struct field *f,
                         void *member)
{
    const char **text = member;
    const struct objs *list = member;
    void **part = member;
    switch (f->type) {
    case FT_STR:
        if (*text && !(*text = task_env_replace(e, a, *text)))
            return -ENOMEM;
        return 0;
    case FT_STRS:
        return replace_strs(e, a, member);
    case FT_SMAP:
        return replace_smap(e, a, member);
    case FT_VAL:
        return task_env_replace_val(e, a, *(const struct val *)member, member);
    case FT_OBJ:
        return *part ? replace_fields(e, a, f->sub, *part) : 0;
    case FT_OBJS:
        for (size_t i = 0; i < list->n; i++)
            if (replace_fields(e, a, f->sub, list->items[i]) < 0)
                return -ENOMEM;
        return 0;
    default:
        return 0;
    }
}

static int replace_fields(const struct task_env *e, struct arena *a, const struct schema *s,
                          void *obj)
{
    for (size_t i = 0; i < s->n_fields; i++)
        if (!(s->fields[i].flags & FF_REF) &&
            replace_field(e, a, &s->fields[i], field_ptr(&s->fields[i], obj)) < 0)
            return -ENOMEM;
    return 0;
}

void *task_env_replace_obj(const struct task_env *e, struct arena *a, const struct schema *s,
                           const void *obj)
{
    void *copy = model_copy(s, a, obj);
    return copy && replace_fields(e, a, s, copy) == 0 ? copy : NULL;
}
