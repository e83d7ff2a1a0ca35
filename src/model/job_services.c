// SPDX-License-Identifier: Apache-2.0
#include "model/job_services.h"

#include <errno.h>

#include "base/buf.h"

bool services_have_checks(const struct objs *services)
{
    OBJS_FOR (const struct service, s, *services)
        if (s->checks.n)
            return true;
    return false;
}

bool group_has_services(const struct task_group *g)
{
    bool any = g->services.n;
    OBJS_FOR (const struct task, t, g->tasks)
        any |= t->services.n > 0;
    return any;
}

bool group_has_checks(const struct task_group *g)
{
    bool any = services_have_checks(&g->services);
    OBJS_FOR (const struct task, t, g->tasks)
        any |= services_have_checks(&t->services);
    return any;
}

const char *service_default_check_name(struct arena *a, const char *service)
{
    return arena_printf(a, "service: \"%s\" check", service);
}

static int rename_service(struct arena *a, struct service *s, const char *name)
{
    const char *before = service_default_check_name(a, s->name),
               *after = name ? service_default_check_name(a, name) : NULL;
    if (!before || !after)
        return -ENOMEM;
    OBJS_FOR (struct service_check, c, s->checks)
        if (streq(c->name, before))
            c->name = after;
    s->name = name;
    return 0;
}

int service_expand_name(struct arena *a, const struct job *j, const struct task_group *g,
                        const struct task *t, struct service *s)
{
    enum { GROWTH_MAX = 1024 };
    if (!strstr(nonull(s->name), "${"))
        return 0;
    /* The children of a periodic or parameterized job offer the services of their parent. */
    const char *job = isempty(j->parent_id) ? nonull(j->name) : j->parent_id,
               *group = nonull(g->name), *task = t ? nonull(t->name) : "group";
    const struct {
        const char *reference, *parts[5];
    } names[] = {{"${JOB}", {job}},
                 {"${TASKGROUP}", {group}},
                 {"${TASK}", {task}},
                 {"${BASE}", {job, "-", group, "-", task}}};
    const size_t limit = strlen(s->name) + GROWTH_MAX;
    cleanup_buf struct buf b = {0};
    for (const char *p = s->name; *p;) {
        size_t i = 0;
        while (i < ARRAY_LEN(names) && !has_prefix(p, names[i].reference))
            i++;
        if (i == ARRAY_LEN(names)) {
            buf_addc(&b, *p++);
            continue;
        }
        for (size_t k = 0; k < ARRAY_LEN(names[i].parts); k++)
            buf_addz(&b, nonull(names[i].parts[k]));
        p += strlen(names[i].reference);
        if (b.n > limit)
            return 0;
    }
    if (b.failed)
        return -ENOMEM;
    return streq(nonull(b.p), s->name) ? 0 : rename_service(a, s, arena_strdup(a, nonull(b.p)));
}

static const struct service *find_consul_service(const struct objs *services)
{
    OBJS_FOR (const struct service, s, *services)
        if (isempty(s->provider) || streq(s->provider, "consul"))
            return s;
    return NULL;
}

const struct service *group_consul_service(const struct task_group *g)
{
    const struct service *s = find_consul_service(&g->services);
    OBJS_FOR (const struct task, t, g->tasks)
        s = s ?: find_consul_service(&t->services);
    return s;
}
