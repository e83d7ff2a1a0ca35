// SPDX-License-Identifier: Apache-2.0
/* Commands through the log, for calls and for the server's own controllers. */
#include <errno.h>

#include "base/hash.h"
#include "model/diagnosis.h"
#include "server/apply/command_cost.h"
#include "server/server_internal.h"
#include "server/write.h"

struct writes {
    struct map loads;          /* A struct write_load for each namespace. */
    struct map incoming_nodes; /* A struct incoming_node for each node ID. */
};

struct writes *writes_new(struct arena *a)
{
    return arena_new_of(a, struct writes);
}

/* Entries are applied in order, so those of one namespace that wait delay all later ones. */
enum { LOAD_MAX_MIB = 64, JOB_BUCKETS = 64 };

struct write_load {
    size_t bytes; /* This is the cost of the namespace's entries that are not applied yet. */
    /* These are the registrations among them, by the hash of the job's ID. */
    struct incoming_jobs {
        size_t count, largest;
    } incoming[JOB_BUCKETS];
    char ns[];
};

/* These are the registrations of one node that are not applied yet. */
struct incoming_node {
    struct uuid secret;
    size_t count;
};

struct writing {
    struct server *s;
    struct rpc_call *call; /* NULL: nobody waits */
    server_applied_cb applied;
    bool derived;
    bool continues;                 /* `applied` finishes the call. */
    struct write_load *load;        /* It is NULL if the write is not counted. */
    struct incoming_jobs *incoming; /* It is NULL unless the write registers a job. */
    size_t cost;
    struct uuid node; /* It is zero unless the write registers a node. */
    bool ends_restore;
};

/* The handler compares the secret with the state only, which lacks a node that is about to appear.
 */
static int reserve_node(struct writing *w, const struct node *n)
{
    struct incoming_node *in =
        map_get_or_create(&w->s->writes->incoming_nodes, UUID_Z(&n->id), sizeof(*in));
    if (!in)
        return -ENOMEM;
    if (in->count && !uuid_eq(&in->secret, &n->secret_id))
        return -EEXIST;
    *in = (struct incoming_node){n->secret_id, in->count + 1};
    w->node = n->id;
    return 0;
}

static void release_node(const struct writing *w)
{
    struct map *all = &w->s->writes->incoming_nodes;
    const struct uuid_text id = uuid_text(&w->node);
    struct incoming_node *in = map_get(all, str_of(id.z));
    if (--in->count == 0)
        free(map_del(all, str_of(id.z)));
    if (!all->n)
        map_free(all);
}

/* A namespace may always have one write in flight. Returns 0, -ENOBUFS or -ENOMEM. */
static int add_load(struct writing *w, const struct command *c)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    const struct command_cost cost = command_cost(snap, c);
    if (!cost.ns)
        return 0;
    const size_t size = strlen(cost.ns) + 1;
    struct write_load *load =
        map_get_or_create(&w->s->writes->loads, cost.ns, sizeof(*load) + size);
    if (!load)
        return -ENOMEM;
    const struct str id = str_of(nonull(cost.job_id));
    struct incoming_jobs *incoming = &load->incoming[hash_bytes(id.p, id.n, 0) % JOB_BUCKETS];
    /* The call holds the job that it registers, and it grows each time that it is repeated. */
    const size_t own = arena_used(w->call->arena);
    const size_t bytes = MAX(own, MAX(cost.bytes, incoming->largest));
    if (load->bytes && load->bytes + bytes > LOAD_MAX_MIB << 20)
        return -ENOBUFS;
    memcpy(load->ns, cost.ns, size);
    load->bytes += bytes;
    w->load = load;
    w->cost = bytes;
    if (c->type == CMD_JOB_REGISTER) {
        *incoming = (struct incoming_jobs){incoming->count + 1, MAX(incoming->largest, own)};
        w->incoming = incoming;
    }
    return 0;
}

static void remove_load(const struct writing *w)
{
    if (w->ends_restore)
        w->s->env->restores--;
    if (!uuid_is_zero(&w->node))
        release_node(w);
    if (w->incoming && --w->incoming->count == 0)
        w->incoming->largest = 0;
    if (!w->load || (w->load->bytes -= w->cost) > 0)
        return;
    free(map_del(&w->s->writes->loads, str_of(w->load->ns)));
    if (!w->s->writes->loads.n)
        map_free(&w->s->writes->loads);
}

bool server_has_restore_in_flight(const struct server *s)
{
    return s->env->restores > 0;
}

nsec_t server_stamp(struct server *s)
{
    return env_stamp(s->env);
}

