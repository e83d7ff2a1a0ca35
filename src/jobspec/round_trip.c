// SPDX-License-Identifier: Apache-2.0
#include "jobspec/round_trip.h"

#include <errno.h>
#include <strings.h>

#include "base/hash.h"
#include "jobspec/jobspec.h"

/* --- defaults that Nomad's servers spell out --- */

static bool is_plain_identity(const struct identity *i)
{
    if (!i)
        return true;
    const struct identity plain = {.name = IDENTITY_DEFAULT, .audience = i->audience};
    return model_equal(&identity_schema, i, &plain, false);
}

/* The checks have inherited `check_restart`, and Nomad does not keep the service's own. */
static struct service without_defaults(const struct service *s)
{
    struct service plain = *s;
    plain.check_restart = NULL;
    if (streq(s->cluster, "default"))
        plain.cluster = NULL;
    if (streq(s->on_update, "require_healthy"))
        plain.on_update = NULL;
    return plain;
}

static int adopt_services(struct arena *a, const struct objs *own, const struct objs *stored)
{
    for (size_t i = 0; i < MIN(own->n, stored->n); i++) {
        const struct service *old = stored->items[i];
        const struct service x = without_defaults(own->items[i]), y = without_defaults(old);
        if (!isempty(old->cluster) && model_equal(&service_schema, &x, &y, false) &&
            !(own->items[i] = model_copy(&service_schema, a, old)))
            return -ENOMEM;
    }
    return 0;
}

/* Nomad turns the names of signals into upper case. */
static int adopt_signal(struct arena *a, const char **own, const char *stored)
{
    if (isempty(*own) || streq(*own, stored) || strcasecmp(*own, nonull(stored)) != 0)
        return 0;
    *own = arena_strdup(a, stored);
    return *own ? 0 : -ENOMEM;
}

static int adopt_task(struct arena *a, struct task *t, const struct task *stored)
{
    if (!t->identity != !stored->identity && is_plain_identity(t->identity) &&
        is_plain_identity(stored->identity)) {
        t->identity = stored->identity ? model_copy(&identity_schema, a, stored->identity) : NULL;
        if (stored->identity && !t->identity)
            return -ENOMEM;
    }
    int r = adopt_services(a, &t->services, &stored->services);
    for (size_t i = 0; r == 0 && i < MIN(t->templates.n, stored->templates.n); i++)
        r = adopt_signal(a, &((struct template *)t->templates.items[i])->change_signal,
                         ((const struct template *)stored->templates.items[i])->change_signal);
    if (r == 0 && t->vault && stored->vault)
        r = adopt_signal(a, &t->vault->change_signal, stored->vault->change_signal);
    return r;
}

static bool has_bridge(const struct task_group *g)
{
    OBJS_FOR (const struct network_resource, n, g->networks)
        if (streq(n->mode, "bridge"))
            return true;
    return false;
}

/* Returns whether Nomad adds this constraint by itself, and every node that can run `g` meets it.
 * The one on Consul's version is not among them, because it does keep a job from nodes. */
static bool is_implied(const struct constraint *c, const struct task_group *g)
{
    static const struct constraint implied[] = {
        {"${attr.nomad.service_discovery}", "true", "="},
        {"${attr.nomad.version}", ">= 1.4.0", "semver"},
        {"${attr.nomad.version}", ">= 1.6.3-dev", "semver"},
        {"${attr.nomad.version}", ">= 1.7.0-a", "semver"},
        {"${attr.nomad.version}", ">= 1.8.0-dev", "semver"},
        {"${attr.plugins.secrets.nomad.version}", NULL, "is_set"},
        {"${attr.plugins.secrets.vault.version}", NULL, "is_set"},
    };
    for (size_t i = 0; i < ARRAY_LEN(implied); i++)
        if (model_equal(&constraint_schema, c, &implied[i], false))
            return true;
    if (streq(c->ltarget, "${attr.os.signals}"))
        return streq(c->operand, "set_contains");
    return has_prefix(nonull(c->ltarget), "${attr.plugins.cni.version.") &&
           streq(c->rtarget, ">= 0.4.0") && has_bridge(g);
}

