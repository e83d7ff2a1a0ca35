// SPDX-License-Identifier: Apache-2.0
/* Implements the `disk` commands, which list, release and restore the ephemeral disks of a job. */
#include "cli/disk.h"
#include "cli/verbs.h"
#include "rpc/messages_stub.h"

/* A current disk or a kept copy. */
struct copy {
    const struct instance *instance;
    const struct disk *disk;
};

/* Returns 0, or the exit code after printing the error. Agents that lack the route take it for a
 * part of the job's ID. */
static int read_instances(struct cli *c, const char **ret_job_id, struct objs *ret)
{
    const struct job_stub *j;
    if (find_job_stub(c, c->args[0], &j))
        return 1;
    c->ns = j->ns;
    *ret_job_id = j->id;
    const int status = disk_get_instances(c, j->id, 0, ret);
    if (!status)
        return 0;
    fail_api(c, "querying the job's disks");
    if (status == 404 || strstr(c->err.text, "Job.Instances"))
        fail(c, "Agents of earlier releases, and those of Nomad, keep no records of disks.");
    return 1;
}

static void add_copy(struct cli *c, const struct instance *i, const struct disk *d,
                     const char *prefix, struct objs *to)
{
    if (d && has_prefix(UUID_Z(&d->id), prefix))
        objs_add(c->arena, to, arena_memdup(c->arena, &(struct copy){i, d}, sizeof(struct copy)));
}

static struct objs select_copies(struct cli *c, struct objs instances, const char *prefix)
{
    struct objs copies = {0};
    OBJS_FOR (const struct instance, i, instances) {
        add_copy(c, i, i->disk, prefix, &copies);
        OBJS_FOR (const struct disk, d, i->kept)
            add_copy(c, i, d, prefix, &copies);
    }
    return copies;
}

static bool is_current(const struct copy *copy)
{
    return copy->disk == copy->instance->disk;
}

/* --- list --- */

static const char *instance_text(struct cli *c, const struct instance *i)
{
    return arena_printf(c->arena, "%s%s", one_line(c->arena, nonull(i->name)),
                        i->is_canary ? " (canary)" : "");
}

static const char *time_cell(struct cli *c, nsec_t t)
{
    return flag_on(c, "verbose") ? time_text(c, t) : time_ago(c, t);
}

static const char *copy_table(struct cli *c, struct objs copies)
{
    struct table t = {{0}};
    table_head(&t, "ID|Instance|Node ID|Node Name|State|Left Behind|Expires|Reason");
    OBJS_FOR (const struct copy, copy, copies) {
        const struct disk *d = copy->disk;
        table_cells(&t, id_short(c, &d->id), instance_text(c, copy->instance),
                    id_short(c, &d->node_id), d->node_name);
        if (is_current(copy))
            table_row(&t, d->is_required ? "required" : "current", NULL, NULL, NULL);
        else
            table_row(&t, "kept", time_cell(c, d->lost_at),
                      d->expires_at ? time_cell(c, d->expires_at) : "not while its node is away",
                      d->loss);
    }
    return table_format(c->arena, &t);
}

static int run_list(struct cli *c)
{
    const char *job_id;
    struct objs instances;
    if (read_instances(c, &job_id, &instances))
        return 1;
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &instance_schema, &instances));
        return 0;
    }
    const struct objs copies = select_copies(c, instances, "");
    flag_accept(c, "verbose");
    if (copies.n)
        say("%s", copy_table(c, copies));
    else
        say("Job \"%s\" has no recorded ephemeral disks", job_id);
    return 0;
}

/* --- release and restore --- */

/* Returns NULL after printing the error. */
static const struct copy *find_copy(struct cli *c)
{
    const char *job_id, *prefix = c->args[1];
    struct objs instances;
    if (strlen(prefix) < 2) {
        fail(c, "Identifier must contain at least two characters.");
        return NULL;
    }
    if (read_instances(c, &job_id, &instances))
        return NULL;
    const struct objs copies = select_copies(c, instances, prefix);
    if (copies.n > 1)
        fail(c, "Prefix matched multiple disks\n\n%s", copy_table(c, copies));
    else if (!copies.n)
        fail(c, "Job \"%s\" has no disk with prefix or ID \"%s\"", job_id, prefix);
    return copies.n == 1 ? copies.items[0] : NULL;
}

static const char *copy_text(struct cli *c, const struct copy *copy)
{
    return arena_printf(c->arena, "disk \"%s\" of %s on node \"%s\"", id_short(c, &copy->disk->id),
                        instance_text(c, copy->instance),
                        one_line(c->arena, nonull(copy->disk->node_name)));
}

