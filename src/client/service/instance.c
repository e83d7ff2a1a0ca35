// SPDX-License-Identifier: Apache-2.0
#include "client/service/instance.h"

#include <ctype.h>
#include <errno.h>

#include "base/name.h"
#include "consul/consul.h"
#include "model/registration.h"

/* As Nomad names them: _nomad-task-<allocation>-<task, or group-group>-<service>-<port>. */
static const char *make_id(struct arena *a, const struct service_context *sc,
                           const struct service *s)
{
    return arena_printf(a, "_nomad-task-%s-%s%s-%s-%s", UUID_Z(&sc->alloc->id),
                        sc->task ? "" : "group-",
                        sc->task ? sc->task->name : nonull(sc->alloc->task_group), nonull(s->name),
                        nonull(s->port_label));
}

static const struct task_group *group_of(const struct service_context *sc)
{
    return sc->alloc->job ? job_find_group(sc->alloc->job, sc->alloc->task_group) : NULL;
}

static const struct objs *services_of(const struct service_context *sc)
{
    static const struct objs none;
    const struct task_group *g = group_of(sc);
    return sc->task ? &sc->task->services : g ? &g->services : &none;
}

static size_t size_without_checks(struct service s)
{
    s.checks = (struct objs){0};
    return model_encoded_size(&service_schema, &s);
}

/* Returns how many bytes references may add to each of the services. The job's limit is divided
 * evenly among its groups, their allocations, their tasks and their services. */
static size_t growth_allowed(const struct service_context *sc)
{
    enum { LEAST = 1024 };
    const struct task_group *g = group_of(sc);
    size_t share = (JOB_SERVICES_MIB << 20) / MAX(services_of(sc)->n, (size_t)1);
    if (g)
        share = share / job_group_count(sc->alloc->job) /
                (size_t)MAX(job_allocations_of(sc->alloc->job, g, 0), 1.0) / (g->tasks.n + 1);
    return MAX(share, (size_t)LEAST);
}

/* The servers store a registration in one entry of their log, and keep all of them in memory. */
static int check_size(const struct service *s, const struct service *from, size_t growth,
                      struct err *err)
{
    enum { SERVICE_MIB = 1 };
    const size_t size = size_without_checks(*s);
    if (streq(s->provider, "nomad") && size > SERVICE_MIB << 20)
        return err_set(err, -E2BIG, "it is too large (the limit is %d MiB)", SERVICE_MIB);
    if (size > growth && size - growth > size_without_checks(*from))
        return err_set(err, -E2BIG,
                       "its references insert too much text for a job with so many services "
                       "and allocations (the limit is %zu bytes)",
                       growth);
    return 0;
}

static int check_id(const struct service_context *sc, const struct service_instance *i,
                    struct err *err)
{
    const size_t bytes = strlen(nonull(sc->alloc->ns)) + strlen(i->id) + 2;
    if (isempty(i->name))
        return err_set(err, -EINVAL, "its name is empty after interpolation");
    if (streq(i->provider, "nomad") && bytes > REGISTRATION_KEY_MAX)
        return err_set(err, -EINVAL,
                       "its ID, which has the names of its task or group, service and port, is too "
                       "long together with the namespace: %zu bytes (the limit is %d)",
                       bytes, REGISTRATION_KEY_MAX);
    if (streq(i->provider, "consul") && consul_name_escapes_path(str_of(i->id)))
        return err_set(
            err, -EINVAL,
            "the names of its service, group and port may not have \".\" or \"..\" after a slash");
    return 0;
}

/* "${1}" and the like belong to the program that reads a tag, and are not references. */
static const char *find_reference(struct arena *a, const struct schema *schema, const void *obj)
{
    cleanup_buf struct buf b = {0};
    model_encode(schema, obj, &b);
    for (const char *p = b.p;
         !b.failed && p && (p = memmem(p, b.n - (size_t)(p - b.p), "${", 2));) {
        p += 2;
        const char *end = memchr(p, '}', MIN(b.n - (size_t)(p - b.p), (size_t)200));
        if (end && (isalpha((unsigned char)*p) || *p == '_') &&
            name_is_valid(str_n(p, (size_t)(end - p)), "._-"))
            return arena_strndup(a, p - 2, (size_t)(end - p) + 3);
    }
    return NULL;
}

/* Script checks are skipped, because their arguments may contain shell variables. */
static const char *find_unresolved(struct arena *a, struct service s)
{
    const struct objs checks = s.checks;
    s.checks = (struct objs){0};
    const char *found = find_reference(a, &service_schema, &s);
    OBJS_FOR (const struct service_check, c, checks)
        if (!found && !streq(c->type, "script"))
            found = find_reference(a, &service_check_schema, c);
    return found;
}

/* A group's script check is interpolated only when it runs, with the values of its task. */
static int keep_script_references(struct arena *a, struct service *s, const struct service *from)
{
    for (size_t i = 0; i < s->checks.n; i++) {
        struct service_check *c = s->checks.items[i];
        if (!streq(c->type, "script"))
            continue;
        const struct service_check *raw =
            model_copy(&service_check_schema, a, from->checks.items[i]);
        if (!raw)
            return -ENOMEM;
        c->command = raw->command;
        c->args = raw->args;
    }
    return 0;
}

static struct service_instance *make_instance(struct arena *a, const struct service_context *sc,
                                              const struct service *from, size_t growth)
{
    struct service_instance *i = arena_new_of(a, struct service_instance);
    struct service *s = task_env_replace_obj(sc->env, a, &service_schema, from);
    struct err err;
    const int replaced =
        s ? check_size(s, from, growth, &err) : task_env_explain(task_env_failure(sc->env), &err);
    if (!s && replaced == -E2BIG)
        s = model_copy(&service_schema, a, from);
    if (!i || !s || (!sc->task && keep_script_references(a, s, from) < 0))
        return NULL;
    bool canary = alloc_is_canary(sc->alloc);
    *i = (struct service_instance){
        .from = from,
        .service = s,
        .task = sc->task ? sc->task->name : NULL,
        .id = make_id(a, sc, s),
        .name = s->name,
        .provider = isempty(s->provider) ? "consul" : s->provider,
        .tags = canary && s->canary_tags.n ? s->canary_tags : s->tags,
        .meta = canary && s->canary_meta.n ? s->canary_meta : s->meta,
        .tagged_addresses = s->tagged_addresses,
        .unresolved = find_unresolved(a, *s),
    };
    int r = replaced < 0 ? -EINVAL
                         : service_address(a, sc, s->address, s->address_mode, s->port_label,
                                           &i->address, &i->port, &err);
    if (r == 0 && i->id)
        r = check_id(sc, i, &err);
    if (r == -EINVAL)
        i->problem = arena_strdup(a, err.text);
    return i->id && (r == 0 || i->problem) ? i : NULL;
}

int service_instances(struct arena *a, const struct service_context *sc, struct objs *ret)
{
    const size_t growth = growth_allowed(sc);
    OBJS_FOR (const struct service, s, *services_of(sc)) {
        struct service_instance *i = make_instance(a, sc, s, growth);
        if (!i || objs_add(a, ret, i) < 0)
            return -ENOMEM;
    }
    return 0;
}
