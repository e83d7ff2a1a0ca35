// SPDX-License-Identifier: Apache-2.0
/* operator snapshot, operator raft recover and repair: the servers' state as a file and on a disk.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <time.h>

#include "base/hash.h"
#include "cli/dump.h"
#include "cli/stored_files.h"
#include "cli/verbs.h"
#include "raft-io/recover.h"
#include "raft-io/snapshot.h"
#include "raft-io/raft_host.h"
#include "server/apply/restore.h"
#include "state/offline.h"

/* ---- a file, checked from end to end ---- */

/* A command that only checks or copies the file accepts the formats of later releases. One that
 * prints or rewrites its objects would lose the fields that it does not know. */
#define ANY_FORMAT UINT64_MAX

static int sink_write_cb(void *sink, const void *p, size_t n)
{
    return raft_sink_write(sink, p, n);
}

/* Replaces the file at `path` atomically. */
static int file_rewrite(struct cli *c, const struct snapshot_file *f, const char *path)
{
    struct raft_path tmp;
    struct raft_sink *sink;
    uint64_t size;
    if ((size_t)snprintf(tmp.z, sizeof(tmp.z), "%s.tmp", path) >= sizeof(tmp.z))
        return err_errno(&c->err, -ENAMETOOLONG, "cannot create a temporary file");
    int r = raft_sink_open_path(&raft_fs_real, &tmp, &f->info, &sink, &c->err);
    if (r < 0)
        return r;
    r = state_write(f->state, sink_write_cb, sink);
    r = r < 0 ? err_errno(&c->err, r, "%s", tmp.z) : raft_sink_finish(sink, &size, &c->err);
    raft_sink_free(sink);
    if (r == 0 && rename(tmp.z, path) < 0)
        r = err_errno(&c->err, -errno, "%s", path);
    if (r < 0) {
        (void)unlink(tmp.z);
        return r;
    }
    r = raft_fs_real.sync_dir(NULL, dirname(tmp.z));
    return r < 0 ? err_errno(&c->err, r, "cannot sync the directory of %s", path) : 0;
}

static int redact_file(struct cli *c, const char *path)
{
    struct snapshot_file f;
    if (snapshot_file_open(path, COMMAND_VERSION, &f, &c->err) < 0)
        return fail_api(c, "opening snapshot file");
    state_reader_redact_keys(f.reader);
    int r = file_rewrite(c, &f, path);
    snapshot_file_close(&f);
    if (r < 0)
        return fail(c, "Failed to redact snapshot: %s", c->err.text);
    fail(c, "Warning: ACL tokens, the secret IDs of nodes and secrets in jobs remain in the file.");
    return 0;
}

/* ---- save ---- */

static bool to_file(void *ctx, const char *p, size_t n)
{
    return fwrite(p, 1, n, ctx) == n;
}

static int download(struct cli *c, const char *path)
{
    (void)unlink(path); /* An interrupted download may have left a file with another mode. */
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *f = fd < 0 ? NULL : fdopen(fd, "w");
    if (!f)
        return fail(c, "Failed to create file: %s: %s", path, strerror(errno));
    int r =
        api_stream(c, flag_on(c, "stale") ? "/v1/operator/snapshot?stale" : "/v1/operator/snapshot",
                   to_file, f);
    bool written = fflush(f) == 0 && !ferror(f) && fsync(fileno(f)) == 0;
    int why = errno;
    fclose(f);
    if (r)
        return fail(c, "Failed to get snapshot file: %s", c->err.text);
    return written ? 0 : fail(c, "Failed to write %s: %s", path, strerror(why));
}

static int run_save(struct cli *c)
{
    char name[64];
    time_t now = time(NULL);
    struct tm tm;
    struct snapshot_file f;
    size_t n = strftime(name, sizeof(name), "nomad-state-%Y%m%d", localtime_r(&now, &tm));
    snprintf(name + n, sizeof(name) - n, "-%lld.snap", (long long)now);
    const char *path = c->n_args ? c->args[0] : name;
    const char *tmp = arena_printf(c->arena, "%s.tmp", path);
    if (access(path, F_OK) == 0)
        return fail(c, "Destination file already exists: \"%s\"", path);
    int r = download(c, tmp);
    if (r == 0 && snapshot_file_open(tmp, ANY_FORMAT, &f, &c->err) < 0)
        r = fail(c, "Failed to get snapshot file: %s", c->err.text);
    else if (r == 0)
        snapshot_file_close(&f);
    if (r == 0 && flag_on(c, "redact"))
        r = redact_file(c, tmp);
    if (r == 0 && rename(tmp, path) < 0)
        r = fail(c, "Failed to finalize snapshot file: %s", strerror(errno));
    if (r) {
        unlink(tmp);
        return r;
    }
    say("State file written to %s", path);
    if (!flag_on(c, "redact")) /* Redaction has its own warning. */
        fail(c, "Warning: the file contains any ACL tokens and secrets in jobs in clear text.");
    return 0;
}

