// SPDX-License-Identifier: Apache-2.0
/* Explains the record of a move in words. The API and the diagnosis both use this, so the commands
 * and the web UI give the same reason. The functions are pure. */
#pragma once
#include "model/move.h"
#include "model/volume.h"

#define MOVE_COPY_FAILED "its data could not go to node %s: %s"
#define MOVE_TAKES_NAMESAKE                                                                        \
    "it uses another volume of the same name there, and its data stay behind"

/* Returns a clause that says what a planned move waits for, or why a move has turned back. Returns
 * NULL if there is nothing to say. Unless `may_read` is set, the clause names no job or volume. */
const char *move_explain(const struct move *m, bool may_read);
/* Returns why a planned move of a rebalancing cannot begin, or NULL if memory is short. */
const char *move_explain_cancellation(struct arena *a, const struct move *m);
/* Says that `count` instances of that one's group exceed its limit, or returns NULL if memory
 * is short. */
const char *move_explain_excess(struct arena *a, const struct move_instance *i, int64_t count,
                                int64_t limit);
/* These say that no node takes a group with its volumes, and that a drain ignores a system job
 * which uses them. They return NULL if memory is short. */
const char *move_explain_no_room(struct arena *a, const struct job *j, const struct task_group *g);
const char *move_explain_ignored_job(struct arena *a, const char *job_id);
/* Says why a move that has no other reason starts its services on the source again. */
const char *move_explain_restart(const struct move *m);
/* Says why a planned move is no longer wanted. Its source and the known cause may be NULL. */
const char *move_explain_withdrawal(const struct move *m, const struct node *source,
                                    const char *known);
/* Says why the replacement `x` on that node has to return. It is NULL if memory is short. */
const char *move_explain_stranding(struct arena *a, enum stranding cause, const char *node,
                                   const struct allocation *x);
/* Appends to a replacement's failure why the return `back` cannot begin. It is NULL if memory is
 * short. */
const char *move_explain_no_return(struct arena *a, const char *failure, const struct move *back);

/* These become the details of the event that ends a drain. */
struct drain_leftover_list {
    struct smap details;
    size_t n; /* It counts the volumes that stay, of which only the first ones are named. */
};
/* Records why a volume stays on the node, and whether that is a failure of the drain. The second
 * function does so for an old copy of a volume whose node, which may be NULL, is `own`. They
 * return 0 or -ENOMEM. */
int drain_note_left_volume(struct arena *a, const struct node *n, const struct volume *v,
                           const char *why, bool has_failed, struct drain_leftover_list *list);
/* Notes a dynamic volume that the node offers, unless it is recorded there. Its record `v` and the
 * node `own` in that record may be NULL. */
int drain_note_other_copy(struct arena *a, const struct node *n, const struct host_volume *offer,
                          const struct volume *v, const struct node *own,
                          struct drain_leftover_list *list);
