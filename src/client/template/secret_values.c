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

struct secret_need {
    struct key_user user;
    struct secret_values *all;
    nsec_t old_until; /* The time by which the process needs the new value, or 0. */
};

struct secret_values {
    enum { READING_STORES, READING_PROGRAMS, ALL_READ } state;
    struct task_runner *tr;
    struct template_asker who;
    struct client_timer *timer;
    nsec_t report_at; /* Monotonic time, or 0 while nothing is missing. */
    bool is_awaited;
    size_t n;
    struct secret_need needs[]; /* One for each block. */
};

static struct secret_values *values_of(const struct task_runner *tr)
{
    return steps_state(&tr->steps, &step_secret_values);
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
    struct val answer, items;
    int r = val_from_json_exact(a, json, &answer, NULL);
    if (r < 0)
        return r;
    items = val_at(answer, streq(s->provider, "vault") ? "Data" : "Items");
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
    return key.failed ? -ENOMEM : template_key_use(v->tr->home->env->template_keys, key.p, u, err);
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
            r = watch_block(v, s, &v->needs[i].user, err);
    }
    return r;
}

static bool is_watching(const struct secret_values *v)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->needs[i].user.of)
            return true;
    return false;
}

bool secret_values_have_lease(const struct task_runner *tr)
{
    const struct secret_values *v = values_of(tr);
    for (size_t i = 0; v && i < v->n; i++)
        if (v->needs[i].user.of &&
            (v->state == ALL_READ || template_key_is_leased(&v->needs[i].user)))
            return true;
    return false;
}

static void stop_watching(struct secret_values *v, bool keeps_leases)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->needs[i].user.of && !(keeps_leases && template_key_is_leased(&v->needs[i].user)))
            template_key_drop(&v->needs[i].user);
}

/* Adds the values of the watched blocks to those that the task has. After -ENOENT, `*ret_missing`
 * is a key without a usable value. */
static int collect(struct secret_values *v, struct arena *a, struct smap *ret,
                   const struct key_user **ret_missing)
{
    const struct stored_secrets old = {.values = v->tr->secrets.map};
    const struct stored_secrets *copy = a ? model_copy(&stored_schema, a, &old) : NULL;
    int r = copy ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < copy->values.n; i++)
        r = smap_push(a, ret, copy->values.items[i].key, copy->values.items[i].value);
    for (size_t i = 0; r == 0 && i < v->n; i++) {
        const struct key_user *u = *ret_missing = &v->needs[i].user;
        if (u->of)
            r = !template_key_answer(u).p || template_key_is_stale(u)
                    ? -ENOENT
                    : add_values(a, v->tr->task->secrets.items[i], template_key_answer(u), ret);
    }
    return r < 0 ? r : map_sort(a, ret);
}

static void look(void *user);

static void report_missing(struct secret_values *v, const struct key_user *u)
{
    cleanup_buf struct buf b = {0};
    v->report_at = v->report_at ?: now_mono() + REPORT_AFTER;
    if (now_mono() < v->report_at) {
        env_timer_start(v->timer, look, (uint64_t)((v->report_at - now_mono()) / NSEC_MSEC) + 1);
        return;
    }
    buf_addz(&b, "waiting for ");
    template_key_show(u, &b);
    if (!b.failed && !v->is_awaited && *template_key_trouble(u))
        task_outage_set(v->tr, OUTAGE_SECRETS, b.p);
    if (!b.failed && v->is_awaited && task_outage_set_quietly(v->tr, OUTAGE_SECRETS, b.p))
        task_runner_note(v->tr, &(struct task_note){.type = NOTE_SETUP, .text = b.p});
}

static bool differ(const struct smap *a, const struct smap *b)
{
    return !model_equal(&stored_schema, &(struct stored_secrets){.values = *a},
                        &(struct stored_secrets){.values = *b}, true);
}