static bool confirm_change(struct cli *c, const char *verb, const struct copy *copy,
                           const char *effect, int *ret_code)
{
    return flag_on(c, "yes") ||
           confirmed(c,
                     arena_printf(c->arena, "%s\nAre you sure you want to %s %s? [y/N]", effect,
                                  verb, copy_text(c, copy)),
                     "Canceled", ret_code);
}

static int send_change(struct cli *c, const char *verb, const struct copy *copy, bool deletes)
{
    const char *path = arena_printf(c->arena, "/v1/job/%s/%s-disk",
                                    url_escape(c, nonull(copy->instance->job_id)), verb);
    const char *body = arena_printf(c->arena, "{\"DiskID\":\"%s\"%s}", UUID_Z(&copy->disk->id),
                                    deletes ? ",\"Delete\":true" : "");
    return api_send(c, "PUT", path, body, NULL, NULL);
}

static int run_release(struct cli *c)
{
    const struct copy *copy = find_copy(c);
    int code = 1;
    if (copy && is_current(copy) && flag_on(c, "delete"))
        return fail(c, "The %s is the current one; only a kept copy can be deleted",
                    copy_text(c, copy));
    if (copy && !is_current(copy) && !flag_on(c, "delete")) {
        say("The %s is a kept copy already, which -delete would delete", copy_text(c, copy));
        return 0;
    }
    if (!copy ||
        !confirm_change(c, "release", copy,
                        is_current(copy)
                            ? "The instance will start with an empty disk."
                            : "The node will delete this kept copy. That cannot be undone.",
                        &code))
        return code;
    if (send_change(c, "release", copy, flag_on(c, "delete")))
        return fail_api(c, "releasing the disk");
    say("Released %s", copy_text(c, copy));
    say("%s", is_current(copy) ? "It is now a kept copy, which `nomad disk restore` brings back"
                               : "Its node will delete it with its next garbage collection");
    return 0;
}

static int run_restore(struct cli *c)
{
    const struct copy *copy = find_copy(c);
    int code = 1;
    if (copy && is_current(copy))
        return fail(c, "The %s is the current one; only a kept copy can be restored",
                    copy_text(c, copy));
    if (!copy || !confirm_change(c, "restore", copy,
                                 "The instance will be stopped, and will not start without this "
                                 "disk. Its present data become a kept copy.",
                                 &code))
        return code;
    if (send_change(c, "restore", copy, false))
        return fail_api(c, "restoring the disk");
    say("Restoring %s", copy_text(c, copy));
    return flag_on(c, "detach") ? 0 : disk_follow_restore(c, copy->instance, &copy->disk->id);
}

static const struct flag_def list_flags[] = {
    {"verbose", FLAG_BOOL, NULL, "Show full IDs and exact times"},
    JSON_FLAGS,
    {NULL},
};

static const struct flag_def release_flags[] = {
    {"delete", FLAG_BOOL, NULL, "Delete a kept copy"},
    {"yes", FLAG_BOOL, NULL, "Do not ask for confirmation"},
    VERBOSE_FLAG,
    {NULL},
};

static const struct flag_def restore_flags[] = {
    {"yes", FLAG_BOOL, NULL, "Do not ask for confirmation"},
    DETACH_FLAG,
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command disk_commands[] = {
    {"disk list", "<job>", 1, 1, list_flags, run_list,
     .synopsis = "List the ephemeral disks of a job",
     .help = "Lists the current ephemeral disk of each instance of a job, and the copies that were "
             "kept when an instance went on without its data. A disk has the ID of the allocation "
             "in whose directory it is.",
     .example = "nomad disk list db"},
    {"disk release", "<job> <disk>", 2, 2, release_flags, run_release,
     .synopsis = "Give up an ephemeral disk or delete a kept copy",
     .help = "Gives up an instance's current disk, so that the instance starts with an empty one. "
             "The released disk becomes a kept copy. With -delete, the node of a kept copy "
             "deletes it. The disk of a running allocation cannot be released.",
     .example = "nomad disk release db 5b1f09c2"},
    {"disk restore", "<job> <disk>", 2, 2, restore_flags, run_restore,
     .synopsis = "Go back to a kept copy of an ephemeral disk",
     .help = "Replaces an instance's allocation with one that has the data of a kept copy, and "
             "waits until it has started. The disk that the instance has used meanwhile becomes a "
             "kept copy.",
     .example = "nomad disk restore db 5b1f09c2"},
    {NULL},
};
