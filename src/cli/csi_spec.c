// SPDX-License-Identifier: Apache-2.0
/* Decodes the specification files of CSI volumes. */
#include <strings.h>

#include "cli/csi.h"
#include "jobspec/decode.h"

/* Decodes a block within `topology_request`, or that block itself at depth 0. As in Nomad, each
 * `segments` block is one topology. */
static int decode_topologies(struct decode *d, const struct hcl_block *b, size_t depth,
                             struct csi_topology_request *request, struct objs *list)
{
    static const char *const children[] = {"required, preferred", "topology", "segments"};
    int r = 0;
    if (b->n_labels)
        return hcl_error(d->err, b->labels[0].range, "%s takes no label", b->type.p);
    if (depth == ARRAY_LEN(children)) {
        struct csi_topology *t = arena_new_of(d->arena, struct csi_topology);
        r = decode_smap_block(d, &csi_topology_schema.fields[0], b, t);
        return r == 0 && t->segments.n ? objs_add(d->arena, list, t) : r;
    }
    const struct hcl_range *unexpected = b->body->n_attrs ? &b->body->attrs[0].name_range : NULL;
    for (size_t i = 0; r == 0 && !unexpected && i < b->body->n_blocks; i++) {
        const struct hcl_block *child = &b->body->blocks[i];
        if (depth == 0)
            list = str_eqz(child->type, "required") ? &request->required : &request->preferred;
        if (list_has(children[depth], child->type.p))
            r = decode_topologies(d, child, depth + 1, request, list);
        else
            unexpected = &child->type_range;
    }
    return unexpected ? hcl_error(d->err, *unexpected, "%s may contain only these blocks: %s",
                                  b->type.p, children[depth])
                      : r;
}

/* Nomad ignores the case of top-level keys, and those that it does not know. Returns the key's
 * usual spelling, or an empty string after a warning. */
static struct str resolve_key(struct cli *c, struct str key, struct hcl_range range)
{
    struct strs known = {0};
    strs_add(c->arena, &known, "type");
    strs_add(c->arena, &known, "topology_request");
    for (size_t i = 0; i < csi_volume_schema.n_fields; i++)
        if (csi_volume_schema.fields[i].hcl)
            strs_add(c->arena, &known, csi_volume_schema.fields[i].hcl);
    for (size_t i = 0; i < known.n; i++)
        if (strcasecmp(known.items[i], key.p) == 0)
            return str_of(known.items[i]);
    const char *near = nearest_name(key, known.items, known.n);
    hcl_error(&c->err, range, "unknown key \"%s\" is ignored%s", key.p,
              near ? arena_printf(c->arena, "; did you mean \"%s\"?", near) : "");
    /* The source line is left out, because it may be a misspelled block of secrets. */
    fail(c, "Warning: %.*s", (int)strcspn(c->err.text, "\n"), c->err.text);
    return str_of("");
}

static int decode_volume_attr(struct cli *c, struct decode *d, struct hcl_attr at,
                              struct csi_volume *v)
{
    struct val value;
    at.name = resolve_key(c, at.name, at.name_range);
    if (!at.name.n || str_eqz(at.name, "type"))
        return 0;
    const int r = decode_eval(d, &at, &value);
    /* Generated files have empty values for settings that are not used. */
    if (r < 0 || value.type == VAL_NULL || (value.type == VAL_STR && !value.s.n) ||
        (value.type == VAL_LIST && !value.list.n))
        return r;
    const struct field *f = schema_field_by_hcl(&csi_volume_schema, at.name);
    return f ? decode_attr(d, f, &at, v)
             : hcl_error(d->err, at.name_range, "%s must be a block", at.name.p);
}

static int decode_volume_block(struct cli *c, struct decode *d, struct hcl_block b,
                               struct csi_volume *v)
{
    b.type = resolve_key(c, b.type, b.type_range);
    if (str_eqz(b.type, "topology_request")) {
        if (!v->requested_topologies)
            v->requested_topologies = arena_new_of(c->arena, struct csi_topology_request);
        return decode_topologies(d, &b, 0, v->requested_topologies, NULL);
    }
    if (str_eqz(b.type, "mount_options") && v->mount_options) {
        fail(c, "Warning: only the first mount_options block is used");
        return 0;
    }
    const struct hcl_body only = {.blocks = &b, .n_blocks = 1};
    return b.type.n ? decode_body(d, &csi_volume_schema, &only, v) : 0;
}

static int decode_volume(struct cli *c, struct decode *d, const struct hcl_body *root, void *volume)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < root->n_attrs; i++)
        r = decode_volume_attr(c, d, root->attrs[i], volume);
    for (size_t i = 0; r == 0 && i < root->n_blocks; i++)
        r = decode_volume_block(c, d, root->blocks[i], volume);
    return r;
}

const struct spec_format csi_spec_format = {.schema = &csi_volume_schema,
                                            .printed = &csi_volume_view_schema,
                                            .has_type = true,
                                            .decode = decode_volume};

const char csi_example_hcl[] =
    "type      = \"csi\"\n"
    "id        = \"database\" # Jobs use this as the volume's source.\n"
    "name      = \"database\"\n"
    "plugin_id = \"ebs\" # See `nomad plugin status`.\n"
    "\n"
    "# `nomad volume register` needs the ID that the storage system uses.\n"
    "# external_id = \"vol-0123\"\n"
    "\n"
    "# `nomad volume create` can copy a snapshot, or a volume with clone_id.\n"
    "# snapshot_id = \"snap-0123\"\n"
    "\n"
    "capacity_min = \"10GiB\"\n"
    "\n"
    "capability {\n"
    "  access_mode     = \"single-node-writer\"\n"
    "  attachment_mode = \"file-system\"\n"
    "}\n"
    "\n"
    "# mount_options {\n"
    "#   fs_type     = \"ext4\"\n"
    "#   mount_flags = [\"noatime\"]\n"
    "# }\n"
    "\n"
    "# The plugin defines the keys in these blocks.\n"
    "# parameters { type = \"gp3\" }\n"
    "# secrets { password = \"example\" }\n"
    "# topology_request {\n"
    "#   required {\n"
    "#     topology {\n"
    "#       segments { zone = \"a\" }\n"
    "#     }\n"
    "#   }\n"
    "# }\n"
    "\n"
    "# If the writer's node is lost, \"release\" the volume or \"wait\" for the node.\n"
    "# on_node_loss = \"wait\"\n";
const char csi_example_json[] = "{\n"
                                "  \"type\": \"csi\",\n"
                                "  \"id\": \"database\",\n"
                                "  \"name\": \"database\",\n"
                                "  \"plugin_id\": \"ebs\",\n"
                                "  \"capacity_min\": \"10GiB\",\n"
                                "  \"capability\": [\n"
                                "    {\n"
                                "      \"access_mode\": \"single-node-writer\",\n"
                                "      \"attachment_mode\": \"file-system\"\n"
                                "    }\n"
                                "  ]\n"
                                "}\n";
