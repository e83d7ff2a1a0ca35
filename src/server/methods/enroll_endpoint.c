// SPDX-License-Identifier: Apache-2.0
/* Implements the Setup.* methods with which machines obtain certificates. They need no ACL token: a
 * new machine presents a join token, and an enrolled client its certificate and a signature of its
 * key. The static functions return 0, or an HTTP status with a message. */
#include <errno.h>

#include "base/address.h"
#include "server/cluster.h"
#include "server/keys/signing.h"
#include "server/methods/setup_endpoint.h"
#include "server/regions/regions.h"

#define NEW_TOKEN_HINT "create a new one with `nomad setup token` on a server"
#define PEER_ALIVE_FOR (10 * NSEC_SEC)
enum { MACHINE_NAME_MAX = 200 };

struct enrollment {
    struct server *s;
    struct rpc_call *call;
    const struct snap *snap;
    struct command *command;
    nsec_t now;
    struct err err;
};

/* Returns "" if gossip is not encrypted, and NULL if out of memory. */
static const char *primary_gossip_key(struct server *s, struct arena *a)
{
    const struct gossip *gossip = regions_gossip(s);
    cleanup_buf struct buf key = {0};
    if (gossip && gossip_keyring(gossip)->n)
        gossip_key_text(&gossip_keyring(gossip)->keys[0], &key);
    return key.failed ? NULL : arena_strdup(a, nonull(key.p));
}

/* Returns 0 or -ENOMEM. */
static int describe_membership(struct server *s, struct rpc_call *call, const struct cluster_ca *ca)
{
    struct setup_info_reply *reply = call->reply;
    const struct raft_config *members = raft_host_configuration(s->raft);
    const struct uuid id = raft_host_id(s->raft);
    const struct raft_server *self = raft_config_find(members, &id);
    int r = 0;
    reply->voter = self && self->voter && streq(self->address, s->o->rpc_addr) &&
                   keyring_get_kek(s->keys, &ca->kek_id, NULL);
    reply->gossip_key_id = secret_digest_id(primary_gossip_key(s, call->arena));
    for (size_t i = 0; r == 0 && i < members->n; i++)
        r = uuids_add(call->arena, &reply->server_ids, &members->servers[i].id);
    return r;
}

static void handle_info(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct setup_id_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct cluster_ca *ca = state_cluster_ca(snap);
    const struct client_certificate *client = state_get_client_certificate(snap, &args->id);
    struct setup_info_reply *reply = rpc_reply(call);
    if (!ca) {
        rpc_fail(call, 404, "%s",
                 s->o->renews_certificate ? "this server has not received the cluster's state"
                                          : AUTHORITY_MISSING);
        return;
    }
    if (!reply || !(reply->ca = arena_strdup(call->arena, ca->certificate)) ||
        server_addresses(s, call->arena, &reply->servers) < 0 ||
        (s->raft && describe_membership(s, call, ca) < 0)) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->region = s->o->region;
    reply->http_addr = s->o->http_addr;
    reply->rpc_addr = s->o->rpc_addr;
    reply->certificate_ttl = ca->certificate_ttl;
    reply->time = s->env->now(s->env);
    reply->revoked = client && client->revoked;
    rpc_finish(call);
}

static int sign_certificate(struct enrollment *e, struct authority_request request)
{
    struct setup_join_reply *reply = e->call->reply;
    request.region = e->s->o->region;
    request.now = e->now;
    const int r =
        authority_sign(e->s->keys, e->snap, e->call->arena, &request, &reply->certificate, &e->err);
    return r == -EINVAL ? 400 : r < 0 ? 503 : 0;
}

static int check_name(struct enrollment *e, const char *name)
{
    if (isempty(name) || strlen(name) > MACHINE_NAME_MAX)
        return err_set(&e->err, 400, "the machine's name must have 1 to %d bytes",
                       MACHINE_NAME_MAX);
    return 0;
}

/* A client keeps its first name, so that it cannot hide from a revocation. It has no record if all
 * servers were recovered from a snapshot that is older than its first certificate. */
