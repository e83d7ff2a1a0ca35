// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/server/leader.h"

#include "tests/unit/cmocka_all.h"

void leader_open(struct leader *l)
{
    void *f;
    fx_setup(&f);
    l->f = f;
    venv_init(&l->v, 1, NOW, l->f->st, 0);
    l->s = scheduling_new(&l->v.env, l->f->st);
    scheduling_start(l->s);
}

static void set_true(void *ctx)
{
    *(bool *)ctx = true;
}

void leader_close(struct leader *l)
{
    void *f = l->f;
    bool freed = false;
    scheduling_stop(l->s);
    scheduling_free(l->s, set_true, &freed);
    while (venv_step(&l->v))
        ;
    assert_true(freed);
    venv_free(&l->v);
    fx_teardown(&f);
}

int leader_try_apply(struct leader *l, const struct command *c)
{
    l->f->index = l->v.index;
    const int code = fx_apply(l->f, c)->code;
    l->v.index = l->f->index;
    return code;
}

void leader_apply(struct leader *l, const struct command *c)
{
    assert_int_equal(leader_try_apply(l, c), 0);
}
