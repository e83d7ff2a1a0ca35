// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/server/moving.h"

#include "sched/place/placer.h"
#include "server/controllers/moves/moves.h"

static bool is_relevant(const struct store_change *c, bool busy)
{
    return move_controller.is_relevant(c, busy);
}

static int run_pass(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                    uint64_t seed[2], struct controller_result *ret)
{
    struct ledger *ledger = ledger_new();
    struct placer *placer = placer_new(ledger);
    if (ledger_load(ledger, snap) < 0)
        abort();
    const int r = move_controller.reconcile(placer, a, snap, now, seed, ret);
    placer_free(placer);
    ledger_free(ledger);
    return r;
}

const struct controller_ops unscheduled_move_controller = {is_relevant, run_pass};
