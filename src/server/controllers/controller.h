// SPDX-License-Identifier: Apache-2.0
/* A duty of the leader that is a function of the state alone: whenever something it cares about has
 * changed, or a time has come, it looks at a snapshot on a worker and proposes what follows. While
 * that is on its way it does not look again, so nothing is proposed twice. */
#pragma once
#include "server/controllers/env.h"

struct duty;

struct duty_result {
    struct objs commands; /* command; `now` is filled in */
    nsec_t next;          /* wall clock: look again then; 0: only after a change */
    bool busy;            /* something is under way: told to `cares` */
};

struct duty_rules {
    /* Loop thread. */
    bool (*cares)(const struct store_change *c, bool busy);
    /* Any thread; reads its arguments only. seed: for ids. ctx: duty_new()'s. -ENOMEM. */
    int (*decide)(void *ctx, struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                  struct duty_result *ret);
    /* It sees every change while this server leads, on the loop thread. It may be NULL. */
    void (*observe)(const struct store_change *c);
    bool may_block; /* `decide` may wait for a program, so it runs outside the thread pool. */
};

/* For a command of theirs: the job is looked at again. NULL: memory is short. */
struct evaluation *duty_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                             const char *trigger);

struct duty *duty_new(struct server_env *env, struct state *st, const struct duty_rules *rules,
                      void *ctx);
/* Proposes a command in the duty's place, and returns as server_env.propose does. */
typedef int duty_proposer(void *ctx, const struct command *c, env_proposed_cb cb, void *cb_ctx);
/* Commands of this type go to `proposer`, which gets duty_new()'s ctx. */
void duty_delegate(struct duty *d, enum command_type type, duty_proposer *proposer);
void duty_start(struct duty *d);
void duty_stop(struct duty *d);
/* Stopped before. Calls back once nothing of it is in flight. */
void duty_free(struct duty *d, void (*freed_cb)(void *ctx), void *ctx);
