// SPDX-License-Identifier: Apache-2.0
/* Finds out what the server on this machine already holds, so that setup destroys nothing. */
#include <errno.h>

#include "agent/listen.h"
#include "base/dir.h"
#include "base/log.h"
#include "cli/setup/grants.h"
#include "cli/setup/setup.h"
#include "cli/stored_files.h"
#include "raft-io/wal.h"
#include "server/apply/command.h"
#include "server/replay.h"
#include "state/enrollment.h"

void setup_summarize_state(struct setup *s, const struct snap *snap, bool had_acls,
                           struct existing_cluster *e)
{
    struct cli *c = s->cli;
    const char *own_node =
        read_first_line(c, arena_printf(c->arena, "%s/client-id", s->client_dir));
    struct state_iter it;
    e->ca =
        state_cluster_ca(snap) ? arena_strdup(c->arena, state_cluster_ca(snap)->certificate) : NULL;
    e->variables = snap_count(snap, TABLE_VARIABLES);
    e->volumes = snap_count(snap, TABLE_VOLUMES);
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (streq(UUID_Z(&n->id), own_node))
            e->own_node = model_copy(&node_schema, c->arena, n);
        else
            e->other_nodes++;
    state_iter_all(&it, snap, TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));) {
        e->jobs += j->status != JOB_DEAD;
        const bool may_lose_access = !had_acls && !e->ca && isempty(j->parent_id);
        struct acl_policy *policy = may_lose_access ? setup_policy_for_job(c->arena, j) : NULL;
        if (policy)
            objs_add(c->arena, &e->policies, policy);
    }
}

static int find_members(const struct raft_boot *boot, struct raft_config *ret)
{
    struct raft_config members = boot->snap_config;
    for (size_t i = 0; i < boot->n_entries; i++) {
        const struct raft_entry *entry = boot->entries[i];
        if (entry->type == RAFT_ENTRY_CONFIG &&
            raft_config_decode(entry->data, entry->n, &members) < 0)
            return -EBADMSG;
    }
    *ret = members;
    return 0;
}

static int refuse_unreadable(struct setup *s, int r)
{
    return err_wrap(&s->cli->err, r,
                    "the state in %s cannot be read; to do without it, move that directory away",
                    s->server_dir);
}

static int inspect_directory(struct setup *s, const char *dir, struct existing_cluster *e)
{
    struct err *err = &s->cli->err;
    struct raft_boot boot = {0};
    struct uuid id;
    struct wal *wal;
    int r = wal_open(&(struct wal_options){.dir = dir, .read_only = true}, &boot, &id, &wal, err);
    if (r < 0)
        return r == -EBUSY ? err_set(err, r, "an agent is using %s; stop it first", dir)
                           : refuse_unreadable(s, r);
    log_set_level(LOGL_WARN); /* The replay would report past events as new. */
    struct state *state = state_new();
    r = state ? server_replay(dir, &boot, boot.snap_index + boot.n_entries, state, err)
              : err_errno(err, -ENOMEM, "cannot read %s", dir);
    if (r == 0 && (r = find_members(&boot, &e->members)) < 0)
        err_errno(err, r, "cannot read the list of servers");
    if (r == 0) {
        cleanup_snap struct snap *snap = state_pin(state);
        setup_summarize_state(s, snap, s->before->acl.enabled, e);
    }
    state_free(state);
    raft_boot_clear(&boot);
    wal_close(wal);
    return r < 0 ? refuse_unreadable(s, r) : 0;
}

static const char *running_agent_url(const struct setup *s)
{
    struct arena *a = s->cli->arena;
    struct strs addresses;
    if (listen_addresses(a, s->before, &addresses) < 0 || strs_has(&addresses, SETUP_SOCKET_URL))
        return SETUP_SOCKET_URL;
    const char *first = addresses.items[0];
    return address_is_socket(first)
               ? first
               : arena_printf(a, "http://%s",
                              listen_advertised(a, NULL, first, s->before->ports.http));
}

