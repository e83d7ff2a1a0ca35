// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_volume_sizes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/retry.h"
#include "client/env/tree_walk.h"
#include "client/node/client_calls.h"
#include "client/volume/volume_manager.h"
#include "model/volume_size.h"
#include "rpc/messages_node.h"

#define INTERVAL (10 * NSEC_MIN)
/* An operator may delete data so that a blocked move fits. */
#define INTERVAL_DURING_DRAIN (15 * NSEC_SEC)
#define QUERY_MAX_TIME (5 * NSEC_MIN)

enum {
    ENTRIES_MAX = 200000, /* A volume's further files are not counted. */
    PAUSE_FACTOR = 100,   /* Periodic measurements take at most 1 % of the time. */
};

/* One measurement of all volumes. It holds copies, because the client may be freed meanwhile. */
struct measurement {
    struct env_work work;
    struct arena *arena; /* It holds this struct. */
    const char *alloc_dir, *volumes_dir;
    struct objs volumes; /* host_volume */
    nsec_t drain;        /* It is the start time of the drain that was known at the beginning. */
    nsec_t began_at;     /* This time is monotonic. */
    atomic_bool is_canceled;
    int64_t entries, sum; /* These belong to the volume that is being walked. */
    struct imap sizes;    /* It maps the IDs of volumes to their rounded sizes. */
    bool shares_file_system;
};

struct client_volume_sizes {
    struct client_timer *measure_timer, *query_timer;
    void (*measured)(struct client *c);
    struct measurement *last; /* It is NULL until the first one has ended. */
    bool is_measuring, is_periodic, is_querying;
    bool has_checked_file_system, shares_file_system;
    bool is_draining;
    nsec_t drain;   /* It is the start time of the last drain that was seen, or 0. */
    uint64_t index; /* The next query waits for a later version of the node. */
    unsigned failures;
};

