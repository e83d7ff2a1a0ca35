// SPDX-License-Identifier: Apache-2.0
/* Writes JSON to stdout for the commands that read stored data without an agent, such as `operator
 * raft state` and `operator snapshot state`. Output is streamed, because it can be large. */
#pragma once
#include "cli/internal.h"
#include "filter/filter.h"
#include "raft-io/snapshot.h"
#include "state/state.h"

/* JSON writer flags that include secrets, because the user can read the files anyway. */
enum { DUMP_ALL_FIELDS = JSONF_SECRETS | JSONF_LOCAL };

/* These functions write the writer's buffer to stdout and empty it. dump_finish() also ends the
 * line and flushes stdout. They return 0, or a negative errno with c->err set. */
int dump_drain(struct cli *c, struct json_writer *w);
int dump_finish(struct cli *c, struct json_writer *w);

/* Writes the members of a Raft configuration as a JSON object. */
void dump_raft_config(struct json_writer *w, const struct raft_config *config);

struct state_dump {
    const struct snap *state;
    const char *filter;                        /* A filter expression, or NULL for all objects. */
    const struct raft_snapshot_info *snapshot; /* Optional metadata, printed as SnapshotMeta. */
    size_t snapshot_size;
};
/* Prints an object with one list for each table. Returns 0 or a negative errno with c->err. */
int dump_state(struct cli *c, const struct state_dump *d);
