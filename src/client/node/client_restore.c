// SPDX-License-Identifier: Apache-2.0
/* Restores the allocations after an agent restart, by reconciling their records with systemd's
 * units. A task is identified by its unit's name and invocation ID. The servers are contacted only
 * afterwards, so nothing acts on stale state. */
#include <errno.h>

#include "base/log.h"
#include "client/alloc/alloc_holder.h"
#include "client/csi/manager.h"
#include "client/env/listeners.h"
#include "client/env/oneshot.h"
#include "client/node/client_cores.h"
#include "client/node/client_devices.h"
#include "client/node/client_restore.h"
#include "client/node/client_servers.h"
#include "client/node/client_silence.h"
#include "client/node/client_update.h"
#include "client/session/exec_session.h"
#include "client/volume/volume_manager.h"

struct client_restore {
    bool records_loaded, listing;
    struct {
        size_t pending;
        bool were_reaped;
    } remains; /* The failed units that the agent has found in stopped slices. */
};

bool client_restore_new(struct client *c)
{
    return (c->restore = arena_new_of(c->arena, struct client_restore));
}

static void on_record(void *user, struct arena *arena, struct alloc_record *rec)
{
    struct client *c = user;
    struct alloc_runner *ar = NULL;
    int r = alloc_runner_from_record(&c->allocs, rec, &ar);
    if (r < 0)
        log_error("client", "cannot restore allocation %s: %s", UUID_Z(&rec->alloc->id),
                  strerror(-r));
    for (size_t i = 0; ar && i < rec->dropped_services.n; i++)
        registry_provider(c->registry)
            ->drop(registry_provider(c->registry), ar, rec->dropped_services.items[i]);
    arena_free(arena);
}

static const struct unit_item *find_item(const struct unit_item *items, size_t n, const char *name)
{
    for (size_t i = 0; i < n && *name; i++)
        if (streq(items[i].name, name))
            return &items[i];
    return NULL;
}

/* Finds the unit of the current attempt. The name is not enough, because another unit may have it
 * by now. */
static const struct unit_item *find_unit(const struct task_runner *tr,
                                         const struct unit_item *items, size_t n)
{
    const struct unit_item *it = find_item(items, n, task_runner_unit(tr).z);
    bool ours = it && uuid_eq(&it->state.node_id, &tr->ctx->env->node_id) &&
                (!tr->has_invocation || memcmp(it->state.invocation_id, tr->invocation_id,
                                               sizeof(tr->invocation_id)) == 0);
    return ours ? it : NULL;
}

static void log_cleanup_cb(void *user unused_arg, int r, const struct err *err)
{
    if (r < 0)
        log_warn("client", "clean-up of a unit: %s", err->text);
}

static bool is_attempt_of(const struct alloc_runner *ar, const char *unit)
{
    for (size_t i = 0; ar && i < ar->ctx.n_tasks; i++)
        if (streq(task_runner_unit(&ar->ctx.tasks[i]).z, unit))
            return true;
    return false;
}

/* Handles a unit of this node that no record explains. Ended attempts are reaped. A running task is
 * logged and left alone, except with -dev, where nothing of an earlier run may remain. */
