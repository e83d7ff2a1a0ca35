// SPDX-License-Identifier: Apache-2.0
#include "server/access/node_claims.h"

#include <errno.h>
#include <jansson.h>

#include "base/json_lookup.h"
#include "model/job.h"
#include "server/keys/sha256.h"

/* Takes ownership of `what`. */
static json_t *add_standard_claims(json_t *what, const char *subject, nsec_t now, nsec_t ttl)
{
    struct uuid id;
    uuid_random(&id);
    json_t *all =
        json_pack("{s:s, s:s, s:I, s:I, s:I, s:s}", "aud", IDENTITY_AUDIENCE, "sub", subject, "iat",
                  (json_int_t)(now / NSEC_SEC), "nbf", (json_int_t)(now / NSEC_SEC), "exp",
                  (json_int_t)((now + ttl) / NSEC_SEC), "jti", UUID_Z(&id));
    if (what && all && json_object_update(all, what) < 0) {
        json_decref(all);
        all = NULL;
    }
    json_decref(what);
    return all;
}

static struct uuid digest_of_secret(const struct node *n)
{
    uint8_t all[SHA256_SIZE] = {0};
    struct uuid digest;
    (void)sha256_digest(uuid_key(&n->secret_id), all); /* Zeros match no identity. */
    memcpy(digest.b, all, sizeof(digest.b));
    return digest;
}

bool node_claims_identify(const struct node_claims *c, const struct node *n)
{
    const struct uuid digest = digest_of_secret(n);
    return !c->introduces && uuid_eq(&c->node_id, &n->id) &&
           (isempty(c->secret_digest) || streq(c->secret_digest, UUID_Z(&digest)));
}

json_t *node_identity_claims(const struct node *n, const char *region, nsec_t now, nsec_t ttl)
{
    cleanup_buf struct buf sub = {0};
    buf_printf(&sub, "node:%s:%s:%s:default", region, nonull(n->node_pool), UUID_Z(&n->id));
    if (sub.failed)
        return NULL;
    const struct uuid digest = digest_of_secret(n);
    json_t *j =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "nomad_node_id", UUID_Z(&n->id),
                  "nomad_node_name", nonull(n->name), "nomad_node_secret_digest", UUID_Z(&digest),
                  "nomad_node_pool", nonull(n->node_pool), "nomad_node_class",
                  nonull(n->node_class), "nomad_node_datacenter", nonull(n->datacenter));
    return j ? add_standard_claims(j, sub.p, now, ttl) : NULL;
}

json_t *node_introduction_claims(const char *name, const char *pool, const char *region, nsec_t now,
                                 nsec_t ttl)
{
    cleanup_buf struct buf sub = {0};
    buf_printf(&sub, "node-introduction:%s:%s:%s:default", region, pool, name);
    if (sub.failed)
        return NULL;
    json_t *j = json_pack("{s:s, s:s}", "nomad_node_pool", pool, "nomad_node_name", name);
    return j ? add_standard_claims(j, sub.p, now, ttl) : NULL;
}

static const char *string_claim(const json_t *claims, const char *key)
{
    return nonull(json_text_at(claims, key));
}

int node_claims_read(const json_t *claims, struct node_claims *ret, struct err *err)
{
    const char *id = string_claim(claims, "nomad_node_id");
    struct node_claims c = {
        .introduces = has_prefix(string_claim(claims, "sub"), "node-introduction:"),
        .pool = string_claim(claims, "nomad_node_pool"),
        .name = string_claim(claims, "nomad_node_name"),
        .secret_digest = string_claim(claims, "nomad_node_secret_digest"),
        .end = json_integer_value(json_object_get(claims, "exp")) * NSEC_SEC,
    };
    bool identity = has_prefix(string_claim(claims, "sub"), "node:") &&
                    uuid_parse(str_of(id), &c.node_id) == 0 && !uuid_is_zero(&c.node_id);
    bool workload = json_object_get(claims, "nomad_allocation_id");
    if (workload || (!c.introduces && !identity))
        return err_set(err, -EACCES, "the token does not belong to a node");
    *ret = c;
    return 0;
}

bool node_claims_admit(const struct node_claims *c, const struct node *n, struct err *err)
{
    const char *pool = node_pool_of(n);
    if (!c->introduces && !node_claims_identify(c, n)) {
        err_set(err, 0, "the token is the identity of another node");
    } else if (!streq(isempty(c->pool) ? "default" : c->pool, pool)) {
        err_set(err, 0, "the token introduces nodes of the pool \"%s\", this one is of \"%s\"",
                c->pool, pool);
    } else if (*c->name && !streq(c->name, n->name)) {
        err_set(err, 0, "the token introduces the node \"%s\", this one is \"%s\"", c->name,
                n->name);
    } else {
        return true;
    }
    return false;
}