static const struct flag_def save_flags[] = {
    {"redact", FLAG_BOOL, NULL, "Remove the key material, as `operator snapshot redact` does"},
    {"stale", FLAG_BOOL, NULL, "Save the contacted server's state; works without a leader"},
    {NULL},
};

/* ---- inspect ---- */

static void print_meta(struct cli *c, const struct snapshot_file *f)
{
    const char *id = arena_printf(c->arena, "%llu-%llu", (unsigned long long)f->info.term,
                                  (unsigned long long)f->info.index);
    struct val_entry meta[] = {
        {str_of("ID"), val_str(str_of(id))},
        {str_of("Size"), val_int((int64_t)f->bytes.n)},
        {str_of("Index"), val_int((int64_t)f->info.index)},
        {str_of("Term"), val_int((int64_t)f->info.term)},
        {str_of("Version"), val_int(f->info.version)},
    };
    struct val_entry all = {str_of("Meta"), val_map_of(meta, ARRAY_LEN(meta))};
    say("%s", print_val(c, val_map_of(&all, 1)));
}

static int run_inspect(struct cli *c)
{
    struct snapshot_file f;
    struct table t = {{0}};
    if (snapshot_file_open(c->args[0], ANY_FORMAT, &f, &c->err) < 0)
        return fail(c, "Error verifying snapshot: %s", c->err.text);
    if (flag_on(c, "json")) {
        print_meta(c, &f);
        snapshot_file_close(&f);
        return 0;
    }
    table_row(&t, "ID",
              arena_printf(c->arena, "%llu-%llu", (unsigned long long)f.info.term,
                           (unsigned long long)f.info.index));
    table_row(&t, "Size", number(c, (int64_t)f.bytes.n));
    table_row(&t, "Index", number(c, (int64_t)f.info.index));
    table_row(&t, "Term", number(c, (int64_t)f.info.term));
    table_row(&t, "Version", number(c, f.info.version));
    const char *region = state_region(f.state);
    if (!isempty(region))
        table_row(&t, "Region", one_line(c->arena, region));
    snapshot_file_close(&f);
    say("%s", kv_format(c->arena, &t));
    return 0;
}

/* ---- state ---- */

static int run_snapshot_state(struct cli *c)
{
    struct snapshot_file f;
    if (snapshot_file_open(c->args[0], COMMAND_VERSION, &f, &c->err) < 0)
        return fail_api(c, "opening snapshot file");
    const struct state_dump dump = {.state = f.state,
                                    .filter = flag_text(c, "filter"),
                                    .snapshot = &f.info,
                                    .snapshot_size = f.bytes.n};
    int r = dump_state(c, &dump);
    snapshot_file_close(&f);
    return r < 0 ? fail(c, "%s", c->err.text) : 0;
}

static const struct flag_def state_flags[] = {
    {"filter", FLAG_TEXT, "<expression>", "Print only the objects that match: 'JobID == \"web\"'"},
    {NULL},
};

/* ---- redact ---- */

static int run_redact(struct cli *c)
{
    /* Replacing a symbolic link would leave the keys in its target. */
    cleanup_free char *path = realpath(c->args[0], NULL);
    if (!path)
        return fail(c, "Error opening snapshot file: %s: %s", c->args[0], strerror(errno));
    if (redact_file(c, path))
        return 1;
    say("Snapshot redacted");
    return 0;
}

/* ---- restore ---- */

const char *recovery_hint(long status)
{
    return status != 403
               ? ""
               : "\nServers that have lost their state know no ACL token. Make them accept "
                 "yours first:\n  echo \"$NOMAD_TOKEN\" | nomad acl bootstrap -\n"
                 "A region that is not the authoritative one needs other steps. See \"When all "
                 "servers are lost\" in servers.md.";
}

static int run_restore(struct cli *c)
{
    struct snapshot_file f;
    if (snapshot_file_open(c->args[0], ANY_FORMAT, &f, &c->err) < 0)
        return fail(c, "Error opening snapshot file: %s", c->err.text);
    struct answer a =
        api_call_bytes(c, "PUT",
                       flag_on(c, "without-keys") ? "/v1/operator/snapshot?without_keys=true"
                                                  : "/v1/operator/snapshot",
                       f.bytes);
    snapshot_file_close(&f);
    buf_free(&a.body);
    if (a.status != 200)
        return fail(c, "Failed to restore snapshot: %s%s", c->err.text, recovery_hint(a.status));
    say("Snapshot Restored");
    return 0;
}

static const struct flag_def restore_flags[] = {
    {"without-keys", FLAG_BOOL, NULL,
     "Restore even without the snapshot's key-encryption key; its variables are then unreadable "
     "and its identities cannot be verified"},
    {NULL},
};

