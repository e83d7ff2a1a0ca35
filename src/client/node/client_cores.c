// SPDX-License-Identifier: Apache-2.0
/* Keeps allocations off the processors that tasks of others have reserved (cores.h), and their
 * slices' limits up to date. */
#include "base/log.h"
#include "client/node/client_cores.h"
#include "client/env/proc_read.h"
#include "client/node/client_shares.h"
#include "drivers/cores.h"

struct client_cores {
    struct cpuset reserved; /* The cores reserved by all allocations that may still run. */
    struct list unconfined; /* The allocations whose slice limits may be out of date. */
    /* The number of limit changes in progress. */
    unsigned confining;
};

bool client_cores_new(struct client *c)
{
    struct client_cores *self = c->cores = arena_new_of(c->arena, struct client_cores);
    if (self)
        list_init(&self->unconfined);
    return self;
}

#define CONFINE_MAX 32 /* slices looked at in one turn, and changes under way */

static const struct node_cpu *processors(const struct client *c)
{
    const struct node_cpu *all = c->env.node->resources ? c->env.node->resources->cpu : NULL;
    return all && all->reservable_cores.n ? all : NULL;
}

/* What its slice may use now, in ar->cores. False: as before. */
static bool cores_change(struct alloc_runner *ar)
{
    const struct node_cpu *all = processors(client_of(ar));
    struct cpuset set;
    if (!all)
        return false;
    cores_of_slice(all, &client_of(ar)->cores->reserved, ar->ctx.alloc->resources, &set);
    if (!ar->cores && cpuset_count(&set) == (size_t)all->total_cores)
        return false; /* never limited, and need not be */
    cleanup_buf struct buf text = {0};
    cpuset_print(&set, &text);
    if (text.failed || streq(text.p, ar->cores))
        return false;
    free(ar->cores);
    ar->cores = buf_steal(&text);
    return true;
}

static void look_at_slice(struct alloc_runner *ar)
{
    struct unit_name slice = unit_name_slice(&ar->ctx.id);
    cleanup_buf struct buf path = {0}, text = {0};
    buf_printf(&path, "%s/", units_cgroup_root());
    unit_cgroup_path(&path, slice.z, NULL);
    buf_addz(&path, "/cpuset.cpus");
    if (!path.failed)
        proc_read(path.p, PROC_FILE_MAX, &text);
    while (text.n > 0 && text.p[text.n - 1] == '\n')
        text.p[--text.n] = 0;
    free(ar->cores);
    ar->cores = text.n > 0 ? buf_steal(&text) : NULL;
    ar->cores_unknown = false;
}

/* ---- one after the other: there may be thousands, and others want systemd, too ---- */

static void queue(struct alloc_runner *ar)
{
    if (list_empty(&ar->cores_node))
        list_add_tail(&client_of(ar)->cores->unconfined, &ar->cores_node);
    client_schedule(client_of(ar), NULL);
}

static void on_limits(void *user, int r, const struct err *err)
{
    struct alloc_runner *ar = user;
    client_of(ar)->cores->confining--;
    ar->confining--;
    ar->cores_unknown |= r < 0;
    /* After -ECONNRESET the bus comes back, and all slices are looked at again. */
    if (r < 0 && r != -ECONNRESET && r != -ENOENT)
        log_warn("client", "limits of an allocation: %s", err->text);
    client_schedule(client_of(ar), NULL);
}

static void confine(struct alloc_runner *ar)
{
    struct unit_name slice = unit_name_slice(&ar->ctx.id);
    struct unit_limits l = {0};
    if (alloc_runner_awaits_setup(ar) || alloc_runner_is_gone(ar))
        return; /* a slice is made with its limits */
    if (ar->cores_unknown)
        look_at_slice(ar);
    client_share_of(ar, &l);
    bool changed = cores_change(ar);
    /* After a resize, the cgroup does not show a change for an earlier size that is under way. */
    if (!changed && !ar->share.is_resized && client_slice_has_limits(slice.z, &l))
        return;
    l.allowed_cpus = changed ? ar->cores : NULL;
    int r = units_set_limits(client_of(ar)->env.units, slice.z, NULL, &l, true, on_limits, ar);
    ar->cores_unknown = r < 0;
    ar->confining += r == 0;
    client_of(ar)->cores->confining += r == 0;
}

void client_confine_some(struct client *c)
{
    for (unsigned i = 0; i < CONFINE_MAX && c->cores->confining < CONFINE_MAX; i++) {
        if (list_empty(&c->cores->unconfined))
            return;
        struct alloc_runner *ar =
            list_item(c->cores->unconfined.next, struct alloc_runner, cores_node);
        list_del(&ar->cores_node);
        confine(ar);
    }
    if (c->cores->confining < CONFINE_MAX && !list_empty(&c->cores->unconfined))
        client_schedule(c, NULL);
}

void client_confine_all(struct client *c)
{
    list_for_each (it, &c->allocs.all)
        queue(list_item(it, struct alloc_runner, node));
}

void client_forget_cores(struct alloc_runner *ar)
{
    list_del(&ar->cores_node);
    client_of(ar)->cores->confining -= ar->confining;
    free(ar->cores);
}

/* ---- who comes and goes ---- */

static void count_reserved(struct client *c)
{
    c->cores->reserved = (struct cpuset){0};
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (!alloc_runner_is_gone(ar))
            cores_reserved(ar->ctx.alloc->resources, &c->cores->reserved);
    }
}

void client_slice_limits(struct alloc_runner *ar, struct unit_limits *ret)
{
    struct cpuset own = {0};
    if (cores_reserved(ar->ctx.alloc->resources, &own))
        count_reserved(client_of(ar));
    cores_change(ar);
    client_update_shares(client_of(ar));
    client_share_of(ar, ret);
    ret->allowed_cpus = ar->cores;
}

void client_share_cores(struct alloc_runner *ar)
{
    struct cpuset own = {0};
    queue(ar);
    client_update_shares(client_of(ar));
    if (!cores_reserved(ar->ctx.alloc->resources, &own))
        return;
    count_reserved(client_of(ar));
    client_confine_all(client_of(ar));
}

void client_recheck_limits(struct client *c)
{
    count_reserved(c);
    client_forget_memory_low(c);
    client_update_shares(c);
    list_for_each (it, &c->allocs.all)
        list_item(it, struct alloc_runner, node)->cores_unknown = true;
    client_confine_all(c);
}
