// SPDX-License-Identifier: Apache-2.0
/* The source for a task's variables that come from its tokens or leased `secret` blocks. A template
 * that reads one also reads the key "env NAME", whose value is a hash of the variable. It therefore
 * follows that credential like one of its own leases. */
#include <errno.h>

#include "client/task/attempt.h"
#include "client/template/internal.h"
#include "client/template/secret_values.h"

/* An entry of task_templates.credentials is that hash as a JSON string, followed by the name of the
 * token in the variable. */
enum { HASH_LENGTH = 18 };

struct env_watch {
    struct client_timer *timer; /* Publishes the first value. */
    nsec_t until;               /* When the token of the last value expires, or 0. */
};

static const char *token_in(const struct task_runner *tr, const char *value)
{
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        if (!isempty(t->jwt) && strstr(value, t->jwt))
            return t->name;
    return "";
}

static int add_differences(const struct task_runner *tr, struct task_values *to,
                           const struct smap *with, const struct smap *without)
{
    for (size_t i = 0; i < with->n; i++) {
        const char *value = nonull(with->items[i].value);
        if (streq(value, nonull(smap_get(without, with->items[i].key))))
            continue;
        const unsigned long long hash = hash_bytes(value, strlen(value), 1);
        const char *name = arena_strdup(to->arena, with->items[i].key);
        const char *entry = arena_printf(to->arena, "\"%016llx\"%s", hash, token_in(tr, value));
        if (!name || !entry || smap_push(to->arena, &to->map, name, entry) < 0)
            return -ENOMEM;
    }
    return 0;
}

int templates_find_credentials(struct task_templates *tt)
{
    const unsigned secrets = secret_values_have_lease(tt->tr) ? OMIT_SECRETS : 0;
    if (!tt->tr->tokens.all.n)
        return 0;
    cleanup_arena struct arena *scratch = arena_new(0), *a = arena_new(0);
    struct task_values found = {a};
    struct task_env with, without;
    int r = a && scratch ? task_env_omitting(tt->tr, OMIT_TEMPLATES, scratch, &with) : -ENOMEM;
    if (r == 0)
        r = task_env_omitting(tt->tr, OMIT_TEMPLATES | OMIT_TOKENS | secrets, scratch, &without);
    if (r == 0)
        r = add_differences(tt->tr, &found, &with.env, &without.env);
    if (r == 0)
        r = add_differences(tt->tr, &found, &with.node, &without.node);
    if (r == 0)
        r = map_sort(a, &found.map);
    if (r == 0 && found.map.n) {
        arena_free(tt->credentials.arena);
        tt->credentials = (struct task_values){take_ptr(a), found.map};
    }
    return r;
}

/* Only a Vault token is renewed, and the runner keeps its end after the replacement. */
static void publish_hash(struct template_watch *w)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct env_watch *e = w->state;
    const struct task_runner *tr = template_watch_reader(w)->tr;
    struct strs words = {0};
    const char *entry = a && template_key_args(a, w->key, &words) == 0 && words.n == 2
                            ? smap_get(&templates_of(tr)->credentials.map, words.items[1])
                            : NULL;
    const struct token_record *token =
        entry ? token_held(&tr->tokens.all, entry + HASH_LENGTH) : NULL;
    const struct token_record *previous = token_held(&tr->tokens.all, TOKEN_VAULT_PREVIOUS);
    if (e->until && previous && token && streq(token->name, TOKEN_VAULT))
        e->until = previous->until;
    w->old_until = e->until - MAX(e->until - now_wall(), 0) / 4;
    w->valid_until = INT64_MAX;
    e->until = token ? token->until : 0;
    e->timer = env_timer_free(e->timer);
    template_watch_publish(w, entry ? str_n(entry, HASH_LENGTH) : str_of("null"));
}

static void first_value_cb(void *user)
{
    publish_hash(user);
}

static int begin_env_watch(struct template_watch *w, struct err *err unused_arg)
{
    struct env_watch *e = calloc(1, sizeof(*e));
    if (!e || !(e->timer = env_timer_new(w->context->env, w))) {
        free(e);
        return -ENOMEM;
    }
    env_timer_start(e->timer, first_value_cb, 0);
    w->state = e;
    return 0;
}

static void end_env_watch(struct template_watch *w)
{
    env_timer_free(((struct env_watch *)w->state)->timer);
    free(w->state);
}

static const char *const functions[] = {"env", NULL};
const struct template_source template_source_env = {functions, template_scope_of_task,
                                                    begin_env_watch, end_env_watch, publish_hash};
