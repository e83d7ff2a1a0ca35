// SPDX-License-Identifier: Apache-2.0
/* Implements the `volume claim` commands. A claim binds a sticky volume to a task group. */
#include <unistd.h>

#include "cli/volume.h"

static const char *claim_table(struct cli *c, const struct objs *l)
{
    struct table t = {{0}};
    table_head(&t, "ID|Namespace|Job ID|Volume ID|Volume Name");
    OBJS_FOR (const struct volume_claim, x, *l)
        table_row(&t, id_short(c, &x->id), x->ns, x->job_id, id_short(c, &x->volume_id),
                  x->volume_name);
    return table_format(c->arena, &t);
}

static int get_claims(struct cli *c, const char *prefix, struct objs *ret)
{
    const char *path = arena_printf(
        c->arena, "/v1/volumes/claims?prefix=%s&job_id=%s&task_group=%s&volume_name=%s",
        url_escape(c, prefix), url_escape(c, nonull(flag_text(c, "job"))),
        url_escape(c, nonull(flag_text(c, "group"))),
        url_escape(c, nonull(flag_text(c, "volume-name"))));
    return api_get_list(c, &volume_claim_schema, path, ret);
}

static int run_list(struct cli *c)
{
    struct objs l;
    if (get_claims(c, c->n_args ? c->args[0] : "", &l))
        return fail_api(c, "listing task group host volume claims");
    if (flag_on(c, "json"))
        say("%s", print_json_list(c, &volume_claim_schema, &l));
    else
        say("%s", l.n ? claim_table(c, &l) : "No task group host volume claims found");
    return 0;
}

static const struct flag_def list_flags[] = {
    {"job", FLAG_TEXT, "<id>", "Filter by job"},
    {"group", FLAG_TEXT, "<name>", "Filter by task group"},
    {"volume-name", FLAG_TEXT, "<name>", "Filter by volume name"},
    VERBOSE_FLAG,
    JSON_FLAGS,
    {NULL},
};

static int run_delete(struct cli *c)
{
    struct objs l;
    int code;
    if (!flag_on(c, "y")) {
        if (!isatty(STDIN_FILENO))
            return fail(c, "This command requires -y option when running in non-interactive mode");
        say("Without its claim, a replacement allocation may get a different volume of that name, "
            "without the previous data.");
        if (!confirmed(c,
                       arena_printf(c->arena,
                                    "Are you sure you want to delete task group host volume claim "
                                    "%s? [y/N]",
                                    c->args[0]),
                       "Canceled", &code))
            return code;
    }
    if (get_claims(c, c->args[0], &l))
        return fail_api(c, "querying claims");
    if (l.n != 1)
        return l.n ? fail(c, "Prefix matched multiple claims\n\n%s", claim_table(c, &l))
                   : fail(c, "No claim(s) with prefix \"%s\" found", c->args[0]);
    const struct volume_claim *x = l.items[0];
    c->ns = x->ns;
    if (api_send(c, "DELETE", arena_printf(c->arena, "/v1/volumes/claim/%s", UUID_Z(&x->id)), NULL,
                 NULL, NULL))
        return fail_api(c, "deleting claim");
    say("Task group host volume claim %s successfully deleted", UUID_Z(&x->id));
    return 0;
}

static const struct flag_def delete_flags[] = {
    {"y", FLAG_BOOL, NULL, "Do not ask for confirmation"},
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command volume_claim_commands[] = {
    {"volume claim list", "[<claim id>]", 0, 1, list_flags, run_list,
     .synopsis = "List claims on sticky volumes",
     .help = "Lists the claims that bind task groups to their sticky host volumes.",
     .example = "nomad volume claim list -job=db"},
    {"volume claim delete", "<claim id>", 1, 1, delete_flags, run_delete,
     .synopsis = "Release a claim on a sticky volume",
     .help = "Deletes a claim but not its volume. The next allocation may then get a different "
             "volume of the same name, without the previous data.",
     .example = "nomad volume claim delete 5f3a9c1e"},
    {NULL},
};
