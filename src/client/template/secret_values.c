// SPDX-License-Identifier: Apache-2.0
/* A step: what ${secret.NAME.KEY} is, of the task's `secret` blocks. Asked for once: a task that is
 * to hear of changes has a template. Providers that are programs have their turn after the others,
 * whose values their `env` may have. */
#include "client/template/secret_values.h"

#include <errno.h>
#include <stdio.h>

#include "base/number.h"
#include "client/task/task_runner.h"
#include "client/template/keys.h"
#include "model/json.h"
#include "model/provider.h"

#define TELL_AFTER NSEC_SEC /* what a start waits for */
#define TELL_AGAIN (3 * NSEC_SEC)

struct secret_need {
    struct key_user user;
    struct secret_values *all;
};

struct secret_values {
    struct task_runner *tr;
    struct template_asker who;
    struct secret_need *needs; /* as many as the task has blocks */
    struct client_timer *timer;
    nsec_t begun;    /* monotonic */
    char *waits_for; /* as was told last; NULL: nothing */
    bool programs;   /* their turn has come */
};

/* ---- answers ---- */

static struct val at(struct val v, const char *key)
{
    const struct val *found = val_get(v, str_of(key));
    return found ? *found : val_null();
}

static const char *text_of(struct arena *a, struct val v)
{
    cleanup_buf struct buf b = {0};
    if (v.type == VAL_STR)
        return v.s.p;
    val_to_json(v, &b, 0);
    return b.failed ? NULL : arena_strdup(a, b.p);
}

/* -ENOENT: there is nothing of that name yet. */
static int add_values(struct arena *a, const struct secret_source *s, struct str json,
                      struct smap *ret)
{
    struct val answer, items;
    int r = val_from_json(a, json, &answer, NULL);
    if (r < 0)
        return r;
    items = at(answer, streq(s->provider, "vault") ? "Data" : "Items");
    if (at(items, "metadata").type == VAL_MAP && at(items, "data").type == VAL_MAP)
        items = at(items, "data"); /* of a KV store with versions */
    if (items.type != VAL_MAP)
        return -ENOENT;
    for (size_t i = 0; i < items.map.n; i++) {
        const char *key = arena_printf(a, "%s.%s", s->name, items.map.entries[i].key.p),
                   *text = text_of(a, items.map.entries[i].value);
        if (!key || !text || smap_push(a, ret, key, text) < 0)
            return -ENOMEM;
    }
    return 0;
}

static void rest(struct secret_values *v)
{
    for (size_t i = 0; i < v->tr->task->secrets.n; i++)
        template_key_drop(&v->needs[i].user);
    env_timer_stop(v->timer);
    v->programs = false;
}

/* Takes over the arena. */
static void keep(struct task_runner *tr, struct arena *a, struct smap known)
{
    arena_free(tr->secret_arena);
    tr->secret_arena = a;
    tr->secrets = known;
}

static void end_begin(struct secret_values *v, int r, struct step_failure *f)
{
    rest(v);
    if (r < 0)
        keep(v->tr, NULL, (struct smap){0});
    steps_went(&v->tr->steps, r, f);
}

static void look(void *user);

/* Why it waits may be known later, or change. */
static void tell_waits(struct secret_values *v, const struct key_user *u)
{
    cleanup_buf struct buf b = {0};
    nsec_t left = v->begun + TELL_AFTER - now_mono();
    env_timer_start(v->timer, look, (uint64_t)((left > 0 ? left : TELL_AGAIN) / NSEC_MSEC) + 1);
    buf_addz(&b, "waiting for ");
    template_key_show(u, &b);
    if (left > 0 || streq(b.p, v->waits_for))
        return;
    free(v->waits_for);
    v->waits_for = buf_steal(&b);
    task_runner_note(v->tr, &(struct task_note){.type = NOTE_SETUP, .text = nonull(v->waits_for)});
    task_changed(v->tr);
}

static int ask_next(struct secret_values *v, struct err *err);

/* -ENOENT: something is missing yet, which is told. */
static int collect(struct secret_values *v, struct arena *a, struct smap *ret)
{
    const struct objs *blocks = &v->tr->task->secrets;
    int r = 0;
    for (size_t i = 0; r == 0 && i < blocks->n; i++) {
        const struct key_user *u = &v->needs[i].user;
        struct str json = u->of ? template_key_answer(u) : str_n(NULL, 0);
        if (u->of)
            r = json.p ? add_values(a, blocks->items[i], json, ret) : -ENOENT;
        if (r == -ENOENT)
            tell_waits(v, u);
    }
    return r < 0 ? r : map_sort(a, ret);
}

