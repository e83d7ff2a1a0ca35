// SPDX-License-Identifier: Apache-2.0
/* Reads the moves of a node or a job (model/move.h), and describes them for `node drain`, `node
 * status` and the monitor of evaluations. The functions make blocking API requests, and their
 * results are allocated from the command's arena. */
#pragma once
#include "cli/internal.h"
#include "model/move.h"

/* --- moves.c --- */

/* Returns as api_get_list(). It fails with Nomad's servers and those of earlier releases. The
 * request is not retried. If instances share a name, a canary's gets the suffix " (canary)". */
int moves_read(struct cli *c, const struct uuid *node_id, struct objs *ret);
/* Returns a text such as `db.main[0], volume "data"`. */
const char *move_subject_text(struct cli *c, const struct move *m);
/* Returns a text such as `copying data to node db2`, which includes the reason if there is one. */
const char *move_step_text(struct cli *c, const struct move *m);
/* Explains an evaluation's placement failures by the moves of its job. Returns a text such as
 * `db.main[0] waits for the copy of its volumes to node db2` for each such instance, or none unless
 * these account for all failures. */
struct strs moves_explain_failures(struct cli *c, const struct evaluation *e, struct omap failures);
/* Prints the section "Moves" of `node status`, unless all moves have ended. */
void moves_print(struct cli *c, const struct uuid *node_id, struct objs moves);

/* The sum of the transfers of one move. */
struct copy_progress {
    const struct move *move;
    int64_t bytes_sent, bytes_total; /* The total is 0 if it is unknown. */
    int64_t bytes_per_second;
    bool is_stalled; /* A transfer has stalled, and no other is running. */
};
/* Returns a copy_progress for each move that is copying data, if its source reports one. */
struct objs moves_read_progress(struct cli *c, struct objs moves);
/* Returns a text such as `1.0 GiB of 4.0 GiB (25%), 100 MiB/s, 31s left`. */
const char *copy_progress_text(struct cli *c, const struct copy_progress *p);

/* --- copy_display.c --- */

/* Shows the progress of copies: on a terminal as bars below the output, and otherwise as occasional
 * lines. A zeroed struct is ready for use. */
struct copy_display {
    size_t rows;       /* The bars take this many rows above the cursor. */
    nsec_t printed_at; /* The last plain lines were printed at this monotonic time. */
};
/* `copies` is the result of moves_read_progress(). */
void copy_display_update(struct cli *c, struct copy_display *d, struct objs copies);
/* Removes the bars. Call this before you print anything else. */
void copy_display_erase(struct copy_display *d);
/* Returns the bar of a copy with its numbers and its subject, in fewer than `columns` columns. */
const char *copy_bar_text(struct cli *c, const struct copy_progress *p, size_t columns);
