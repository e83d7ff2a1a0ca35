// SPDX-License-Identifier: Apache-2.0
/* What the drivers say of themselves. Some ask a daemon, which may hang, so they are asked on a
 * thread outside the pool, every few seconds; the servers hear of it when an answer has changed. */
#include <errno.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/log.h"
#include "client/node/client_drivers.h"
#include "client/node/client_restore.h"
#include "drivers/traits.h"

struct client_drivers {
    struct arena *arena; /* Owns facts.drivers. */
    struct client_timer *timer;
    nsec_t probed_at; /* The time of the last full fingerprint. */
    bool tidied;      /* The drivers have run their cleanup at least once. */
};

bool client_drivers_new(struct client *c)
{
    struct client_drivers *self = c->drivers = arena_new_of(c->arena, struct client_drivers);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

void client_drivers_free(struct client *c)
{
    arena_free(c->drivers->arena);
}

#define LOOK_EVERY_MS 3000
#define FULLY_EVERY NSEC_MIN
/* The first heartbeat waits for the first answers, so a slow program must not take its usual time:
 * the servers would give up the node and its tasks. The next look is patient. */
#define FIRST_PROBE_TIMEOUT (5 * NSEC_SEC)

struct driver_look {
    struct env_work work;
    struct driver_host host; /* what its pointers lead to outlives the loop */
    uint64_t offered;        /* bits by place in driver_all() */
    struct arena *a;
    struct omap before, found;
    bool fully; /* whatever they said before */
    bool tidy;  /* Healthy drivers also clean up, which may take minutes. */
};

static struct driver_info *withhold(const struct driver_look *l)
{
    struct driver_info *info = model_new(&driver_info_schema, l->a);
    if (info)
        info->health_description = DRIVER_DENIED;
    return info;
}

/* The first answers are waited for, and some take a program's start: each has a thread. */
struct early {
    const struct driver *d;
    struct driver_host host;
    struct arena *a;
    struct driver_info *info;
    pthread_t thread;
    bool asked;
};

static void *run_early(void *user)
{
    struct early *e = user;
    e->d->fingerprint(&e->host, e->a, e->info);
    return NULL;
}

static void ask_early(struct early *e, const struct driver_look *l, const struct driver *d)
{
    *e = (struct early){.d = d, .host = driver_host_of(&l->host, d), .a = arena_new(0)};
    e->info = e->a ? model_new(&driver_info_schema, e->a) : NULL;
    e->asked = e->info && pthread_create(&e->thread, NULL, run_early, e) == 0;
    if (!e->asked)
        arena_free(e->a);
}

static struct driver_info *take_early(struct early *e, const struct driver_look *l)
{
    pthread_join(e->thread, NULL);
    struct driver_info *info = model_copy(&driver_info_schema, l->a, e->info);
    arena_free(e->a);
    return info;
}

/* What it said before, if that was good and still is, else what it says now. */
static struct driver_info *ask(const struct driver_look *l, const struct driver *d,
                               const struct driver_host *h)
{
    struct driver_info *info = omap_get(&l->before, d->name);
    if (info && info->healthy && !l->fully && d->is_well && d->is_well(h))
        return info;
    struct driver_host again = *h;
    again.previous = info;
    again.refreshes = l->fully;
    info = model_new(&driver_info_schema, l->a);
    if (info)
        d->fingerprint(&again, l->a, info);
    return info;
}

static void run_look(struct env_work *w)
{
    struct driver_look *l = container_of(w, struct driver_look, work);
    size_t n;
    const struct driver *const *all = driver_all(&n);
    cleanup_free struct early *early = l->before.n ? NULL : calloc(n, sizeof(*early));
    for (size_t i = 0; early && i < n; i++)
        if (l->offered >> i & 1)
            ask_early(&early[i], l, all[i]);
    for (size_t i = 0; i < n; i++) {
        const struct driver_host h = driver_host_of(&l->host, all[i]);
        struct driver_info *info = early && early[i].asked ? take_early(&early[i], l)
                                   : l->offered >> i & 1   ? ask(l, all[i], &h)
                                                           : withhold(l);
        if (!info || isempty(info->health_description))
            continue;
        omap_set(l->a, &l->found, all[i]->name, info);
        if (l->tidy && info->healthy && all[i]->tidy)
            all[i]->tidy(&h);
    }
}

static struct driver_look *look_free(struct driver_look *l)
{
    if (l)
        arena_free(l->a);
    if (l && l->host.stop_fd > 0)
        close(l->host.stop_fd);
    free(l);
    return NULL;
}

/* A program that is asked for its version may take long, and so may a daemon. */
static void hurry(struct env_work *w)
{
    (void)eventfd_write(container_of(w, struct driver_look, work)->host.stop_fd, 1);
}

/* Since when it is as it is: the time of the last answer that was different. */
static bool is_news(const struct client *c, const char *driver, struct driver_info *now)
{
    const struct driver_info *before = omap_get(&c->facts.drivers, driver);
    /* As in Nomad, a daemon that has stopped responding is unhealthy, not absent. */
    now->detected |= before && before->detected && driver_uses_daemon(driver_find(driver));
    now->update_time = before ? before->update_time : 0;
    if (before && model_equal(&driver_info_schema, before, now, true))
        return false;
    now->update_time = now_wall();
    if (before && before->healthy != now->healthy)
        log_info("client", "driver %s: %s", driver, nonull(now->health_description));
    return true;
}

static void on_timer(void *user)
{
    client_fingerprint_drivers(user);
}

static void take_answers(struct client *c, struct driver_look *l)
{
    bool news = false;
    for (size_t i = 0; i < l->found.n; i++)
        news |= is_news(c, l->found.items[i].key, l->found.items[i].value);
    arena_free(c->drivers->arena);
    c->drivers->arena = take_ptr(l->a);
    c->facts.drivers = l->found;
    if (news)
        client_look(c);
}

static void on_looked(struct env_work *w, struct client_env *env)
{
    struct client *c = env ? container_of(env, struct client, env) : NULL;
    struct driver_look *l = container_of(w, struct driver_look, work);
    struct err err = {0};
    if (c && !c->env.stopping) /* else they were cut short */
        take_answers(c, l);
    look_free(l);
    if (!c)
        return;
    if (!c->facts.drivers_known) {
        c->facts.drivers_known = true;
        if (client_restore(c, &err) < 0)
            log_error("client", "%s", err.text);
    }
    if (!c->env.stopping)
        env_timer_start(c->drivers->timer, on_timer, LOOK_EVERY_MS);
}

/* The thread must not need the client, which may go meanwhile. */
static int fill(struct driver_look *l, struct client *c)
{
    size_t n;
    const struct driver *const *all = driver_all(&n);
    int r = (l->a = arena_new(0)) ? 0 : -ENOMEM;
    if (r < 0)
        return r;
    l->host.chroot_env = NULL;
    l->host.only = l->host.except = NULL;
    l->host.run_dir = arena_strdup(l->a, c->env.config.host.run_dir);
    l->host.state_dir = arena_strdup(l->a, c->env.config.host.state_dir);
    l->host.node_id = arena_strdup(l->a, c->env.config.host.node_id);
    l->host.stop_fd = eventfd(0, EFD_CLOEXEC);
    l->host.probe_timeout = c->facts.drivers_known ? 0 : FIRST_PROBE_TIMEOUT;
    for (size_t i = 0; i < n; i++)
        l->offered |= (uint64_t)driver_is_offered(&c->env.config.host, all[i]->name) << i;
    for (size_t i = 0; r == 0 && i < c->facts.drivers.n; i++) {
        const struct driver *d = driver_find(c->facts.drivers.items[i].key);
        void *copy = model_copy(&driver_info_schema, l->a, c->facts.drivers.items[i].value);
        r = copy ? omap_set(l->a, &l->before, d->name, copy) : -ENOMEM;
    }
    return l->host.state_dir && l->host.node_id && l->host.stop_fd > 0 ? r : -ENOMEM;
}

void client_fingerprint_drivers(struct client *c)
{
    struct driver_look *l = calloc(1, sizeof(*l));
    if (l)
        *l = (struct driver_look){
            .work = {.run = run_look, .done = on_looked, .cancel = hurry, .own_thread = true},
            .host = c->env.config.host};
    if (!l || fill(l, c) < 0) {
        look_free(l);
        env_timer_start(c->drivers->timer, on_timer, LOOK_EVERY_MS);
        return;
    }
    l->fully = !c->drivers->probed_at || now_mono() - c->drivers->probed_at > FULLY_EVERY;
    if (l->fully)
        c->drivers->probed_at = now_mono();
    /* The first heartbeat must not wait for the clean-up, so the second look does it. */
    l->tidy = c->facts.drivers_known && (l->fully || !c->drivers->tidied);
    c->drivers->tidied |= l->tidy;
    env_work_queue(&c->env, &l->work);
}
