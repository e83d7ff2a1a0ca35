// SPDX-License-Identifier: Apache-2.0
/* Fingerprints the node's secret providers: the two built-in ones and the operator's plugins. A
 * plugin is queried for its version when it is new, has changed or has failed. */
#include <errno.h>

#include "base/log.h"
#include "client/node/client_plugins.h"
#include "client/template/plugin.h"
#include "client/template/program.h"
#include "model/provider.h"

#define SCAN_INTERVAL_MS 60000
#define STARTUP_POLL_MS 200
/* The version that Nomad's nodes report. Its servers require the attribute. */
#define BUILT_IN "1.0.0"

struct plugin_info {
    struct client_plugins *all;
    struct program_run *run;    /* The query in progress. */
    const char *name, *version; /* The version is NULL until the plugin reports it. */
};

/* The result of one scan of the plugin directory. */
struct plugin_scan {
    struct arena *arena;
    struct plugin_info *items;
    size_t n, pending;
};

struct client_plugins {
    struct client *c;
    void (*changed)(struct client *c);
    struct client_timer *timer;
    struct plugin_scan known, next; /* `next` replaces `known` once all plugins have responded. */
    uint64_t mark;                  /* The hash from plugin_list(). */
    bool has_failure;               /* A plugin has failed, so it is queried again. */
    bool is_retry; /* The files have not changed, and their problems have been logged. */
};

static void log_failure(const struct plugin_info *l, const char *why)
{
    if (!l->all->is_retry)
        log_warn("client", "provider of secrets \"%s\": %s", l->name, why);
}

static void clear_scan(struct plugin_scan *l)
{
    for (size_t i = 0; i < l->n; i++)
        program_cancel(l->items[i].run);
    arena_free(l->arena);
    *l = (struct plugin_scan){0};
}

static void commit_scan(struct client_plugins *p)
{
    clear_scan(&p->known);
    p->known = p->next;
    p->next = (struct plugin_scan){0};
    p->changed(p->c);
}

static void on_version(void *user, int r, struct str out, const struct err *why)
{
    struct plugin_info *l = user;
    struct client_plugins *p = l->all;
    struct err err = *why;
    l->run = NULL;
    if (r == 0)
        r = plugin_read_version(p->next.arena, out, &l->version, &err);
    if (r < 0)
        log_failure(l, r == -ENOMEM ? "out of memory" : err.text);
    p->has_failure |= r < 0;
    if (--p->next.pending == 0)
        commit_scan(p);
}

static void query_version(struct plugin_info *l)
{
    static const char *const env[] = {"CPI_OPERATION=fingerprint", NULL};
    struct client_env *e = &l->all->c->env;
    const char *const args[] = {l->name, "fingerprint", NULL};
    struct plugin_scan *next = &l->all->next;
    struct program program = {
        .name = l->name, .args = args, .env = env, .timeout = SECRET_PLUGIN_TIMEOUT};
    struct err err = {0};
    int r = plugin_find(next->arena, e->config.common_plugin_dir, l->name, &program.file, &err);
    if (r == 0)
        r = program_start(e, &program, on_version, l, &l->run, &err);
    if (r < 0)
        log_failure(l, *err.text ? err.text : strerror(-r));
    next->pending += r == 0;
}

static void query_plugins(struct client_plugins *p, const struct strs *names)
{
    struct plugin_scan *next = &p->next;
    next->items = arena_array(next->arena, struct plugin_info, names->n + 1);
    for (size_t i = 0; next->items && i < names->n; i++) {
        next->items[next->n] = (struct plugin_info){.all = p, .name = names->items[i]};
        struct plugin_info *l = &next->items[next->n++];
        if (p->is_retry && i < p->known.n && streq(p->known.items[i].name, l->name) &&
            p->known.items[i].version)
            l->version = arena_strdup(next->arena, p->known.items[i].version);
        if (!l->version)
            query_version(l);
    }
    if (!next->pending)
        commit_scan(p);
}

static void on_scan_timer(void *user)
{
    struct client_plugins *p = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct strs names = {0};
    uint64_t mark = 0;
    env_timer_start(p->timer, on_scan_timer,
                    p->c->allocs.units_known ? SCAN_INTERVAL_MS : STARTUP_POLL_MS);
    if (!p->c->allocs.units_known) /* An earlier agent's units must be stopped first. */
        return;
    if (!a || p->next.pending ||
        plugin_list(a, p->c->env.config.common_plugin_dir, &names, &mark) < 0 ||
        (mark == p->mark && !p->has_failure))
        return;
    p->is_retry = mark == p->mark;
    p->has_failure = false;
    p->mark = mark;
    p->next.arena = take_ptr(a);
    query_plugins(p, &names);
}

int client_plugins_add(const struct client *c, struct arena *a, struct smap *attributes)
{
    const struct client_plugins *p = c->plugins;
    int r = smap_set(a, attributes, "plugins.secrets.nomad.version", BUILT_IN);
    if (r == 0)
        r = smap_set(a, attributes, "plugins.secrets.vault.version", BUILT_IN);
    for (size_t i = 0; r == 0 && p && i < p->known.n; i++) {
        const struct plugin_info *l = &p->known.items[i];
        const char *key = arena_printf(a, PROVIDER_ATTRIBUTE, l->name),
                   *version = l->version ? arena_strdup(a, l->version) : NULL;
        if (l->version)
            r = key && version ? smap_set(a, attributes, key, version) : -ENOMEM;
    }
    return r;
}

void client_plugins_start(struct client *c, void (*changed)(struct client *c))
{
    struct client_plugins *p = c->plugins = calloc(1, sizeof(*p));
    if (!p)
        return;
    p->c = c;
    p->changed = changed;
    p->timer = env_timer_new(&c->env, p);
    if (p->timer)
        env_timer_start(p->timer, on_scan_timer, 0);
}

void client_plugins_end(struct client *c)
{
    struct client_plugins *p = take_ptr(c->plugins);
    if (!p)
        return;
    clear_scan(&p->known);
    clear_scan(&p->next);
    env_timer_free(p->timer);
    free(p);
}
