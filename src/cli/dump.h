// SPDX-License-Identifier: Apache-2.0
/* JSON output of the commands that read stored data without an agent. */
#pragma once
#include "cli/internal.h"
#include "filter/filter.h"
#include "raft-io/snapshot.h"
#include "state/state.h"

/* These commands show all that is stored, because their user can read the files anyway. */
enum { DUMP_ALL_FIELDS = JSONF_SECRETS | JSONF_LOCAL };

/* Both move the writer's text to stdout, and return 0 or a negative errno with c->err.
 * dump_finish() also ends the line and flushes stdout. */
int dump_drain(struct cli *c, struct json_writer *w);
int dump_finish(struct cli *c, struct json_writer *w);

void dump_raft_config(struct json_writer *w, const struct raft_config *config);

struct state_dump {
    const struct snap *state;
    const char *filter;                        /* NULL selects all objects. */
    const struct raft_snapshot_info *snapshot; /* It is shown as SnapshotMeta unless it is NULL. */
    size_t snapshot_size;
};
/* Prints an object with one list for each table. Returns 0 or a negative errno with c->err. */
int dump_state(struct cli *c, const struct state_dump *d);
