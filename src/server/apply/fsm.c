// SPDX-License-Identifier: Apache-2.0
#include "server/apply/fsm.h"

#include "server/apply/fsm_csi.h"
#include "server/apply/fsm_wait.h"
#include "state/invariants.h"
#include "base/log.h"

#ifdef __SANITIZE_ADDRESS__
/* The check reads the whole state, which would make the tests of large states too slow. */
static void assert_invariants(struct state *st, uint64_t index)
{
    enum { CHECKED_ALLOCS_MAX = 2000 };
    cleanup_snap struct snap *snap = state_pin(st);
    struct err err;
    if (snap_count(snap, TABLE_ALLOCS) > CHECKED_ALLOCS_MAX ||
        state_check_invariants(snap, &err) == 0)
        return;
    log_error("state", "after entry %llu, %s", (unsigned long long)index, err.text);
    abort();
}
#else
static void assert_invariants(struct state *st unused_arg, uint64_t index unused_arg)
{
}
#endif

void fsm_apply(struct state *st, uint64_t index, const struct command *c, struct fsm_result **ret)
{
    struct fsm_result *r = calloc(1, sizeof(*r));
    struct arena *a = arena_new(0);
    if (!r || !a)
        abort(); /* Skipping the entry would make this server's state diverge. */
    r->index = index;
    struct fsm_apply f = {.st = st, .arena = a, .cmd = c, .result = r};
    f.snap = state_begin(st, index, c->type);
    state_note_entry_version(st, c->version);
    state_note_stamp(st, c->now);
    const struct command_kind *k = command_kind(c->type);
    if (k->apply)
        k->apply(&f);
    fsm_advance_waits(&f);
    fsm_update_job_plugins(&f);
    state_commit(st);
    assert_invariants(st, index);
    arena_free(a);
    *ret = r;
}
