// SPDX-License-Identifier: Apache-2.0
#include "server/replay.h"

#include <errno.h>
#include <inttypes.h>

#include "raft-io/snapshot.h"
#include "server/machine.h"
#include "server/server_internal.h"

static int replay_snapshot(struct server *s, const char *dir, struct raft_boot *boot,
                           struct err *err)
{
    struct raft_source *source = NULL;
    int r = raft_source_open(&raft_fs_real, dir, boot->snap_index, boot->snap_term,
                             RAFT_SNAPSHOT_KEPT, &boot->snap_config, &source, err);
    if (r < 0)
        return r;
    void *image = server_machine.image_read(source, err);
    raft_source_free(source);
    if (!image)
        return -EBADMSG;
    server_machine.image_install(s, boot->snap_index, boot->snap_term, image);
    return 0;
}

static int replay_entry(struct server *s, const struct raft_entry *e, struct err *err)
{
    void *result = NULL;
    if (e->type != RAFT_ENTRY_COMMAND)
        return 0;
    /* The state machine ends the process at an entry that it cannot decode. */
    int r = command_check(e->data, e->n);
    if (r < 0)
        return err_set(err, r, "log entry %" PRIu64 " cannot be applied: %s", e->index,
                       r == -EPROTONOSUPPORT ? "written by a newer version" : strerror(-r));
    server_machine.apply(s, e->index, e->term, e->data, e->n, &result);
    server_machine.result_free(s, result);
    while (state_reclaim(s->state))
        continue;
    return 0;
}

int server_replay(const char *dir, struct raft_boot *boot, uint64_t last_index, struct state *state,
                  struct err *err)
{
    static const struct server_options options;
    cleanup_arena struct arena *a = arena_new(0);
    struct server_env env = {0};
    struct server s = {.state = state, .env = &env};
    const uint64_t end = boot->snap_index + boot->n_entries;
    if (last_index < boot->snap_index || last_index > end)
        return err_set(err, -ERANGE,
                       "index %" PRIu64 " is not between the newest snapshot (%" PRIu64
                       ") and the end of the log (%" PRIu64 ")",
                       last_index, boot->snap_index, end);
    if (!a || server_components_new(&s, a, &options) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    int r = boot->snap_index ? replay_snapshot(&s, dir, boot, err) : 0;
    for (size_t i = 0; r == 0 && i < last_index - boot->snap_index; i++)
        r = replay_entry(&s, boot->entries[i], err);
    server_components_free(&s);
    return r;
}