bool client_volume_sizes_new(struct client *c)
{
    struct client_volume_sizes *self = c->volume_sizes =
        arena_new_of(c->arena, struct client_volume_sizes);
    return self && (self->measure_timer = client_timer_new(c, TIMER_UNTIL_STOP)) &&
           (self->query_timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

/* A measurement that is still running frees itself. */
void client_volume_sizes_free(struct client *c)
{
    if (c->volume_sizes && c->volume_sizes->last)
        arena_free(c->volume_sizes->last->arena);
}

void client_volume_sizes_subscribe(struct client *c, void (*measured)(struct client *c))
{
    c->volume_sizes->measured = measured;
}

/* --- on the thread --- */

/* Returns the device of the directory or of its nearest existing parent, or 0. */
static dev_t find_device(const char *dir)
{
    char path[PATH_MAX];
    struct stat st;
    snprintf(path, sizeof(path), "%s", nonull(dir));
    while (stat(path, &st) < 0) {
        char *slash = strrchr(path, '/');
        if (errno != ENOENT || !slash)
            return 0;
        slash[slash == path] = '\0';
    }
    return st.st_dev;
}

static bool are_on_one_file_system(const char *a, const char *b)
{
    const dev_t device = find_device(a);
    return device && device == find_device(b);
}

/* A copy has neither the holes of a file nor the space that is allocated beyond its end. */
static int count_entry(void *ctx, int dir, const char *name, bool is_directory)
{
    struct measurement *m = ctx;
    struct stat st;
    if (!is_directory && fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
        m->sum += MIN((int64_t)st.st_blocks, (int64_t)st.st_size / 512 + 1) * 512 /
                  MAX((int64_t)st.st_nlink, (int64_t)1);
    return m->is_canceled || ++m->entries >= ENTRIES_MAX || m->sum > VOLUME_CAPACITY_MAX
               ? -ECANCELED
               : 0;
}

static void run_measurement(struct env_work *w)
{
    struct measurement *m = container_of(w, struct measurement, work);
    m->shares_file_system = are_on_one_file_system(m->alloc_dir, m->volumes_dir);
    OBJS_FOR (const struct host_volume, v, m->volumes) {
        cleanup_fd int fd = open(v->path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        m->entries = m->sum = 0;
        if (fd >= 0 && !m->is_canceled)
            (void)tree_walk(fd, count_entry, m);
        const int64_t bytes = volume_size_round(m->sum);
        const char *id = bytes ? arena_strdup(m->arena, UUID_Z(&v->id)) : NULL;
        if (id)
            (void)imap_set(m->arena, &m->sizes, id, bytes);
    }
}

/* --- measuring --- */

static void on_measure_timer(void *user)
{
    client_volume_sizes_refresh(user);
}

static void cancel_measurement(struct env_work *w)
{
    container_of(w, struct measurement, work)->is_canceled = true;
}

static void schedule_measurement(struct client *c, const struct measurement *m)
{
    struct client_volume_sizes *self = c->volume_sizes;
    const nsec_t pause = MAX(self->is_draining ? INTERVAL_DURING_DRAIN : INTERVAL,
                             (now_mono() - m->began_at) * PAUSE_FACTOR);
    self->is_periodic = volume_manager_has_measured(c->env.volumes);
    if (self->is_periodic)
        env_timer_start(self->measure_timer, on_measure_timer,
                        m->drain == self->drain ? (uint64_t)(pause / NSEC_MSEC) : 0);
}

static void on_measured(struct env_work *w, struct client_env *env)
{
    struct measurement *m = container_of(w, struct measurement, work);
    if (!env || env->stopping) {
        arena_free(m->arena);
        return;
    }
    struct client_volume_sizes *self = env->client->volume_sizes;
    if (self->last)
        arena_free(self->last->arena);
    self->last = m;
    self->shares_file_system = m->shares_file_system;
    self->is_measuring = false;
    schedule_measurement(env->client, m);
    self->measured(env->client);
}

static struct measurement *measurement_new(const struct client *c)
{
    struct arena *a = arena_new(0);
    struct measurement *m = a ? arena_new_of(a, struct measurement) : NULL;
    if (!m || !(m->alloc_dir = arena_strdup(a, nonull(c->env.config.alloc_dir))) ||
        !(m->volumes_dir = arena_strdup(a, nonull(c->env.config.volumes_dir))) ||
        volume_manager_list_measured(c->env.volumes, a, &m->volumes) < 0) {
        arena_free(a);
        return NULL;
    }
    m->work = (struct env_work){.run = run_measurement,
                                .done = on_measured,
                                .cancel = cancel_measurement,
                                .own_thread = true}; /* A file server may not respond. */
    m->arena = a;
    m->drain = c->volume_sizes->drain;
    m->began_at = now_mono();
    return m;
}

void client_volume_sizes_refresh(struct client *c)
{
    struct client_volume_sizes *self = c->volume_sizes;
    if (self->is_measuring || c->env.stopping)
        return;
    struct measurement *m = measurement_new(c);
    self->is_measuring = m;
    if (m)
        env_work_queue(&c->env, &m->work);
    else
        env_timer_start(self->measure_timer, on_measure_timer, INTERVAL_DURING_DRAIN / NSEC_MSEC);
}

/* --- noticing a drain --- */

static void query_node(void *user);

static void retry_query(struct client *c)
{
    static const struct retry_policy policy = {NSEC_SEC / 4, 5 * NSEC_SEC};
    c->volume_sizes->index = 0;
    env_timer_start(c->volume_sizes->query_timer, query_node,
                    retry_delay_ms(&policy, &c->volume_sizes->failures));
}

static void on_node(struct client *c, struct rpc_call *call, void *user unused_arg)
{
    struct client_volume_sizes *self = c->volume_sizes;
    const struct node_reply *reply = call->reply;
    if (c->env.stopping)
        return;
    if (call->code || !reply->node) {
        retry_query(c);
        return;
    }
    const struct drain_strategy *d = reply->node->drain;
    self->failures = 0;
    self->index = MAX(reply->m.index, (uint64_t)1);
    self->is_draining = d;
    if (d && !d->until_start && d->started_at != self->drain) {
        self->drain = d->started_at;
        client_volume_sizes_refresh(c);
    }
    query_node(c);
}

static void query_node(void *user)
{
    struct client *c = user;
    c->volume_sizes->is_querying = volume_manager_has_measured(c->env.volumes);
    if (!c->volume_sizes->is_querying)
        return;
    struct rpc_call *call = c->facts.registered ? client_call_new(c, "Node.GetNode") : NULL;
    if (!call) {
        retry_query(c);
        return;
    }
    struct node_args *args = call->args;
    args->node_id = c->env.node_id;
    args->c.min_query_index = c->volume_sizes->index;
    args->c.max_query_time = QUERY_MAX_TIME;
    args->c.allow_stale = true;
    client_call_send(c, call, on_node, NULL);
}

void client_volume_sizes_start(struct client *c)
{
    struct client_volume_sizes *self = c->volume_sizes;
    if (c->env.stopping || !volume_manager_has_measured(c->env.volumes))
        return;
    if (!self->is_querying)
        query_node(c);
    if (!self->is_periodic)
        client_volume_sizes_refresh(c);
}

/* --- attributes --- */

static int add_number(struct arena *a, struct node *n, const char *key, int64_t value)
{
    const char *text = arena_printf(a, "%lld", (long long)value);
    return key && text ? smap_set(a, &n->attributes, key, text) : -ENOMEM;
}

int client_volume_sizes_add(struct client *c, struct arena *a, struct node *n)
{
    struct client_volume_sizes *self = c->volume_sizes;
    const struct client_config *cf = &c->env.config;
    const struct measurement *m = self->last;
    if (!self->has_checked_file_system)
        self->shares_file_system = are_on_one_file_system(cf->alloc_dir, cf->volumes_dir);
    self->has_checked_file_system = true;
    const bool holds_volumes = self->shares_file_system && cf->settings->disk_free_mb <= 0;
    int r = smap_set(a, &n->attributes, STORAGE_HOLDS_VOLUMES_ATTRIBUTE,
                     holds_volumes ? "true" : "false");
    if (r == 0 && m && m->drain)
        r = add_number(a, n, VOLUMES_MEASURED_ATTRIBUTE, m->drain);
    OBJS_FOR (const struct volume_report, v, n->volume_reports) {
        int64_t bytes;
        if (r == 0 && m && imap_get(&m->sizes, UUID_Z(&v->id), &bytes))
            r = add_number(a, n, arena_printf(a, VOLUME_SIZE_ATTRIBUTE "%s", UUID_Z(&v->id)),
                           bytes);
    }
    return r;
}
