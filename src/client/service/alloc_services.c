// SPDX-License-Identifier: Apache-2.0
#include "client/service/alloc_services.h"

#include <errno.h>

#include "base/hash.h"
#include "client/task/attempt.h"
#include "model/job_services.h"

/* The registered services of a task or of the group. */
struct service_set {
    struct arena *arena; /* NULL while the owner's services are not registered. */
    struct objs entries;
    uint64_t inputs;
    bool is_restored; /* An earlier agent may have registered them. */
    uint64_t warned;  /* A hash of the last warning. */
};

struct alloc_services {
    struct map by_id; /* service_instance.id -> service_entry */
    bool is_unknown, delays_health;
    struct service_set sets[]; /* One for each task, and then the group's. */
};

/* ---- lifetime ---- */

/* A sidecar does not count: it may need the group's services, and its crash must not end them. */
static bool holds_back_group(const struct task_runner *tr)
{
    return task_awaits_readiness(tr) && !tr->keeps_services && !task_is_paused(&tr->status.head) &&
           alloc_task_role(tr->task) == ROLE_MAIN;
}

static bool group_is_up(const struct alloc_runner *ar)
{
    bool has_main_task = false;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if ((tr->withdraws_group_services && task_fsm_has_unit(&tr->fsm)) || holds_back_group(tr))
            return false;
        has_main_task |= alloc_task_role(tr->task) == ROLE_MAIN && tr->fsm.state != TFS_DEAD &&
                         !tr->fsm.killed && !task_is_paused(&tr->status.head);
    }
    return has_main_task && alloc_runner_is_set_up(ar);
}

bool services_are_up(const struct alloc_runner *ar, const struct task_runner *tr)
{
    /* A process that was lost with its host still counts as running for a moment. */
    if (alloc_runner_is_removed(ar) ||
        (tr && tr->lost && !tr->unit_started && task_fsm_has_unit(&tr->fsm)))
        return false;
    if (tr && tr->keeps_services)
        return tr->fsm.state != TFS_DEAD && !tr->fsm.killed;
    return tr ? tr->fsm.state == TFS_RUNNING && !tr->fsm.killed && !tr->fsm.triggered &&
                    !task_awaits_readiness(tr)
              : group_is_up(ar);
}

uint64_t services_input_hash(const struct alloc_runner *ar, const struct task_runner *tr)
{
    const struct alloc_network_status *n = ar->ctx.network ? &ar->ctx.network->status : NULL;
    const char *const addresses[] = {
        smap_get(&ar->ctx.env->node->attributes, "unique.network.ip-address"),
        n ? n->address : NULL, n ? n->address_ipv6 : NULL};
    const uint64_t versions[] = {ar->ctx.alloc->alloc_modify_index, ar->ctx.env->meta_version,
                                 tr ? tr->values_version : 0};
    uint64_t h = hash_bytes(versions, sizeof(versions), 0);
    for (size_t i = 0; i < ARRAY_LEN(addresses); i++)
        h = hash_bytes(nonull(addresses[i]), strlen(nonull(addresses[i])) + 1, h);
    return h;
}

/* ---- instances ---- */

struct service_context service_context_of(const struct alloc_runner *ar, const struct task *task,
                                          const struct task_env *env)
{
    const struct task_runner *tr = task ? alloc_context_task(&ar->ctx, task->name) : NULL;
    return (struct service_context){
        .alloc = ar->ctx.alloc,
        .node = ar->ctx.env->node,
        .task = task,
        .env = env,
        .network = ar->ctx.network ? &ar->ctx.network->status : NULL,
        .driver = tr ? task_driver_network(tr) : NULL,
    };
}

/* The environment fails if an update in place has made its references exceed their limit. */
static int find_instances(struct arena *a, struct alloc_runner *ar, struct task_runner *tr,
                          struct objs *ret)
{
    struct task_env env = {0};
    struct err err = {0};
    const struct service_context h = service_context_of(ar, tr ? tr->task : NULL, &env);
    const int failure = alloc_context_env(&ar->ctx, tr, a, &env);
    if (failure < 0)
        (void)task_env_explain(err_errno(&err, failure, "cannot build the environment"), &err);
    const char *problem = failure < 0 ? arena_strdup(a, err.text) : NULL;
    const int r =
        failure == -ENOMEM || (failure < 0 && !problem) ? -ENOMEM : service_instances(a, &h, ret);
    for (size_t i = 0; problem && i < ret->n; i++)
        ((struct service_instance *)ret->items[i])->problem = problem;
    return r;
}

static bool reports_to(const struct task_runner *task, const struct task_runner *owner)
{
    return owner ? task == owner : alloc_task_role(task->task) == ROLE_MAIN;
}

