// SPDX-License-Identifier: Apache-2.0
#include "client/service/instance.h"

#include <errno.h>

#include "consul/consul.h"

/* As Nomad names them: _nomad-task-<allocation>-<task, or group-group>-<service>-<port>. */
static const char *make_id(struct arena *a, const struct service_home *h, const struct service *s)
{
    return arena_printf(a, "_nomad-task-%s-%s%s-%s-%s", UUID_Z(&h->alloc->id),
                        h->task ? "" : "group-",
                        h->task ? h->task->name : nonull(h->alloc->task_group), nonull(s->name),
                        nonull(s->port_label));
}

/* The servers store a registration in one entry of their log. */
static int check_size(const struct service *s, struct err *err)
{
    enum { SERVICE_MIB = 1 };
    struct service without_checks = *s;
    without_checks.checks = (struct objs){0};
    return streq(s->provider, "nomad") &&
                   model_encoded_size(&service_schema, &without_checks) > SERVICE_MIB << 20
               ? err_set(err, -E2BIG, "it is too large (the limit is %d MiB)", SERVICE_MIB)
               : 0;
}

static struct service_instance *make_instance(struct arena *a, const struct service_home *h,
                                              const struct service *from)
{
    struct service_instance *i = arena_new_of(a, struct service_instance);
    struct service *s = task_env_replace_obj(h->env, a, &service_schema, from);
    struct err err;
    const int replaced = s ? check_size(s, &err) : task_env_explain(task_env_failure(h->env), &err);
    if (!s && replaced == -E2BIG)
        s = model_copy(&service_schema, a, from);
    if (!i || !s)
        return NULL;
    bool canary = alloc_is_canary(h->alloc);
    *i = (struct service_instance){
        .from = from,
        .service = s,
        .task = h->task ? h->task->name : NULL,
        .id = make_id(a, h, s),
        .name = s->name,
        .provider = isempty(s->provider) ? "consul" : s->provider,
        .tags = canary && s->canary_tags.n ? s->canary_tags : s->tags,
        .meta = canary && s->canary_meta.n ? s->canary_meta : s->meta,
        .tagged_addresses = s->tagged_addresses,
    };
    int r = replaced < 0 ? -EINVAL
                         : service_address(a, h, s->address, s->address_mode, s->port_label,
                                           &i->address, &i->port, &err);
    if (r == 0 && i->id && streq(i->provider, "consul") && consul_name_leaves_path(str_of(i->id)))
        r = err_set(
            &err, -EINVAL,
            "the names of its service, group and port may not have \".\" or \"..\" after a slash");
    if (r == -EINVAL)
        i->problem = arena_strdup(a, err.text);
    return i->id && (r == 0 || i->problem) ? i : NULL;
}

static const struct objs *services_of(const struct service_home *h)
{
    static const struct objs none;
    const struct task_group *g =
        h->alloc->job ? job_find_group(h->alloc->job, h->alloc->task_group) : NULL;
    return h->task ? &h->task->services : g ? &g->services : &none;
}

int service_instances(struct arena *a, const struct service_home *h, struct objs *ret)
{
    OBJS_FOR (const struct service, s, *services_of(h)) {
        struct service_instance *i = make_instance(a, h, s);
        if (!i || objs_add(a, ret, i) < 0)
            return -ENOMEM;
    }
    return 0;
}
