// SPDX-License-Identifier: Apache-2.0
/* Blocks with a plugin as their provider are read after the others, whose values their `env` may
 * use. */
#include "client/template/secret_values.h"

#include <errno.h>
#include <stdio.h>

#include "client/task/task_runner.h"
#include "client/template/keys.h"
#include "model/json.h"
#include "model/provider.h"
#include "model/table.h"

#define REPORT_AFTER NSEC_SEC

/* The values that the task's process was started with, stored for an agent restart. */
struct stored_secrets {
    struct smap values;
    struct strs leased; /* The names of the blocks that stay watched. */
};

#define S struct stored_secrets
static const struct field stored_fields[] = {F(1, values, "Values", NULL, FT_SMAP, CHG_NONE),
                                             F(2, leased, "Leased", NULL, FT_STRS, CHG_NONE)};
static SCHEMA(stored_schema, "StoredSecrets", stored_fields);
#undef S

struct secret_dep {
    struct key_user user;
    struct secret_values *all;
    nsec_t old_until; /* The time by which the process needs the new value, or 0. */
};

struct secret_values {
    enum { READING_STORES, READING_PROGRAMS, ALL_READ } state;
    struct task_runner *tr;
    struct template_reader reader;
    struct client_timer *timer;
    nsec_t report_at; /* Monotonic time, or 0 while nothing is missing. */
    bool is_awaited;
    size_t n;
    struct secret_dep deps[]; /* One for each block. */
};

static struct secret_values *values_of(const struct task_runner *tr)
{
    return hooks_state(&tr->hooks, &hook_secret_values);
}

static const char *text_of(struct arena *a, struct val v)
{
    cleanup_buf struct buf b = {0};
    if (v.type == VAL_STR)
        return v.s.p;
    val_to_json(v, &b, JSONF_EXACT);
    return b.failed ? NULL : arena_strdup(a, b.p);
}

/* Returns -ENOENT if the secret does not exist yet. */
static int add_values(struct arena *a, const struct secret_source *s, struct str json,
                      struct smap *ret)
{
    struct val value, items;
    int r = val_from_json_exact(a, json, &value, NULL);
    if (r < 0)
        return r;
    items = val_at(value, streq(s->provider, "vault") ? "Data" : "Items");
    if (val_at(items, "metadata").type == VAL_MAP && val_at(items, "data").type == VAL_MAP)
        items = val_at(items, "data"); /* KV version 2 nests the data. */
    if (items.type != VAL_MAP)
        return -ENOENT;
    for (size_t i = 0; i < items.map.n; i++) {
        if (items.map.entries[i].value.type == VAL_STR && val_has_nul(items.map.entries[i].value))
            continue; /* It would be cut at the NUL. */
        const char *key = arena_printf(a, "%s.%s", s->name, items.map.entries[i].key.p),
                   *text = text_of(a, items.map.entries[i].value);
        if (!key || !text || smap_push(a, ret, key, text) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int watch_block(struct secret_values *v, const struct secret_source *s, struct key_user *u,
                       struct err *err)
{
    const struct val ns = val_at(s->config, "namespace");
    cleanup_buf struct buf key = {0};
    if (provider_is_program(s->provider))
        buf_printf(&key, "provider %s secret %s", s->provider, s->name);
    else if (streq(s->provider, "vault"))
        buf_printf(&key, strchr(s->path, ' ') ? "secret `%s`" : "secret %s", s->path);
    else
        buf_printf(&key, "nomadVar %s%s%s", s->path, ns.type == VAL_STR ? "@" : "",
                   ns.type == VAL_STR ? ns.s.p : "");
    return key.failed ? -ENOMEM : template_key_use(v->tr->ctx->env->template_keys, key.p, u, err);
}

/* Watches the blocks of the present state, or with ALL_READ those that are named. */
static int watch_blocks(struct secret_values *v, const struct strs *names, struct err *err)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < v->n; i++) {
        const struct secret_source *s = v->tr->task->secrets.items[i];
        if (v->state == ALL_READ
                ? strs_has(names, s->name)
                : provider_is_program(s->provider) == (v->state == READING_PROGRAMS))
            r = watch_block(v, s, &v->deps[i].user, err);
    }
    return r;
}

static bool is_watching(const struct secret_values *v)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->deps[i].user.key)
            return true;
    return false;
}

bool secret_values_have_lease(const struct task_runner *tr)
{
    const struct secret_values *v = values_of(tr);
    for (size_t i = 0; v && i < v->n; i++)
        if (v->deps[i].user.key &&
            (v->state == ALL_READ || template_key_is_leased(&v->deps[i].user)))
            return true;
    return false;
}

static void stop_watching(struct secret_values *v, bool keeps_leases)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->deps[i].user.key && !(keeps_leases && template_key_is_leased(&v->deps[i].user)))
            template_key_drop(&v->deps[i].user);
}

/* Adds the values of the watched blocks to those that the task has. After -ENOENT, `*ret_missing`
 * is a key without a usable value. */
