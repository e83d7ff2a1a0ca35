// SPDX-License-Identifier: Apache-2.0
/* Detects the volume backends of this host: the built-in ones that it can use, and the programs in
 * client.host_volume_plugin_dir that respond to "fingerprint". */
#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

#include "base/log.h"
#include "client/volume/keeper_parts.h"
#include "client/volume/plugin.h"

#define TIMEOUT (5 * NSEC_SEC)
#define PROGRAMS_MAX 64
#define NEARLY_FULL 80 /* In percent. */
#define FULL_STEP 5

struct question {
    struct maker_look *look;
    struct plugin_run *run;
    struct maker_unit *unit; /* For a built-in backend. */
    char name[256];
};

struct maker_look {
    struct volume_keeper *k;
    struct arena *a; /* Owns `found`. */
    struct smap found;
    size_t n, open;
    struct question programs[PROGRAMS_MAX];
};

struct maker_look *maker_look_cancel(struct maker_look *l)
{
    if (!l)
        return NULL;
    for (size_t i = 0; i < l->n; i++) {
        plugin_run_cancel(l->programs[i].run);
        maker_unit_cancel(l->programs[i].unit);
    }
    arena_free(l->a);
    free(l);
    return NULL;
}

static bool is_same(const struct smap *a, const struct smap *b)
{
    bool same = a->n == b->n;
    for (size_t i = 0; same && i < a->n; i++)
        same =
            streq(a->items[i].key, b->items[i].key) && streq(a->items[i].value, b->items[i].value);
    return same;
}

static void finish(struct maker_look *l)
{
    struct volume_keeper *k = l->k;
    bool news = !is_same(&k->makers, &l->found);
    arena_free(k->makers_arena);
    k->makers_arena = take_ptr(l->a);
    k->makers = l->found;
    k->look = maker_look_cancel(l);
    k->looked = true;
    if (news)
        k->ops->news(k->env);
}

static void take(struct question *q, int error, const char *version, const char *text)
{
    struct maker_look *l = q->look;
    struct volume_keeper *k = l->k;
    if (error == 0)
        error = smap_set(l->a, &l->found, arena_strdup(l->a, q->name), version);
    if (error < 0)
        log_warn("client", "volume plugin \"%s\": %s", q->name, text);
    if (--l->open > 0)
        return;
    finish(l);
    k->settle(k);
}

static void on_answer(void *user, int error, struct str out, const char *text)
{
    struct question *q = user;
    struct err err = {0};
    const char *version = NULL;
    q->run = NULL;
    if (error < 0)
        err_set(&err, error, "%s", text);
    else
        error = plugin_version(q->look->a, out, &version, &err);
    take(q, error, version, err.text);
}

/* Warns once for each FULL_STEP by which the usage rises. */
static void tell_full(struct volume_keeper *k, const char *name, int64_t percent)
{
    int64_t step = percent < NEARLY_FULL ? 0 : percent / FULL_STEP;
    if (step > k->full)
        log_warn("client", "volume plugin \"%s\": \"%s\" is %lld %% full", name,
                 nonull(k->env->config.thin_pool), (long long)percent);
    k->full = step;
}

static void on_probed(void *user, int error, int64_t percent, const char *text)
{
    struct question *q = user;
    if (error == 0)
        tell_full(q->look->k, q->name, percent);
    q->unit = NULL;
    take(q, error, volume_maker_find(q->name)->version, text);
}

static struct question *next_question(struct maker_look *l, const char *name)
{
    struct question *q = &l->programs[l->n];
    *q = (struct question){.look = l};
    strncpy(q->name, name, sizeof(q->name) - 1);
    return q;
}

static int probe(struct maker_look *l, const struct volume_maker *m, struct err *err)
{
    const struct client_config *cf = &l->k->env->config;
    const struct volume_record nobody = {.plugin_id = m->name};
    const struct maker_order o = {.verb = MAKER_PROBE,
                                  .volume = &nobody,
                                  .volumes_dir = cf->volumes_dir,
                                  .thin_pool = cf->thin_pool};
    struct question *q = next_question(l, m->name);
    int r = maker_unit_start(l->k->env, &o, on_probed, q, &q->unit, err);
    if (r == 0) {
        l->n++;
        l->open++;
    }
    return r;
}

static int ask(struct maker_look *l, const char *name, struct err *err)
{
    struct question *q = next_question(l, name);
    struct plugin_command c = {.dir = l->k->env->config.volume_plugin_dir,
                               .name = name,
                               .operation = "fingerprint",
                               .timeout = TIMEOUT};
    int r = strs_add(l->a, &c.environment, "DHV_OPERATION=fingerprint");
    if (r == 0)
        r = strs_add(l->a, &c.environment, PLUGIN_PATH);
    if (r == 0)
        r = plugin_run_start(l->k->env, &c, on_answer, q, &q->run, err);
    if (r == 0) {
        l->n++;
        l->open++;
    }
    return r;
}

static void ask_programs(struct maker_look *l)
{
    const char *path = l->k->env->config.volume_plugin_dir;
    DIR *dir = isempty(path) ? NULL : opendir(path);
    if (!dir && !isempty(path) && errno != ENOENT)
        log_warn("client", "volume plugins: %s: %m", path);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        struct stat st;
        struct err err = {0};
        if (!plugin_name_is_valid(e->d_name) || volume_maker_find(e->d_name) ||
            fstatat(dirfd(dir), e->d_name, &st, 0) < 0 || !S_ISREG(st.st_mode) ||
            !(st.st_mode & 0111))
            continue;
        if (l->n == PROGRAMS_MAX)
            log_warn("client", "volume plugin \"%s\" is ignored: the limit is %d plugins",
                     e->d_name, PROGRAMS_MAX);
        else if (ask(l, e->d_name, &err) < 0)
            log_warn("client", "volume plugin \"%s\": %s", e->d_name, err.text);
    }
    if (dir)
        closedir(dir);
}

/* Other users of a thin pool can fill it too. */
bool maker_look_is_due(const struct volume_keeper *k)
{
    size_t n;
    bool due = false;
    const struct volume_maker *const *all = volume_makers(&n);
    for (size_t i = 0; i < n; i++)
        due |= all[i]->apart && all[i]->offered(&k->env->config);
    return due;
}

static void ask_built_in(struct maker_look *l)
{
    size_t n;
    struct err err = {0};
    const struct volume_maker *const *all = volume_makers(&n);
    for (size_t i = 0; i < n; i++) {
        if (all[i]->offered && !all[i]->offered(&l->k->env->config))
            continue;
        if (!all[i]->apart)
            (void)smap_set(l->a, &l->found, all[i]->name, all[i]->version);
        else if (probe(l, all[i], &err) < 0)
            log_warn("client", "volume plugin \"%s\": %s", all[i]->name, err.text);
    }
}

void maker_look_start(struct volume_keeper *k)
{
    const char *dir = k->env->config.volumes_dir;
    struct maker_look *l = isempty(dir) ? NULL : calloc(1, sizeof(*l));
    k->looked |= !l;
    if (!l || !(l->a = arena_new(0))) {
        free(l);
        return;
    }
    l->k = k;
    k->look = l;
    ask_built_in(l);
    ask_programs(l);
    if (l->open == 0)
        finish(l);
}