/* Returns how long the process can continue with the secrets that have been replaced. */
static nsec_t time_left(const struct secret_values *v)
{
    nsec_t left = INT64_MAX;
    for (size_t i = 0; i < v->n; i++)
        if (v->needs[i].old_until)
            left = MIN(left, v->needs[i].old_until - now_wall());
    return left;
}

/* Returns a key whose lease cannot be renewed, or NULL. */
static const struct key_user *find_trouble(const struct secret_values *v)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->needs[i].user.of && *template_key_trouble(&v->needs[i].user))
            return &v->needs[i].user;
    return NULL;
}

/* Returns 0 once the task has all values, or else STEP_WAITS or a negative errno. */
static int update(struct secret_values *v, struct err *err)
{
    struct task_runner *tr = v->tr;
    cleanup_arena struct arena *a = arena_new(0);
    const struct key_user *missing = NULL;
    struct smap values = {0};
    int r = collect(v, a, &values, &missing);
    if (r == 0 && !v->is_awaited && (missing = find_trouble(v)) &&
        !differ(&values, &tr->secrets.map))
        r = -ENOENT;
    if (r == -ENOENT)
        report_missing(v, missing);
    if (r < 0)
        return r == -ENOENT ? STEP_WAITS : r;
    v->report_at = 0;
    if (v->state == ALL_READ && task_fsm_has_unit(&tr->fsm)) { /* The next process gets them. */
        if (differ(&values, &tr->secrets.map))
            (void)task_notify(tr, true, 0, time_left(v), "A secret with a lease has been replaced");
        return 0;
    }
    task_values_set(tr, &tr->secrets, (struct task_values){take_ptr(a), values});
    steps_tokens_changed(&tr->steps);
    if (v->state == ALL_READ)
        return 0;
    stop_watching(v, true);
    v->state++;
    r = v->state == READING_PROGRAMS ? watch_blocks(v, NULL, err) : 0;
    return r < 0 ? r : update(v, err);
}

static void forget(struct secret_values *v)
{
    stop_watching(v, false);
    v->state = READING_STORES;
    task_values_set(v->tr, &v->tr->secrets, (struct task_values){0});
}

static void look(void *user)
{
    struct secret_values *v = user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    if (!task_keeps_credentials(v->tr) && is_watching(v))
        forget(v);
    if (!v->is_awaited && !is_watching(v))
        return;
    int r = update(v, &f.err);
    task_poll_soon(v->tr); /* A new token may be announced now. */
    if (r == STEP_WAITS)
        return;
    if (r < 0 && v->state != ALL_READ)
        forget(v);
    if (!v->is_awaited) {
        task_outage_set(v->tr, OUTAGE_SECRETS, NULL);
        return;
    }
    v->is_awaited = false;
    (void)task_outage_set_quietly(v->tr, OUTAGE_SECRETS, NULL);
    steps_went(&v->tr->steps, r, &f);
}

static void key_changed_cb(struct key_user *u)
{
    env_timer_start(container_of(u, struct secret_need, user)->all->timer, look, 0);
}

/* A new agent does not know how long the process has waited for a restored secret. */
static void key_answered_cb(struct key_user *u)
{
    container_of(u, struct secret_need, user)->old_until =
        template_key_watch(u)->old_until ?: now_wall();
    key_changed_cb(u);
}

static const struct template_asker *who(struct key_user *u)
{
    struct secret_values *v = container_of(u, struct secret_need, user)->all;
    v->who = template_asker_of(v->tr);
    return &v->who;
}

/* ---- the hook ---- */

/* A new agent reads all blocks again only if no values were kept for it. */
static void restore(struct secret_values *v)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    const struct stored_secrets *stored = task_values_load(v->tr, "secrets", &stored_schema, a);
    if (!stored)
        return;
    v->state = ALL_READ;
    task_values_set(v->tr, &v->tr->secrets, (struct task_values){take_ptr(a), stored->values});
    if (watch_blocks(v, &stored->leased, &err) < 0)
        forget(v);
}