static int collect_values(struct secret_values *v, struct arena *a, struct smap *ret,
                          const struct key_user **ret_missing)
{
    const struct stored_secrets old = {.values = v->tr->secrets.map};
    const struct stored_secrets *copy = a ? model_copy(&stored_schema, a, &old) : NULL;
    int r = copy ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < copy->values.n; i++)
        r = smap_push(a, ret, copy->values.items[i].key, copy->values.items[i].value);
    for (size_t i = 0; r == 0 && i < v->n; i++) {
        const struct key_user *u = *ret_missing = &v->deps[i].user;
        if (u->key)
            r = !template_key_value(u).p || template_key_is_stale(u)
                    ? -ENOENT
                    : add_values(a, v->tr->task->secrets.items[i], template_key_value(u), ret);
    }
    return r < 0 ? r : map_sort(a, ret);
}

static void reconcile_secrets(void *user);

static void report_missing(struct secret_values *v, const struct key_user *u)
{
    cleanup_buf struct buf b = {0};
    v->report_at = v->report_at ?: now_mono() + REPORT_AFTER;
    if (now_mono() < v->report_at) {
        env_timer_start(v->timer, reconcile_secrets,
                        (uint64_t)((v->report_at - now_mono()) / NSEC_MSEC) + 1);
        return;
    }
    buf_addz(&b, "waiting for ");
    template_key_show(u, &b);
    if (!b.failed && !v->is_awaited && *template_key_error(u))
        task_outage_set(v->tr, OUTAGE_SECRETS, b.p);
    if (!b.failed && v->is_awaited && task_outage_set_quietly(v->tr, OUTAGE_SECRETS, b.p))
        task_emit_event(v->tr, &(struct task_note){.type = NOTE_SETUP, .text = b.p});
}

static bool values_differ(const struct smap *a, const struct smap *b)
{
    return !model_equal(&stored_schema, &(struct stored_secrets){.values = *a},
                        &(struct stored_secrets){.values = *b}, true);
}

/* Returns how long the process can continue with the secrets that have been replaced. */
static nsec_t time_left(const struct secret_values *v)
{
    nsec_t left = INT64_MAX;
    for (size_t i = 0; i < v->n; i++)
        if (v->deps[i].old_until)
            left = MIN(left, v->deps[i].old_until - now_wall());
    return left;
}

/* Returns a key whose lease cannot be renewed, or NULL. */
static const struct key_user *find_failing_key(const struct secret_values *v)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->deps[i].user.key && *template_key_error(&v->deps[i].user))
            return &v->deps[i].user;
    return NULL;
}

/* Returns 0 once the task has all values, or else HOOK_WAITS or a negative errno. */
static int update_values(struct secret_values *v, struct err *err)
{
    struct task_runner *tr = v->tr;
    cleanup_arena struct arena *a = arena_new(0);
    const struct key_user *missing = NULL;
    struct smap values = {0};
    int r = collect_values(v, a, &values, &missing);
    if (r == 0 && !v->is_awaited && (missing = find_failing_key(v)) &&
        !values_differ(&values, &tr->secrets.map))
        r = -ENOENT;
    if (r == -ENOENT)
        report_missing(v, missing);
    if (r < 0)
        return r == -ENOENT ? HOOK_WAITS : r;
    v->report_at = 0;
    if (v->state == ALL_READ && task_fsm_has_unit(&tr->fsm)) { /* The next process gets them. */
        if (values_differ(&values, &tr->secrets.map))
            (void)task_notify(tr, true, 0, time_left(v), "A secret with a lease has been replaced");
        return 0;
    }
    task_values_set(tr, &tr->secrets, (struct task_values){take_ptr(a), values});
    hooks_tokens_changed(&tr->hooks);
    if (v->state == ALL_READ)
        return 0;
    stop_watching(v, true);
    v->state++;
    r = v->state == READING_PROGRAMS ? watch_blocks(v, NULL, err) : 0;
    return r < 0 ? r : update_values(v, err);
}

static void reset_values(struct secret_values *v)
{
    stop_watching(v, false);
    v->state = READING_STORES;
    task_values_set(v->tr, &v->tr->secrets, (struct task_values){0});
}

static void reconcile_secrets(void *user)
{
    struct secret_values *v = user;
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    if (!task_keeps_credentials(v->tr) && is_watching(v))
        reset_values(v);
    if (!v->is_awaited && !is_watching(v))
        return;
    int r = update_values(v, &f.err);
    task_poll_soon(v->tr); /* A new token may be announced now. */
    if (r == HOOK_WAITS)
        return;
    if (r < 0 && v->state != ALL_READ)
        reset_values(v);
    if (!v->is_awaited) {
        task_outage_set(v->tr, OUTAGE_SECRETS, NULL);
        return;
    }
    v->is_awaited = false;
    (void)task_outage_set_quietly(v->tr, OUTAGE_SECRETS, NULL);
    hooks_complete(&v->tr->hooks, r, &f);
}

static void key_changed_cb(struct key_user *u)
{
    env_timer_start(container_of(u, struct secret_dep, user)->all->timer, reconcile_secrets, 0);
}

