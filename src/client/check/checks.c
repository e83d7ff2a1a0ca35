// SPDX-License-Identifier: Apache-2.0
/* Maintains each allocation's list of checks. After any relevant change the list is rebuilt, and
 * each new check inherits the state of the one that it replaces. */
#include "client/check/checks.h"

#include <errno.h>

#include "base/hash.h"
#include "base/log.h"
#include "client/check/internal.h"
#include "client/task/attempt.h"
#include "model/job_services.h"
#include "rpc/messages_client.h"

/* An unused probe thread stays until its abandoned lookups have stopped counting, so that a job
 * cannot reset its namespace's quota (lookup_quota.h) by starting again. */
enum { THREAD_IDLE_MS = 120000 };

/* ---- namespaces ---- */

static void namespace_free(void *namespace)
{
    struct check_namespace *ns = namespace;
    map_del(&ns->all->namespaces, str_of(ns->name));
    env_timer_free(ns->idle_timer);
    probe_thread_free(ns->thread);
    free(ns);
}

static struct check_namespace *namespace_acquire(struct checks *cs, const char *name)
{
    struct check_namespace *ns =
        map_get_or_create(&cs->namespaces, name, offsetof(struct check_namespace, name));
    if (!ns)
        return NULL;
    ns->all = cs;
    ns->n_allocs++;
    env_timer_free(take_ptr(ns->idle_timer));
    return ns;
}

static void namespace_release(struct check_namespace *ns)
{
    if (--ns->n_allocs)
        return;
    if (ns->thread && (ns->idle_timer = env_timer_new(ns->all->env, ns)))
        env_timer_start(ns->idle_timer, namespace_free, THREAD_IDLE_MS);
    else
        namespace_free(ns);
}

/* ---- the checks of a node ---- */

struct checks *checks_new(struct client_env *env)
{
    struct checks *cs = calloc(1, sizeof(*cs));
    if (!cs)
        return NULL;
    cs->env = env;
    list_init(&cs->polling);
    return cs;
}

struct checks *checks_free(struct checks *cs)
{
    if (!cs)
        return NULL;
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&cs->namespaces, &i));)
        namespace_free(slot->value);
    map_free(&cs->namespaces);
    free(cs);
    return NULL;
}

/* ---- which services are checked ---- */

static bool is_checked(const struct alloc_runner *ar, const struct task_runner *tr)
{
    return services_have_checks(tr ? &tr->task->services : &ar->ctx.group->services) &&
           services_are_up(ar, tr) && (!tr || task_values_are_known(tr));
}

/* Hashes everything that the list of checks depends on. */
static uint64_t hash_inputs(const struct alloc_runner *ar)
{
    uint64_t h = is_checked(ar, NULL) ? services_input_hash(ar, NULL) : 1;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (is_checked(ar, tr))
            h = hash_bytes(&tr->status.head.started_at, sizeof(nsec_t),
                           h + i + services_input_hash(ar, tr));
    }
    return h;
}

/* ---- building the list ---- */

/* `owner`, `tr` and `reach` belong to the task or group whose services are being added. */
struct list_builder {
    struct alloc_checks *parent;
    struct service_context owner;
    struct task_runner *tr;
    struct check_subject group;
    const struct check_reach *reach;
    struct list list;
    struct map by_id, old_by_id; /* The checks of `list`, and those that they replace. */
    struct map recorded; /* From checks_index_record(). Empty except after an agent restart. */
};

