// SPDX-License-Identifier: Apache-2.0
/* Caches the external values that this node's templates and `secret` blocks read. A key names one
 * value, as a function with its arguments, such as "nomadVar nomad/jobs/api". Each key is watched
 * once by its source (source.h), however many tasks use it.
 *
 * Embed a `struct key_user`, subscribe with template_key_use(), and read the value with
 * template_key_value(). Use it only on the event loop. */
#pragma once
#include "base/list.h"
#include "client/template/members.h"
#include "client/template/source.h"

/* The memory that the watched values of one namespace may take on a node. */
#define TEMPLATE_WATCHED_MIB 256
/* The number of keys that one namespace may watch on a node. Each costs its source a blocking query
 * or repeated requests. */
#define TEMPLATE_WATCHED_KEYS 10000

struct template_keys;
struct template_key;

/* One subscription to a key. */
struct key_user {
    struct list node;
    struct template_key *key; /* NULL while not subscribed. */
    /* Returns the current description of the subscribing task. */
    const struct template_reader *(*reader)(struct key_user *u);
    /* Private: the version of the value that this user was last notified of. */
    uint64_t seen;
    bool secret; /* The key's arguments may hold a secret, and are never shown. */
    void (*changed)(
        struct key_user *u); /* Called when the value has changed. It may drop any user. */
    /* Called when template_key_error() has changed. It must not drop any user. */
    void (*error_changed)(struct key_user *u);
};

/* `context` is copied. `sources` is template_sources, except in tests. Returns NULL if memory is
 * short. */
struct template_keys *template_keys_new(const struct source_context *context,
                                        const struct template_source *const *sources);
/* All users must have been dropped. Accepts NULL and returns NULL. */
struct template_keys *template_keys_free(struct template_keys *all);

/* Subscribes `u` to `key`. Set its callbacks and `secret` first. Returns -EOPNOTSUPP if no source
 * of this node serves the key, or -E2BIG if the namespace already has TEMPLATE_WATCHED_KEYS other
 * keys. */
int template_key_use(struct template_keys *all, const char *key, struct key_user *u,
                     struct err *err);
/* Unsubscribes `u`, if it is subscribed. */
void template_key_drop(struct key_user *u);
const char *template_key_name(const struct key_user *u);
/* Returns the value as JSON, with a NULL pointer if there is none yet. It is valid until control
 * returns to the event loop. */
struct str template_key_value(const struct key_user *u);
/* Returns whether the watch has ended because its value exceeded TEMPLATE_WATCHED_MIB. */
bool template_key_is_refused(const struct key_user *u);
struct template_watch *template_key_watch(const struct key_user *u);
/* Returns the members of a list of services. They are valid as long as the value. */
const member_ids *template_key_members(const struct key_user *u);
/* Returns whether the value is a credential that expires. */
bool template_key_is_leased(const struct key_user *u);
/* Returns whether that credential has expired or was revoked. A credential that ends with a
 * replaced token is stale too, unless fetching its successor fails. */
bool template_key_is_stale(const struct key_user *u);
/* Tells the key's source that one of the task's tokens has been replaced. */
void template_key_tokens_changed(const struct key_user *u);
/* Has the key's source check whether the credential has been revoked. */
void template_key_verify(const struct key_user *u);
/* Returns why the value is missing or may be out of date, or "" if there is no error. */
const char *template_key_error(const struct key_user *u);
/* Appends the key and its error for display, as in "nomadVar a/b (permission denied)". A secret key
 * appears as "nomadVar [redacted]". */
void template_key_show(const struct key_user *u, struct buf *b);
