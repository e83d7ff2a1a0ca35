// SPDX-License-Identifier: Apache-2.0
/* Applies the ACL bootstrap and one-time tokens. fsm_object.c stores the other ACL objects. */
#include "server/apply/fsm_parts.h"

static bool check_bootstrap(struct fsm_apply *f)
{
    uint64_t done = state_acl_bootstrap_index(f->snap), reset = f->cmd->access.reset_index;
    if (!f->cmd->access.bootstrap || !done || reset == done)
        return true;
    if (reset)
        fsm_refuse(f, 400, "Invalid bootstrap reset index (specified %llu, reset index: %llu)",
                   (unsigned long long)reset, (unsigned long long)done);
    else
        fsm_refuse(f, 400, "ACL bootstrap already done (reset index: %llu)",
                   (unsigned long long)done);
    return false;
}

void fsm_access(struct fsm_apply *f)
{
    if (check_bootstrap(f))
        fsm_object(f);
    if (!f->result->code && f->cmd->access.bootstrap)
        state_note_bootstrap(f->st);
}

/* If two callers redeem a token at once, the order of the log decides. */
void fsm_one_time_token(struct fsm_apply *f)
{
    const struct one_time_token *o = &f->cmd->one_time.token,
                                *stored = state_get_one_time_token(f->snap, &o->accessor_id);
    const struct acl_token *t = state_get_token(f->snap, &o->accessor_id);
    bool good = t && (!t->expiration_time || t->expiration_time > f->cmd->now);
    if (f->cmd->one_time.used)
        good = good && stored && uuid_eq(&stored->secret_id, &o->secret_id) &&
               stored->expires_at > f->cmd->now;
    if (!good)
        fsm_refuse(f, 403, "Permission denied");
    else if (f->cmd->one_time.used)
        state_delete_one_time_token(f->st, &o->accessor_id);
    else
        state_upsert_one_time_token(f->st, o);
}
