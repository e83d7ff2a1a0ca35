// SPDX-License-Identifier: Apache-2.0
/* The source for Nomad's variables and services, built on client/watch. A service's query is shared
 * with all other watchers on the node, and a variable's among tasks with the same permissions. */
#include <errno.h>

#include "client/task/tokens.h"
#include "client/template/nomad_query.h"
#include "client/template/source.h"

struct nomad_watch {
    struct template_watch *watch;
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
static void write_principal(const struct template_reader *reader, struct buf *b)
{
    const char *const parts[] = {reader->alloc->ns, reader->alloc->job_id,
                                 reader->alloc->task_group, reader->task->name};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        buf_printf(b, "%zu:%s", strlen(nonull(parts[i])), nonull(parts[i]));
}

static void write_scope(const struct template_reader *reader, const char *key, struct buf *b)
{
    if (has_prefix(key, "nomadVar"))
        write_principal(reader, b);
    else
        buf_printf(b, "%s %s", nonull(reader->alloc->ns), nonull(reader->alloc->job_id));
}

static const char *find_token(struct watcher *w)
{
    const struct template_reader *reader = template_watch_reader(watch_of(w)->watch);
    const struct token_record *t =
        reader->tokens ? token_find(reader->tokens, IDENTITY_DEFAULT) : NULL;
    return t ? t->jwt : NULL;
}

/* ---- responses ---- */

/* This may free `n`, so call it last. */
static void publish_reply(struct nomad_watch *n, const void *reply)
{
    cleanup_buf struct buf b = {0};
    if (!template_watch_charge(n->watch, watch_bytes(&n->watcher)))
        return;
    if (!reply)
        buf_addz(&b, "[]");
    if (!reply || nomad_query_to_json(&n->query, reply, &b) == 0)
        template_watch_publish(n->watch, buf_str(&b));
    else
        template_watch_set_error(n->watch, "out of memory");
}

static void on_changed(struct watcher *w)
{
    publish_reply(watch_of(w), watch_response(w));
}

static bool is_refused(const struct nomad_watch *n)
{
    return n->query.list && strstr(watch_last_error(&n->watcher), "Permission denied");
}

static void on_timer(void *user)
{
    struct nomad_watch *n = user;
    const void *reply = watch_response(&n->watcher);
    if (watch_is_too_large(&n->watcher))
        template_watch_refuse(n->watch);
    else if (reply || is_refused(n))
        publish_reply(n, reply);
}

static void on_error(struct watcher *w)
{
    struct nomad_watch *n = watch_of(w);
    template_watch_set_error(n->watch, watch_last_error(w));
    if (watch_is_too_large(w) || (!watch_response(w) && is_refused(n)))
        env_timer_start(n->timer, on_timer, 0);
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
    const struct template_reader *reader = template_watch_reader(n->watch);
    struct strs words = {0};
    cleanup_buf struct buf principal = {0};
    int r = template_key_args(n->arena, n->watch->key, &words);
    if (r == 0)
        r = nomad_query_parse(n->arena, &words, reader->alloc->ns, &n->query, err);
    if (r < 0)
        return r;
    n->query.job = arena_strdup(n->arena, reader->alloc->job_id);
    if (n->query.variables) {
        write_principal(reader, &principal);
        n->query.key.principal = principal.p;
        n->watcher.token = find_token;
    }
    r = principal.failed ? -ENOMEM
                         : watch_begin(n->watch->context->watches, &n->query.key, &n->watcher);
    n->query.key = (struct watch_key){.method = n->query.key.method}; /* The watch has a copy. */
    if (r == 0 && (watch_response(&n->watcher) || watch_is_too_large(&n->watcher)))
        env_timer_start(n->timer, on_timer, 0);
    return r;
}

static int begin_nomad_watch(struct template_watch *w, struct err *err)
{
    struct nomad_watch *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    *n = (struct nomad_watch){.watch = w,
                              .arena = arena_new(0),
                              .watcher = {.changed = on_changed, .error_changed = on_error},
                              .timer = env_timer_new(w->context->env, n)};
    int r = n->arena && n->timer ? begin_query(n, err) : -ENOMEM;
    if (r < 0)
        nomad_watch_free(n);
    else
        w->state = n;
    return r;
}

static void end_nomad_watch(struct template_watch *w)
{
    nomad_watch_free(w->state);
}

const struct template_source template_source_nomad = {.functions = nomad_query_functions,
                                                      .scope = write_scope,
                                                      .begin = begin_nomad_watch,
                                                      .end = end_nomad_watch};
