// SPDX-License-Identifier: Apache-2.0
#include "client/volume/maker_unit.h"

#include <errno.h>
#include <stdio.h>

#include "client/env/errand.h"
#include "model/table.h"

#define PATIENCE (10 * NSEC_MIN) /* Growing a large file system takes a while. */
#define KILL_PATIENCE (30 * NSEC_SEC)

/* ---- the request ---- */

static const char *const verbs[] = {
    [MAKER_MAKE] = "make",       [MAKER_REMOVE] = "remove",
    [MAKER_MEASURE] = "measure", [MAKER_SNAPSHOT] = "snapshot",
    [MAKER_RESTORE] = "restore", [MAKER_SNAPSHOT_REMOVE] = "snapshot-remove",
    [MAKER_PROBE] = "probe"};
static const struct enum_def verb_texts = {verbs, ARRAY_LEN(verbs)};

#define S struct maker_order
static const struct field fields[] = {
    F(1, verb, "Verb", NULL, FT_ENUM, CHG_NONE, .texts = &verb_texts),
    F(2, volume, "Volume", NULL, FT_OBJ, CHG_NONE, .sub = &volume_record_schema),
    F(3, snapshot, "Snapshot", NULL, FT_STR, CHG_NONE),
    F(4, volumes_dir, "VolumesDir", NULL, FT_STR, CHG_NONE),
    F(5, run_dir, "RunDir", NULL, FT_STR, CHG_NONE),
    F(6, thin_pool, "ThinPool", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(order_schema, "MakerOrder", fields);
#undef S

int maker_order_read(struct arena *a, struct str bytes, struct maker_order **ret, struct err *err)
{
    void *got = NULL;
    struct reader in = reader_of(bytes.p, bytes.n);
    int r = model_decode(&order_schema, a, &in, &got);
    if (r < 0)
        return err_errno(err, r, "order");
    const struct maker_order *o = got;
    if (o->verb >= MAKER_VERB_MAX || !o->volume || isempty(o->volume->plugin_id) ||
        !has_prefix(o->volumes_dir, "/") ||
        (o->verb != MAKER_PROBE && uuid_is_zero(&o->volume->id)))
        return err_set(err, -EINVAL, "the order has no volume");
    *ret = got;
    return 0;
}

/* ---- the unit ---- */

const struct slot_limits maker_slots = {"volume plugins", .per_namespace = 8};

struct maker_unit {
    struct errand *errand;
    maker_unit_cb cb;
    void *user;
    const char *program;
};

struct maker_unit *maker_unit_cancel(struct maker_unit *u)
{
    if (!u)
        return NULL;
    errand_cancel(u->errand);
    free(u);
    return NULL;
}

static void describe(void *user, struct unit_spec *s)
{
    static const char *const argv[] = {"nomad", "volume-make", NULL};
    const struct maker_unit *u = user;
    s->description = "nomad host volume";
    s->exec = u->program;
    s->argv = argv;
    s->runtime_max = PATIENCE;
    s->kill_timeout = KILL_PATIENCE; /* Lets LVM finish its writes. */
}

static void on_done(void *user, const struct errand_result *result)
{
    struct maker_unit *u = user;
    maker_unit_cb cb = u->cb;
    void *owner = u->user;
    free(u);
    cb(owner, result->error, result->bytes, result->text);
}

int maker_unit_start(struct client_env *env, const struct maker_order *o, maker_unit_cb cb,
                     void *user, struct maker_unit **ret, struct err *err)
{
    static const struct errand_ops ops = {.describe = describe, .done = on_done};
    cleanup_buf struct buf order = {0};
    char label[300];
    model_encode(&order_schema, o, &order);
    snprintf(label, sizeof(label), ERRAND_VOLUME "%s", o->volume->plugin_id);
    if (isempty(env->config.self))
        return err_set(err, -EOPNOTSUPP, "not supported: \"%s\" without the program nomad",
                       o->volume->plugin_id);
    struct maker_unit *u = order.failed ? NULL : calloc(1, sizeof(*u));
    if (!u)
        return -ENOMEM;
    *u = (struct maker_unit){.cb = cb, .user = user, .program = env->config.self};
    const struct errand_spec s = {
        .name = label, .order = buf_str(&order), .slot = {&maker_slots, .ns = o->volume->ns}};
    int r = errand_start(env, &s, &ops, u, &u->errand, err);
    if (r < 0)
        free(u);
    else
        *ret = u;
    return r;
}