/* ---- recover ---- */

static int run_recover(struct cli *c)
{
    const char *dir = find_raft_directory(c);
    struct raft_recovered found;
    bool yes = flag_on(c, "yes");
    if (!dir)
        return 1;
    if (raft_recover(&raft_fs_real, dir, yes, &found, &c->err) < 0)
        return fail(c, "Error recovering: %s", c->err.text);
    say("Server %s has the log up to index %llu, term %llu.", UUID_Z(&found.id),
        (unsigned long long)found.last_index, (unsigned long long)found.last_term);
    say("%s", yes ? "It is the only member of its cluster now. Start it; others join it as usual."
                  : "Nothing was changed. With -yes it becomes the only member of its cluster.");
    return 0;
}

static const struct flag_def recover_flags[] = {
    {"yes", FLAG_BOOL, NULL, "Apply the change instead of only describing it"},
    {NULL},
};

/* ---- repair ---- */

static void show_entry(void *ctx, const struct raft_entry *e)
{
    say("Entry %llu of term %llu cannot be read: %u bytes, checksum %08x.",
        (unsigned long long)e->index, (unsigned long long)e->term, e->n, crc32c(0, e->data, e->n));
}

static int run_repair(struct cli *c)
{
    const char *dir = find_raft_directory(c);
    bool yes = flag_on(c, "yes");
    if (!dir)
        return 1;
    int n = raft_leave_out(&raft_fs_real, dir, yes, command_check, show_entry, NULL, &c->err);
    if (n < 0)
        return fail(c, "Error repairing: %s", c->err.text);
    if (n == 0)
        say("Every entry can be read. There is nothing to repair.");
    else if (yes)
        say("The log goes on without what is listed. Do the same on every server, then start "
            "them.");
    else
        say("Nothing was changed. With -yes the log goes on without what is listed.\n"
            "Don't use it if the other servers have a leader: only this copy is damaged then.\n"
            "See \"When an entry of the log cannot be read\" in servers.md.");
    return 0;
}

const struct cli_command snapshot_commands[] = {
    {"operator snapshot save", "[<file>]", 0, 1, save_flags, run_save,
     .synopsis = "Back up the server state to a file",
     .help = "Saves the complete state of the region's servers, and verifies the file before "
             "giving it its final name. To restore variables on new servers, you also need the "
             "key from `nomad operator root keyring export`.",
     .example = "nomad operator snapshot save backup.snap"},
    {"operator snapshot inspect", "<file>", 1, 1, json_flags, run_inspect,
     .synopsis = "Verify and summarize a snapshot",
     .help = "Verifies a snapshot file and summarizes its contents. No agent is needed.",
     .example = "nomad operator snapshot inspect backup.snap"},
    {"operator snapshot state", "<file>", 1, 1, state_flags, run_snapshot_state,
     .synopsis = "Print the state in a snapshot",
     .help = "Prints the objects in a snapshot file as JSON. No agent is needed. The output "
             "contains secrets, such as ACL tokens.",
     .example = "nomad operator snapshot state -filter='JobID == \"web\"' backup.snap"},
    {"operator snapshot redact", "<file>", 1, 1, NULL, run_redact,
     .synopsis = "Remove key material from a snapshot",
     .help = "Removes the key material from a snapshot file, overwriting the file. Its variables "
             "can never be decrypted again, so redact a copy.",
     .example = "nomad operator snapshot redact copy.snap"},
    {"operator snapshot restore", "<file>", 1, 1, restore_flags, run_restore,
     .synopsis = "Restore the server state from a file",
     .help = "Replaces the state of the region's servers, including ACL tokens. Clients then stop "
             "allocations that are not in the snapshot. A damaged or incompatible file is "
             "rejected before anything changes.",
     .example = "nomad operator snapshot restore backup.snap"},
    {"operator raft recover", "<data_dir>", 1, 1, recover_flags, run_recover,
     .synopsis = "Recover from a permanent loss of quorum",
     .help = "Turns one server into a single-server cluster after a majority is permanently lost. "
             "Stop the remaining servers and run this command on each to inspect its log. Then "
             "run it with -yes only on the server with the highest term and index. Changes that "
             "only the lost servers had stored are lost.",
     .example = "nomad operator raft recover /var/lib/nomad"},
    {"operator raft repair", "<data_dir>", 1, 1, recover_flags, run_repair,
     .synopsis = "Discard unreadable Raft log entries",
     .help = "Repairs the log of a server that exits with \"log entry ... cannot be applied: Bad "
             "message\". Stop all servers, run this command on each to list the unreadable "
             "entries, and then run it with -yes on every server. Only the changes in the listed "
             "entries are lost.",
     .example = "nomad operator raft repair /var/lib/nomad"},
    {NULL},
};
