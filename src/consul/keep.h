// SPDX-License-Identifier: Apache-2.0
/* Services that Consul's agent is to have: told at once, looked after every half minute, told again
 * if it has lost or changed one, and taken away when nobody wants them any more. Consul may be
 * absent as long as it likes. */
#pragma once
#include "consul/consul.h"

struct consul_keeper;

struct consul_keeper_options {
    struct consul *consul;      /* borrowed; freed before the keeper is */
    const char *prefix;         /* whatever else has such an id goes, see consul_settle() */
    void (*looked)(void *user); /* the agent was asked for its checks; NULL is fine */
    void *user;
};

/* NULL: memory. */
struct consul_keeper *consul_keeper_new(uv_loop_t *loop, const struct consul_keeper_options *o);
/* What is registered stays. Then run the loop. Accepts NULL; returns NULL. */
struct consul_keeper *consul_keeper_free(struct consul_keeper *k);

/* From now on, with this body (consul/service.h). Cheap if nothing is new. Nothing is told before
 * consul_settle(). -ENOMEM. */
int consul_keep(struct consul_keeper *k, const char *id, struct str body);
/* Not any more. */
void consul_drop(struct consul_keeper *k, const char *id);
/* The owner goes: none is to stay. Calls back once none does, and after a second in any case. */
void consul_drop_all(struct consul_keeper *k, void (*gone)(void *user), void *user);
/* All that an earlier agent may have registered was said: what Consul has of it stays untouched,
 * and the rest of it may go. */
void consul_settle(struct consul_keeper *k);

/* Does it answer? False before it did for the first time. */
bool consul_is_there(const struct consul_keeper *k);
/* "passing", ..., when it was last asked; NULL: it knows none of that id. */
const char *consul_check_status(const struct consul_keeper *k, const char *id);
const char *consul_check_output(const struct consul_keeper *k, const char *id);
/* Asks for all checks, unless it did so within the last second; `looked` follows in any case. */
void consul_look(struct consul_keeper *k);
/* What this agent found itself, of a check with a TTL. */
void consul_tell_check(struct consul_keeper *k, const char *id, const char *status,
                       const char *output);
