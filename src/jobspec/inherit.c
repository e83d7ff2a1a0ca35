// SPDX-License-Identifier: Apache-2.0
/* Copies the `vault` and `secret` blocks of a job or group to its tasks. A task inherits `vault` if
 * it has none, and a `secret` if it has none of that name. In the resulting job, only tasks have
 * these blocks. */
#include <errno.h>

#include "jobspec/decode.h"

bool inherits_block(const struct schema *s, struct str type)
{
    return (s == &job_schema || s == &task_group_schema) &&
           (str_eqz(type, "vault") || str_eqz(type, "secret"));
}

static bool has_secret(const struct task *t, const char *name)
{
    OBJS_FOR (const struct secret_source, s, t->secrets)
        if (streq(s->name, name))
            return true;
    return false;
}

static int inherit_secret(struct decode *d, struct hcl_range range, struct task *t,
                          const struct secret_source *s)
{
    size_t steps_per_name = 1 + strlen(nonull(s->name)) / 64;
    int r = hcl_charge(d->ctx, range, (1 + t->secrets.n / 4) * steps_per_name, d->err);
    if (r < 0 || has_secret(t, s->name))
        return r;
    struct secret_source *copy = model_copy(&secret_schema, d->arena, s);
    return copy ? objs_add(d->arena, &t->secrets, copy) : -ENOMEM;
}

/* Each task gets copies, so the cost is the product of tasks and blocks. */
static int copy_to_tasks(struct decode *d, struct hcl_range range, const struct task_group *g,
                         const struct task *from)
{
    OBJS_FOR (struct task, t, g->tasks) {
        int r = hcl_charge(d->ctx, range, 1, d->err);
        if (r == 0 && from->vault && !t->vault &&
            !(t->vault = model_copy(&vault_schema, d->arena, from->vault)))
            return -ENOMEM;
        for (size_t i = 0; r == 0 && i < from->secrets.n; i++)
            r = inherit_secret(d, range, t, from->secrets.items[i]);
        if (r < 0)
            return r;
    }
    return 0;
}

static int read_block(struct decode *d, const struct hcl_block *b, struct task *to)
{
    bool vault = str_eqz(b->type, "vault");
    const struct schema *s = vault ? &vault_schema : &secret_schema;
    if (vault && to->vault)
        return hcl_error(d->err, b->def_range, "only one vault block is allowed here");
    void *obj = model_new(s, d->arena);
    int r = obj ? decode_block(d, s, b, obj) : -ENOMEM;
    if (r == 0 && vault)
        to->vault = obj;
    return r < 0 || vault ? r : objs_add(d->arena, &to->secrets, obj);
}

int inherit_blocks(struct decode *d, const struct schema *s, const struct hcl_body *body, void *obj)
{
    struct task common = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < body->n_blocks; i++)
        if (inherits_block(s, body->blocks[i].type))
            r = read_block(d, &body->blocks[i], &common);
    if (r < 0 || s == &task_group_schema)
        return r < 0 ? r : copy_to_tasks(d, body->range, obj, &common);
    OBJS_FOR (const struct task_group, g, ((const struct job *)obj)->task_groups)
        r = r == 0 ? copy_to_tasks(d, body->range, g, &common) : r;
    return r;
}