/* The event is not repeated after a restart of the task or of the agent. */
static void warn_of_references(struct alloc_runner *ar, struct task_runner *tr,
                               struct service_set *set)
{
    struct err text = {0};
    OBJS_FOR (const struct service_entry, e, set->entries)
        if (!*text.text && e->is->unresolved && !e->is->problem)
            err_set(&text, 0,
                    "service \"%.200s\" is registered with the text %s, which names no variable of "
                    "its %s",
                    e->is->name, e->is->unresolved, tr ? "task" : "group");
    const uint64_t hash = hash_bytes(text.text, strlen(text.text), 0);
    const bool is_new = *text.text && hash != set->warned;
    set->warned = hash;
    for (size_t i = 0; is_new && i < ar->ctx.n_tasks; i++) {
        struct task_runner *to = &ar->ctx.tasks[i];
        if (!reports_to(to, tr))
            continue;
        task_runner_log(to, LOGL_WARN, "%s", text.text);
        if (!set->is_restored) {
            task_emit_event(to, &(struct task_note){.type = NOTE_HOOK_MESSAGE, .text = text.text});
            task_changed(to);
        }
    }
}

/* ---- providers ---- */

static struct service_provider *provider_of(const struct service_providers *p,
                                            const struct service_entry *e)
{
    for (size_t i = 0; i < ARRAY_LEN(p->all); i++)
        if (p->all[i] && streq(p->all[i]->name, e->is->provider))
            return p->all[i];
    return NULL;
}

const struct service_entry *service_entry_find(const struct alloc_runner *ar, const char *id,
                                               const char *provider)
{
    const struct service_entry *e =
        ar && ar->services ? map_get(&ar->services->by_id, str_of(id)) : NULL;
    return e && !e->is->problem && streq(e->is->provider, provider) ? e : NULL;
}

static void unindex_set(struct alloc_services *b, const struct service_set *set)
{
    OBJS_FOR (const struct service_entry, e, set->entries)
        map_del(&b->by_id, str_of(e->is->id));
}

static int fill_set(struct alloc_runner *ar, struct task_runner *tr, struct service_set *set)
{
    struct objs instances = {0};
    set->arena = arena_new(0);
    int r = set->arena ? find_instances(set->arena, ar, tr, &instances) : -ENOMEM;
    OBJS_FOR (const struct service_instance, is, instances) {
        if (r < 0 || map_get(&ar->services->by_id, str_of(is->id))) /* Skip duplicates. */
            continue;
        struct service_entry *e = arena_new_of(set->arena, struct service_entry);
        if (!e)
            return -ENOMEM;
        e->is = is;
        r = objs_add(set->arena, &set->entries, e);
        if (r == 0)
            r = map_put(&ar->services->by_id, str_of(is->id), e, NULL);
    }
    return r;
}

/* Replaces the owner's services with its present ones, or with none. An earlier agent may have
 * registered a service with an address that is unknown now. */
static void rebuild_set(const struct service_providers *p, struct alloc_runner *ar,
                        struct task_runner *tr, struct service_set *set, bool is_up)
{
    const struct service_set old = *set;
    unindex_set(ar->services, &old);
    set->arena = NULL;
    set->entries = (struct objs){0};
    set->inputs = is_up && fill_set(ar, tr, set) == 0 ? services_input_hash(ar, tr) : 0;
    OBJS_FOR (const struct service_entry, e, old.entries)
        if (provider_of(p, e) && (!e->is->problem || old.is_restored) &&
            !service_entry_find(ar, e->is->id, e->is->provider))
            provider_of(p, e)->drop(provider_of(p, e), ar, e->is->id);
    arena_free(old.arena);
    if (is_up)
        warn_of_references(ar, tr, set);
}

static void put_changes(const struct service_providers *p, struct alloc_runner *ar,
                        const struct service_set *set, bool is_new)
{
    OBJS_FOR (struct service_entry, e, set->entries) {
        struct service_provider *provider = e->is->problem ? NULL : provider_of(p, e);
        const struct service_health before = e->health;
        if (provider && provider->wants_health)
            e->health = p->health(ar, e->is);
        if (provider && (is_new || !streq(before.status, e->health.status) ||
                         !streq(before.phase, e->health.phase)))
            provider->put(provider, ar, e);
    }
}

static void update_set(const struct service_providers *p, struct alloc_runner *ar,
                       struct task_runner *tr, struct service_set *set)
{
    const bool is_up = services_are_up(ar, tr);
    if (!(tr ? tr->task->services.n : ar->ctx.group->services.n) && !set->arena)
        return;
    if (is_up && tr && !task_values_are_known(tr)) {
        ar->services->is_unknown = true;
        return;
    }
    if (set->is_restored && !is_up) /* The earlier agent may have left them registered. */
        (void)fill_set(ar, tr, set);
    const bool has_changed =
        is_up ? set->inputs != services_input_hash(ar, tr) : set->arena != NULL;
    if (has_changed)
        rebuild_set(p, ar, tr, set, is_up);
    set->is_restored = false;
    put_changes(p, ar, set, has_changed);
}

