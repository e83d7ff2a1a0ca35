// SPDX-License-Identifier: Apache-2.0
#include "client/task/tokens.h"

#include <errno.h>

static bool is_exposed(const struct identity *i)
{
    return i && (i->env || i->file);
}

/* Nomad Variables are read with the task's identity. A template with a `source` counts too, because
 * its text may arrive with an artifact. */
static bool reads_variables(const struct task *t)
{
    OBJS_FOR (const struct template, x, t->templates)
        if (!isempty(x->source) || strstr(nonull(x->data), "nomadVar"))
            return true;
    OBJS_FOR (const struct secret_source, s, t->secrets)
        if (streq(s->provider, "nomad"))
            return true;
    return false;
}

const struct identity *task_identity(const struct task *t, size_t *at)
{
    static const struct identity unseen = {.name = IDENTITY_DEFAULT};
    while (*at <= t->identities.n) {
        const struct identity *i = *at ? t->identities.items[*at - 1] : t->identity;
        bool first = !(*at)++;
        if (is_exposed(i) ||
            (!first && (has_prefix(i->name, IDENTITY_CONSUL) || has_prefix(i->name, "vault_"))))
            return i;
        if (first && reads_variables(t))
            return &unseen;
    }
    return NULL;
}

bool task_exposes_identity(const struct task *t)
{
    const struct identity *i;
    for (size_t n = 0; (i = task_identity(t, &n));)
        if (is_exposed(i))
            return true;
    return false;
}

const struct token_record *token_find(const struct objs *tokens, const char *name)
{
    OBJS_FOR (const struct token_record, t, *tokens)
        if (streq(t->name, name))
            return t;
    return NULL;
}

struct token_record *token_held(const struct objs *tokens, const char *name)
{
    OBJS_FOR (struct token_record, t, *tokens)
        if (streq(t->name, name))
            return isempty(t->jwt) ? NULL : t;
    return NULL;
}

bool token_has_expired(const struct token_record *t)
{
    return !t || (t->until && t->until <= now_wall());
}

nsec_t token_due_at(const struct token_record *t)
{
    if (t->is_due)
        return 0;
    return t->until ? t->since + (t->until - t->since) / 2 : INT64_MAX;
}

bool tokens_mark_due(const struct task *t, const struct objs *tokens, nsec_t signed_before)
{
    const struct identity *i;
    bool any = false;
    for (size_t n = 0; (i = task_identity(t, &n));)
        OBJS_FOR (struct token_record, token, *tokens)
            if (streq(token->name, i->name) && token->since < signed_before &&
                !streq(i->change_mode, "restart"))
                any = token->is_due = true;
    return any;
}

int tokens_due(struct arena *a, const struct task *t, const struct objs *tokens, nsec_t now,
               struct strs *ret)
{
    const struct identity *i;
    for (size_t n = 0; (i = task_identity(t, &n));) {
        const struct token_record *token = token_find(tokens, i->name);
        if ((!token || token_due_at(token) <= now) && strs_add(a, ret, i->name) < 0)
            return -ENOMEM;
    }
    return 0;
}

nsec_t tokens_next(const struct task *t, const struct objs *tokens)
{
    const struct identity *i;
    nsec_t next = INT64_MAX;
    for (size_t n = 0; (i = task_identity(t, &n));) {
        const struct token_record *token = token_find(tokens, i->name);
        next = MIN(next, token ? token_due_at(token) : 0);
    }
    return next;
}

int tokens_merge(struct token_list *l, const struct objs *updates)
{
    struct arena *a = arena_new(0);
    struct objs all = {0};
    int r = a ? 0 : -ENOMEM;
    for (int old = 0; old < 2; old++)
        OBJS_FOR (const struct token_record, one, old ? l->all : *updates) {
            if (r < 0 || (old && token_find(updates, one->name)))
                continue;
            void *copy = model_copy(&token_record_schema, a, one);
            r = copy ? objs_add(a, &all, copy) : -ENOMEM;
        }
    if (r < 0) {
        arena_free(a);
        return r;
    }
    arena_free(l->arena);
    l->arena = a;
    l->all = all;
    return 0;
}

void tokens_free(struct token_list *l)
{
    arena_free(l->arena);
    *l = (struct token_list){0};
}
