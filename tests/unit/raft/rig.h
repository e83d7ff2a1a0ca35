// SPDX-License-Identifier: Apache-2.0
/* One server against a cluster that a test plays: it is number 1, `two` leads unless it does. */
#pragma once
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "base/buf.h"
#include "raft/raft.h"

extern const struct uuid me, two, three;

struct rig {
    struct raft *r;
    struct raft_out out; /* of the last step */
    nsec_t now;
};

struct raft_entry *rig_entry(uint64_t index, uint64_t term, const char *text);
struct raft_config rig_servers(size_t n); /* voters 1 .. n */
/* `terms`: the log, one entry per character, '1' = term 1. */
void rig_start(struct rig *g, size_t n, uint64_t term, const char *terms);
/* The same for a server that has stored a commit index. */
void rig_restart(struct rig *g, size_t n, uint64_t term, const char *terms, uint64_t commit);
void rig_end(struct rig *g);
int rig_step(struct rig *g, struct raft_event ev);
void rig_tick(struct rig *g, nsec_t after);
void rig_persisted(struct rig *g, uint64_t seq);
int rig_receive(struct rig *g, struct raft_msg m);
/* An append from `two` with entries of the given terms behind `prev`. */
int rig_append(struct rig *g, uint64_t term, uint64_t prev, uint64_t prev_term, uint64_t commit,
               const char *terms);
/* Among what the last step sent; NULL: none. */
const struct raft_msg *rig_sent(const struct rig *g, enum raft_msg_type type,
                                const struct uuid *to);
/* Leader of its next term; its first entry is not persisted. */
void rig_win(struct rig *g);
int rig_ack(struct rig *g, const struct uuid *from, uint64_t index);
int rig_propose_config(struct rig *g, const struct raft_config *c);
