// SPDX-License-Identifier: Apache-2.0
/* Detects the volume backends of this host: the built-in ones that it can use, and the programs in
 * client.host_volume_plugin_dir that respond to "fingerprint". */
#include <errno.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/log.h"
#include "client/volume/manager_internal.h"
#include "client/volume/plugin.h"

#define TIMEOUT (5 * NSEC_SEC)
#define PROGRAMS_MAX 64
#define NEARLY_FULL 80 /* In percent. */
#define FULL_STEP 5

struct backend_query {
    struct backend_fingerprint *parent;
    struct plugin_run *run;
    struct backend_unit *unit; /* For a built-in backend. */
    char name[256];
};

struct backend_fingerprint {
    struct volume_manager *k;
    struct arena *a; /* Owns `found`. */
    struct smap found;
    size_t n, open;
    struct backend_query programs[PROGRAMS_MAX];
};

struct backend_fingerprint *backend_fingerprint_cancel(struct backend_fingerprint *l)
{
    if (!l)
        return NULL;
    for (size_t i = 0; i < l->n; i++) {
        plugin_run_cancel(l->programs[i].run);
        backend_unit_cancel(l->programs[i].unit);
    }
    arena_free(l->a);
    free(l);
    return NULL;
}

static bool is_same_map(const struct smap *a, const struct smap *b)
{
    bool same = a->n == b->n;
    for (size_t i = 0; same && i < a->n; i++)
        same =
            streq(a->items[i].key, b->items[i].key) && streq(a->items[i].value, b->items[i].value);
    return same;
}

static void finish_fingerprint(struct backend_fingerprint *l)
{
    struct volume_manager *mgr = l->k;
    bool changed = !is_same_map(&mgr->backends, &l->found);
    arena_free(mgr->backends_arena);
    mgr->backends_arena = take_ptr(l->a);
    mgr->backends = l->found;
    mgr->fingerprint = backend_fingerprint_cancel(l);
    mgr->fingerprinted = true;
    if (changed)
        mgr->ops->changed(mgr->env);
}

static void record_result(struct backend_query *q, int error, const char *version, const char *text)
{
    struct backend_fingerprint *l = q->parent;
    struct volume_manager *mgr = l->k;
    if (error == 0)
        error = smap_set(l->a, &l->found, arena_strdup(l->a, q->name), version);
    if (error < 0)
        log_warn("client", "volume plugin \"%s\": %s", q->name, text);
    if (--l->open > 0)
        return;
    finish_fingerprint(l);
    mgr->check_ready(mgr);
}

static void on_plugin_done(void *user, int error, struct str out, const char *text)
{
    struct backend_query *q = user;
    struct err err = {0};
    const char *version = NULL;
    q->run = NULL;
    if (error < 0)
        err_set(&err, error, "%s", text);
    else
        error = plugin_parse_version(q->parent->a, out, &version, &err);
    record_result(q, error, version, err.text);
}

/* Warns once for each FULL_STEP by which the usage rises. */
static void warn_if_full(struct volume_manager *mgr, const char *name, int64_t percent)
{
    int64_t step = percent < NEARLY_FULL ? 0 : percent / FULL_STEP;
    if (step > mgr->warned_usage)
        log_warn("client", "volume plugin \"%s\": \"%s\" is %lld %% full", name,
                 nonull(mgr->env->config.settings->host_volume_thin_pool), (long long)percent);
    mgr->warned_usage = step;
}

static void on_probed(void *user, int error, int64_t percent, const char *text)
{
    struct backend_query *q = user;
    if (error == 0)
        warn_if_full(q->parent->k, q->name, percent);
    q->unit = NULL;
    record_result(q, error, volume_backend_find(q->name)->version, text);
}

static struct backend_query *next_query(struct backend_fingerprint *l, const char *name)
{
    struct backend_query *q = &l->programs[l->n];
    *q = (struct backend_query){.parent = l};
    strncpy(q->name, name, sizeof(q->name) - 1);
    return q;
}

