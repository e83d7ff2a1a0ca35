// SPDX-License-Identifier: Apache-2.0
#include "client/volume/backend_unit.h"

#include <errno.h>
#include <stdio.h>

#include "client/env/oneshot.h"
#include "model/table.h"

#define RUN_TIMEOUT (10 * NSEC_MIN) /* Growing a large file system takes a while. */
#define KILL_TIMEOUT (30 * NSEC_SEC)

/* ---- the request ---- */

static const char *const verbs[] = {
    [BACKEND_CREATE] = "make",     [BACKEND_REMOVE] = "remove",
    [BACKEND_MEASURE] = "measure", [BACKEND_SNAPSHOT] = "snapshot",
    [BACKEND_RESTORE] = "restore", [BACKEND_SNAPSHOT_REMOVE] = "snapshot-remove",
    [BACKEND_PROBE] = "probe"};
static const struct enum_def verb_texts = {verbs, ARRAY_LEN(verbs)};

#define S struct backend_request
static const struct field fields[] = {
    F(1, verb, "Verb", NULL, FT_ENUM, CHG_NONE, .texts = &verb_texts),
    F(2, volume, "Volume", NULL, FT_OBJ, CHG_NONE, .sub = &volume_record_schema),
    F(3, snapshot, "Snapshot", NULL, FT_STR, CHG_NONE),
    F(4, volumes_dir, "VolumesDir", NULL, FT_STR, CHG_NONE),
    F(5, run_dir, "RunDir", NULL, FT_STR, CHG_NONE),
    F(6, thin_pool, "ThinPool", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(request_schema, "MakerOrder", fields);
#undef S

int backend_request_decode(struct arena *a, struct str bytes, struct backend_request **ret,
                           struct err *err)
{
    void *got = NULL;
    struct reader in = reader_of(bytes.p, bytes.n);
    int r = model_decode(&request_schema, a, &in, &got);
    if (r < 0)
        return err_errno(err, r, "order");
    const struct backend_request *req = got;
    if (req->verb >= BACKEND_VERB_MAX || !req->volume || isempty(req->volume->plugin_id) ||
        !has_prefix(req->volumes_dir, "/") ||
        (req->verb != BACKEND_PROBE && uuid_is_zero(&req->volume->id)))
        return err_set(err, -EINVAL, "the order has no volume");
    *ret = got;
    return 0;
}

/* ---- the unit ---- */

const struct slot_limits backend_slots = {"volume plugins", .per_namespace = 8};

struct backend_unit {
    struct oneshot *oneshot;
    backend_unit_cb cb;
    void *user;
    const char *program;
};

struct backend_unit *backend_unit_cancel(struct backend_unit *u)
{
    if (!u)
        return NULL;
    oneshot_cancel(u->oneshot);
    free(u);
    return NULL;
}

static void describe_unit(void *user, struct unit_spec *s)
{
    static const char *const argv[] = {"nomad", "volume-make", NULL};
    const struct backend_unit *u = user;
    s->description = "nomad host volume";
    s->exec = u->program;
    s->argv = argv;
    s->runtime_max = RUN_TIMEOUT;
    s->kill_timeout = KILL_TIMEOUT; /* Lets LVM finish its writes. */
}

static void on_done(void *user, const struct oneshot_result *result)
{
    struct backend_unit *u = user;
    backend_unit_cb cb = u->cb;
    void *owner = u->user;
    free(u);
    cb(owner, result->error, result->bytes, result->text);
}

int backend_unit_start(struct client_env *env, const struct backend_request *req,
                       backend_unit_cb cb, void *user, struct backend_unit **ret, struct err *err)
{
    static const struct oneshot_ops ops = {.describe = describe_unit, .done = on_done};
    cleanup_buf struct buf request = {0};
    char label[300];
    model_encode(&request_schema, req, &request);
    snprintf(label, sizeof(label), ONESHOT_VOLUME "%s", req->volume->plugin_id);
    if (isempty(env->config.self))
        return err_set(err, -EOPNOTSUPP, "not supported: \"%s\" without the program nomad",
                       req->volume->plugin_id);
    struct backend_unit *u = request.failed ? NULL : calloc(1, sizeof(*u));
    if (!u)
        return -ENOMEM;
    *u = (struct backend_unit){.cb = cb, .user = user, .program = env->config.self};
    const struct oneshot_spec s = {.name = label,
                                   .request = buf_str(&request),
                                   .slot = {&backend_slots, .ns = req->volume->ns}};
    int r = oneshot_start(env, &s, &ops, u, &u->oneshot, err);
    if (r < 0)
        free(u);
    else
        *ret = u;
    return r;
}
