// SPDX-License-Identifier: Apache-2.0
/* A step of an allocation: tokens of Consul's end with its tasks. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/consul/task_consul.h"
#include "consul/consul.h"

/* One that Consul does not hear of ends when its auth method says so. */
static void on_logged_out(void *user unused_arg, int status unused_arg, struct str body unused_arg)
{
}

static int undo_consul(void *of, struct err *err unused_arg)
{
    struct alloc_runner *ar = of;
    struct consul *consul = ar->home.env->consul;
    struct token_record none = {.name = TOKEN_CONSUL};
    void *items[] = {&none};
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        struct task_runner *tr = &ar->home.tasks[i];
        const struct consul_request r = {
            .method = "POST", .path = "/v1/acl/logout", .token = task_consul_token(tr)};
        if (!r.token)
            continue;
        if (consul)
            (void)consul_begin(consul, &r, on_logged_out, NULL, &(struct consul_call *){NULL});
        if (tokens_take(&tr->tokens, &(struct objs){items, 1}) < 0)
            return -ENOMEM;
    }
    return 0;
}

const struct step step_alloc_consul = {.name = "consul", .each = true, .undo = undo_consul};
