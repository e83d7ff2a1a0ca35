// SPDX-License-Identifier: Apache-2.0
/* operator raft info, logs and state: they read a stopped server's log and change nothing. */
#include <errno.h>
#include <inttypes.h>

#include "cli/dump.h"
#include "cli/stored_files.h"
#include "cli/verbs.h"
#include "raft-io/wal.h"
#include "server/apply/command.h"
#include "server/replay.h"

enum { READ_BYTES = 16 << 20, READ_ENTRIES = 4096 };

struct stored_log {
    const char *dir;
    struct wal *wal;
    struct raft_boot boot;
    struct uuid server_id;
    uint64_t last_index;
};

/* Opens the log for `show`, and returns the exit code. */
static int with_stored_log(struct cli *c, int (*show)(struct cli *c, const struct stored_log *log))
{
    struct stored_log log = {.dir = find_raft_directory(c)};
    const struct wal_options options = {.dir = log.dir, .read_only = true};
    if (!log.dir)
        return 1;
    int r = wal_open(&options, &log.boot, &log.server_id, &log.wal, &c->err);
    if (r < 0)
        return fail(c, "%s: %s",
                    r == -EBUSY ? "unable to open raft logs that are in use"
                                : "failed to open raft logs",
                    c->err.text);
    log.last_index = log.boot.snap_index + log.boot.n_entries;
    int code = show(c, &log);
    raft_boot_clear(&log.boot);
    wal_close(log.wal);
    return code;
}

/* ---- info ---- */

static int show_info(struct cli *c, const struct stored_log *log)
{
    const struct raft_boot *boot = &log->boot;
    say("path:        %s", log->dir);
    say("length:      %" PRIu64, log->last_index - boot->log_index);
    say("first index: %" PRIu64, boot->log_index + 1);
    say("last index:  %" PRIu64, log->last_index);
    say("committed:   %" PRIu64, MAX(boot->commit, boot->snap_index));
    say("snapshot:    %" PRIu64, boot->snap_index);
    say("term:        %" PRIu64, boot->hard.term);
    say("server ID:   %s", UUID_Z(&log->server_id));
    return 0;
}

static int run_raft_info(struct cli *c)
{
    return with_stored_log(c, show_info);
}

/* ---- logs ---- */

static int write_command(struct json_writer *w, const struct raft_entry *e)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct command *command;
    int r = a ? command_decode(a, e->data, e->n, &command) : -ENOMEM;
    if (r < 0)
        return r;
    const struct command_kind *kind = command_kind(command->type);
    jw_key(w, "CommandType");
    jw_str(w, kind->text);
    jw_key(w, "Format");
    jw_uint(w, command->version);
    /* The first field of every record is its type, which CommandType shows. */
    struct schema body = *kind->record;
    body.fields++;
    body.n_fields--;
    jw_key(w, "Body");
    jw_obj(w, &body, command);
    return 0;
}

static int write_configuration(struct json_writer *w, const struct raft_entry *e)
{
    struct raft_config config;
    int r = raft_config_decode(e->data, e->n, &config);
    if (r < 0)
        return r;
    jw_key(w, "Body");
    dump_raft_config(w, &config);
    return 0;
}

/* An entry that cannot be decoded is printed without its body, and counted in `*undecoded`. */
static int print_entry(struct cli *c, const struct raft_entry *e, size_t *undecoded)
{
    static const char *const types[] = {[RAFT_ENTRY_NOOP] = "LogNoop",
                                        [RAFT_ENTRY_COMMAND] = "LogCommand",
                                        [RAFT_ENTRY_CONFIG] = "LogConfiguration"};
    cleanup_buf struct buf out = {0};
    struct json_writer w =
        json_writer(&out, DUMP_ALL_FIELDS | (flag_on(c, "pretty") ? JSONF_PRETTY : 0));
    int r = 0;
    assert(e->type < ARRAY_LEN(types)); /* wal_open() refuses other types. */
    jw_obj_begin(&w);
    jw_key(&w, "LogType");
    jw_str(&w, types[e->type]);
    jw_key(&w, "Term");
    jw_uint(&w, e->term);
    jw_key(&w, "Index");
    jw_uint(&w, e->index);
    if (e->type == RAFT_ENTRY_COMMAND)
        r = write_command(&w, e);
    else if (e->type == RAFT_ENTRY_CONFIG)
        r = write_configuration(&w, e);
    jw_obj_end(&w);
    if (r < 0) {
        ++*undecoded;
        fail(c, "failed to decode log entry at index %" PRIu64 ": %s", e->index,
             r == -EPROTONOSUPPORT ? "written by a newer version" : strerror(-r));
    }
    return dump_finish(c, &w);
}

