// SPDX-License-Identifier: Apache-2.0
/* Lists the secrets that a task's templates have read, so that they can be removed from a text that
 * the task itself has produced. */
#include <errno.h>

#include "client/template/internal.h"
#include "model/json.h"
#include "template/template.h"

enum { PARSED_BYTES_MAX = 256 << 10 }; /* The values are parsed on the event loop. */

struct secret_list {
    struct arena *arena;
    struct strs *items;
    int error;
};

static void add_secret_cb(void *ctx, struct str secret)
{
    struct secret_list *list = ctx;
    const char *copy = arena_str(list->arena, secret);
    if (!copy || strs_add(list->arena, list->items, copy) < 0)
        list->error = -ENOMEM;
}

/* A template that is rendered once does not keep the values that it has read. */
static bool may_have_forgotten_secrets(const struct template *t)
{
    return t->once && (isempty(t->data) || strstr(t->data, "nomadVar") ||
                       strstr(t->data, "secret") || strstr(t->data, "pkiCert"));
}

int templates_list_secrets(const void *task_runner, struct arena *a, struct strs *to)
{
    const struct task_runner *tr = task_runner;
    const struct task_templates *tt = templates_of(tr);
    struct secret_list list = {a, to};
    size_t bytes = 0;
    for (size_t i = 0; tt && i < tt->n; i++) {
        const struct task_template *tpl = &tt->items[i];
        if (may_have_forgotten_secrets(task_template_block(tpl)))
            return -ENODATA;
        /* A restarted agent does not know what a file holds until it has rendered it again. */
        if (list_empty(&tpl->deps) && tr->status.head.started_at && (tpl->due || tt->round))
            return -EAGAIN;
        list_for_each (it, &tpl->deps) {
            const struct key_user *user = &list_item(it, struct template_dep, node)->user;
            const struct str key = str_of(template_key_name(user)), json = template_key_value(user);
            struct val response;
            if (!template_key_has_secrets(key))
                continue;
            if (!json.p || (bytes += json.n) > PARSED_BYTES_MAX ||
                val_from_json(a, json, &response, NULL) < 0)
                return -EAGAIN;
            template_visit_secrets(key, response, add_secret_cb, &list);
        }
    }
    return list.error;
}
