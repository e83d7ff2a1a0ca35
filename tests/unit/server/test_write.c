// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_volume.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/served.h"

static int applied, refused;

static void on_done(struct rpc_call *call)
{
    applied += call->code == 0;
    refused += call->code == 429;
    rpc_call_free(call);
}

/* All calls are proposed before the first is applied. */
static void mark_stable(struct srv *x, const char *job, int times)
{
    applied = refused = 0;
    for (int i = 0; i < times; i++) {
        struct rpc_call *call = rpc_call_new(x->rpc, "Test.Write");
        struct command *c = command_new(call->arena, CMD_JOB_STABLE);
        assert_non_null(rpc_reply(call));
        call->done = on_done;
        c->job_stable.ns = "default";
        c->job_stable.job_id = job;
        server_write(&x->s, call, c, NULL);
    }
    venv_settle(&x->v);
}

static void small_changes_of_a_large_job_cannot_pile_up_in_the_log(void **state)
{
    static const struct rpc_method method = {
        .name = "Test.Write", .args = &volume_args_schema, .reply = &volume_reply_schema};
    struct srv *x = *state = srv_open();
    struct job *large = fx_job(x->f, "large", 1);
    smap_set(x->f->a, &large->meta, "text", arena_printf(x->f->a, "%3000000s", ""));
    fx_add_job(x->f, large, 1);
    fx_add_job(x->f, fx_job(x->f, "small", 1), 2);
    rpc_register(x->rpc, &method, 1, &x->s);
    x->v.index = x->f->index;
    x->v.leading = true;
    x->v.env.command_version = COMMAND_VERSION;
    for (int round = 0; round < 2; round++) {
        mark_stable(x, "large", 100);
        assert_in_range(applied, 19, 22);
        assert_int_equal(refused, 100 - applied);
    }
    mark_stable(x, "small", 100);
    assert_int_equal(applied, 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(small_changes_of_a_large_job_cannot_pile_up_in_the_log,
                                  srv_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