static void look(void *user)
{
    struct secret_values *v = user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    struct arena *a = arena_new(0);
    struct smap known = {0};
    int r = a ? collect(v, a, &known) : -ENOMEM;
    if (r == 0)
        keep(v->tr, a, known);
    else
        arena_free(a);
    if (r == 0 && !v->programs && (r = ask_next(v, &f.err)) == 1)
        return;
    if (r != -ENOENT)
        end_begin(v, r, &f);
}

static void on_news(struct key_user *u)
{
    env_timer_start(container_of(u, struct secret_need, user)->all->timer, look, 0);
}

static const struct template_asker *who(struct key_user *u)
{
    struct secret_values *v = container_of(u, struct secret_need, user)->all;
    const struct task_home *h = v->tr->home;
    v->who = (struct template_asker){.alloc = h->alloc,
                                     .task = v->tr->task,
                                     .region = h->env->config.region,
                                     .tokens = &v->tr->tokens.all,
                                     .tr = v->tr};
    return &v->who;
}

/* ---- the step ---- */

static struct secret_values *values_free(struct secret_values *v)
{
    if (!v)
        return NULL;
    if (v->needs && v->timer)
        rest(v);
    env_timer_free(v->timer);
    free(v->waits_for);
    free(v->needs);
    free(v);
    return NULL;
}

static struct secret_values *values_of(struct task_runner *tr)
{
    struct secret_values *v = tr->values;
    if (v || !(v = calloc(1, sizeof(*v))))
        return v;
    v->tr = tr;
    v->needs = calloc(tr->task->secrets.n, sizeof(*v->needs));
    v->timer = env_timer_new(tr->home->env, v);
    if (!v->needs || !v->timer)
        return values_free(v);
    for (size_t i = 0; i < tr->task->secrets.n; i++)
        v->needs[i] = (struct secret_need){.user = {.who = who, .news = on_news}, .all = v};
    return tr->values = v;
}

static int ask(struct secret_values *v, const struct secret_source *s, struct key_user *u,
               struct err *err)
{
    const struct val ns = at(s->config, "namespace");
    char key[4096];
    if (provider_is_program(s->provider))
        snprintf(key, sizeof(key), "provider %s secret %s", s->provider, s->name);
    else if (streq(s->provider, "vault"))
        snprintf(key, sizeof(key), "secret %s", s->path);
    else
        snprintf(key, sizeof(key), "nomadVar %s%s%s", s->path, ns.type == VAL_STR ? "@" : "",
                 ns.type == VAL_STR ? ns.s.p : "");
    return template_key_use(v->tr->home->env->template_keys, key, u, err);
}

/* 1: some were asked; 0: there are none. */
static int ask_those(struct secret_values *v, struct err *err)
{
    const struct objs *blocks = &v->tr->task->secrets;
    int r = 0, any = 0;
    for (size_t i = 0; r == 0 && i < blocks->n; i++) {
        const struct secret_source *s = blocks->items[i];
        if (provider_is_program(s->provider) != v->programs)
            continue;
        r = ask(v, s, &v->needs[i].user, err);
        any = 1;
    }
    v->begun = now_mono();
    if (r == 0 && any)
        env_timer_start(v->timer, look, TELL_AFTER / NSEC_MSEC);
    return r < 0 ? r : any;
}

static int ask_next(struct secret_values *v, struct err *err)
{
    v->programs = true;
    return ask_those(v, err);
}

static int begin_values(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!tr->task->secrets.n)
        return 0;
    struct secret_values *v = values_of(tr);
    int r = v ? 0 : -ENOMEM;
    if (r < 0 || tr->secret_arena)
        return r;
    r = ask_those(v, &f->err);
    if (r == 0)
        r = ask_next(v, &f->err);
    if (r < 0) {
        rest(v);
        return r;
    }
    return STEP_WAITS;
}

static void cancel_values(void *of)
{
    struct task_runner *tr = of;
    rest(tr->values);
    keep(tr, NULL, (struct smap){0}); /* those of the first turn, perhaps */
}

static void leave(void *of)
{
    struct task_runner *tr = of;
    tr->values = values_free(tr->values);
    keep(tr, NULL, (struct smap){0});
}

const struct step step_secret_values = {.name = "secret values",
                                        .each = true,
                                        .begin = begin_values,
                                        .cancel = cancel_values,
                                        .leave = leave};
