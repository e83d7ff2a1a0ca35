// SPDX-License-Identifier: Apache-2.0
/* Orphans are the allocations of this node while its servers have lost their state. They keep
 * running until a restored snapshot, new work, an operator or client.orphan_timeout decides. */
#include <stdio.h>

#include "base/log.h"
#include "client/node/client_orphans.h"

struct client_orphans {
    nsec_t since;   /* Monotonic time, or 0 if there are no orphans. */
    uint64_t epoch; /* The epoch of the servers that have lost their state. */
    bool released;  /* An operator has asked to stop them. */
    char warning[320];
    void (*changed)(struct client *c); /* It may be NULL. */
    bool is_reported;                  /* There were orphans at the last call of `changed`. */
};

bool client_orphans_new(struct client *c)
{
    return (c->orphans = arena_new_of(c->arena, struct client_orphans));
}

void client_orphans_subscribe(struct client *c, void (*changed)(struct client *c))
{
    c->orphans->changed = changed;
}

static void report_change(struct client *c, bool has_orphans)
{
    if (c->orphans->is_reported == has_orphans)
        return;
    c->orphans->is_reported = has_orphans;
    if (c->orphans->changed && !c->env.stopping)
        c->orphans->changed(c);
}

static size_t count_unfinished(const struct client *c)
{
    size_t n = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        n += !alloc_runner_is_removed(ar) && !alloc_runner_is_done(ar);
    }
    return n;
}

/* Those that have ended count too: batch work need not run again if a snapshot is restored. */
static bool has_allocs(const struct client *c)
{
    list_for_each (it, &c->allocs.all)
        if (!alloc_runner_is_removed(list_item(it, struct alloc_runner, node)))
            return true;
    return false;
}

static void write_warning(struct client *c, size_t n)
{
    cleanup_buf struct buf timeout = {0};
    if (c->env.config.settings->orphan_timeout) {
        buf_addz(&timeout, ", for at most ");
        duration_format(&timeout, c->env.config.settings->orphan_timeout);
    }
    snprintf(c->orphans->warning, sizeof(c->orphans->warning),
             "the servers have lost their state and do not know the %zu allocation(s) here. They "
             "are kept%s until a snapshot is restored, this node is given other work, or you run "
             "`nomad node stop-orphans %.8s`",
             n, nonull(timeout.p), UUID_Z(&c->env.node_id));
}

/* The indexes of emptied servers grow, so only the first list may show that they went back. */
static bool is_still_blank(const struct client *c, const struct client_allocs_reply *list)
{
    return c->orphans->since && list->allocs.n == 0 && list->epoch &&
           list->epoch == c->orphans->epoch;
}

bool client_keep_orphans(struct client *c, const struct client_allocs_reply *list, bool is_blank)
{
    const nsec_t now = now_mono(), timeout = c->env.config.settings->orphan_timeout;
    /* The servers of -dev never have an earlier state. */
    if ((!is_blank && !is_still_blank(c, list)) || !has_allocs(c) || c->env.config.dev ||
        c->orphans->released)
        return false;
    if (c->orphans->since && timeout && now - c->orphans->since >= timeout) {
        log_warn("client", "no snapshot was restored within client.orphan_timeout");
        return false;
    }
    const size_t n = count_unfinished(c);
    write_warning(c, n);
    if (!c->orphans->since) {
        c->orphans->since = now;
        log_warn("client", "%s", c->orphans->warning);
    }
    c->orphans->epoch = list->epoch;
    c->env.servers_in_doubt = n > 0;
    report_change(c, n > 0);
    return true;
}

nsec_t client_orphans_time_left(const struct client *c)
{
    const nsec_t timeout = c->env.config.settings->orphan_timeout;
    return c->orphans->since && timeout ? c->orphans->since + timeout - now_mono() : INT64_MAX;
}

void client_end_orphans(struct client *c)
{
    if (c->orphans->since)
        log_info("client", "this node follows its servers again");
    c->orphans->since = 0;
    c->orphans->released = c->env.servers_in_doubt = false;
    report_change(c, false);
}

const char *client_orphans_warning(const struct client *c)
{
    return c->orphans->since && count_unfinished(c) ? c->orphans->warning : NULL;
}

size_t client_release_orphans(struct client *c)
{
    if (!c->orphans->since)
        return 0;
    log_warn("client", "an operator has asked to stop the orphaned allocations");
    c->orphans->released = true;
    return count_unfinished(c);
}

bool client_orphans_are_released(const struct client *c)
{
    return c->orphans->released;
}
