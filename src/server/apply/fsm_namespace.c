// SPDX-License-Identifier: Apache-2.0
/* Checks that a job's namespace and node pool exist, and that the namespace allows what it uses. */
#include "server/apply/fsm_namespace.h"

#include <errno.h>

#include "base/name.h"
#include "model/constraint.h"
#include "server/apply/fsm_parts.h"

static bool is_allowed(const struct strs *enabled, const struct strs *disabled, const char *name)
{
    return (!enabled->n || strs_has(enabled, name)) && !strs_has(disabled, name);
}

/* Returns an error that lists `found`, or 0 if it is empty. `what` is a noun such as "task
 * driver". */
static int reject_disallowed(const struct strs *found, const char *what, const char *ns,
                             struct err *err)
{
    cleanup_buf struct buf all = {0};
    if (found->n < 2)
        return !found->n
                   ? 0
                   : err_set(err, -EINVAL, "used %s \"%s\" is not allowed in namespace \"%s\"",
                             what, found->items[0], ns);
    for (size_t i = 0; i < found->n && all.n < ERR_TEXT_MAX / 2; i++)
        buf_printf(&all, "%s\"%.100s\"", i ? " " : "", found->items[i]);
    return err_set(err, -EINVAL, "used %ss [%s] are not allowed in namespace \"%s\"", what,
                   nonull(all.p), ns);
}

static int check_capabilities(struct arena *a, const struct namespace_capabilities *c,
                              const struct job *j, struct err *err)
{
    struct strs drivers = {0}, modes = {0};
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        OBJS_FOR (const struct task, t, g->tasks)
            if (!is_allowed(&c->enabled_task_drivers, &c->disabled_task_drivers, t->driver) &&
                strs_add(a, &drivers, t->driver) < 0)
                return -ENOMEM;
        OBJS_FOR (const struct network_resource, w, g->networks) {
            const char *mode = isempty(w->mode) ? "host" : w->mode;
            if (!is_allowed(&c->enabled_network_modes, &c->disabled_network_modes, mode) &&
                strs_add(a, &modes, mode) < 0)
                return -ENOMEM;
        }
    }
    int r = reject_disallowed(&drivers, "task driver", j->ns, err);
    return r < 0 ? r : reject_disallowed(&modes, "group network mode", j->ns, err);
}

/* A container's mode may stand for the host's network without saying "host": by joining another
 * container, by the ID of a network, by a user-mode network stack, or by text that a node
 * interpolates. */
static bool may_mean_host(const char *mode)
{
    return !name_is_valid(str_of(mode), "._-") || !mode[strspn(mode, "0123456789abcdef")] ||
           list_has("slirp4netns, pasta", mode);
}

static bool container_mode_allowed(const struct namespace_capabilities *c, const char *mode)
{
    const struct strs *enabled = &c->enabled_network_modes, *disabled = &c->disabled_network_modes;
    const bool is_dockers_bridge = list_has("bridge, default, podman", mode);
    if (strs_has(disabled, mode) || (is_dockers_bridge && strs_has(disabled, "docker/bridge")))
        return false;
    if (strs_has(enabled, mode) || streq(mode, "none"))
        return true;
    return is_allowed(enabled, disabled,
                      is_dockers_bridge     ? "bridge"
                      : may_mean_host(mode) ? "host"
                                            : mode);
}

static int add_mode_error(struct arena *a, const char *use, const char *ns, struct strs *errors)
{
    const char *text = use ? arena_printf(a,
                                          "%s, which is not allowed in namespace \"%s\" "
                                          "(enabled_network_modes, disabled_network_modes)",
                                          use, ns)
                           : NULL;
    return text ? strs_add(a, errors, text) : -ENOMEM;
}