/* ---- failures ---- */

struct set_report {
    size_t failures;
    bool is_pending;
    struct err text;
};

/* A provider that this node has never had reports every service as registered. A job that asks for
 * the address of a driver without one has always deployed, with a warning. */
static bool is_invalid(const struct service_providers *p, const struct service_entry *e)
{
    const struct service_provider *provider = provider_of(p, e);
    const char *error;
    return e->is->problem && provider && !streq(e->is->problem, SERVICE_NO_DRIVER_NETWORK) &&
           (!provider->delays_health ||
            provider->state(provider, "", &error) != SERVICE_REGISTERED);
}

static void collect_failures(const struct service_providers *p, struct alloc_services *b,
                             const struct service_set *set, struct set_report *report)
{
    OBJS_FOR (const struct service_entry, e, set->entries) {
        const struct service_provider *provider = e->is->problem ? NULL : provider_of(p, e);
        const char *error = e->is->problem;
        const enum service_state state =
            provider ? provider->state(provider, e->is->id, &error) : SERVICE_REGISTERED;
        report->is_pending |= state == SERVICE_PENDING;
        b->delays_health |=
            provider ? provider->delays_health && state != SERVICE_REGISTERED : is_invalid(p, e);
        if (error && !report->failures++)
            err_set(&report->text, 0, "service \"%.200s\" is not %s: %s", e->is->name,
                    state == SERVICE_UNREACHABLE ? "kept up to date" : "registered", error);
    }
}

static void report_failures(const struct service_providers *p, struct alloc_runner *ar)
{
    struct alloc_services *b = ar->services;
    const struct service_set *group = &b->sets[ar->ctx.n_tasks];
    struct set_report of_group = {0};
    b->delays_health = b->is_unknown;
    collect_failures(p, b, group, &of_group);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        struct set_report report = reports_to(tr, NULL) ? of_group : (struct set_report){0};
        struct err text;
        collect_failures(p, b, &b->sets[i], &report);
        err_set(&text, 0, report.failures > 1 ? "%s (%zu more %s affected)" : "%s%.0zu%.0s",
                report.text.text, MAX(report.failures, (size_t)1) - 1,
                report.failures > 2 ? "services are" : "service is");
        if (report.failures)
            task_outage_set(tr, OUTAGE_SERVICES, text.text);
        else if (!b->sets[i].entries.n && !(reports_to(tr, NULL) && group->entries.n))
            (void)task_outage_set_quietly(tr, OUTAGE_SERVICES, NULL);
        else if (!report.is_pending)
            task_outage_set(tr, OUTAGE_SERVICES, NULL);
    }
}

void services_update(const struct service_providers *p, struct alloc_runner *ar)
{
    const size_t n = ar->ctx.n_tasks;
    if (!ar->services && ar->ctx.group && group_has_services(ar->ctx.group)) {
        ar->services = calloc(1, sizeof(*ar->services) + (n + 1) * sizeof(struct service_set));
        for (size_t i = 0; ar->services && i <= n; i++)
            ar->services->sets[i].is_restored =
                ar->origin != ORIGIN_SERVERS &&
                (i < n ? ar->ctx.tasks[i].status.head.started_at : alloc_runner_has_begun(ar));
    }
    if (!ar->services)
        return;
    ar->services->is_unknown = false;
    for (size_t i = 0; i <= n; i++)
        update_set(p, ar, i < n ? &ar->ctx.tasks[i] : NULL, &ar->services->sets[i]);
    report_failures(p, ar);
}

void services_forget(struct alloc_runner *ar)
{
    struct alloc_services *b = take_ptr(ar->services);
    for (size_t i = 0; b && i <= ar->ctx.n_tasks; i++)
        arena_free(b->sets[i].arena);
    if (b)
        map_free(&b->by_id);
    free(b);
}

bool services_are_unknown(const struct alloc_runner *ar)
{
    return ar->services ? ar->services->is_unknown
                        : alloc_runner_is_set_up(ar) && group_has_services(ar->ctx.group);
}

bool services_delay_health(const struct alloc_runner *ar)
{
    return ar->services && ar->services->delays_health;
}

void allocs_wake_services(struct allocs *all)
{
    list_for_each (it, &all->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (ar->services && !alloc_runner_is_done(ar))
            allocs_schedule(all, ar);
    }
}
