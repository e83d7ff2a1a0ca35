// SPDX-License-Identifier: Apache-2.0
/* Fingerprints the node's secret providers: the two built-in ones and the operator's plugins. A
 * plugin is queried for its version when it is new, has changed or has failed. */
#include <errno.h>

#include "base/log.h"
#include "client/node/client_internal.h"
#include "client/template/plugin.h"
#include "client/template/program.h"
#include "model/provider.h"

#define LOOK_MS 60000
#define SOON_MS 200
/* The version that Nomad's nodes report. Its servers require the attribute. */
#define BUILT_IN "1.0.0"

struct plugin_look {
    struct client_plugins *all;
    struct program_run *run;    /* The query in progress. */
    const char *name, *version; /* The version is NULL until the plugin reports it. */
};

/* The result of one scan of the plugin directory. */
struct plugin_looks {
    struct arena *arena;
    struct plugin_look *items;
    size_t n, asked;
};

struct client_plugins {
    struct client *c;
    void (*news)(struct client *c);
    struct client_timer *timer;
    struct plugin_looks known, next; /* `next` replaces `known` once all plugins have responded. */
    uint64_t mark;                   /* The hash from plugin_list(). */
    bool has_failure;                /* A plugin has failed, so it is queried again. */
    bool is_retry; /* The files have not changed, and their problems have been logged. */
};

static void complain(const struct plugin_look *l, const char *why)
{
    if (!l->all->is_retry)
        log_warn("client", "provider of secrets \"%s\": %s", l->name, why);
}

static void forget(struct plugin_looks *l)
{
    for (size_t i = 0; i < l->n; i++)
        program_cancel(l->items[i].run);
    arena_free(l->arena);
    *l = (struct plugin_looks){0};
}

static void take_next(struct client_plugins *p)
{
    forget(&p->known);
    p->known = p->next;
    p->next = (struct plugin_looks){0};
    p->news(p->c);
}

static void on_version(void *user, int r, struct str out, const struct err *why)
{
    struct plugin_look *l = user;
    struct client_plugins *p = l->all;
    struct err err = *why;
    l->run = NULL;
    if (r == 0)
        r = plugin_read_version(p->next.arena, out, &l->version, &err);
    if (r < 0)
        complain(l, r == -ENOMEM ? "out of memory" : err.text);
    p->has_failure |= r < 0;
    if (--p->next.asked == 0)
        take_next(p);
}

static void ask(struct plugin_look *l)
{
    static const char *const env[] = {"CPI_OPERATION=fingerprint", NULL};
    struct client_env *e = &l->all->c->env;
    const char *const args[] = {l->name, "fingerprint", NULL};
    struct plugin_looks *next = &l->all->next;
    struct program program = {.name = l->name, .args = args, .env = env, .limit = PLUGIN_LIMIT};
    struct err err = {0};
    int r = plugin_find(next->arena, e->config.common_plugin_dir, l->name, &program.file, &err);
    if (r == 0)
        r = program_start(e, &program, on_version, l, &l->run, &err);
    if (r < 0)
        complain(l, *err.text ? err.text : strerror(-r));
    next->asked += r == 0;
}

static void ask_all(struct client_plugins *p, const struct strs *names)
{
    struct plugin_looks *next = &p->next;
    next->items = arena_array(next->arena, struct plugin_look, names->n + 1);
    for (size_t i = 0; next->items && i < names->n; i++) {
        next->items[next->n] = (struct plugin_look){.all = p, .name = names->items[i]};
        struct plugin_look *l = &next->items[next->n++];
        if (p->is_retry && i < p->known.n && streq(p->known.items[i].name, l->name) &&
            p->known.items[i].version)
            l->version = arena_strdup(next->arena, p->known.items[i].version);
        if (!l->version)
            ask(l);
    }
    if (!next->asked)
        take_next(p);
}

static void on_look(void *user)
{
    struct client_plugins *p = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct strs names = {0};
    uint64_t mark = 0;
    env_timer_start(p->timer, on_look, p->c->allocs.units_known ? LOOK_MS : SOON_MS);
    if (!p->c->allocs.units_known) /* An earlier agent's units must be stopped first. */
        return;
    if (!a || p->next.asked ||
        plugin_list(a, p->c->env.config.common_plugin_dir, &names, &mark) < 0 ||
        (mark == p->mark && !p->has_failure))
        return;
    p->is_retry = mark == p->mark;
    p->has_failure = false;
    p->mark = mark;
    p->next.arena = take_ptr(a);
    ask_all(p, &names);
}

int client_plugins_add(const struct client *c, struct arena *a, struct smap *attributes)
{
    const struct client_plugins *p = c->plugins;
    int r = smap_set(a, attributes, "plugins.secrets.nomad.version", BUILT_IN);
    if (r == 0)
        r = smap_set(a, attributes, "plugins.secrets.vault.version", BUILT_IN);
    for (size_t i = 0; r == 0 && p && i < p->known.n; i++) {
        const struct plugin_look *l = &p->known.items[i];
        const char *key = arena_printf(a, PROVIDER_ATTRIBUTE, l->name),
                   *version = l->version ? arena_strdup(a, l->version) : NULL;
        if (l->version)
            r = key && version ? smap_set(a, attributes, key, version) : -ENOMEM;
    }
    return r;
}

void client_plugins_start(struct client *c, void (*news)(struct client *c))
{
    struct client_plugins *p = c->plugins = calloc(1, sizeof(*p));
    if (!p)
        return;
    p->c = c;
    p->news = news;
    p->timer = env_timer_new(&c->env, p);
    if (p->timer)
        env_timer_start(p->timer, on_look, 0);
}

void client_plugins_end(struct client *c)
{
    struct client_plugins *p = take_ptr(c->plugins);
    if (!p)
        return;
    forget(&p->known);
    forget(&p->next);
    env_timer_free(p->timer);
    free(p);
}
