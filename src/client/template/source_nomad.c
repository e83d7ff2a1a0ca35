// SPDX-License-Identifier: Apache-2.0
/* The source for Nomad's variables and services, built on client/watch. A service's query is shared
 * with all other watchers on the node, and a variable's among tasks with the same permissions. */
#include <errno.h>

#include "client/task/tokens.h"
#include "client/template/nomad_query.h"
#include "client/template/source.h"

struct nomad_watch {
    struct template_watch *of;
    struct arena *arena;
    struct nomad_query query;
    struct watcher watcher;
    struct client_timer *timer; /* Publishes a response that was already cached. */
};

static struct nomad_watch *watch_of(struct watcher *w)
{
    return container_of(w, struct nomad_watch, watcher);
}

/* ---- permissions ---- */

/* Writes the claims that determine a task's permissions. The length prefixes keep the names
 * unambiguous. */
static void write_rights(const struct template_asker *who, struct buf *b)
{
    const char *const parts[] = {who->alloc->ns, who->alloc->job_id, who->alloc->task_group,
                                 who->task->name};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        buf_printf(b, "%zu:%s", strlen(nonull(parts[i])), nonull(parts[i]));
}

static void scope(const struct template_asker *who, const char *key, struct buf *b)
{
    if (has_prefix(key, "nomadVar"))
        write_rights(who, b);
    else
        buf_printf(b, "%s %s", nonull(who->alloc->ns), nonull(who->alloc->job_id));
}

static const char *find_token(struct watcher *w)
{
    const struct template_asker *who = template_watch_asker(watch_of(w)->of);
    const struct token_record *t = who->tokens ? token_find(who->tokens, IDENTITY_DEFAULT) : NULL;
    return t ? t->jwt : NULL;
}

/* ---- responses ---- */

/* This may free `n`, so call it last. */
static void tell(struct nomad_watch *n, const void *reply)
{
    cleanup_buf struct buf b = {0};
    if (!template_watch_hold(n->of, watch_bytes(&n->watcher)))
        return;
    if (!reply)
        buf_addz(&b, "[]");
    if (!reply || nomad_query_answer(&n->query, reply, &b) == 0)
        template_watch_answer(n->of, buf_str(&b));
    else
        template_watch_trouble(n->of, "out of memory");
}

static void on_news(struct watcher *w)
{
    tell(watch_of(w), watch_answer(w));
}

static bool is_refused(const struct nomad_watch *n)
{
    return n->query.list && strstr(watch_trouble(&n->watcher), "Permission denied");
}

static void on_time(void *user)
{
    struct nomad_watch *n = user;
    const void *reply = watch_answer(&n->watcher);
    if (watch_is_too_large(&n->watcher))
        template_watch_refuse(n->of);
    else if (reply || is_refused(n))
        tell(n, reply);
}

static void on_trouble(struct watcher *w)
{
    struct nomad_watch *n = watch_of(w);
    template_watch_trouble(n->of, watch_trouble(w));
    if (watch_is_too_large(w) || (!watch_answer(w) && is_refused(n)))
        env_timer_start(n->timer, on_time, 0);
}

/* ---- starting and stopping ---- */

static void nomad_watch_free(struct nomad_watch *n)
{
    watch_end(&n->watcher);
    env_timer_free(n->timer);
    arena_free(n->arena);
    free(n);
}

static int begin_query(struct nomad_watch *n, struct err *err)
{
    const struct template_asker *who = template_watch_asker(n->of);
    struct strs words = {0};
    cleanup_buf struct buf rights = {0};
    int r = template_key_args(n->arena, n->of->key, &words);
    if (r == 0)
        r = nomad_query_read(n->arena, &words, who->alloc->ns, &n->query, err);
    if (r < 0)
        return r;
    n->query.job = arena_strdup(n->arena, who->alloc->job_id);
    if (n->query.variables) {
        write_rights(who, &rights);
        n->query.key.as = rights.p;
        n->watcher.token = find_token;
    }
    r = rights.failed ? -ENOMEM : watch_begin(n->of->place->watches, &n->query.key, &n->watcher);
    n->query.key = (struct watch_key){.method = n->query.key.method}; /* The watch has a copy. */
    if (r == 0 && (watch_answer(&n->watcher) || watch_is_too_large(&n->watcher)))
        env_timer_start(n->timer, on_time, 0);
    return r;
}

static int begin(struct template_watch *w, struct err *err)
{
    struct nomad_watch *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    *n = (struct nomad_watch){.of = w,
                              .arena = arena_new(0),
                              .watcher = {.news = on_news, .trouble = on_trouble},
                              .timer = env_timer_new(w->place->env, n)};
    int r = n->arena && n->timer ? begin_query(n, err) : -ENOMEM;
    if (r < 0)
        nomad_watch_free(n);
    else
        w->own = n;
    return r;
}

static void end(struct template_watch *w)
{
    nomad_watch_free(w->own);
}

const struct template_source template_source_nomad = {
    .functions = nomad_query_functions, .scope = scope, .begin = begin, .end = end};
