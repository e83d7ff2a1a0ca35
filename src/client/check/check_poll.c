// SPDX-License-Identifier: Apache-2.0
/* Reads the status of the checks that Consul runs, for deployments and restarts. */
#include "client/check/checks_impl.h"

/* Consul gives a check no output before it has run it. */
static bool read_result(const struct check *c, struct check_finding *ret)
{
    cleanup_buf struct buf id = {0};
    const struct consul_keeper *k = c->of->all->consul;
    const struct val listed = consul_find_check(k, check_consul_id(c, &id));
    ret->status = check_status_of(str_of(val_text_at(listed, "Status")));
    ret->text = val_text_at(listed, "Output");
    if (listed.type != VAL_MAP && consul_has_service(k, c->instance->id))
        consul_compare_soon(c->of->all->consul);
    return consul_has_service(k, c->instance->id) && ret->status != CHECK_PENDING && *ret->text &&
           now_mono() >= c->distrust_until;
}

static void take_poll(struct check *c)
{
    const nsec_t now = now_mono();
    struct check_finding f = {0};
    const bool has_result = read_result(c, &f);
    if (has_result && check_poll_is_late(c))
        allocs_soon(c->of->ar->allocs, c->of->ar);
    list_del(&c->asking_node);
    if (f.status == CHECK_CRITICAL)
        c->of->ar->home.unlisted_at = now;
    if (has_result && c->due <= now) {
        check_found(c, &f);
        return;
    }
    if (has_result)
        check_take_result(c, &f);
    else
        c->lets_since = 0;
    if (c->due <= now)
        c->due = check_next_due(c->due, c->check->interval, now);
    check_wait(c, now);
}

void checks_consul_polled(struct checks *cs)
{
    while (!list_empty(&cs->asking))
        take_poll(list_item(cs->asking.next, struct check, asking_node));
}