static int check_group_modes(struct arena *a, const struct namespace_capabilities *c,
                             const char *ns, const struct task_group *g, struct strs *errors)
{
    int r = 0;
    if (!g->networks.n &&
        !is_allowed(&c->enabled_network_modes, &c->disabled_network_modes, "host"))
        r = add_mode_error(
            a,
            arena_printf(a, "group \"%s\" has no network block and so uses network mode \"host\"",
                         nonull(g->name)),
            ns, errors);
    OBJS_FOR (const struct task, t, g->tasks) {
        const struct val *v = val_get(t->config, str_of("network_mode"));
        if (!v || v->type == VAL_NULL || (v->type == VAL_STR && isempty(v->s.p)))
            continue;
        /* Drivers turn a number into text, and that could be the ID of a network. */
        const char *mode = v->type == VAL_STR ? v->s.p : "(not a string)";
        if (r == 0 && !container_mode_allowed(c, mode))
            r = add_mode_error(
                a, arena_printf(a, "task \"%s\" uses network_mode \"%s\"", nonull(t->name), mode),
                ns, errors);
    }
    return r;
}

static int check_implied_networks(const struct snap *snap, struct arena *a, const struct job *j,
                                  struct strs *errors)
{
    const struct namespace *ns = state_get_namespace(snap, j->ns);
    int r = 0;
    for (size_t i = 0; r == 0 && ns && ns->capabilities && i < j->task_groups.n; i++)
        r = check_group_modes(a, ns->capabilities, j->ns, j->task_groups.items[i], errors);
    return r;
}

/* exec2 runs in the sandbox of exec, so it is no way around a rule against that. */
static int check_translated_drivers(const struct snap *snap, struct arena *a, const struct job *j,
                                    struct strs *errors)
{
    const struct namespace *ns = state_get_namespace(snap, j->ns);
    const struct namespace_capabilities *c = ns ? ns->capabilities : NULL;
    if (!c || !strs_has(&c->disabled_task_drivers, "exec") ||
        strs_has(&c->enabled_task_drivers, "exec2"))
        return 0;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks) {
            if (!streq(t->driver, "exec2"))
                continue;
            const char *text = arena_printf(a,
                                            "used task driver \"exec2\" is not allowed in "
                                            "namespace \"%s\", which disables \"exec\"",
                                            j->ns);
            return text ? strs_add(a, errors, text) : -ENOMEM;
        }
    return 0;
}

static bool any_matches(const struct strs *patterns, const char *name)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (glob_matches(patterns->items[i], name))
            return true;
    return false;
}

const char *fsm_default_pool(const struct snap *snap, const char *ns)
{
    const struct namespace *n = state_get_namespace(snap, isempty(ns) ? "default" : ns);
    const char *preset = n && n->node_pools ? n->node_pools->preset : NULL;
    return isempty(preset) ? "default" : preset;
}

static bool pool_allowed(const struct namespace_pools *p, const char *preset, const char *pool)
{
    return streq(pool, preset) ||
           (!any_matches(&p->denied, pool) && (!p->allowed.n || any_matches(&p->allowed, pool)));
}

/* A pattern such as "a*" matches the name "all" by accident, and does not allow every pool. */
static bool allows_all(const struct strs *allowed)
{
    return strs_has(allowed, "all") || strs_has(allowed, "*");
}

bool fsm_may_use_node(const struct snap *snap, const char *ns, const struct node *n)
{
    const struct namespace *namespace = state_get_namespace(snap, ns);
    const struct namespace_pools *p = namespace ? namespace->node_pools : NULL;
    const char *preset = fsm_default_pool(snap, ns);
    return !p || pool_allowed(p, preset, node_pool_of(n)) || streq(preset, "all") ||
           allows_all(&p->allowed);
}

