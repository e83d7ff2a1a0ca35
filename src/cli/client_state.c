// SPDX-License-Identifier: Apache-2.0
/* operator client-state: prints the allocation records of a client agent.
 *
 * It does not use records_load(), which renames damaged records and deletes empty ones. The agent
 * replaces a record atomically, so the command also works while the agent runs. */
#include <dirent.h>
#include <errno.h>

#include "cli/dump.h"
#include "cli/stored_files.h"
#include "cli/verbs.h"
#include "client/env/records.h"

static const char *find_state_directory(struct cli *c)
{
    static const char *const below[] = {"/client", ""};
    for (size_t i = 0; i < ARRAY_LEN(below); i++) {
        const char *dir = arena_printf(c->arena, "%s%s", c->args[0], below[i]);
        if (access(arena_printf(c->arena, "%s/client-id", dir), F_OK) == 0)
            return dir;
        if (errno == EACCES) {
            err_errno(&c->err, -errno, "%s", c->args[0]);
            return NULL;
        }
    }
    err_set(&c->err, -ENOENT, "%s holds no state of a client", c->args[0]);
    return NULL;
}

/* Writes the fields of a record that have no place of their own in Nomad's output. */
static void write_local_state(struct json_writer *w, const struct schema *s, const void *record,
                              const char *except)
{
    jw_key(w, "LocalState");
    jw_obj_begin(w);
    for (const struct field *f = s->fields; f < s->fields + s->n_fields; f++) {
        if (list_has(except, f->name))
            continue;
        jw_key(w, f->name);
        jw_field(w, f, record);
    }
    jw_obj_end(w);
}

static void write_alloc(struct json_writer *w, const struct alloc_record *record)
{
    jw_key(w, UUID_Z(&record->alloc->id));
    jw_obj_begin(w);
    jw_key(w, "Alloc");
    jw_obj(w, &allocation_schema, record->alloc);
    jw_key(w, "DeployStatus");
    jw_obj(w, &alloc_deployment_status_schema, record->health);
    jw_key(w, "Networks");
    jw_obj(w, &alloc_network_status_schema, record->network);
    write_local_state(w, &alloc_record_schema, record, "Alloc Job Health Network Tasks");
    jw_key(w, "Tasks");
    jw_obj_begin(w);
    OBJS_FOR (const struct task_record, task, record->tasks) {
        jw_key(w, nonull(task->name));
        jw_obj_begin(w);
        write_local_state(w, &task_record_schema, task, "Name State");
        jw_key(w, "RemoteState");
        jw_obj(w, &task_state_schema, task->state);
        jw_obj_end(w);
    }
    jw_obj_end(w);
    jw_obj_end(w);
}

/* Returns the exit code. A record that has just been deleted is not an error. */
static int write_record_file(struct cli *c, struct json_writer *w, const char *path)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct alloc_record *record;
    struct str bytes;
    if (!a)
        return fail(c, "out of memory");
    int r = map_file(path, &bytes, &c->err);
    if (r < 0)
        return r == -ENOENT ? 0 : fail_api(c, "reading an allocation");
    r = records_decode(a, bytes, &record, &c->err);
    if (r == 0)
        write_alloc(w, record);
    unmap_file(bytes);
    return r < 0 ? fail(c, "Error reading an allocation: %s: %s", path, c->err.text) : 0;
}

static int is_record_name(const struct dirent *e)
{
    struct uuid id;
    return strlen(e->d_name) == UUID_TEXT_LEN && uuid_parse(str_of(e->d_name), &id) == 0;
}

static int write_allocs(struct cli *c, struct json_writer *w, const char *state_dir)
{
    const char *dir = arena_printf(c->arena, "%s/allocs", state_dir);
    cleanup_free struct dirent **names = NULL;
    int code = 0, n = scandir(dir, &names, is_record_name, alphasort);
    if (n < 0 && errno != ENOENT)
        return fail(c, "Error reading %s: %s", dir, strerror(errno));
    jw_key(w, "Allocations");
    jw_obj_begin(w);
    for (int i = 0; i < n; i++) {
        code |= write_record_file(c, w, arena_printf(c->arena, "%s/%s", dir, names[i]->d_name));
        free(names[i]);
    }
    jw_obj_end(w);
    return code;
}

static int write_node_identity(struct cli *c, struct json_writer *w, const char *state_dir)
{
    struct str text = str_of("");
    int r = read_bytes(c, arena_printf(c->arena, "%s/identity", state_dir), &text);
    if (r < 0 && r != -ENOENT)
        return fail_api(c, "reading the node's identity");
    jw_key(w, "NodeIdentity");
    jw_strn(w, text.n ? str_take_line(&text) : text);
    return 0;
}

static int run_client_state(struct cli *c)
{
    cleanup_buf struct buf out = {0};
    struct json_writer w = json_writer(&out, DUMP_ALL_FIELDS);
    const char *dir = find_state_directory(c);
    if (!dir)
        return fail(c, "failed to open client state: %s", c->err.text);
    jw_obj_begin(&w);
    int code = write_allocs(c, &w, dir);
    code |= write_node_identity(c, &w, dir);
    jw_obj_end(&w);
    return dump_finish(c, &w) < 0 ? fail_api(c, "printing the client state") : code;
}

const struct cli_command client_state_commands[] = {
    {"operator client-state", "<data_dir>", 1, 1, NULL, run_client_state,
     .synopsis = "Print the stored state of a client",
     .help = "Prints a client's allocation records as JSON, whether or not the agent is running. "
             "The argument is its data_dir or client.state_dir. The output contains secrets, such "
             "as the identities of the node and its tasks.",
     .example = "nomad operator client-state /var/lib/nomad"},
    {NULL},
};