/* Nomad gives every task a default identity, which a job file rarely does. */
static bool is_from_nomad(const struct task_group *g)
{
    OBJS_FOR (const struct task, t, g->tasks)
        if (!t->identity)
            return false;
    return true;
}

static int adopt_constraints(struct arena *a, struct task_group *g, const struct task_group *stored)
{
    struct objs copies = {0};
    size_t n_matched = 0;
    if (stored->constraints.n <= g->constraints.n || !is_from_nomad(stored))
        return 0;
    OBJS_FOR (const struct constraint, c, stored->constraints) {
        if (n_matched < g->constraints.n &&
            model_equal(&constraint_schema, c, g->constraints.items[n_matched], false))
            n_matched++;
        else if (!is_implied(c, g))
            return 0;
        struct constraint *copy = model_copy(&constraint_schema, a, c);
        if (!copy || objs_add(a, &copies, copy) < 0)
            return -ENOMEM;
    }
    if (n_matched == g->constraints.n)
        g->constraints = copies;
    return 0;
}

static int adopt_group(struct arena *a, struct task_group *g, const struct task_group *stored)
{
    cleanup_map struct map tasks = {0};
    int r = adopt_constraints(a, g, stored) ?: adopt_services(a, &g->services, &stored->services);
    OBJS_FOR (struct task, t, stored->tasks)
        r = r ?: map_put(&tasks, str_of(nonull(t->name)), t, NULL);
    OBJS_FOR (struct task, t, g->tasks) {
        const struct task *old = map_get(&tasks, str_of(nonull(t->name)));
        r = r == 0 && old ? adopt_task(a, t, old) : r;
    }
    return r;
}

int job_adopt_spelling(struct arena *a, struct job *j, const struct job *stored)
{
    cleanup_map struct map groups = {0};
    int r = 0;
    OBJS_FOR (struct task_group, g, stored->task_groups)
        r = r ?: map_put(&groups, str_of(nonull(g->name)), g, NULL);
    OBJS_FOR (struct task_group, g, j->task_groups) {
        const struct task_group *old = map_get(&groups, str_of(nonull(g->name)));
        r = r == 0 && old ? adopt_group(a, g, old) : r;
    }
    return r;
}

/* --- settings that Nomad's library drops --- */

/* Returns whether any was set. The recursion ends with the nesting of the job's schema. */
static bool clear_extensions(const struct schema *s, void *obj)
{
    bool found = false;
    for (const struct field *f = s->fields; obj && f < s->fields + s->n_fields; f++) {
        void *member = field_ptr(f, obj);
        if (f->flags & FF_EXTENSION) {
            found |= !field_is_empty(f, obj);
            memset(member, 0, f->size);
            field_set_default(f, obj);
        } else if (f->type == FT_OBJ) {
            found |= clear_extensions(f->sub, *(void **)member);
        } else if (f->type == FT_OBJS) {
            OBJS_FOR (void, item, *(struct objs *)member)
                found |= clear_extensions(f->sub, item);
        }
    }
    return found;
}

int job_is_lossy_start(struct arena *a, const struct job *j, const struct job *stored)
{
    if (!stored->stop || j->stop || j->create_index != stored->create_index)
        return 0;
    struct job *expected = model_copy(&job_schema, a, stored);
    if (!expected)
        return -ENOMEM;
    expected->stop = false;
    if (!clear_extensions(&job_schema, expected))
        return 0;
    struct job *given = model_copy(&job_schema, a, j);
    if (!given || job_canonicalize(a, given) < 0)
        return -ENOMEM;
    return model_equal(&job_schema, given, expected, false);
}