/* A new agent does not know how long the process has waited for a restored secret. */
static void value_changed_cb(struct key_user *u)
{
    container_of(u, struct secret_dep, user)->old_until =
        template_key_watch(u)->old_until ?: now_wall();
    key_changed_cb(u);
}

static const struct template_reader *get_reader(struct key_user *u)
{
    struct secret_values *v = container_of(u, struct secret_dep, user)->all;
    v->reader = template_reader_of(v->tr);
    return &v->reader;
}

/* ---- the hook ---- */

/* A new agent reads all blocks again only if no values were kept for it. */
static void restore_values(struct secret_values *v)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    const struct stored_secrets *stored = task_values_load(v->tr, "secrets", &stored_schema, a);
    if (!stored)
        return;
    v->state = ALL_READ;
    task_values_set(v->tr, &v->tr->secrets, (struct task_values){take_ptr(a), stored->values});
    if (watch_blocks(v, &stored->leased, &err) < 0)
        reset_values(v);
}

static struct secret_values *find_or_create(struct task_runner *tr)
{
    const size_t n = tr->task->secrets.n;
    struct secret_values *v = hooks_make_state(&tr->hooks, &hook_secret_values,
                                               sizeof(*v) + n * sizeof(struct secret_dep));
    if (!v || v->timer)
        return v;
    v->tr = tr;
    v->n = n;
    for (size_t i = 0; i < n; i++)
        v->deps[i] = (struct secret_dep){.user = {.reader = get_reader,
                                                  .changed = value_changed_cb,
                                                  .error_changed = key_changed_cb},
                                         .all = v};
    v->timer = env_timer_new(tr->ctx->env, v);
    if (v->timer)
        restore_values(v);
    return v->timer ? v : NULL;
}

static int begin_hook(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!tr->task->secrets.n)
        return 0;
    struct secret_values *v = find_or_create(tr);
    if (!v)
        return -ENOMEM;
    int r = v->state == READING_STORES && !is_watching(v) ? watch_blocks(v, NULL, &f->err) : 0;
    if (r < 0) {
        reset_values(v);
        return r;
    }
    v->is_awaited = true;
    env_timer_start(v->timer, reconcile_secrets, 0);
    return HOOK_WAITS;
}

static void on_task_starting(void *owner)
{
    struct secret_values *v = values_of(owner);
    cleanup_arena struct arena *a = v ? arena_new(0) : NULL;
    if (!a)
        return;
    struct stored_secrets stored = {.values = v->tr->secrets.map};
    for (size_t i = 0; i < v->n; i++) {
        const struct secret_source *s = v->tr->task->secrets.items[i];
        v->deps[i].old_until = 0;
        if (v->deps[i].user.key && strs_add(a, &stored.leased, s->name) < 0)
            return;
    }
    task_values_store(v->tr, "secrets", &stored_schema, &stored);
}

static void on_task_started(void *owner)
{
    struct task_runner *tr = owner;
    const bool is_found = !values_of(tr);
    struct secret_values *v = tr->task->secrets.n ? find_or_create(tr) : NULL;
    struct err err;
    if (v && is_found && v->state != ALL_READ &&
        (watch_blocks(v, NULL, &err) < 0 || update_values(v, &err) < 0))
        reset_values(v);
    if (v)
        env_timer_start(v->timer, reconcile_secrets, 0);
}

static void tokens_changed(void *owner)
{
    struct secret_values *v = values_of(owner);
    for (size_t i = 0; v && i < v->n; i++)
        if (v->deps[i].user.key)
            template_key_tokens_changed(&v->deps[i].user);
}

static bool is_refreshing(void *owner)
{
    const struct secret_values *v = values_of(owner);
    for (size_t i = 0; v && i < v->n; i++) {
        const struct key_user *u = &v->deps[i].user;
        if (u->key && template_key_is_stale(u) && !*template_key_error(u))
            return true;
    }
    return false;
}

static void cancel_hook(void *owner)
{
    values_of(owner)->is_awaited = false;
}

/* The task may be dead when the timer fires. */
static int undo_hook(void *owner, struct err *err unused_arg)
{
    struct secret_values *v = values_of(owner);
    for (size_t i = 0; v && i < v->n; i++)
        if (v->deps[i].user.key)
            template_key_verify(&v->deps[i].user);
    if (v && v->timer)
        env_timer_start(v->timer, reconcile_secrets, 0);
    return 0;
}

static void release_hook(void *owner)
{
    struct secret_values *v = values_of(owner);
    if (!v)
        return;
    stop_watching(v, false);
    env_timer_free(v->timer);
}

const struct hook hook_secret_values = {.name = "secret values",
                                        .per_attempt = true,
                                        .outlives_process = true,
                                        .begin = begin_hook,
                                        .cancel = cancel_hook,
                                        .starting = on_task_starting,
                                        .tokens_changed = tokens_changed,
                                        .is_refreshing = is_refreshing,
                                        .started = on_task_started,
                                        .undo = undo_hook,
                                        .release = release_hook};
