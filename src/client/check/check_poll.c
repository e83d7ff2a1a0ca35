// SPDX-License-Identifier: Apache-2.0
/* Reads the status of the checks that Consul runs, for deployments and restarts. */
#include "client/check/internal.h"

/* Consul gives a check no output before it has run it. */
static bool read_result(const struct check *c, struct check_outcome *ret)
{
    cleanup_buf struct buf id = {0};
    const struct consul_sync *k = c->parent->all->consul;
    const struct val listed = consul_find_check(k, check_consul_id(c, &id));
    ret->status = check_status_of(str_of(val_text_at(listed, "Status")));
    ret->text = val_text_at(listed, "Output");
    if (listed.type != VAL_MAP && consul_has_service(k, c->instance->id))
        consul_compare_soon(c->parent->all->consul);
    return consul_has_service(k, c->instance->id) && ret->status != CHECK_PENDING && *ret->text &&
           now_mono() >= c->distrust_until;
}

static void apply_poll_result(struct check *c)
{
    const nsec_t now = now_mono();
    struct check_outcome f = {0};
    const bool has_result = read_result(c, &f);
    if (has_result && check_poll_is_late(c))
        allocs_schedule(c->parent->ar->allocs, c->parent->ar);
    list_del(&c->poll_node);
    if (f.status == CHECK_CRITICAL)
        c->parent->ar->ctx.unlisted_at = now;
    if (has_result && c->due <= now) {
        check_run_done(c, &f);
        return;
    }
    if (has_result)
        check_apply_outcome(c, &f);
    else
        c->passing_since = 0;
    if (c->due <= now)
        c->due = check_next_due(c->due, c->check->interval, now);
    check_schedule(c, now);
}

void checks_consul_polled(struct checks *cs)
{
    while (!list_empty(&cs->polling))
        apply_poll_result(list_item(cs->polling.next, struct check, poll_node));
}
