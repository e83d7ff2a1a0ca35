// SPDX-License-Identifier: Apache-2.0
/* Implements the commands that change CSI volumes. Their requests have no timeout, because a
 * plugin can take minutes. */
#include <unistd.h>

#include "cli/csi.h"
#include "cli/node_names.h"

int csi_read_pairs(struct cli *c, const char *flag, struct smap *map)
{
    for (const char **pair = flag_list(c, flag); *pair; pair++) {
        const size_t n = strcspn(*pair, "=");
        if (!n || !(*pair)[n])
            return fail(c, "%c%s must be in the format: -%s key=value", flag[0] - 'a' + 'A',
                        flag + 1, flag);
        smap_set(c->arena, map, arena_strndup(c->arena, *pair, n), *pair + n + 1);
    }
    return 0;
}

int csi_set_secrets_header(struct cli *c)
{
    struct smap secrets = {0};
    const int r = csi_read_pairs(c, "secret", &secrets);
    if (r || !secrets.n)
        return r;
    for (const char **pair = flag_list(c, "secret"); *pair; pair++)
        if (strpbrk(*pair, ",\r\n"))
            return fail(c,
                        "The secret \"%.*s\" has a comma or a line break, which the API cannot "
                        "carry in this request",
                        (int)strcspn(*pair, "="), *pair);
    c->headers = arena_array(c->arena, const char *, 2);
    c->headers[0] = arena_printf(c->arena, "X-Nomad-CSI-Secrets: %s", pairs_text(c, &secrets, ","));
    return 0;
}

int csi_submit_volume(struct cli *c, struct csi_volume *v, bool creates)
{
    struct csi_reply *reply;
    if (isempty(v->ns))
        v->ns = c->ns;
    c->ns = v->ns;
    const char *list =
        arena_printf(c->arena, "[%s]", format_compact_json(c, &csi_volume_schema, v));
    if (api_send(c, "PUT", csi_volume_path(c, v->id, creates ? "/create" : ""),
                 volume_request_body(c, "Volumes", list), &csi_write_reply_schema,
                 (void **)&reply) ||
        !reply)
        return fail_api(c, creates ? "creating volume" : "registering volume");
    volume_print_warnings(c, reply->warnings);
    if (!creates) {
        say("Volume \"%s\" registered", v->id);
        return 0;
    }
    OBJS_FOR (const struct csi_volume_view, created, reply->items)
        say("Created external volume %s with ID %s", nonull(created->v.external_id), v->id);
    return 0;
}

int csi_delete_volume(struct cli *c, const char *id)
{
    int r = csi_set_secrets_header(c);
    /* A script that deletes "db" twice must not delete "db2". */
    const char *question =
        arena_printf(c->arena, "No volume has that ID. Delete volume \"%s\" and its data? [y/N]",
                     one_line(c->arena, id));
    if (r || (!streq(id, c->args[0]) && !confirmed(c, question, "Cancelling volume delete", &r)))
        return 1;
    if (api_send(c, "DELETE", csi_volume_path(c, id, "/delete"), NULL, NULL, NULL))
        return fail_api(c, "deleting volume");
    say("Successfully deleted volume \"%s\"!", id);
    return 0;
}

static int abandon_creation(struct cli *c, const char *id)
{
    const char *path = arena_printf(c->arena, "/v1/volumes/unconfirmed?id=%s%s", url_escape(c, id),
                                    flag_on(c, "force") ? "&force=true" : "");
    if (api_send(c, "DELETE", path, NULL, NULL, NULL))
        return fail_api(c, "deregistering volume");
    say("The unconfirmed copy \"%s\" is forgotten. Remove any remains on the storage system.", id);
    return 0;
}

static int run_deregister(struct cli *c)
{
    struct any_volume v;
    if (flag_on(c, "unconfirmed"))
        return abandon_creation(c, c->args[0]);
    int r = volume_find_any(c, VOLUME_TYPE_CSI, c->args[0], true, &v);
    if (r)
        return r;
    const bool force = flag_on(c, "force");
    const char *question =
        arena_printf(c->arena, "Are you sure you want to force deregister volume \"%s\"? [y/N]",
                     one_line(c->arena, v.csi->id));
    if (force && !confirmed(c, question, "Cancelling volume deregister", &r))
        return r;
    if (api_send(c, "DELETE", csi_volume_path(c, v.csi->id, force ? "?force=true" : ""), NULL, NULL,
                 NULL))
        return fail_api(c, "deregistering volume");
    say("Successfully deregistered volume \"%s\"!", v.csi->id);
    return 0;
}