void server_refuse(struct rpc_call *call, int r)
{
    switch (r) {
    case -ENOTCONN: /* safe to repeat, and callers do when they read this */
        rpc_fail(call, 500, "No cluster leader");
        break;
    case -ECANCELED:
        rpc_fail(call, 500, "leadership lost while committing log");
        break;
    case -E2BIG:
        rpc_fail(call, 400, "request is too large: one change may take 4 MiB");
        break;
    case -EBADMSG: /* JSON is refused before (MODEL_JSON_DEPTH) */
        rpc_fail(call, 400, "the request cannot be stored: its values are nested too deep");
        break;
    case -EEXIST:
        rpc_fail(call, 403, "another node is registering with this ID");
        break;
    case -EAGAIN:
        rpc_fail(call, 429, "too many writes in flight; try again");
        break;
    case -ENOBUFS:
        rpc_fail(call, 429,
                 "the namespace is changing too many large objects at once (the limit is %d MiB); "
                 "try again",
                 LOAD_MAX_MIB);
        break;
    case -ENOSPC:
        rpc_fail(call, 503, "the disk of the leading server is full");
        break;
    default:
        rpc_fail(call, 500, "write failed: %s", strerror(-r));
    }
}

/* Who asked for a change can also make room for it. */
static void refuse(const struct server *s, struct rpc_call *call, int r)
{
    if (r == -ENOSPC)
        rpc_fail(call, 503,
                 "the disk of server %s is full: make room on the file system of %s, then try "
                 "again. Until then nothing can be changed; what runs goes on",
                 nonull(s->o->name), nonull(s->o->data_dir));
    else
        server_refuse(call, r);
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct writing *w = ctx;
    struct rpc_call *call = w->call;
    remove_load(w);
    if (!call) {
        if (r < 0 && r != -ESHUTDOWN)
            log_warn("server", "own command was not applied: %s", strerror(-r));
    } else if (r == -ENOTCONN) {
        rpc_invoke(w->s->rpc, call); /* to whoever leads now */
    } else if (r == 0 && res->outdated && w->derived) {
        rpc_invoke_later(w->s->rpc, call); /* somebody was faster */
    } else if (r < 0) {
        refuse(w->s, call, r);
    } else if (res->code) {
        rpc_fail(call, res->code, "%s", res->err.text);
    } else {
        rpc_meta_of(call)->index = res->index;
        if (w->applied)
            w->applied(w->s, call, res);
        if (!w->continues)
            rpc_finish(call);
    }
    free(w);
}

static int propose(const struct writing *how, const struct command *c)
{
    struct server *s = how->s;
    struct buf b = {0};
    struct writing *w = malloc(sizeof(*w));
    if (!w)
        return -ENOMEM;
    *w = *how;
    w->ends_restore = c->type == CMD_RESTORE && c->restore.part->last;
    if (w->ends_restore)
        s->env->restores++;
    int r = w->call ? add_load(w, c) : 0;
    if (r == 0 && c->type == CMD_NODE_REGISTER)
        r = reserve_node(w, c->node_register.node);
    if (r == 0) {
        struct command attributed = *c;
        if (w->call && s->env->command_version >= DIAGNOSIS_FORMAT)
            attributed.actor = w->call->who ?: "a user";
        command_encode(&attributed, s->env->command_version, &b);
        r = b.failed ? -ENOMEM : s->env->propose(s->env, b.p, b.n, on_applied, w);
    }
    buf_free(&b);
    if (r < 0) {
        remove_load(w);
        free(w);
    }
    return r;
}

static void propose_for_call(const struct writing *how, const struct command *c)
{
    int r = propose(how, c);
    if (r < 0)
        refuse(how->s, how->call, r);
}

void server_write(struct server *s, struct rpc_call *call, const struct command *c,
                  server_applied_cb applied)
{
    propose_for_call(&(struct writing){s, call, applied}, c);
}

void server_write_then(struct server *s, struct rpc_call *call, const struct command *c,
                       server_applied_cb next)
{
    propose_for_call(&(struct writing){s, call, next, .continues = true}, c);
}

void server_write_derived(struct server *s, struct rpc_call *call, const struct command *c,
                          server_applied_cb applied)
{
    propose_for_call(&(struct writing){s, call, applied, .derived = true}, c);
}

int server_write_internal(struct server *s, const struct command *c)
{
    int r = propose(&(struct writing){.s = s}, c);
    if (r < 0)
        log_warn("server", "own command was refused: %s", strerror(-r));
    return r;
}

struct command *server_command(struct server *s, struct rpc_call *call, enum command_type type)
{
    struct command *c = command_new(call->arena, type);
    if (s->env->command_version < command_kind(type)->since) {
        rpc_fail(call, 400, "not before all servers of the region are upgraded: %s",
                 command_kind(type)->text);
        return NULL;
    }
    if (!rpc_reply(call) || !c) {
        rpc_fail(call, 503, "out of memory");
        return NULL;
    }
    c->now = server_stamp(s);
    return c;
}

struct evaluation *server_new_eval(struct server *s, struct arena *a, const char *ns,
                                   const char *job_id, int32_t type, int64_t priority,
                                   const char *trigger)
{
    struct evaluation *e = eval_new(a, ns, job_id, type, priority, trigger);
    if (e)
        env_uuid(s->env, &e->id);
    return e;
}