static void handle_stray_unit(struct client *c, const struct unit_item *it)
{
    const struct alloc_runner *ar = client_find(c, &it->parts.alloc);
    if (it->parts.kind == UNIT_NAME_SERVICE) {
        if (!uuid_eq(&it->state.node_id, &c->env.node_id) || is_attempt_of(ar, it->name) ||
            units_is_watched(c->env.units, it->name)) /* This agent's own volume operation. */
            return;
        if (ar && it->state.main_pid != 0 && has_prefix(it->parts.task, HOLDER_UNIT))
            return; /* It is stopped with the slice. */
        if ((ar && it->state.main_pid == 0) || has_prefix(it->parts.task, HOLDER_UNIT) ||
            has_prefix(it->parts.task, ONESHOT_ARTIFACT) ||
            has_prefix(it->parts.task, ONESHOT_IMAGE) ||
            has_prefix(it->parts.task, ONESHOT_VOLUME) ||
            has_prefix(it->parts.task, ONESHOT_SECRET) ||
            has_prefix(it->parts.task, ONESHOT_USER) ||
            has_prefix(it->parts.task, ONESHOT_RESIZE) ||
            has_prefix(it->parts.task, ONESHOT_DEVICES) ||
            has_prefix(it->parts.task, EXEC_UNIT_PREFIX))
            (void)units_reap(c->env.units, it->name, log_cleanup_cb, c);
        else if (c->env.config.dev)
            (void)units_stop(c->env.units, it->name, log_cleanup_cb, c);
        else
            log_error("client",
                      "unit %s belongs to this node, but no record explains it; left "
                      "running, stop it with systemctl",
                      it->name);
    } else if (c->env.config.dev && !ar && has_suffix(it->description, UUID_Z(&c->env.node_id))) {
        (void)units_stop(c->env.units, it->name, log_cleanup_cb, c);
    }
}

/* Warns of running tasks with another node's ID. They may be another agent's, but if this agent has
 * lost its data directory, nobody else would report them. */
static void report_foreign_tasks(const struct client *c, const struct unit_item *items, size_t n)
{
    const struct unit_item *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        const struct unit_item *it = &items[i];
        if (it->parts.kind != UNIT_NAME_SERVICE || !it->state.main_pid ||
            uuid_is_zero(&it->state.node_id) || uuid_eq(&it->state.node_id, &c->env.node_id))
            continue;
        first = first ? first : it;
        count++;
    }
    if (count)
        log_warn("client",
                 "%zu tasks on this host are of another node, as of %s: left running. If that was "
                 "this agent before its data_dir was emptied, stop them with systemctl, like %s",
                 count, UUID_Z(&first->state.node_id), first->name);
}

/* A slice stays until it is stopped, whatever its tasks do, so a missing slice means a reboot. */
static bool has_slice(const struct alloc_runner *ar, const struct unit_item *items, size_t n)
{
    struct unit_name slice = unit_name_slice(&ar->ctx.id);
    const struct unit_item *it = find_item(items, n, slice.z);
    return it && !streq(it->state.active, "inactive"); /* A failed task keeps it in the list. */
}

static bool has_attempt(const struct task_runner *tr)
{
    return tr->fsm.state != TFS_WAIT && tr->fsm.state != TFS_DEAD;
}

/* The last agent ended while it was setting the allocation up again after a reboot. No unit can
 * have started since, because a start is recorded first. */
static bool was_returning(const struct alloc_runner *ar)
{
    for (size_t i = 0; ar->setup == SETUP_BEGUN && i < ar->ctx.n_tasks; i++)
        if (has_attempt(&ar->ctx.tasks[i]))
            return true;
    return false;
}

/* The files of a task that has ended cannot be made again. The others then fail without their
 * directories, and a new allocation begins with all tasks. */
static bool must_be_rebuilt(struct alloc_runner *ar, const struct unit_item *items, size_t n)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state == TFS_DEAD || find_unit(&ar->ctx.tasks[i], items, n))
            return false;
    return alloc_runner_has_begun(ar) && !alloc_dir_exists(&ar->ctx.dir);
}