/* The pool "all" must not reach pools that the namespace denies. */
static int check_all_pools(const struct snap *snap, struct arena *a, const struct job *j,
                           struct strs *errors)
{
    const struct namespace *ns = state_get_namespace(snap, j->ns);
    const struct namespace_pools *p = ns ? ns->node_pools : NULL;
    if (!streq(j->node_pool, "all") || !p || streq(fsm_default_pool(snap, j->ns), "all"))
        return 0;
    if (!p->denied.n && (!p->allowed.n || allows_all(&p->allowed)))
        return 0;
    const char *text = arena_printf(a,
                                    "node pool \"all\" is not allowed in namespace \"%s\", because "
                                    "it includes the pools that node_pool_config excludes",
                                    j->ns);
    return text ? strs_add(a, errors, text) : -ENOMEM;
}

/* Returns how the task could use more memory than a quota counts for it, or NULL. */
static const char *uncounted_memory(const struct task *t)
{
    if (!t->resources)
        return NULL;
    if (t->resources->memory_max_mb == -1)
        return "no memory limit (memory_max = -1)";
    const struct val *v = val_get(t->config, str_of("memory_hard_limit"));
    if (!v || v->type == VAL_NULL)
        return NULL;
    int64_t hard = v->type == VAL_INT ? v->i : 0;
    const bool known = v->type == VAL_INT || (v->type == VAL_STR && parse_i64(v->s, &hard) >= 0);
    return known && hard >= 0 && hard <= t->resources->memory_mb
               ? NULL
               : "a memory_hard_limit above its memory (use memory_max instead)";
}

static int check_unlimited_memory(const struct snap *snap, struct arena *a, const struct job *j,
                                  struct strs *errors)
{
    const struct quota *q = state_quota_of(snap, j->ns);
    const struct quota_resources *limits = q ? quota_limits(q, j->region) : NULL;
    const int64_t limit = limits ? limits->limit.of[QUOTA_MEMORY_MAX] : 0;
    if (limit == 0 || limit == INT_UNSET)
        return 0;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks) {
            const char *why = uncounted_memory(t);
            if (!why)
                continue;
            const char *text =
                arena_printf(a, "task \"%s\" has %s, but quota \"%s\" limits memory_max",
                             nonull(t->name), why, q->name);
            return text ? strs_add(a, errors, text) : -ENOMEM;
        }
    return 0;
}

int fsm_check_leader_rules(const struct snap *snap, struct arena *a, const struct job *j,
                           struct strs *errors)
{
    if (check_implied_networks(snap, a, j, errors) < 0 || check_all_pools(snap, a, j, errors) < 0 ||
        check_translated_drivers(snap, a, j, errors) < 0)
        return -ENOMEM;
    return check_unlimited_memory(snap, a, j, errors);
}

int fsm_check_old_version(const struct snap *snap, struct arena *a, const struct job *j,
                          struct err *err)
{
    struct strs errors = {0};
    if (fsm_check_leader_rules(snap, a, j, &errors) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    return errors.n ? err_set(err, -EINVAL, "%s", errors.items[0])
                    : fsm_check_namespace(snap, j, err);
}

int fsm_check_namespace(const struct snap *snap, const struct job *j, struct err *err)
{
    const struct namespace *ns = state_get_namespace(snap, j->ns);
    if (!ns)
        return err_set(err, -EINVAL, "job \"%s\" is in nonexistent namespace \"%s\"", j->id, j->ns);
    if (!isempty(j->node_pool) && !state_get_node_pool(snap, j->node_pool))
        return err_set(err, -EINVAL, "job \"%s\" is in nonexistent node pool \"%s\"", j->id,
                       j->node_pool);
    if (ns->node_pools && !isempty(j->node_pool) &&
        !pool_allowed(ns->node_pools, fsm_default_pool(snap, j->ns), j->node_pool))
        return err_set(err, -EINVAL, "node pool \"%s\" is not allowed in namespace \"%s\"",
                       j->node_pool, j->ns);
    if (!ns->capabilities)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    int r = a ? check_capabilities(a, ns->capabilities, j, err) : -ENOMEM;
    if (r == -ENOMEM)
        abort(); /* Rejecting the job would make this server's state diverge. */
    return r;
}