static int certify_client(struct enrollment *e, const struct uuid *key_id, const char *csr,
                          const char *name, const char *address)
{
    const struct client_certificate *old = state_get_client_certificate(e->snap, key_id);
    const struct client_certificate record = {
        .key_id = *key_id,
        .name = old ? old->name : name,
        .address = old                      ? old->address
                   : address_is_ip(address) ? address
                                            : NULL,
        .expires_at =
            MAX(old ? old->expires_at : 0, e->now + state_cluster_ca(e->snap)->certificate_ttl),
    };
    if (old && old->revoked)
        return err_set(&e->err, 403, "this machine's certificate has been revoked");
    if (!(e->command->enrollment.issued = arena_memdup(e->call->arena, &record, sizeof(record))))
        return err_set(&e->err, 503, "out of memory");
    return check_name(e, record.name)
               ?: sign_certificate(e, (struct authority_request){.csr = csr});
}

/* --- joining --- */

/* The accessor ID is the key's ID, so a repeated request receives the same token. */
static const char *issue_root_token(struct enrollment *e, const struct uuid *key_id,
                                    const char *name)
{
    struct arena *a = e->call->arena;
    const struct acl_token *old = state_get_token(e->snap, key_id);
    if (old)
        return arena_strdup(a, UUID_Z(&old->secret_id));
    struct acl_token *t = e->command->enrollment.root_token = model_new(&acl_token_schema, a);
    if (!t || !(t->name = arena_printf(a, ROOT_TOKEN_PREFIX "%s", name)))
        return NULL;
    t->accessor_id = *key_id;
    env_uuid(e->s->env, &t->secret_id);
    t->type = "management";
    t->create_time = e->command->now;
    return arena_strdup(a, UUID_Z(&t->secret_id));
}

/* Gossip identifies servers by name, and machines from one image often have the same. Returns the
 * address of a live server that has the name and is not the joining machine itself, or NULL. */
static const char *find_namesake(const struct server *s, const struct setup_join_args *args)
{
    struct peer seen[CLUSTER_SEEN_MAX];
    const size_t n = s->peers ? peers_all(s->peers, seen, CLUSTER_SEEN_MAX) : 0;
    const char *address = s->o->uses_tls && streq(s->o->name, args->name) ? s->o->rpc_addr : NULL;
    for (size_t i = 0; i < n; i++)
        if (streq(seen[i].said->name, args->name) &&
            s->env->mono(s->env) - seen[i].heard < PEER_ALIVE_FOR)
            address = seen[i].said->rpc_addr;
    return str_eqz(address_split(address).host, nonull(args->address)) ? NULL : address;
}

static int certify_server(struct enrollment *e, const struct uuid *key_id)
{
    const struct setup_join_args *args = e->call->args;
    struct setup_join_reply *reply = e->call->reply;
    const char *namesake = find_namesake(e->s, args);
    if (namesake)
        return err_set(&e->err, 409,
                       "the server at %s is also named \"%s\"; choose another name with -name",
                       namesake, args->name);
    reply->omit_critical_services = e->s->settings->omit_critical_services;
    if (!(reply->gossip_key = primary_gossip_key(e->s, e->call->arena)) ||
        (args->wants_token && !(reply->management_token = issue_root_token(e, key_id, args->name))))
        return err_set(&e->err, 503, "out of memory");
    return sign_certificate(
        e, (struct authority_request){.csr = args->csr, .server = true, .names = args->names});
}

static int check_token(struct enrollment *e, const struct join_token *t, struct uuid *ret_key_id)
{
    const struct setup_join_args *args = e->call->args;
    cleanup_buf struct buf when = {0};
    time_format_rfc3339(&when, t->expires_at / NSEC_SEC * NSEC_SEC);
    if (t->expires_at <= e->now)
        return err_set(&e->err, 403, "the join token expired at %s; " NEW_TOKEN_HINT,
                       nonull(when.p));
    if (t->server != args->server)
        return err_set(&e->err, 403, "the join token admits a %s, not a %s",
                       join_role_text(t->server), join_role_text(args->server));
    if (key_pair_verify_csr(args->csr, ret_key_id, &e->err) < 0)
        return 400;
    if (!join_token_has_use_for(t, ret_key_id))
        return err_set(&e->err, 403,
                       "the join token has already been used, or a revocation has canceled "
                       "it; " NEW_TOKEN_HINT);
    return check_name(e, args->name);
}