static void resume_allocation(struct alloc_runner *ar, const struct unit_item *items, size_t n)
{
    const bool is_rebuilt = must_be_rebuilt(ar, items, n);
    bool begun = false, lost = !has_slice(ar, items, n) || was_returning(ar) || is_rebuilt;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        if (is_rebuilt)
            hooks_repeat_all(&ar->ctx.tasks[i].hooks);
        ar->ctx.tasks[i].lost =
            lost || (ar->origin == ORIGIN_REBOOT && ar->ctx.tasks[i].fsm.state == TFS_DEAD);
        if (lost)
            task_runner_secrets_lost(&ar->ctx.tasks[i]);
        if (lost && ar->ctx.tasks[i].fsm.state != TFS_DEAD)
            ar->phase = PHASE_HELD;
        begun |= has_attempt(&ar->ctx.tasks[i]);
    }
    if (lost)
        ar->origin = ORIGIN_REBOOT;
    if (begun && !lost)
        ar->setup = SETUP_DONE;
    alloc_holder_adopt(ar, items, n);
    for (size_t i = 0; i < ar->ctx.n_tasks && ar->phase != PHASE_HELD; i++)
        task_runner_resume_completed(&ar->ctx.tasks[i]);
    for (size_t i = 0; i < ar->ctx.n_tasks && ar->phase != PHASE_HELD; i++)
        task_runner_resume(&ar->ctx.tasks[i], find_unit(&ar->ctx.tasks[i], items, n));
    client_schedule(client_of(ar), ar);
    client_update_alloc(ar);
}

void client_resume_held(struct client *c)
{
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (ar->phase == PHASE_HELD)
            ar->phase = PHASE_RETURNING;
        else if (!alloc_runner_awaits_servers_until(ar))
            continue;
        client_schedule(c, ar);
    }
}

static void on_units(void *user, int r, const struct unit_item *items, size_t n,
                     const struct err *err);

static void on_remains_reaped(void *user, int r, const struct err *err)
{
    struct client *c = user;
    log_cleanup_cb(c, r, err);
    if (--c->restore->remains.pending == 0)
        c->restore->listing = units_list(c->env.units, on_units, c) == 0;
}

/* A stopped slice cannot be created again while a failed unit refers to it. Returns whether such
 * units are being removed, after which the units are listed again. */
static bool reap_remains(struct client *c, const struct unit_item *items, size_t n)
{
    for (size_t i = 0; !c->restore->remains.were_reaped && i < n; i++) {
        const struct alloc_runner *ar = client_find(c, &items[i].parts.alloc);
        if (ar && streq(items[i].state.active, "failed") &&
            uuid_eq(&items[i].state.node_id, &c->env.node_id) && !has_slice(ar, items, n))
            c->restore->remains.pending +=
                units_reap(c->env.units, items[i].name, on_remains_reaped, c) == 0;
    }
    c->restore->remains.were_reaped = true;
    return c->restore->remains.pending;
}

static void on_units(void *user, int r, const struct unit_item *items, size_t n,
                     const struct err *err)
{
    struct client *c = user;
    if (r < 0) { /* This is retried when the system bus is back. */
        log_warn("client", "cannot list units: %s", err->text);
        c->restore->listing = false;
        return;
    }
    if (reap_remains(c, items, n))
        return;
    for (size_t i = 0; i < n; i++)
        handle_stray_unit(c, &items[i]);
    report_foreign_tasks(c, items, n);
    listeners_restore(&c->env, items, n);
    client_silence_start(c);
    list_for_each_safe (it, &c->allocs.all)
        resume_allocation(list_item(it, struct alloc_runner, node), items, n);
    client_recheck_limits(c);
    c->facts.restored = c->allocs.units_known = true;
    c->env.servers_in_doubt = !list_empty(&c->allocs.all);
    client_schedule(c, NULL);
    client_servers_start(c);
    csi_manager_start(c->env.csi);
}

int client_restore(struct client *c, struct err *err)
{
    if (!c->restore->records_loaded) {
        int r = records_load(c->facts.record_dir, on_record, c, err);
        if (r < 0)
            return r;
        c->restore->records_loaded = true;
    }
    /* The first heartbeat waits for the volumes, drivers and devices, so those waits overlap. */
    if (c->facts.restored || c->restore->listing || !units_is_up(c->env.units) ||
        !volume_manager_start(c->env.volumes) || !c->facts.drivers_known ||
        !client_devices_are_ready(c))
        return 0;
    c->restore->listing = units_list(c->env.units, on_units, c) == 0;
    return 0;
}
