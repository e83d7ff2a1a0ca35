// SPDX-License-Identifier: Apache-2.0
/* operator snapshot, operator raft recover and repair: the servers' state as a file and on a disk.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>

#include "base/hash.h"
#include "cli/verbs.h"
#include "raft-io/recover.h"
#include "raft-io/snapshot.h"
#include "raft-io/raft_host.h"
#include "server/apply/entry.h"
#include "state/image.h"

/* ---- a file, checked from end to end ---- */

struct file {
    struct str bytes; /* mapped */
    struct raft_snapshot_info info;
    char region[128]; /* It is empty if the snapshot does not tell. */
};

static void file_close(struct file *f)
{
    if (f->bytes.p)
        munmap((void *)(uintptr_t)f->bytes.p, f->bytes.n);
}

static int map_file(const char *path, struct str *ret, struct err *err)
{
    struct stat st;
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, -errno, "%s", path);
    if (st.st_size == 0)
        return err_set(err, -EBADMSG, "%s is empty", path);
    void *p = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (p == MAP_FAILED)
        return err_errno(err, -errno, "%s", path);
    *ret = str_n(p, (size_t)st.st_size);
    return 0;
}

static int read_all(struct file *f, const char *path, struct err *err)
{
    static char chunk[65536];
    struct raft_source *source = NULL;
    struct state_reader *state = state_reader_new();
    ssize_t n = raft_source_bytes(&f->bytes, path, &f->info, &source, err);
    while (n >= 0 && (n = raft_source_read(source, chunk, sizeof(chunk), err)) > 0)
        if (state_reader_feed(state, chunk, (size_t)n, err) < 0)
            n = -EBADMSG;
    int r = n < 0 ? (int)n : state_reader_finish(state, err);
    struct snap *snap = r == 0 ? state_reader_pin(state) : NULL;
    if (snap) {
        snprintf(f->region, sizeof(f->region), "%s", nonull(state_region(snap)));
        state_unpin(snap);
    }
    state_reader_free(state);
    raft_source_free(source);
    return r;
}

static int file_open(const char *path, struct file *ret, struct err *err)
{
    *ret = (struct file){0};
    int r = map_file(path, &ret->bytes, err);
    if (r == 0 && (r = read_all(ret, path, err)) < 0)
        file_close(ret);
    return r;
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
    struct file f;
    size_t n = strftime(name, sizeof(name), "nomad-state-%Y%m%d", localtime_r(&now, &tm));
    snprintf(name + n, sizeof(name) - n, "-%lld.snap", (long long)now);
    const char *path = c->n_args ? c->args[0] : name;
    const char *tmp = arena_printf(c->arena, "%s.tmp", path);
    if (access(path, F_OK) == 0)
        return fail(c, "Destination file already exists: \"%s\"", path);
    int r = download(c, tmp);
    if (r == 0 && file_open(tmp, &f, &c->err) < 0)
        r = fail(c, "Failed to get snapshot file: %s", c->err.text);
    else if (r == 0)
        file_close(&f);
    if (r == 0 && rename(tmp, path) < 0)
        r = fail(c, "Failed to finalize snapshot file: %s", strerror(errno));
    if (r) {
        unlink(tmp);
        return r;
    }
    say("State file written to %s", path);
    return 0;
}

static const struct flag_def save_flags[] = {
    {"stale", FLAG_BOOL, NULL,
     "Save the state of the server that answers, which works without a leader"},
    {NULL},
};
const struct cli_command cmd_operator_snapshot_save = {
    "operator snapshot save",
    "[<file>]",
    "Saves snapshot of Nomad server state",
    "Saves the whole state of the servers: jobs, nodes, allocations and the rest. The file is "
    "checked\n  before it gets its final name.",
    save_flags,
    0,
    1,
    run_save};

/* ---- inspect ---- */

static int run_inspect(struct cli *c)
{
    struct file f;
    struct table t = {{0}};
    if (file_open(c->args[0], &f, &c->err) < 0)
        return fail(c, "Error verifying snapshot: %s", c->err.text);
    table_row(&t, "ID",
              arena_printf(c->arena, "%llu-%llu", (unsigned long long)f.info.term,
                           (unsigned long long)f.info.index));
    table_row(&t, "Size", number(c, (int64_t)f.bytes.n));
    table_row(&t, "Index", number(c, (int64_t)f.info.index));
    table_row(&t, "Term", number(c, (int64_t)f.info.term));
    table_row(&t, "Version", number(c, f.info.version));
    if (f.region[0])
        table_row(&t, "Region", one_line(c->arena, f.region));
    file_close(&f);
    say("%s", kv_format(c->arena, &t));
    return 0;
}

