// SPDX-License-Identifier: Apache-2.0
/* Helpers that the apply functions of several commands share. */
#include <openssl/sha.h>
#include <stdio.h>

#include "base/hash.h"
#include "server/apply/fsm_parts.h"

void fsm_refuse(struct fsm_apply *f, int code, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    err_vset(&f->result->err, code, fmt, ap);
    va_end(ap);
    f->result->code = code;
}

void fsm_mark_stopped(const struct fsm_apply *f, struct allocation *a, enum stop_reason reason)
{
    a->desired_status = ALLOC_STOP;
    a->desired_description = stop_reason_text(reason);
    a->stop_reason = f->cmd->version >= INSTANCE_FORMAT ? (int32_t)reason : STOP_NONE;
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

/* Every server derives the same ID from the entry and the job. A job's ID can be chosen so that the
 * first hash collides, which must not cost another namespace its evaluation. */
static struct uuid derive_eval_id(struct fsm_apply *f, const struct job *j)
{
    const uint64_t index = f->result->index, h = hash_bytes(j->ns, strlen(j->ns) + 1, index);
    uint64_t seed[2] = {hash_bytes(j->id, strlen(j->id), h), index};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    struct uuid id;
    uuid_from_seed(seed, &id);
    const struct evaluation *taken = state_get_eval(f->snap, &id);
    if (!taken || streq(taken->ns, j->ns))
        return id;
    const char *text =
        arena_printf(f->arena, "%llu %s %s", (unsigned long long)index, j->ns, j->id);
    if (!text || !SHA256((const unsigned char *)text, strlen(text), digest))
        abort();
    memcpy(id.b, digest, sizeof(id.b));
    return id;
}

void fsm_add_eval(struct fsm_apply *f, const struct job *j, const char *trigger,
                  const struct node *n)
{
    struct evaluation *e = eval_new(f->arena, j->ns, j->id, j->type, j->priority, trigger);
    if (!e)
        abort();
    e->id = derive_eval_id(f, j);
    if (state_get_eval(f->snap, &e->id))
        return;
    if (n)
        e->node_id = n->id;
    if (n && f->cmd->version >= EVAL_DETAILS_FORMAT)
        e->node_modify_index = n->modify_index;
    fsm_put_eval(f, e);
}
