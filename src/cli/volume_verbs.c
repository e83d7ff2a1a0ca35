// SPDX-License-Identifier: Apache-2.0
/* Implements `volume create`, `volume register`, `volume init` and `volume delete`. */
#include "cli/csi.h"
#include "cli/objects.h"

/* --- create, register --- */

/* -id names the host volume that is to be changed. */
static int read_volume(struct cli *c, struct any_volume *ret)
{
    struct volume *existing;
    int r = volume_read_spec(c, c->args[0], ret);
    if (r || ret->csi)
        return r;
    const char *id = flag_text(c, "id");
    c->ns = ret->host->ns;
    if (isempty(id))
        return 0;
    r = volume_find(c, id, &existing);
    if (r == 0)
        ret->host->id = existing->id;
    return r;
}

static int send_volume(struct cli *c, const char *verb, const struct volume *v,
                       struct volume_write_reply **ret)
{
    const char *body = volume_request_body(c, "Volume", format_compact_json(c, &volume_schema, v));
    const char *path = arena_printf(c->arena, "/v1/volume/host/%s", verb);
    int r = api_send(c, "PUT", path, body, &volume_create_reply_schema, (void **)ret);
    if (r == 0)
        volume_print_warnings(c, (*ret)->warnings);
    return r;
}

/* Waits until the node reports the volume as ready. */
static int wait_until_ready(struct cli *c, struct volume *v)
{
    uint64_t index = 0;
    struct volume_view *now;
    api_begin_following(c);
    say("==> %s: Monitoring volume \"%s\"...", time_text(c, now_wall()), id_short(c, &v->id));
    while (!streq(v->state, VOLUME_READY)) {
        const char *suffix =
            arena_printf(c->arena, "?index=%llu&wait=5s", (unsigned long long)index);
        if (api_get(c, &volume_view_schema, volume_path(c, &v->id, suffix), (void **)&now))
            return fail_api(c, "querying host volume");
        if (!now || streq(now->v.state, VOLUME_UNAVAILABLE))
            return fail(c, "==> %s: Volume \"%s\" %s", time_text(c, now_wall()), v->name,
                        now ? now->v.state : "was deleted");
        index = c->last_index;
        v->state = now->v.state;
    }
    say("==> %s: Volume \"%s\" ready", time_text(c, now_wall()), v->name);
    return 0;
}

static int run_create(struct cli *c)
{
    struct any_volume spec;
    struct volume_write_reply *reply;
    int r = read_volume(c, &spec);
    if (r)
        return r;
    if (spec.csi)
        return csi_submit_volume(c, spec.csi, true);
    if (send_volume(c, "create", spec.host, &reply))
        return fail_api(c, "creating volume");
    struct volume *v = reply->volume;
    bool waits = !flag_on(c, "detach") && !streq(v->state, VOLUME_READY);
    say("%sCreated host volume %s with ID %s", waits ? "==> " : "", v->name, UUID_Z(&v->id));
    return waits ? wait_until_ready(c, v) : 0;
}

static int run_register(struct cli *c)
{
    struct any_volume spec;
    struct volume_write_reply *reply;
    int r = read_volume(c, &spec);
    if (r)
        return r;
    if (spec.csi)
        return csi_submit_volume(c, spec.csi, false);
    if (uuid_is_zero(&spec.host->node_id))
        return fail(c, "Node ID is required for registering");
    if (send_volume(c, "register", spec.host, &reply))
        return fail_api(c, "registering volume");
    say("Registered host volume %s with ID %s", reply->volume->name, UUID_Z(&reply->volume->id));
    return 0;
}

#define SPEC_FLAGS                                                                                 \
    {"id", FLAG_TEXT, "<id>", "Update the host volume with this ID, name or prefix"},              \
        {"json", FLAG_BOOL, NULL, "Parse the file as JSON (detected by default)"},                 \
    {                                                                                              \
        "policy-override", FLAG_BOOL, NULL, "Ignored; accepted for compatibility"                  \
    }

static const struct flag_def create_flags[] = {
    SPEC_FLAGS,
    {"detach", FLAG_BOOL, NULL, "Do not wait until the volume is ready"},
    VERBOSE_FLAG,
    {NULL},
};

static const struct flag_def register_flags[] = {SPEC_FLAGS, {NULL}};

/* --- init --- */

static int run_init(struct cli *c)
{
    bool json = flag_on(c, "json");
    const char *path = c->n_args ? c->args[0] : json ? "volume.json" : "volume.hcl";
    enum volume_type type;
    if (volume_type_from_flags(c, &type))
        return 1;
    const char *host = json ? volume_example_json : volume_example_hcl;
    const char *csi = json ? csi_example_json : csi_example_hcl;
    int r = write_example_file(c, path, type == VOLUME_TYPE_CSI ? csi : host, 0660);
    if (r == 0)
        say("Example volume specification written to %s", path);
    return r;
}

static const struct flag_def init_flags[] = {
    {"json", FLAG_BOOL, NULL, "Write the example in JSON"},
    VOLUME_TYPE_FLAG,
    {NULL},
};

/* --- delete --- */

static int run_delete(struct cli *c)
{
    struct any_volume found;
    if (volume_find_argument(c, true, &found))
        return 1;
    if (found.csi)
        return csi_delete_volume(c, found.csi->id);
    const struct volume *v = found.host;
    const char *suffix = flag_on(c, "force") ? "?force=true" : "";
    if (api_send(c, "DELETE", volume_path(c, &v->id, suffix), NULL, NULL, NULL))
        return fail_api(c, "deleting volume");
    say("Successfully deleted volume \"%s\"!", UUID_Z(&v->id));
    return 0;
}

static const struct flag_def delete_flags[] = {
    {"force", FLAG_BOOL, NULL, "Remove the record of a host volume whose node is permanently lost"},
    CSI_SECRET_FLAG,
    VOLUME_TYPE_FLAG,
    {NULL},
};

const struct cli_command volume_commands[] = {
    {"volume create", "<input>", 1, 1, create_flags, run_create,
     .synopsis = "Create or expand a volume",
     .help =
         "Creates a host or CSI volume from an HCL or JSON file (\"-\" for standard input), and "
         "waits until it is ready. To expand a volume, raise the capacity in the file and "
         "run the command again, with -id for a host volume.",
     .example = "nomad volume create volume.hcl"},
    {"volume register", "<input>", 1, 1, register_flags, run_register,
     .synopsis = "Register existing storage as a volume",
     .help = "Registers a directory of a node as a host volume, or a volume of a storage system as "
             "a CSI volume. The file sets node_id and host_path for the former, and external_id "
             "for the latter.",
     .example = "nomad volume register volume.hcl"},
    {"volume init", "[<file>]", 0, 1, init_flags, run_init,
     .synopsis = "Write an example volume file",
     .help = "Writes an example for `nomad volume create`, by default to volume.hcl. It describes "
             "a host volume unless -type is csi.",
     .example = "nomad volume init"},
    {"volume delete", "<vol id>", 1, 1, delete_flags, run_delete,
     .synopsis = "Delete a volume and its data",
     .help = "Deletes a host or CSI volume that no allocation uses. Its data is deleted too, "
             "unless the volume is a registered directory that no plugin created. If the argument "
             "matches volumes of both types, -type is required.",
     .example = "nomad volume delete database"},
    {NULL},
};