static int index_by_id(const struct list *list, struct map *ret)
{
    list_for_each (it, list) {
        struct check *c = list_item(it, struct check, node);
        if (map_put(ret, str_of(c->id), c, NULL) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Walks backwards, so that the checks of each service are chained in the job's order. */
static int index_by_service(const struct list *list, struct map *ret)
{
    for (const struct list *it = list->prev; it != list; it = it->prev) {
        struct check *c = list_item(it, struct check, node);
        c->next_of_service = map_get(ret, str_of(c->instance->id));
        if (map_put(ret, str_of(c->instance->id), c, NULL) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Jobs submitted before checks were supported may have invalid values. */
static void clamp_timing(struct service_check *c)
{
    c->interval = MAX(c->interval, NSEC_SEC);
    c->timeout = c->timeout > 0 ? c->timeout : c->interval;
}

static int find_address(struct check *c, const struct list_builder *m)
{
    const struct service *s = c->instance->service;
    const struct service_check *k = c->check;
    struct arena *a = m->parent->arena;
    struct err err;
    if (streq(k->type, "script"))
        return 0;
    const char *mode = !isempty(k->address_mode) ? k->address_mode
                       : isempty(s->address)     ? "host"
                                                 : "auto";
    int r = service_address(a, &m->owner, s->address, mode,
                            isempty(k->port_label) ? s->port_label : k->port_label,
                            &c->target.address, &c->target.port, &err);
    if (r == -EINVAL)
        c->problem = arena_strdup(a, err.text);
    else if (r == 0 && c->target.port == 0)
        c->problem = "nomad: neither the check nor its service has a port";
    return r == -ENOMEM || (r < 0 && !c->problem) ? -ENOMEM : 0;
}

/* Nomad's check ID covers only a part of a check's settings. */
static bool is_same_check(const struct check *a, const struct check *b)
{
    return a->in_consul == b->in_consul && a->run_by_consul == b->run_by_consul &&
           streq(a->target.address, b->target.address) && a->target.port == b->target.port &&
           model_equal(&service_check_schema, a->check, b->check, false);
}

/* The service's phase is inherited even if the check's settings have changed. */
static void inherit_state(struct check *c, struct check *old)
{
    c->is_starting = old->is_starting;
    c->awaits_pass = old->awaits_pass;
    c->restarting_until = old->restarting_until;
    c->time_to_pass = old->time_to_pass;
    if (old->tr != c->tr || old->about != c->about || !is_same_check(c, old) ||
        (c->tr && old->subject.started != c->subject.started)) {
        check_distrust_consul(c);
        return;
    }
    c->subject = old->subject;
    c->state = old->state;
    c->has_result = old->has_result;
    c->passing_since = old->passing_since;
    c->distrust_until = old->distrust_until;
    c->at = old->at;
    c->http_status = old->http_status;
    c->due = old->due;
    c->runs_early = old->runs_early;
    c->text = take_ptr(old->text);
    c->restarts = old->restarts;
    if (streq(c->check->type, "script") && c->has_result && c->at < c->parent->ar->received_at) {
        c->passing_since = 0; /* The result is older than the deployment. */
        c->runs_early = true;
    }
}

/* Consul may have another result by now than the one that an earlier agent has recorded. */
static void init_state(struct check *c, const struct list_builder *m)
{
    const enum check_status recorded = checks_saved_status(&m->recorded, c->id);
    struct check *old = map_get(&m->old_by_id, str_of(c->id));
    c->state = check_state_begin(c->check);
    c->has_result = recorded != CHECK_PENDING;
    c->is_starting = c->awaits_pass = !c->has_result;
    if (c->has_result)
        c->state.status = recorded;
    if (checks_saved_restarting(&m->recorded, c->id))
        check_extend_restart(c);
    c->restarts = check_restarts_begin(c->check, c->subject.grace_from);
    c->at = now_wall();
    if (c->has_result && !c->run_by_consul && check_is_acceptable(c->check, recorded))
        c->passing_since = c->at;
    if (old)
        inherit_state(c, old);
}

/* Checks of two services can have the same ID in Nomad, so one of them adds its service to it. Each
 * keeps its ID when the other one comes or goes, because its status belongs to that. */
static int choose_id(struct check *c, const struct list_builder *m)
{
    char own[CHECK_ID_SIZE];
    if (check_make_id(m->owner.alloc, c->check, NULL, c->id) < 0 ||
        check_make_id(m->owner.alloc, c->check, c->instance->id, own) < 0)
        return -ENOMEM;
    const struct check *holder = map_get(&m->old_by_id, str_of(c->id));
    const bool needs_own = map_get(&m->old_by_id, str_of(own)) ||
                           map_get(&m->recorded, str_of(own)) ||
                           (holder && !streq(holder->instance->id, c->instance->id));
    if (map_get(&m->by_id, str_of(c->id)) || (needs_own && !map_get(&m->by_id, str_of(own))))
        memcpy(c->id, own, sizeof(own));
    return 0;
}

static int add_check(struct list_builder *m, const struct service_instance *i,
                     struct service_check *k)
{
    struct checks *cs = m->parent->all;
    struct check *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    *c = (struct check){.parent = m->parent,
                        .tr = m->tr,
                        .instance = i,
                        .check = k,
                        .about = m->tr ?: alloc_context_task(&m->parent->ar->ctx, k->task_name),
                        .target = {.reach = m->reach},
                        .in_consul = streq(i->provider, "consul")};
    list_init(&c->node);
    list_init(&c->poll_node);
    clamp_timing(k);
    c->timer = env_timer_new(cs->env, c);
    int r = c->timer ? choose_id(c, m) : -ENOMEM;
    if (r == 0)
        r = find_address(c, m);
    if (r == 0)
        r = map_put(&m->by_id, str_of(c->id), c, NULL);
    if (r < 0) {
        check_free(c);
        return r;
    }
    c->run_by_consul = c->in_consul && !c->problem && check_consul_may_run(c);
    c->subject = c->about ? check_subject_of_task(c->about) : m->group;
    init_state(c, m);
    list_add_tail(&m->list, &c->node);
    return 0;
}

static bool provider_has_checks(const struct checks *cs, const struct service_instance *i)
{
    return streq(i->provider, "nomad") || (streq(i->provider, "consul") && cs->consul);
}

static int add_services(struct list_builder *m)
{
    struct objs instances = {0};
    int r = service_instances(m->parent->arena, &m->owner, &instances);
    OBJS_FOR (const struct service_instance, i, instances) {
        for (size_t k = 0;
             r == 0 && k < i->service->checks.n && provider_has_checks(m->parent->all, i); k++)
            r = add_check(m, i, i->service->checks.items[k]);
    }
    return r;
}

static int add_owner(struct list_builder *m, struct task_runner *tr)
{
    struct task_env env = {0};
    struct alloc_runner *ar = m->parent->ar;
    if (!is_checked(ar, tr))
        return 0;
    m->tr = tr;
    m->owner = service_context_of(ar, tr ? tr->task : NULL, &env);
    m->reach = check_reach_of(m->parent->arena, &ar->ctx, tr ? tr->task : NULL);
    int r = m->reach ? alloc_context_env(&ar->ctx, tr, m->parent->arena, &env) : -ENOMEM;
    return r < 0 ? r : add_services(m);
}

static void free_all(struct list *list)
{
    while (!list_empty(list))
        check_free(list_item(list->next, struct check, node));
}

static int add_owners(struct list_builder *m)
{
    struct alloc_runner *ar = m->parent->ar;
    int r = index_by_id(&m->parent->list, &m->old_by_id);
    if (r == 0 && (!m->parent->input_hash || services_are_unknown(ar)))
        r = checks_index_record(ar->checks_record, &m->recorded);
    if (r == 0)
        r = add_owner(m, NULL);
    for (size_t i = 0; r == 0 && i < ar->ctx.n_tasks; i++)
        r = add_owner(m, &ar->ctx.tasks[i]);
    map_free(&m->by_id);
    map_free(&m->old_by_id);
    map_free(&m->recorded);
    return r;
}

static int rebuild_checks(struct alloc_checks *ac)
{
    struct arena *before = ac->arena;
    struct map by_service = {0};
    struct list_builder m = {.parent = ac, .group = check_subject_of_group(ac->ar)};
    list_init(&m.list);
    ac->arena = arena_new(0);
    int r = ac->arena ? add_owners(&m) : -ENOMEM;
    if (r == 0)
        r = index_by_service(&m.list, &by_service);
    if (r < 0) {
        map_free(&by_service);
        free_all(&m.list);
        arena_free(ac->arena);
        ac->arena = before;
        return r;
    }
    free_all(&ac->list);
    map_free(&ac->by_service);
    ac->by_service = by_service;
    arena_free(before);
    while (!list_empty(&m.list)) {
        struct check *c = list_item(m.list.next, struct check, node);
        list_del(&c->node);
        list_add_tail(&ac->list, &c->node);
        check_begin(c);
    }
    return 0;
}

static struct alloc_checks *checks_of(struct checks *cs, struct alloc_runner *ar)
{
    if (ar->checks)
        return ar->checks;
    struct check_namespace *ns = namespace_acquire(cs, nonull(ar->ctx.alloc->ns));
    if (ns && (ar->checks = calloc(1, sizeof(*ar->checks)))) {
        *ar->checks = (struct alloc_checks){.all = cs, .ns = ns, .ar = ar};
        list_init(&ar->checks->list);
    } else if (ns) {
        namespace_release(ns);
    }
    return ar->checks;
}

void checks_update(struct checks *cs, struct alloc_runner *ar)
{
    if (!ar->checks && (!ar->ctx.group || !group_has_checks(ar->ctx.group)))
        return;
    struct alloc_checks *ac = checks_of(cs, ar);
    uint64_t seen = hash_inputs(ar);
    int r = !ac ? -ENOMEM : seen == ac->input_hash ? 0 : rebuild_checks(ac);
    if (r < 0) {
        log_error("client", "checks of allocation %s: %s", UUID_Z(&ar->ctx.id), strerror(-r));
        return;
    }
    const struct check_subject group = check_subject_of_group(ar);
    list_for_each (it, &ac->list) {
        struct check *c = list_item(it, struct check, node);
        const struct check_subject own = c->about ? check_subject_of_task(c->about) : group;
        check_update_subject(c, &own);
    }
    if (ac->input_hash != seen || ac->unrecorded)
        checks_report_failure(ac);
    /* The record keeps what it has for checks whose task's values are not known yet. */
    if ((ac->input_hash != seen || ac->unrecorded) && !services_are_unknown(ar))
        checks_save(ac);
    ac->input_hash = seen;
}

void checks_drop(struct alloc_runner *ar)
{
    if (!ar->checks)
        return;
    free_all(&ar->checks->list);
    namespace_release(ar->checks->ns);
    map_free(&ar->checks->by_service);
    arena_free(ar->checks->arena);
    free(ar->checks);
    ar->checks = NULL;
}

/* ---- results ---- */

nsec_t checks_passing_since(const struct alloc_runner *ar)
{
    nsec_t since = 1;
    bool is_unknown = services_delay_health(ar);
    for (const struct list *it = ar->checks ? ar->checks->list.next : NULL;
         it && it != &ar->checks->list; it = it->next) {
        const struct check *c = list_item(it, struct check, node);
        if (!check_is_enabled(c) || c->subject.is_paused)
            continue;
        is_unknown |= c->in_consul && !consul_has_service(c->parent->all->consul, c->instance->id);
        if (c->in_consul && check_is_acceptable(c->check, CHECK_CRITICAL))
            continue; /* Consul has no pending state, so Nomad does not wait for a first result. */
        if (!check_is_acceptable(c->check, c->state.status))
            return 0;
        is_unknown |= !c->passing_since || check_poll_is_late(c);
        since = MAX(since, c->passing_since);
    }
    return is_unknown ? CHECKS_UNKNOWN : since;
}

static struct check_result *result_of(struct arena *a, const struct check *c)
{
    struct check_result *r = model_new(&check_result_schema, a);
    if (!r)
        return NULL;
    r->id = arena_strdup(a, c->id);
    r->mode = check_mode_name(c->check);
    const char *outage = c->run_by_consul ? consul_poll_error(c->parent->all->consul) : NULL;
    r->status = check_result_name(outage ? CHECK_PENDING : c->state.status);
    r->status_code = c->http_status;
    r->output = outage ? arena_printf(a, "nomad: Consul is unavailable: %s", outage)
                       : arena_strdup(a, c->text ? c->text : "nomad: waiting to run");
    r->timestamp = c->at / NSEC_SEC;
    r->group = arena_strdup(a, nonull(c->parent->ar->ctx.alloc->name));
    r->task = c->tr ? arena_strdup(a, c->tr->task->name) : NULL;
    r->service = arena_strdup(a, nonull(c->instance->name));
    r->check = arena_strdup(a, nonull(c->check->name));
    return r->id && r->output && r->group && r->service && r->check ? r : NULL;
}

int checks_results(const struct alloc_runner *ar, struct arena *a, struct omap *ret)
{
    if (!ar->checks)
        return 0;
    list_for_each (it, &ar->checks->list) {
        const struct check *c = list_item(it, struct check, node);
        struct check_result *r = check_is_enabled(c) ? result_of(a, c) : NULL;
        if (!check_is_enabled(c))
            continue;
        if (!r || omap_push(a, ret, r->id, r) < 0)
            return -ENOMEM;
    }
    return map_sort(a, ret);
}
