// SPDX-License-Identifier: Apache-2.0
#include "client/volume/plugin.h"

#include <errno.h>

#include "model/json.h"
#include "model/table.h"
#include "model/version.h"
#include "model/volume.h"

struct plugin_response {
    const char *path, *error, *version;
    int64_t bytes;
};

#define S struct plugin_response
static const struct field response_fields[] = {
    F(1, path, "path", NULL, FT_STR, CHG_NONE),
    F(2, bytes, "bytes", NULL, FT_INT, CHG_NONE),
    F(3, error, "error", NULL, FT_STR, CHG_NONE),
    F(4, version, "version", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(response_schema, "PluginAnswer", response_fields);
#undef S

bool plugin_name_is_valid(const char *name)
{
    return !isempty(name) && *name != '.' && !strchr(name, '/') && strlen(name) < 256;
}

const char *plugin_operation(enum backend_verb verb)
{
    return verb == BACKEND_CREATE ? "create" : verb == BACKEND_REMOVE ? "delete" : NULL;
}

/* ---- the request ---- */

static int add_variable(struct arena *a, struct strs *l, const char *name, const char *value)
{
    const char *line = arena_printf(a, "%s=%s", name, nonull(value));
    return line ? strs_add(a, l, line) : -ENOMEM;
}

static int add_bytes(struct arena *a, struct strs *l, const char *name, int64_t value)
{
    const char *line = arena_printf(a, "%s=%lld", name, (long long)value);
    return line ? strs_add(a, l, line) : -ENOMEM;
}

static const char *parameters_of(struct arena *a, const struct smap *m)
{
    cleanup_buf struct buf b = {0};
    volume_parameters_json(m, &b);
    return b.failed ? NULL : arena_strndup(a, b.p, b.n);
}

int plugin_environment(const struct plugin_node_info *p, const struct backend_request *req,
                       struct arena *a, struct strs *ret)
{
    const struct volume_record *v = req->volume;
    const char *parameters = parameters_of(a, &v->parameters);
    const char *const texts[][2] = {
        {"DHV_OPERATION", plugin_operation(req->verb)},
        {"DHV_VOLUMES_DIR", p->volumes_dir},
        {"DHV_PLUGIN_DIR", p->plugin_dir},
        {"DHV_NODE_POOL", p->node_pool},
        {"DHV_NODE_ID", arena_strdup(a, UUID_Z(p->node_id))},
        {"DHV_NAMESPACE", v->ns},
        {"DHV_VOLUME_NAME", v->name},
        {"DHV_VOLUME_ID", arena_strdup(a, UUID_Z(&v->id))},
        {"DHV_PARAMETERS", parameters},
    };
    *ret = (struct strs){0};
    int r = parameters ? strs_add(a, ret, PLUGIN_PATH) : -ENOMEM;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(texts); i++)
        r = add_variable(a, ret, texts[i][0], texts[i][1]);
    if (r == 0 && (req->verb == BACKEND_REMOVE || v->phase != VOLUME_PHASE_CREATING))
        r = add_variable(a, ret, "DHV_CREATED_PATH", v->host_path);
    if (r == 0 && req->verb == BACKEND_CREATE)
        r = add_bytes(a, ret, "DHV_CAPACITY_MIN_BYTES", v->capacity_min);
    if (r == 0 && req->verb == BACKEND_CREATE)
        r = add_bytes(a, ret, "DHV_CAPACITY_MAX_BYTES", v->capacity_max);
    return r;
}

/* ---- the response ---- */

static int parse_response(struct arena *a, struct str out, struct plugin_response **ret,
                          struct err *err)
{
    return model_from_json(&response_schema, a, out, "answer", 0, (void **)ret, err);
}

int plugin_parse_created(struct arena *a, struct str out, struct backend_result *ret,
                         struct err *err)
{
    struct plugin_response *x;
    int r = parse_response(a, out, &x, err);
    if (r < 0)
        return r;
    if (!has_prefix(x->path, "/"))
        return err_set(err, -EINVAL, "answer.path: \"%s\" is no absolute path", nonull(x->path));
    if (x->bytes < 0)
        return err_set(err, -EINVAL, "answer.bytes: %lld", (long long)x->bytes);
    ret->path = x->path;
    ret->capacity = x->bytes;
    return 0;
}

const char *plugin_parse_error(struct arena *a, struct str out)
{
    struct plugin_response *x;
    struct err ignored;
    return parse_response(a, out, &x, &ignored) == 0 && !isempty(x->error) ? x->error : NULL;
}

int plugin_parse_version(struct arena *a, struct str out, const char **ret, struct err *err)
{
    struct plugin_response *x;
    cleanup_buf struct buf b = {0};
    int r = parse_response(a, out, &x, err);
    if (r < 0)
        return r;
    if (!version_normal(str_of(nonull(x->version)), &b))
        return err_set(err, -EINVAL, "answer.version: \"%s\" is no version", nonull(x->version));
    *ret = arena_strndup(a, b.p, b.n);
    return *ret ? 0 : -ENOMEM;
}
