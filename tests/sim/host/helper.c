// SPDX-License-Identifier: Apache-2.0
/* Simulates nomad-helper (helper/message.h) with allocation networks in memory. Requests come from
 * the thread pool, so they take effect even if the agent dies first. */
#include <errno.h>

#include "client/env/network.h"
#include "tests/sim/host/box.h"

static size_t find_network(const struct box *b, const struct uuid *alloc)
{
    size_t i = 0;
    while (i < b->networks.n && !uuid_eq(&b->networks.items[i], alloc))
        i++;
    return i;
}

bool box_has_network(const struct box *b, const struct uuid *alloc)
{
    return find_network(b, alloc) < b->networks.n;
}

static void add_network(struct box *b, const struct uuid *alloc, struct helper_response *x)
{
    if (!box_has_network(b, alloc) && vec_push(&b->networks, *alloc) < 0)
        abort();
    x->interface = "eth0";
    x->address = "172.26.64.2";
}

static void remove_network(struct box *b, const struct uuid *alloc)
{
    size_t i = find_network(b, alloc);
    if (i < b->networks.n)
        vec_swap_del(&b->networks, i);
}

const char *network_files_dir(const struct client_env *env unused_arg, struct arena *a unused_arg,
                              const struct uuid *alloc unused_arg, const char *task unused_arg,
                              bool is_start unused_arg)
{
    return "/run/nomad/etc";
}

int network_files_write(const struct client_env *env unused_arg,
                        const struct network_files *f unused_arg, struct err *err)
{
    return box_should_fail(box_current()) ? err_set(err, -ENOSPC, "no room for files") : 0;
}

void network_files_remove(const struct client_env *env unused_arg,
                          const struct uuid *alloc unused_arg)
{
}

int helper_call_step(struct helper_call *c, struct helper_response **ret, struct err *err)
{
    const struct helper_request *q = c->request;
    struct arena *a = c->a;
    struct box *b = box_current();
    struct helper_response *x = model_new(&helper_response_schema, a);
    const struct helper_network *w = q->networks.n ? q->networks.items[0] : NULL;
    if (box_should_fail(b))
        return err_set(err, -EIO, "the helper fails");
    if (q->verb == HELPER_ADD)
        add_network(b, &w->alloc, x);
    else if (q->verb == HELPER_REMOVE)
        remove_network(b, &w->alloc);
    for (size_t i = 0; q->verb == HELPER_LIST && i < b->networks.n; i++)
        uuids_add(a, &x->allocs, &b->networks.items[i]);
    x->state = 1 + box_random(b, 2);
    *ret = x;
    return 0;
}
