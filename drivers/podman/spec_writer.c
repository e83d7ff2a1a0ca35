// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/spec_writer.h"

#include <errno.h>

void spec_put_value(struct json_writer *w, const char *key, struct val v)
{
    if (v.type == VAL_NULL)
        return;
    jw_key(w, key);
    jw_val(w, v);
}

void spec_put_text(struct json_writer *w, const char *key, const char *text)
{
    if (!isempty(text))
        spec_put_value(w, key, val_str(str_of(text)));
}

void spec_open_object(struct json_writer *w, const char *key)
{
    jw_key(w, key);
    jw_obj_begin(w);
}

void spec_open_list(struct json_writer *w, const char *key)
{
    jw_key(w, key);
    jw_arr_begin(w);
}

void spec_put_list(struct json_writer *w, const char *key, const struct strs *list)
{
    if (list->n == 0)
        return;
    spec_open_list(w, key);
    for (size_t i = 0; i < list->n; i++)
        jw_str(w, list->items[i]);
    jw_arr_end(w);
}

void spec_put_namespace(struct json_writer *w, const char *key, const char *mode)
{
    const char *colon = strchrnul(mode, ':');
    if (!*mode)
        return;
    spec_open_object(w, key);
    jw_key(w, "nsmode");
    jw_strn(w, has_prefix(mode, "ns:") ? str_of("path") : str_n(mode, (size_t)(colon - mode)));
    spec_put_text(w, "value", *colon ? colon + 1 : NULL);
    jw_obj_end(w);
}

int64_t spec_number_at(struct val v, const char *key)
{
    const struct val found = val_at(v, key);
    return found.type == VAL_INT ? found.i : 0;
}

struct val spec_list_at(struct val v, const char *key)
{
    static const struct val empty = {.type = VAL_LIST, .list = {NULL, 0}};
    const struct val found = val_at(v, key);
    return found.type == VAL_LIST ? found : empty;
}

struct val spec_map_at(struct val v, const char *key)
{
    static const struct val empty = {.type = VAL_MAP, .map = {NULL, 0}};
    const struct val found = val_at(v, key);
    return found.type == VAL_MAP ? found : empty;
}

int spec_split(struct arena *a, const char *text, const char *separator, struct strs *list)
{
    char *rest = arena_strdup(a, nonull(text));
    int r = rest ? 0 : -ENOMEM;
    for (const char *part; r == 0 && (part = strsep(&rest, separator));)
        r = *part ? strs_add(a, list, part) : 0;
    return r;
}
