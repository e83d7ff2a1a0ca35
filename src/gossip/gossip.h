// SPDX-License-Identifier: Apache-2.0
/* Membership on the loop: the pool with its datagrams and connections, both on one port. Loop's
 * thread only. */
#pragma once
#include "gossip/pool.h"
#include "net/net.h"

struct gossip;

/* "10.0.0.1:4648", "[::1]:4648" */
enum { GOSSIP_ADDR_TEXT = 64 };
void gossip_ip_text(const struct gossip_addr *a, char ret[GOSSIP_ADDR_TEXT]);
void gossip_addr_text(const struct gossip_addr *a, unsigned port, char ret[GOSSIP_ADDR_TEXT]);

struct gossip_options {
    struct net *net;
    uv_loop_t *loop;
    const char *name;
    const char *bind; /* numeric */
    uint16_t port;
    const char *advertise; /* numeric; where others reach us */
    uint16_t advertise_port;
    struct smap tags;
    const struct pool_timing *timing;
    struct keyring keys; /* none: nothing is encrypted */
    bool (*admit)(void *ctx, const struct gossip_member *m, struct err *err); /* as the pool's */
    void (*member_changed)(void *ctx, const struct gossip_member *m);         /* status or tags */
    void (*keys_changed)(void *ctx, const struct keyring *k); /* by a query, ours or another's */
    void *ctx;
};

int gossip_new(const struct gossip_options *o, struct gossip **ret, struct err *err);
/* Whoever waits hears nothing more. Run the loop until its handles are closed. Accepts NULL;
 * returns NULL. */
struct gossip *gossip_free(struct gossip *g);

const struct pool *gossip_pool(const struct gossip *g);
const struct keyring *gossip_keyring(const struct gossip *g);

/* To "host:port". It is asked first who its members are; they hear of us only if all of them may be
 * ours. why NULL: joined. -ENOMEM: no callback follows. */
typedef void (*gossip_joined_cb)(void *ctx, const struct err *why);
int gossip_join(struct gossip *g, const char *address, gossip_joined_cb cb, void *ctx);
/* Tells the others that we go on purpose; done after ten seconds at most. */
void gossip_leave(struct gossip *g, void (*left)(void *ctx), void *ctx);
/* -ENOENT */
int gossip_force_leave(struct gossip *g, const char *name, bool prune);

/* What all members answered about their keys. */
struct gossip_keys {
    struct smap messages;      /* by member: what went wrong there */
    struct imap keys, primary; /* base64: how many have it, and seal with it */
    size_t members, answers, errors;
};
typedef void (*gossip_keys_cb)(void *ctx, const struct gossip_keys *k);
/* "install-key", "use-key", "remove-key" or "list-keys". -EBUSY: another one is under way; -ENOMEM.
 */
int gossip_ask_keys(struct gossip *g, const char *query, struct str key, gossip_keys_cb cb,
                    void *ctx);
