// SPDX-License-Identifier: Apache-2.0
/* The keys that templates of this node wait for: one watch each, however many ask. Loop thread
 * only.
 */
#pragma once
#include "base/list.h"
#include "client/template/members.h"
#include "client/template/source.h"

/* The memory that the watched values of one namespace may take on a node. */
#define TEMPLATE_WATCHED_MIB 256
/* The number of those values. Each costs its source a blocking query or repeated requests. */
#define TEMPLATE_WATCHED_KEYS 10000

struct template_keys;
struct template_key;

/* Embedded in whoever asks. */
struct key_user {
    struct list node;
    struct template_key *of;                                 /* NULL: none */
    const struct template_asker *(*who)(struct key_user *u); /* as it is now */
    uint64_t seen;
    bool secret; /* The key's arguments may hold a secret, and are never shown. */
    void (*news)(struct key_user *u);    /* may end any user */
    void (*trouble)(struct key_user *u); /* The key's trouble has changed. It must end no user. */
};

/* `place` is copied. sources: template_sources, or what a test has. NULL when memory is short. */
struct template_keys *template_keys_new(const struct template_place *place,
                                        const struct template_source *const *sources);
/* Nobody uses any. Accepts NULL, returns NULL. */
struct template_keys *template_keys_free(struct template_keys *all);

/* u->who, u->news, u->trouble and u->secret are set. -EOPNOTSUPP: no source of this node answers
 * such keys. -E2BIG: the namespace has TEMPLATE_WATCHED_KEYS other keys. */
int template_key_use(struct template_keys *all, const char *key, struct key_user *u,
                     struct err *err);
/* Of one that uses none, too. */
void template_key_drop(struct key_user *u);
const char *template_key_name(const struct key_user *u);
/* JSON, until the loop goes on; p NULL: there is none yet. */
struct str template_key_answer(const struct key_user *u);
/* Returns whether the watch has ended because its value exceeded TEMPLATE_WATCHED_MIB. */
bool template_key_is_refused(const struct key_user *u);
struct template_watch *template_key_watch(const struct key_user *u);
/* Returns the members of a list of services. They are valid as long as the answer. */
const member_ids *template_key_members(const struct key_user *u);
/* Returns whether the answer is a credential that expires. */
bool template_key_is_leased(const struct key_user *u);
/* Returns whether that credential has expired or was revoked. One that ends with a replaced token
 * is stale too, unless its successor cannot be had. */
bool template_key_is_stale(const struct key_user *u);
void template_key_tokens_changed(const struct key_user *u);
void template_key_doubt(const struct key_user *u);
/* Why there is none, or none newer; "": all is well. */
const char *template_key_trouble(const struct key_user *u);
/* Both for people: "nomadVar a/b (permission denied)"; for a secret key "nomadVar [redacted]". */
void template_key_show(const struct key_user *u, struct buf *b);
