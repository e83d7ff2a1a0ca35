// SPDX-License-Identifier: Apache-2.0
#include "client/env/slot.h"

#include <errno.h>

#include "client/env/env.h"

/* A slot passes its allocation's semaphore first, so one allocation cannot fill its job's queue. */
enum { LEVEL_ALLOC, LEVEL_JOB, LEVEL_NAMESPACE, LEVELS };
static const char *const level_names[LEVELS] = {"allocation", "job", "namespace"};

/* A semaphore stays in client_env.semaphores for as long as a slot refers to it. */
struct semaphore {
    unsigned limit, holders, references;
    struct list waiting; /* slot.node */
    char key[];
};

struct slot {
    struct client_env *env;
    const struct slot_limits *limits;
    struct semaphore *levels[LEVELS]; /* NULL where the limit does not apply. */
    size_t held;                      /* The number of levels that it has passed. */
    struct list node;
    struct client_timer *timer; /* NULL if it was granted at once. */
    slot_cb cb;
    void *user;
};

static struct semaphore *semaphore_ref(struct client_env *env, const struct buf *key,
                                       unsigned limit)
{
    struct semaphore *sem =
        key->failed ? NULL
                    : map_get_or_create(&env->semaphores, key->p, offsetof(struct semaphore, key));
    if (sem && sem->references++ == 0) {
        sem->limit = limit;
        list_init(&sem->waiting);
    }
    return sem;
}

static void semaphore_unref(struct client_env *env, struct semaphore *sem)
{
    if (sem && --sem->references == 0)
        free(map_del(&env->semaphores, str_of(sem->key)));
}

static bool ref_levels(struct slot *s, const struct slot_request *request)
{
    const struct allocation *alloc = request->alloc;
    cleanup_buf struct buf key = {0};
    if (s->limits->per_namespace) {
        buf_printf(&key, "%s\n%s", s->limits->kind, request->ns);
        s->levels[LEVEL_NAMESPACE] = semaphore_ref(s->env, &key, s->limits->per_namespace);
        return s->levels[LEVEL_NAMESPACE];
    }
    buf_printf(&key, "%s\n%s", s->limits->kind, UUID_Z(&alloc->id));
    s->levels[LEVEL_ALLOC] = semaphore_ref(s->env, &key, s->limits->per_alloc);
    buf_reset(&key);
    buf_printf(&key, "%s\n%s\n%llu\n%s", s->limits->kind, nonull(alloc->ns),
               alloc->job ? (unsigned long long)alloc->job->version : 0, nonull(alloc->job_id));
    s->levels[LEVEL_JOB] = semaphore_ref(s->env, &key, s->limits->per_job);
    return s->levels[LEVEL_ALLOC] && s->levels[LEVEL_JOB];
}

/* Returns false if the slot has joined the queue of a level that is full. */
static bool pass_levels(struct slot *s)
{
    list_del(&s->node);
    for (; s->held < LEVELS; s->held++) {
        struct semaphore *sem = s->levels[s->held];
        if (!sem)
            continue;
        if (sem->holders == sem->limit) {
            list_add_tail(&sem->waiting, &s->node);
            return false;
        }
        sem->holders++;
    }
    return true;
}

static void notify_cb(void *user)
{
    struct slot *s = user;
    struct err timeout;
    if (s->held < LEVELS)
        err_set(&timeout, -ETIMEDOUT, "the %s runs too many %s at a time (the limit is %u)",
                level_names[s->held], s->limits->kind, s->levels[s->held]->limit);
    s->cb(s->user, s->held < LEVELS ? &timeout : NULL);
}

static void semaphore_post(struct semaphore *sem)
{
    if (!sem)
        return;
    sem->holders--;
    if (list_empty(&sem->waiting))
        return;
    struct slot *next = list_item(sem->waiting.next, struct slot, node);
    if (pass_levels(next))
        env_timer_start(next->timer, notify_cb, 1); /* With 0, libuv may not poll in between. */
}

struct slot *slot_release(struct slot *s)
{
    if (!s)
        return NULL;
    list_del(&s->node);
    while (s->held > 0)
        semaphore_post(s->levels[--s->held]);
    for (size_t i = 0; i < LEVELS; i++)
        semaphore_unref(s->env, s->levels[i]);
    env_timer_free(s->timer);
    free(s);
    return NULL;
}

int slot_acquire(struct client_env *env, const struct slot_request *request, slot_cb cb, void *user,
                 struct slot **ret)
{
    struct slot *s = malloc(sizeof(*s));
    if (!s)
        return -ENOMEM;
    *s = (struct slot){.env = env, .limits = request->limits, .cb = cb, .user = user};
    list_init(&s->node);
    if (!ref_levels(s, request) || (!pass_levels(s) && !(s->timer = env_timer_new(env, s)))) {
        slot_release(s);
        return -ENOMEM;
    }
    if (s->timer && request->max_wait > 0)
        env_timer_start(s->timer, notify_cb, (uint64_t)(request->max_wait / NSEC_MSEC));
    *ret = s;
    return s->timer ? SLOT_WAITS : 0;
}

static void unit_gone_cb(void *user, int r unused_arg, const struct err *err unused_arg)
{
    slot_release(user);
}

void slot_release_after_unit(struct slot *s, const char *unit)
{
    list_add_tail(&s->env->ending_slots, &s->node);
    if (units_reap(s->env->units, unit, unit_gone_cb, s) < 0)
        slot_release(s);
}

void slots_free(struct client_env *env)
{
    list_for_each_safe (it, &env->ending_slots) {
        struct slot *s = list_item(it, struct slot, node);
        units_cancel(env->units, s);
        slot_release(s);
    }
    map_free(&env->semaphores);
}