static int probe_backend(struct backend_fingerprint *l, const struct volume_backend *m,
                         struct err *err)
{
    const struct client_config *cf = &l->k->env->config;
    const struct volume_record nobody = {.plugin_id = m->name};
    const struct backend_request req = {.verb = BACKEND_PROBE,
                                        .volume = &nobody,
                                        .volumes_dir = cf->volumes_dir,
                                        .thin_pool = cf->settings->host_volume_thin_pool};
    struct backend_query *q = next_query(l, m->name);
    int r = backend_unit_start(l->k->env, &req, on_probed, q, &q->unit, err);
    if (r == 0) {
        l->n++;
        l->open++;
    }
    return r;
}

static int query_plugin(struct backend_fingerprint *l, const char *name, struct err *err)
{
    struct backend_query *q = next_query(l, name);
    struct plugin_command c = {.dir = l->k->env->config.volume_plugin_dir,
                               .name = name,
                               .operation = "fingerprint",
                               .timeout = TIMEOUT};
    int r = strs_add(l->a, &c.environment, "DHV_OPERATION=fingerprint");
    if (r == 0)
        r = strs_add(l->a, &c.environment, PLUGIN_PATH);
    if (r == 0)
        r = plugin_run_start(l->k->env, &c, on_plugin_done, q, &q->run, err);
    if (r == 0) {
        l->n++;
        l->open++;
    }
    return r;
}

static void query_plugins(struct backend_fingerprint *l)
{
    const char *path = l->k->env->config.volume_plugin_dir;
    cleanup_dir DIR *dir = isempty(path) ? NULL : opendir(path);
    if (!dir && !isempty(path) && errno != ENOENT)
        log_warn("client", "volume plugins: %s: %m", path);
    for (struct dirent *e; (e = dir_next(dir));) {
        struct stat st;
        struct err err = {0};
        if (!plugin_name_is_valid(e->d_name) || volume_backend_find(e->d_name) ||
            fstatat(dirfd(dir), e->d_name, &st, 0) < 0 || !S_ISREG(st.st_mode) ||
            !(st.st_mode & 0111))
            continue;
        if (l->n == PROGRAMS_MAX)
            log_warn("client", "volume plugin \"%s\" is ignored: the limit is %d plugins",
                     e->d_name, PROGRAMS_MAX);
        else if (query_plugin(l, e->d_name, &err) < 0)
            log_warn("client", "volume plugin \"%s\": %s", e->d_name, err.text);
    }
}

/* Other users of a thin pool can fill it too. */
bool backend_fingerprint_is_due(const struct volume_manager *mgr)
{
    size_t n;
    bool due = false;
    const struct volume_backend *const *all = volume_backends(&n);
    for (size_t i = 0; i < n; i++)
        due |= all[i]->privileged && all[i]->is_available(&mgr->env->config);
    return due;
}

static void probe_built_in(struct backend_fingerprint *l)
{
    size_t n;
    struct err err = {0};
    const struct volume_backend *const *all = volume_backends(&n);
    for (size_t i = 0; i < n; i++) {
        if (all[i]->is_available && !all[i]->is_available(&l->k->env->config))
            continue;
        if (!all[i]->privileged)
            (void)smap_set(l->a, &l->found, all[i]->name, all[i]->version);
        else if (probe_backend(l, all[i], &err) < 0)
            log_warn("client", "volume plugin \"%s\": %s", all[i]->name, err.text);
    }
}

void backend_fingerprint_start(struct volume_manager *mgr)
{
    const char *dir = mgr->env->config.volumes_dir;
    struct backend_fingerprint *l = isempty(dir) ? NULL : calloc(1, sizeof(*l));
    mgr->fingerprinted |= !l;
    if (!l || !(l->a = arena_new(0))) {
        free(l);
        return;
    }
    l->k = mgr;
    mgr->fingerprint = l;
    probe_built_in(l);
    query_plugins(l);
    if (l->open == 0)
        finish_fingerprint(l);
}