static int show_logs(struct cli *c, const struct stored_log *log)
{
    size_t undecoded = 0, n = 0;
    for (uint64_t index = log->boot.log_index + 1; index <= log->last_index; index += n) {
        cleanup_free struct raft_entry **entries = NULL;
        int r = wal_read(log->wal, index, READ_BYTES, READ_ENTRIES, &entries, &n, &c->err);
        if (r < 0)
            return fail(c, "failed to read log entry at index %" PRIu64 ": %s", index,
                        r == -ENOENT ? strerror(-r) : c->err.text);
        for (size_t i = 0; i < n; i++) {
            if (r == 0)
                r = print_entry(c, entries[i], &undecoded);
            raft_entry_unref(entries[i]);
        }
        if (r < 0)
            return fail_api(c, "printing the log");
    }
    return undecoded > 0;
}

static int run_raft_logs(struct cli *c)
{
    return with_stored_log(c, show_logs);
}

static const struct flag_def logs_flags[] = {
    {"pretty", FLAG_BOOL, NULL, "Indent each entry instead of printing it on one line"},
    {NULL},
};

/* ---- state ---- */

static int show_state(struct cli *c, const struct stored_log *log)
{
    const char *text = flag_text(c, "last-index");
    int64_t index = 0;
    if (text && parse_i64(str_of(text), &index) < 0)
        return fail(c, "-last-index must be a number, not \"%s\"", text);
    if (index <= 0)
        index += (int64_t)log->last_index;
    if (index < 0)
        return fail(c, "-last-index=%s lies before the start of the log", nonull(text));
    struct state *state = state_new();
    if (!state)
        return fail(c, "out of memory");
    struct raft_boot boot = log->boot;
    int r = server_replay(log->dir, &boot, (uint64_t)index, state, &c->err);
    if (r == 0) {
        cleanup_snap struct snap *snap = state_pin(state);
        r = dump_state(c, &(struct state_dump){.state = snap});
    }
    state_free(state);
    return r < 0 ? fail_api(c, "replaying the log") : 0;
}

static int run_raft_state(struct cli *c)
{
    return with_stored_log(c, show_state);
}

static const struct flag_def state_flags[] = {
    {"last-index", FLAG_TEXT, "<index>",
     "Last entry to apply; zero or a negative number counts back from the end of the log"},
    {NULL},
};

const struct cli_command raft_dump_commands[] = {
    {"operator raft info", "<data_dir>", 1, 1, NULL, run_raft_info,
     .synopsis = "Summarize a stopped server's log",
     .help = "Prints the index range, term and server ID of a stopped server's Raft log.",
     .example = "nomad operator raft info /var/lib/nomad"},
    {"operator raft logs", "<data_dir>", 1, 1, logs_flags, run_raft_logs,
     .synopsis = "Print a stopped server's log",
     .help = "Prints each entry of a stopped server's Raft log as JSON. The output contains "
             "secrets, such as ACL tokens.",
     .example = "nomad operator raft logs -pretty /var/lib/nomad"},
    {"operator raft state", "<data_dir>", 1, 1, state_flags, run_raft_state,
     .synopsis = "Print a stopped server's state",
     .help = "Replays the Raft log on top of the newest snapshot, including uncommitted entries, "
             "and prints the state as JSON. No file is changed. The output contains secrets, such "
             "as ACL tokens.",
     .example = "nomad operator raft state /var/lib/nomad"},
    {NULL},
};
