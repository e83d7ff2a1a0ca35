// SPDX-License-Identifier: Apache-2.0
/* Helpers that the apply functions of several commands share. */
#include <stdio.h>

#include "server/apply/fsm_parts.h"

void fsm_refuse(struct fsm_apply *f, int code, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    err_vset(&f->result->err, code, fmt, ap);
    va_end(ap);
    f->result->code = code;
}

void fsm_put_eval(struct fsm_apply *f, struct evaluation *e)
{
    const struct evaluation *old = state_get_eval(f->snap, &e->id);
    /* Canceled or finished while this was on its way to the log. */
    if (old && eval_terminal(old) && !eval_terminal(e))
        return;
    e->create_time = old ? old->create_time : f->cmd->now;
    e->modify_time = f->cmd->now;
    state_upsert_eval(f->st, e);
}

void fsm_put_evals(struct fsm_apply *f)
{
    OBJS_FOR (struct evaluation, e, f->cmd->evals)
        fsm_put_eval(f, e);
}
