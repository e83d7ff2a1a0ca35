// SPDX-License-Identifier: Apache-2.0
/* Reads volume specification files in HCL or JSON. */
#include <strings.h>

#include "cli/csi.h"
#include "model/table.h"

/* Unlike struct volume, a specification may identify its node by an ID prefix. */
struct spec {
    const char *type, *id, *ns, *name, *plugin_id, *node_pool, *node_id, *host_path;
    int64_t capacity_min, capacity_max, capacity;
    struct objs capabilities, constraints;
    struct smap parameters;
};

#define B CHG_NONE
#define S struct spec
static const struct field spec_fields[] = {
    F(1, type, "Type", "type", FT_STR, B),
    F(2, id, "ID", "id", FT_STR, B),
    F(3, ns, "Namespace", "namespace", FT_STR, B),
    F(4, name, "Name", "name", FT_STR, B),
    F(5, plugin_id, "PluginID", "plugin_id", FT_STR, B),
    F(6, node_pool, "NodePool", "node_pool", FT_STR, B),
    F(7, node_id, "NodeID", "node_id", FT_STR, B),
    F(8, host_path, "HostPath", "host_path", FT_STR, B),
    F(9, capacity_min, "RequestedCapacityMinBytes", "capacity_min", FT_INT, B, .flags = FF_BYTES),
    F(10, capacity_max, "RequestedCapacityMaxBytes", "capacity_max", FT_INT, B, .flags = FF_BYTES),
    F(11, capacity, "CapacityBytes", "capacity", FT_INT, B, .flags = FF_BYTES),
    F(12, capabilities, "RequestedCapabilities", "capability", FT_OBJS, B, .flags = FF_BLOCK,
      .sub = &volume_capability_schema),
    F(13, constraints, "Constraints", "constraint", FT_OBJS, B, .flags = FF_BLOCK,
      .sub = &constraint_schema),
    F(14, parameters, "Parameters", "parameters", FT_SMAP, B, .flags = FF_BLOCK),
};
static SCHEMA(spec_schema, "HostVolume", spec_fields);
#undef S

static int resolve_node(struct cli *c, const struct spec *s, struct uuid *ret)
{
    struct node *n;
    if (isempty(s->node_id) || uuid_parse(str_of(s->node_id), ret) == 0)
        return 0;
    int r = find_node(c, s->node_id, &n);
    if (r == 0)
        *ret = n->id;
    return r;
}

static int fail_decoding(struct cli *c, const char *reason)
{
    return fail(c, "Error decoding the volume definition: %s", reason);
}

static int parse_host_volume(struct cli *c, const char *path, struct str text, struct volume **ret)
{
    static const struct spec_format format = {.schema = &spec_schema,
                                              .printed = &volume_view_schema};
    struct spec *s;
    struct volume *v = model_new(&volume_schema, c->arena);
    if (!v || spec_parse(c, path, text, &format, (void **)&s) < 0)
        return fail_decoding(c, c->err.text);
    if (!isempty(s->type) && strcasecmp(s->type, "host") != 0)
        return fail(c, "Error unknown volume type: %s", s->type);
    if (!isempty(s->id) && uuid_parse(str_of(s->id), &v->id) < 0)
        return fail(c,
                    "Error decoding the volume definition: invalid ID \"%s\": the servers assign "
                    "volume IDs; omit the ID to create a new volume, or set type = \"csi\"",
                    s->id);
    v->ns = isempty(s->ns) ? c->ns : s->ns;
    v->name = s->name;
    v->plugin_id = s->plugin_id;
    v->node_pool = s->node_pool;
    v->host_path = s->host_path;
    v->capacity_min = s->capacity_min;
    v->capacity_max = s->capacity_max ? s->capacity_max : s->capacity_min;
    v->capacity = s->capacity;
    v->capabilities = s->capabilities;
    v->constraints = s->constraints;
    v->parameters = s->parameters;
    *ret = v;
    return resolve_node(c, s, &v->node_id);
}

static int parse_csi_volume(struct cli *c, const char *path, struct str text,
                            struct csi_volume **ret)
{
    struct csi_volume *v;
    if (spec_parse(c, path, text, &csi_spec_format, (void **)&v) < 0)
        return fail_decoding(c, c->err.text);
    if (isempty(v->id)) /* The request's path needs it. The servers validate the rest. */
        return fail_decoding(c, "missing volume id");
    if (v->mount_options && strs_has(&v->mount_options->mount_flags, "[REDACTED]"))
        return fail_decoding(c, "the mount flags are redacted; fill in the real flags and secrets");
    *ret = v;
    return 0;
}

int volume_read_spec(struct cli *c, const char *path, struct any_volume *ret)
{
    struct str text;
    enum volume_type type;
    if (read_text(c, path, &text) < 0)
        return fail_decoding(c, c->err.text);
    if (volume_parse_type(c, spec_read_type(c, text), &type))
        return 1;
    *ret = (struct any_volume){0};
    return type == VOLUME_TYPE_CSI ? parse_csi_volume(c, path, text, &ret->csi)
                                   : parse_host_volume(c, path, text, &ret->host);
}

const char volume_example_hcl[] =
    "# A directory of a node that jobs can use: group { volume \"data\" { source = \"database\" } "
    "}\n"
    "type      = \"host\"\n"
    "name      = \"database\"\n"
    "namespace = \"default\"\n"
    "\n"
    "# The plugin: \"mkdir\" is on every node, `nomad node status -verbose <node>` lists the\n"
    "# others as plugins.host_volume.<plugin>.version.\n"
    "plugin_id = \"mkdir\"\n"
    "\n"
    "# The size. \"mkdir\" has no limit and ignores this.\n"
    "# capacity_min = \"10GiB\"\n"
    "# capacity_max = \"20GiB\"\n"
    "\n"
    "# Placement: a specific node, or the best node that meets the constraints.\n"
    "# node_id   = \"<node name, ID or prefix>\"\n"
    "# node_pool = \"default\"\n"
    "# constraint {\n"
    "#   attribute = \"${meta.disk}\"\n"
    "#   value     = \"ssd\"\n"
    "# }\n"
    "\n"
    "# The permitted access modes. A database should request exclusive writes in its job\n"
    "# (access_mode = \"single-node-single-writer\").\n"
    "capability {\n"
    "  access_mode     = \"single-node-single-writer\"\n"
    "  attachment_mode = \"file-system\"\n"
    "}\n"
    "capability {\n"
    "  access_mode     = \"single-node-writer\"\n"
    "  attachment_mode = \"file-system\"\n"
    "}\n";
const char volume_example_json[] = "{\n"
                                   "  \"type\": \"host\",\n"
                                   "  \"name\": \"database\",\n"
                                   "  \"namespace\": \"default\",\n"
                                   "  \"plugin_id\": \"mkdir\",\n"
                                   "  \"capability\": [\n"
                                   "    {\n"
                                   "      \"access_mode\": \"single-node-single-writer\",\n"
                                   "      \"attachment_mode\": \"file-system\"\n"
                                   "    },\n"
                                   "    {\n"
                                   "      \"access_mode\": \"single-node-writer\",\n"
                                   "      \"attachment_mode\": \"file-system\"\n"
                                   "    }\n"
                                   "  ]\n"
                                   "}\n";
