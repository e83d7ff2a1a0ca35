// SPDX-License-Identifier: Apache-2.0
/* Restores a snapshot in a test of the server. */
#pragma once
#include "server/apply/restore.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"

static inline int append_to_snapshot(void *buf, const void *p, size_t n)
{
    buf_add(buf, p, n);
    return 0;
}

/* Saves the state and restores it in the entry after `index`. Returns the new index. */
static inline uint64_t restore_own_snapshot(struct fx *f, uint64_t index, nsec_t now)
{
    cleanup_buf struct buf b = {0};
    assert_int_equal(state_write(fx_snap(f), append_to_snapshot, &b), 0);
    struct restore_part part = {.last = true, .data = buf_str(&b)};
    const struct command c = {
        .type = CMD_RESTORE, .version = COMMAND_VERSION, .now = now, .restore.part = &part};
    assert_true(restore_apply(&(struct restoring){0}, f->st, index + 1, &c, &(struct fsm_result){0},
                              &index));
    return index;
}