static const struct flag_def no_flags[] = {{NULL}};
const struct cli_command cmd_operator_snapshot_inspect = {
    "operator snapshot inspect",
    "<file>",
    "Displays information about a Nomad snapshot file",
    "Checks the whole file and shows what is in it. Works without an agent.",
    no_flags,
    1,
    1,
    run_inspect};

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
    struct file f;
    if (file_open(c->args[0], &f, &c->err) < 0)
        return fail(c, "Error opening snapshot file: %s", c->err.text);
    struct answer a =
        api_call_bytes(c, "PUT",
                       flag_on(c, "without-keys") ? "/v1/operator/snapshot?without_keys=true"
                                                  : "/v1/operator/snapshot",
                       f.bytes);
    file_close(&f);
    buf_free(&a.body);
    if (a.status != 200)
        return fail(c, "Failed to restore snapshot: %s%s", c->err.text, recovery_hint(a.status));
    say("Snapshot Restored");
    return 0;
}

static const struct flag_def restore_flags[] = {
    {"without-keys", FLAG_BOOL, NULL,
     "Even if the region lacks the key that the snapshot's variables are sealed with: nobody can "
     "read them then, nor check identities of that time"},
    {NULL},
};

const struct cli_command cmd_operator_snapshot_restore = {
    "operator snapshot restore",
    "<file>",
    "Restore snapshot of Nomad server state",
    "Replaces the state of all servers, ACL tokens included. Clients then stop allocations that "
    "are not\n  in the snapshot. A damaged or foreign file is refused before anything changes.",
    restore_flags,
    1,
    1,
    run_restore};

/* ---- recover ---- */

static const char *log_directory(struct cli *c)
{
    static const char *const below[] = {"server/raft", "raft", "."};
    for (size_t i = 0; i < ARRAY_LEN(below); i++) {
        const char *dir = arena_printf(c->arena, "%s/%s", c->args[0], below[i]);
        if (access(arena_printf(c->arena, "%s/MANIFEST", dir), F_OK) == 0)
            return dir;
    }
    return NULL;
}

static int run_recover(struct cli *c)
{
    const char *dir = log_directory(c);
    struct raft_recovered found;
    bool yes = flag_on(c, "yes");
    if (!dir)
        return fail(c, "%s holds no state of a server", c->args[0]);
    if (raft_recover(&raft_fs_real, dir, yes, &found, &c->err) < 0)
        return fail(c, "Error recovering: %s", c->err.text);
    say("Server %s has the log up to index %llu, term %llu.", UUID_Z(&found.id),
        (unsigned long long)found.last_index, (unsigned long long)found.last_term);
    say("%s", yes ? "It is the only member of its cluster now. Start it; others join it as usual."
                  : "Nothing was changed. With -yes it becomes the only member of its cluster.");
    return 0;
}

static const struct flag_def recover_flags[] = {
    {"yes", FLAG_BOOL, NULL, "Do it"},
    {NULL},
};
const struct cli_command cmd_operator_raft_recover = {
    "operator raft recover",
    "<data_dir>",
    "Make a server a cluster of its own after a majority was lost",
    "Recovers a cluster after most servers are lost for good. Stop the agents of the remaining "
    "servers\n  and look at each one's log with this command. Then run it with -yes on one server "
    "only, that with\n  the highest term and index. What only the lost servers had is lost.",
    recover_flags,
    1,
    1,
    run_recover};

/* ---- repair ---- */

static void show_entry(void *ctx, const struct raft_entry *e)
{
    say("Entry %llu of term %llu cannot be read: %u bytes, checksum %08x.",
        (unsigned long long)e->index, (unsigned long long)e->term, e->n, crc32c(0, e->data, e->n));
}

static int run_repair(struct cli *c)
{
    const char *dir = log_directory(c);
    bool yes = flag_on(c, "yes");
    if (!dir)
        return fail(c, "%s holds no state of a server", c->args[0]);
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

const struct cli_command cmd_operator_raft_repair = {
    "operator raft repair",
    "<data_dir>",
    "Leave out what no server can read from a stopped server's log",
    "Repairs a log whose server ends with \"log entry ... cannot be applied: Bad message\". Stop "
    "the\n  agents of all servers, look at each one's log with this command, then run it with -yes "
    "on every\n  server. Only the changes in the listed entries are lost.",
    recover_flags,
    1,
    1,
    run_repair};
