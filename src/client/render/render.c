// SPDX-License-Identifier: Apache-2.0
/* Renders the templates of a request. See render.h. */
#include <errno.h>

#include "client/render/render.h"
#include "model/json.h"
#include "template/template.h"
#include "template/zone.h"

static int fill_env(struct arena *a, const struct smap *from, struct val *ret)
{
    struct val_entry *e = arena_array(a, struct val_entry, from->n + 1);
    for (size_t i = 0; e && i < from->n; i++)
        e[i] = (struct val_entry){str_of(from->items[i].key),
                                  val_str(str_of(nonull(from->items[i].value)))};
    *ret = e ? val_map_of(e, from->n) : val_null();
    return e ? 0 : -ENOMEM;
}

static int fill_values(struct arena *a, const struct objs *from, struct val *ret, struct err *err)
{
    struct val_entry *e = arena_array(a, struct val_entry, from->n + 1);
    int r = e ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < from->n; i++) {
        const struct render_value *x = from->items[i];
        const char *bytes = arena_strndup(a, nonull(x->text.p), x->text.n);
        e[i].key = str_of(x->key);
        e[i].value = val_str(str_n(bytes, x->text.n));
        r = !bytes ? -ENOMEM : x->bytes ? 0 : val_from_json_exact(a, x->text, &e[i].value, err);
    }
    *ret = r == 0 ? val_map_of(e, from->n) : val_null();
    return r;
}

static int render_text(struct arena *a, const struct render_request *request, struct val env,
                       const struct render_template *t, struct render_result *ret, struct err *err)
{
    const struct template_options o = {
        .left = t->left, .right = t->right, .denied = &request->denied};
    struct template_report report = {0};
    struct template_inputs in = {.env = env,
                                 .now = request->now,
                                 .zone = zone_local(),
                                 .error_on_missing_key = t->strict,
                                 .report = &report};
    struct template *parsed = NULL;
    cleanup_buf struct buf out = {0};
    int r = template_parse_as(a, t->text, &o, &parsed, err);
    if (r == 0)
        r = fill_env(a, &request->watched, &in.watched);
    if (r == 0)
        r = fill_values(a, &t->values, &in.responses, err);
    if (r == 0)
        r = template_fill(a, parsed, &in, &out, &ret->missing, err);
    ret->used = report.used;
    ret->secret_keys = report.secret_keys;
    if (r != 0)
        return MIN(r, 0);
    const char *copy = out.failed ? NULL : arena_strndup(a, nonull(out.p), out.n);
    ret->output = str_n(copy, out.n);
    return copy ? 0 : -ENOMEM;
}

static int render_one(struct arena *a, const struct render_request *request, struct val env,
                      const struct render_template *t, struct render_result *ret)
{
    struct err err = {0};
    int r = render_text(a, request, env, t, ret, &err);
    if (r == 0 || r == -ENOMEM)
        return r;
    ret->error = arena_strdup(a, *err.text ? err.text : strerror(-r));
    return ret->error ? 0 : -ENOMEM;
}

int render_all(struct arena *a, const struct render_request *request, struct render_reply *ret)
{
    struct val env;
    int r = fill_env(a, &request->env, &env);
    OBJS_FOR (const struct render_template, t, request->templates) {
        struct render_result *one = r == 0 ? arena_new_of(a, struct render_result) : NULL;
        r = one ? render_one(a, request, env, t, one) : -ENOMEM;
        if (r == 0)
            r = objs_add(a, &ret->results, one);
    }
    return r;
}