/* Returns the name with which a machine has joined, or NULL if there is no record of it. */
static const char *find_first_name(const struct snap *snap, const struct uuid *key_id)
{
    const struct client_certificate *client = state_get_client_certificate(snap, key_id);
    const struct acl_token *root = state_get_token(snap, key_id);
    if (client)
        return client->name;
    return root && has_prefix(nonull(root->name), ROOT_TOKEN_PREFIX)
               ? root->name + strlen(ROOT_TOKEN_PREFIX)
               : NULL;
}

static int prepare_join(struct enrollment *e)
{
    struct setup_join_args *args = e->call->args;
    struct setup_join_reply *reply = e->call->reply;
    struct command *c = e->command;
    c->enrollment.used_token = secret_digest_id(args->secret);
    const struct join_token *t = state_get_join_token(e->snap, &c->enrollment.used_token);
    if (!t)
        return err_set(&e->err, 403,
                       "the join token is not valid: it is mistyped, revoked or long "
                       "expired; " NEW_TOKEN_HINT);
    const int status = check_token(e, t, &c->enrollment.used_by);
    if (status)
        return status;
    /* A repeated request costs no use of the token, so it must not introduce another node. */
    const char *first = join_token_was_used_by(t, &c->enrollment.used_by)
                            ? find_first_name(e->snap, &c->enrollment.used_by)
                            : NULL;
    if ((first && !(args->name = arena_strdup(e->call->arena, first))) ||
        !(reply->node_pool = arena_strdup(e->call->arena, nonull(t->node_pool))))
        return err_set(&e->err, 503, "out of memory");
    if (server_sign_introduction(e->s, e->snap, e->call->arena, args->name,
                                 isempty(t->node_pool) ? "default" : t->node_pool,
                                 e->s->settings->client_introduction.max_identity_ttl,
                                 &reply->intro_token, &e->err) < 0)
        return 503;
    return t->server
               ? certify_server(e, &c->enrollment.used_by)
               : certify_client(e, &c->enrollment.used_by, args->csr, args->name, args->address);
}

static void log_join(struct server *s, struct rpc_call *call, const struct fsm_result *result)
{
    const struct setup_join_args *args = call->args;
    const struct uuid token = secret_digest_id(args->secret);
    log_info("server", "machine \"%s\" has joined as a %s, with join token %s", args->name,
             join_role_text(args->server), UUID_Z(&token));
}

/* --- renewal --- */

static int prepare_renewal(struct enrollment *e)
{
    const struct setup_renew_args *args = e->call->args;
    struct issued_certificate old;
    if (key_pair_verify_certificate(args->certificate, state_cluster_ca(e->snap)->certificate,
                                    args->csr, &old, &e->err) < 0)
        return 403;
    if (old.validity.not_after <= e->now)
        return err_set(&e->err, 403, "the certificate has expired");
    return certify_client(e, &old.key_id, args->csr, args->name, NULL);
}

/* --- the methods --- */

/* A refused request costs no log entry. */
static void enroll(struct server *s, struct rpc_call *call, int (*prepare)(struct enrollment *e),
                   server_applied_cb applied)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct enrollment e = {s, call, snap, enrollment_command(s, call, snap), s->env->now(s->env)};
    if (!e.command)
        return;
    const int status = prepare(&e);
    if (status)
        rpc_fail(call, status, "%s", e.err.text);
    else
        server_write_derived(s, call, e.command, applied);
}

static void handle_join(void *impl, struct rpc_call *call)
{
    enroll(impl, call, prepare_join, log_join);
}

static void handle_renew(void *impl, struct rpc_call *call)
{
    const struct setup_renew_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(((struct server *)impl)->state);
    if (state_get_client_certificate(snap, &args->unless_recorded) && rpc_reply(call))
        rpc_finish(call);
    else
        enroll(impl, call, prepare_renewal, NULL);
}

static const struct rpc_method methods[] = {
    {"Setup.Info", &setup_id_args_schema, &setup_info_reply_schema, RPC_SELF, CAP_NONE, handle_info,
     ON(CLUSTER)},
    {"Setup.Join", &setup_join_args_schema, &setup_join_reply_schema, RPC_WRITE | RPC_SECRETS,
     CAP_NONE, handle_join, ON(CLUSTER)},
    {"Setup.Renew", &setup_renew_args_schema, &setup_join_reply_schema, RPC_WRITE, CAP_NONE,
     handle_renew, ON(CLUSTER)},
};
const struct rpc_endpoint enroll_endpoint = {methods, ARRAY_LEN(methods)};