static int inspect_agent(struct setup *s, struct existing_cluster *e)
{
    struct cli *c = s->cli;
    struct snapshot_file snapshot;
    const char *path;
    setup_use_socket(c, isempty(s->operator_token) ? read_first_line(c, SETUP_MANAGEMENT_TOKEN)
                                                   : s->operator_token);
    c->address = running_agent_url(s);
    struct setup_info_reply *info;
    if (s->is_enrolled && setup_fetch_info(c, NULL, &info) == 404)
        return 0; /* The server has lost its state, and waits for a leader. */
    if (setup_memory_file(c, "", &path))
        return -EIO;
    FILE *file = fopen(path, "we");
    if (!file)
        return err_errno(&c->err, -errno, "%s", path);
    const int r = api_stream(c, "/v1/operator/snapshot", to_stdout, file);
    fclose(file);
    if (r || snapshot_file_open(path, COMMAND_VERSION, &snapshot, &c->err))
        return err_wrap(&c->err, -EIO,
                        "%srun `systemctl stop nomad` first, which stops no task. The running "
                        "agent did not show its state",
                        r == 403 ? "set NOMAD_TOKEN to a management token, or " : "");
    e->members = snapshot.info.config;
    setup_summarize_state(s, snapshot.state, s->before->acl.enabled, e);
    snapshot_file_close(&snapshot);
    return 0;
}

bool setup_has_server_state(const struct setup *s)
{
    return access(arena_printf(s->cli->arena, "%s/raft/MANIFEST", s->server_dir), F_OK) == 0;
}

int setup_inspect_cluster(struct setup *s, struct existing_cluster *ret)
{
    bool is_serving = s->was_active && s->before->server.enabled;
    *ret = (struct existing_cluster){0};
    if (!setup_has_server_state(s))
        return 0;
    /* After an interrupted run, the agent may require a token that does not exist yet. */
    if (s->was_interrupted && !s->dry_run) {
        if (setup_stop_agent(s))
            return -EIO;
        is_serving = false;
    }
    return is_serving
               ? inspect_agent(s, ret)
               : inspect_directory(s, arena_printf(s->cli->arena, "%s/raft", s->server_dir), ret);
}

int setup_require_single_machine(struct setup *s, const struct existing_cluster *e)
{
    if (e->members.n <= 1 && !e->other_nodes)
        return 0;
    return err_set(&s->cli->err, -EEXIST,
                   "this machine is a server of an existing cluster with %zu other server(s) and "
                   "%zu other node(s), which "
                   "`nomad setup` does not overwrite. To give up that cluster's state, stop the "
                   "agent and move %s away",
                   e->members.n - 1, e->other_nodes, s->server_dir);
}

int setup_require_unused(struct setup *s, const struct existing_cluster *e, const char *remedy)
{
    const int r = setup_require_single_machine(s, e);
    if (r || !(e->jobs + e->variables + e->volumes))
        return r;
    return err_set(&s->cli->err, -EEXIST,
                   "this machine has a cluster of its own with %zu job(s), %zu variable(s) and %zu "
                   "volume(s), which would be lost. %s",
                   e->jobs, e->variables, e->volumes, remedy);
}

int setup_require_no_tasks(struct setup *s)
{
    if (!s->has_running_tasks)
        return 0;
    return err_set(
        &s->cli->err, -EBUSY,
        "tasks of another cluster, or of a job that is still stopping, run on this machine. "
        "Drain it there, or end them with `systemctl stop nomad nomad.slice`");
}

/* The entries move instead of the directory, which can be a mount point. "raft" goes last, so that
 * an interrupted move is repeated. */
int setup_set_state_aside(struct setup *s)
{
    struct cli *c = s->cli;
    const char *dir = s->server_dir,
               *backup = setup_backup_path(c, arena_printf(c->arena, "%s/state", dir));
    struct strs names = {0};
    if (!setup_has_server_state(s))
        return 0;
    setup_say(s, "%s this machine's earlier server state to %s",
              s->dry_run ? "Would move" : "Moving", backup);
    int r = setup_stop_agent(s);
    if (r || s->dry_run)
        return r;
    cleanup_dir DIR *listing = opendir(dir);
    for (const struct dirent *e; (e = dir_next(listing));)
        if (!has_prefix(e->d_name, "state.old-") && !list_has("raft, lost+found", e->d_name))
            strs_add(c->arena, &names, arena_strdup(c->arena, e->d_name));
    strs_add(c->arena, &names, "raft");
    r = mkdir_parents(backup, 0700);
    for (size_t i = 0; r == 0 && i < names.n; i++)
        if (rename(arena_printf(c->arena, "%s/%s", dir, names.items[i]),
                   arena_printf(c->arena, "%s/%s", backup, names.items[i])) < 0)
            r = -errno;
    return r < 0 ? err_errno(&c->err, r, "cannot move the state to %s", backup) : 0;
}