static void add_missing_node(struct cli *c, struct objs *stubs, const struct uuid *id)
{
    OBJS_FOR (const struct node_stub, n, *stubs)
        if (uuid_eq(&n->id, id))
            return;
    struct node_stub *added = model_new(&node_stub_schema, c->arena);
    added->id = *id;
    objs_add(c->arena, stubs, added);
}

/* A claim can outlive its node, and the token need not be allowed to list nodes. */
static int find_claiming_node(struct cli *c, const char *volume_id, const char *text,
                              struct uuid *ret)
{
    if (*text && uuid_parse(str_of(text), ret) == 0)
        return 0;
    const struct csi_volume_view *view = csi_fetch_volume(c, volume_id);
    if (!view)
        return 1;
    struct objs stubs = {0}; /* objs_add() cannot grow a list that it has not allocated. */
    const struct objs listed = api_try_list(c, &node_stub_schema, "/v1/nodes");
    OBJS_FOR (struct node_stub, n, listed)
        objs_add(c->arena, &stubs, n);
    OBJS_FOR (const struct csi_claim_view, claim, view->claims)
        add_missing_node(c, &stubs, &claim->node_id);
    OBJS_FOR (const struct alloc_stub, a, view->allocations)
        add_missing_node(c, &stubs, &a->node_id);
    const struct node_stub *only = node_select(&stubs, text);
    if (!only)
        return node_fail_selection(c, &stubs, text);
    *ret = only->id;
    return 0;
}

/* The servers refuse a request if a claim has advanced since they read it. */
static int send_detach(struct cli *c, const char *path)
{
    enum { ATTEMPTS = 20, PAUSE_MS = 50 };
    for (unsigned attempt = 1;; attempt++) {
        const int r = api_send(c, "DELETE", path, NULL, NULL, NULL);
        if (r != 409 || attempt == ATTEMPTS)
            return r;
        usleep((attempt - 1) * PAUSE_MS * 1000);
    }
}

static int run_detach(struct cli *c)
{
    struct any_volume v;
    struct uuid node;
    if (volume_find_any(c, VOLUME_TYPE_CSI, c->args[0], true, &v) ||
        find_claiming_node(c, v.csi->id, c->args[1], &node))
        return 1;
    const char *suffix = arena_printf(c->arena, "/detach?node=%s%s", UUID_Z(&node),
                                      flag_on(c, "force") ? "&force=true" : "");
    if (send_detach(c, csi_volume_path(c, v.csi->id, suffix)))
        return fail_api(c, "detaching volume");
    return 0;
}

static const struct flag_def deregister_flags[] = {
    {"unconfirmed", FLAG_BOOL, NULL,
     "Forget an unconfirmed clone or restore by its ID, or snapshot by its name"},
    {"force", FLAG_BOOL, NULL,
     "Also drop the claims of allocations that have ended, or forget a copy that may be in "
     "progress"},
    {NULL},
};

static const struct flag_def detach_volume_flags[] = {
    {"force", FLAG_BOOL, NULL, "Skip the unmount on a node that is up"},
    {NULL},
};

const struct cli_command csi_volume_commands[] = {
    {"volume deregister", "<csi volume>", 1, 1, deregister_flags, run_deregister,
     .synopsis = "Remove a CSI volume and keep its data",
     .help = "Removes an unused CSI volume from the cluster. It remains in the storage system.",
     .example = "nomad volume deregister database"},
    {"volume detach", "<csi volume> <node>", 2, 2, detach_volume_flags, run_detach,
     .synopsis = "Release a node's claims on a CSI volume",
     .help = "Releases a node's claims on a CSI volume. If the node is down or gone, you confirm "
             "with this command that it no longer writes to the volume. If it is up, no allocation "
             "there may use the volume; the command waits for the release and reports the error of "
             "a step that is stuck.",
     .example = "nomad volume detach database worker-1"},
    {NULL},
};
