// SPDX-License-Identifier: Apache-2.0
/* The log's side of a server: entries into the state, the state into snapshots and back. */
#include <errno.h>

#include "server/machine.h"
#include "server/access/access.h"
#include "server/leader.h"
#include "server/regions/replicate.h"
#include "server/server_internal.h"

struct machine {
    struct restoring restoring;
    uint64_t state_index;
    size_t decoded_bytes; /* It is the memory that the commands of all proposals occupy. */
};

enum { DECODED_BYTES_MAX = 16 << 20 };

/* An entry is decoded before it is proposed, because one that cannot be read would stop every
 * server. The result is kept, so that the leader need not decode it again. */
struct proposal {
    struct machine *machine;
    env_proposed_cb cb;
    void *ctx;
    struct arena *arena; /* It holds `command`. It is NULL if that was not kept. */
    struct command *command;
};

struct machine *machine_new(struct arena *a)
{
    return arena_new_of(a, struct machine);
}

static struct arena *take_decoded(struct proposal *p)
{
    if (p->arena)
        p->machine->decoded_bytes -= arena_bytes(p->arena);
    return take_ptr(p->arena);
}

static void on_proposed(void *ctx, int r, uint64_t index, void *result)
{
    struct proposal *p = ctx;
    arena_free(take_decoded(p));
    p->cb(p->ctx, r, result);
    free(result);
    free(p);
}

int machine_propose(struct server_env *env, const void *bytes, size_t n, env_proposed_cb cb,
                    void *ctx)
{
    struct server *s = env->owner;
    cleanup_arena struct arena *a = arena_new(n * 2);
    struct proposal *p = a ? malloc(sizeof(*p)) : NULL;
    if (!p)
        return -ENOMEM;
    *p = (struct proposal){s->machine, cb, ctx};
    int r = command_decode(a, bytes, n, &p->command);
    if (r == 0)
        r = raft_host_propose(s->raft, bytes, n, on_proposed, p);
    if (r < 0) {
        free(p);
    } else if (s->machine->decoded_bytes + arena_bytes(a) <= DECODED_BYTES_MAX) {
        s->machine->decoded_bytes += arena_bytes(a);
        p->arena = take_ptr(a);
    }
    return r;
}

/* Only what changes the state has an index of it: a server that begins with a snapshot knows of
 * nothing else. */
static struct fsm_result *apply_restore(struct server *s, uint64_t index, const struct command *c)
{
    struct fsm_result *res = calloc(1, sizeof(*res));
    if (!res)
        abort();
    res->index = index;
    replication_mark_outdated(s);
    if (!restore_apply(&s->machine->restoring, s->state, index, c, res, &s->machine->state_index))
        return res;
    log_info("server", "the state was restored from a snapshot");
    if (s->leader) { /* they know of what is no more */
        server_stop_controllers(s);
        server_start_controllers(s);
        replication_stop(s);
        replication_start(s);
    }
    return res;
}

/* A state that skips an entry by itself would be another state. */
static _Noreturn void refuse_entry(const struct server *s, uint64_t index, int r)
{
    if (r == -EBADMSG && s->o->data_dir)
        log_error(
            "server",
            "log entry %llu cannot be applied: %s. \"nomad operator raft repair %s\" shows how "
            "to go on without it",
            (unsigned long long)index, strerror(-r), s->o->data_dir);
    else
        log_error("server", "log entry %llu cannot be applied: %s", (unsigned long long)index,
                  r == -EPROTONOSUPPORT ? "written by a newer version" : strerror(-r));
    exit(RAFT_EXIT_FATAL);
}

/* A restart must not undo a revocation. */
static bool has_changed_access(const struct server *s, const struct command *c)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    return c->type == CMD_RESTORE ||
           (c->type == CMD_ENROLLMENT && !uuid_is_zero(&c->enrollment.revoked)) ||
           server_access_index(snap) == s->machine->state_index;
}

/* Takes the command that was decoded when this server proposed the entry, or else decodes it. */
static int get_command(struct server *s, struct str entry, struct arena **ret_arena,
                       struct command **ret)
{
    struct proposal *own = s->raft ? raft_host_proposer(s->raft) : NULL;
    if (own && (*ret_arena = take_decoded(own))) {
        *ret = own->command;
        return 0;
    }
    *ret_arena = arena_new(entry.n * 2);
    return *ret_arena ? command_decode(*ret_arena, entry.p, entry.n, ret) : -ENOMEM;
}

static void on_apply(void *ctx, uint64_t index, uint64_t term, const void *entry, size_t n,
                     void **result)
{
    struct server *s = ctx;
    struct command *c = NULL;
    struct arena *a;
    struct fsm_result *res;
    int r = get_command(s, str_n(entry, n), &a, &c);
    if (r < 0)
        refuse_entry(s, index, r);
    state_reclaim(s->state); /* This entry reuses the memory that the last one has replaced. */
    s->env->latest = MAX(s->env->latest, c->now);
    /* A restored state may know of later changes than the log it came to. */
    uint64_t next = MAX(index, s->machine->state_index + 1);
    if (c->type == CMD_RESTORE) {
        res = apply_restore(s, next, c);
    } else {
        restore_lapse(&s->machine->restoring, c);
        fsm_apply(s->state, next, c, &res);
        s->machine->state_index = next;
    }
    if (s->o->acl && s->raft && has_changed_access(s, c))
        raft_host_keep_applied(s->raft);
    *result = res;
    arena_free(a);
}

static void on_result_free(void *ctx, void *result)
{
    free(result);
}

static void *on_snapshot_pin(void *ctx, uint64_t index, uint64_t term)
{
    struct server *s = ctx;
    /* Half a restore is in no snapshot: the log has to keep its parts. */
    return s->machine->restoring.reader ? NULL : state_pin(s->state);
}

static int to_sink(void *arg, const void *p, size_t n)
{
    return raft_sink_write(arg, p, n);
}

static int on_snapshot_write(void *pin, struct raft_sink *sink, struct err *err)
{
    int r = state_write(pin, to_sink, sink);
    return r < 0 ? err_errno(err, r, "writing the state's snapshot") : 0;
}

static void on_snapshot_unpin(void *ctx, void *pin)
{
    state_unpin(pin);
}

static void *on_image_read(struct raft_source *source, struct err *err)
{
    return restore_read(source, COMMAND_VERSION, err);
}

static void on_image_free(void *image)
{
    state_reader_free(image);
}

static void on_image_install(void *ctx, uint64_t index, uint64_t term, void *image)
{
    struct server *s = ctx;
    state_install(s->state, image);
    state_reader_free(image);
    restore_forget(&s->machine->restoring);
    cleanup_snap struct snap *snap = state_pin(s->state);
    s->machine->state_index = state_index(snap);
    s->env->latest = MAX(s->env->latest, (nsec_t)snap_stamp(snap));
}

const struct raft_host_callbacks server_machine = {
    .apply = on_apply,
    .result_free = on_result_free,
    .snapshot_pin = on_snapshot_pin,
    .snapshot_write = on_snapshot_write,
    .snapshot_unpin = on_snapshot_unpin,
    .image_read = on_image_read,
    .image_install = on_image_install,
    .image_free = on_image_free,
};

uint64_t machine_state_index(const struct machine *m)
{
    return m->state_index;
}

struct restoring *machine_restore(struct machine *m)
{
    return &m->restoring;
}