static struct secret_values *find_or_create(struct task_runner *tr)
{
    const size_t n = tr->task->secrets.n;
    struct secret_values *v = steps_make_state(&tr->steps, &step_secret_values,
                                               sizeof(*v) + n * sizeof(struct secret_need));
    if (!v || v->timer)
        return v;
    v->tr = tr;
    v->n = n;
    for (size_t i = 0; i < n; i++)
        v->needs[i] = (struct secret_need){
            .user = {.who = who, .news = key_answered_cb, .trouble = key_changed_cb}, .all = v};
    v->timer = env_timer_new(tr->home->env, v);
    if (v->timer)
        restore(v);
    return v->timer ? v : NULL;
}

static int begin(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!tr->task->secrets.n)
        return 0;
    struct secret_values *v = find_or_create(tr);
    if (!v)
        return -ENOMEM;
    int r = v->state == READING_STORES && !is_watching(v) ? watch_blocks(v, NULL, &f->err) : 0;
    if (r < 0) {
        forget(v);
        return r;
    }
    v->is_awaited = true;
    env_timer_start(v->timer, look, 0);
    return STEP_WAITS;
}

static void starting(void *of)
{
    struct secret_values *v = values_of(of);
    cleanup_arena struct arena *a = v ? arena_new(0) : NULL;
    if (!a)
        return;
    struct stored_secrets stored = {.values = v->tr->secrets.map};
    for (size_t i = 0; i < v->n; i++) {
        const struct secret_source *s = v->tr->task->secrets.items[i];
        v->needs[i].old_until = 0;
        if (v->needs[i].user.of && strs_add(a, &stored.leased, s->name) < 0)
            return;
    }
    task_values_store(v->tr, "secrets", &stored_schema, &stored);
}

static void started(void *of)
{
    struct task_runner *tr = of;
    const bool is_found = !values_of(tr);
    struct secret_values *v = tr->task->secrets.n ? find_or_create(tr) : NULL;
    struct err err;
    if (v && is_found && v->state != ALL_READ &&
        (watch_blocks(v, NULL, &err) < 0 || update(v, &err) < 0))
        forget(v);
    if (v)
        env_timer_start(v->timer, look, 0);
}

static void tokens_changed(void *of)
{
    struct secret_values *v = values_of(of);
    for (size_t i = 0; v && i < v->n; i++)
        if (v->needs[i].user.of)
            template_key_tokens_changed(&v->needs[i].user);
}

static bool is_refreshing(void *of)
{
    const struct secret_values *v = values_of(of);
    for (size_t i = 0; v && i < v->n; i++) {
        const struct key_user *u = &v->needs[i].user;
        if (u->of && template_key_is_stale(u) && !*template_key_trouble(u))
            return true;
    }
    return false;
}

static void cancel(void *of)
{
    values_of(of)->is_awaited = false;
}

/* The task may be dead when the timer fires. */
static int undo(void *of, struct err *err unused_arg)
{
    struct secret_values *v = values_of(of);
    for (size_t i = 0; v && i < v->n; i++)
        if (v->needs[i].user.of)
            template_key_doubt(&v->needs[i].user);
    if (v && v->timer)
        env_timer_start(v->timer, look, 0);
    return 0;
}

static void leave(void *of)
{
    struct secret_values *v = values_of(of);
    if (!v)
        return;
    stop_watching(v, false);
    env_timer_free(v->timer);
}

const struct step step_secret_values = {.name = "secret values",
                                        .each = true,
                                        .outlives_process = true,
                                        .begin = begin,
                                        .cancel = cancel,
                                        .starting = starting,
                                        .tokens_changed = tokens_changed,
                                        .is_refreshing = is_refreshing,
                                        .started = started,
                                        .undo = undo,
                                        .leave = leave};
