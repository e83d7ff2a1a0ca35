// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/request.h"

#include <ctype.h>
#include <errno.h>

#include "base/hash.h"
#include "base/name.h"
#include "drivers/docker/container.h"
#include "drivers/limit_options.h"
#include "model/json.h"
#include "systemd/unit_name.h"

#define MB INT64_C(1048576)
#define NOMAD_LABEL "com.hashicorp.nomad."

/* ---- the writer ---- */

void request_put_str(struct json_writer *w, const char *key, const char *z)
{
    if (isempty(z))
        return;
    jw_key(w, key);
    jw_str(w, z);
}

void request_put_int(struct json_writer *w, const char *key, int64_t i)
{
    if (i == 0)
        return;
    jw_key(w, key);
    jw_int(w, i);
}

void request_put_true(struct json_writer *w, const char *key, bool b)
{
    if (!b)
        return;
    jw_key(w, key);
    jw_bool(w, true);
}

void request_put_strs(struct json_writer *w, const char *key, const struct strs *l)
{
    if (l->n == 0)
        return;
    jw_key(w, key);
    jw_arr_begin(w);
    for (size_t i = 0; i < l->n; i++)
        jw_str(w, l->items[i]);
    jw_arr_end(w);
}

void request_put_smap(struct json_writer *w, const char *key, const struct smap *m)
{
    if (m->n == 0)
        return;
    jw_key(w, key);
    jw_obj_begin(w);
    for (size_t i = 0; i < m->n; i++) {
        jw_key(w, m->items[i].key);
        jw_str(w, nonull(m->items[i].value));
    }
    jw_obj_end(w);
}

/* ---- names ---- */

const char *docker_container_name(struct arena *a, const struct driver_task *t)
{
    const char *name = t->task->name;
    char *z = arena_printf(a, "%s-%s", name, UUID_Z(&t->alloc->id));
    bool changed = false;
    for (char *p = z; p && *p; p++)
        if (!isalnum((unsigned char)*p) && (p == z || !strchr("_.-", *p))) {
            *p = p == z ? 'x' : '_';
            changed = true;
        }
    return z && changed ? arena_printf(a, "%s-%08x", z, crc32c(0, name, strlen(name))) : z;
}

static int put_labels(const struct request_env *e)
{
    const struct allocation *al = e->t->alloc;
    const struct {
        const char *name, *value;
    } extra[] = {
        {"job_id", al->job ? al->job->id : NULL},
        {"job_name", al->job ? al->job->name : NULL},
        {"namespace", al->ns},
        {"node_id", e->host->node_id},
        {"node_name", al->node_name},
        {"task_group_name", al->task_group},
        {"task_name", e->t->task->name},
    };
    struct smap all = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < e->c->labels.n; i++)
        r = smap_set(e->a, &all, e->c->labels.items[i].key, e->c->labels.items[i].value);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(extra); i++)
        if (glob_matches_any(&e->o->extra_labels, extra[i].name))
            r = smap_set(e->a, &all, arena_printf(e->a, NOMAD_LABEL "%s", extra[i].name),
                         extra[i].value);
    if (r == 0) /* ours last: a job must not pass its containers off as another's */
        r = smap_set(e->a, &all, LABEL_ALLOC, arena_strdup(e->a, UUID_Z(&al->id)));
    if (r == 0)
        r = smap_set(e->a, &all, LABEL_UNIT, nonull(e->t->unit));
    if (r == 0)
        r = smap_set(e->a, &all, LABEL_NODE, nonull(e->host->node_id));
    request_put_smap(e->w, "Labels", &all);
    return r;
}

/* ---- what runs ---- */

static void put_command(const struct request_env *e)
{
    const struct docker_config *c = e->c;
    if (isempty(c->command) && c->args.n == 0)
        return;
    jw_key(e->w, "Cmd");
    jw_arr_begin(e->w);
    if (!isempty(c->command))
        jw_str(e->w, c->command);
    for (size_t i = 0; i < c->args.n; i++)
        jw_str(e->w, c->args.items[i]);
    jw_arr_end(e->w);
}

static void put_env(const struct request_env *e)
{
    jw_key(e->w, "Env");
    jw_arr_begin(e->w);
    for (const char *const *v = e->t->env; v && *v; v++)
        jw_str(e->w, *v);
    jw_arr_end(e->w);
}

static void put_healthcheck(const struct request_env *e)
{
    static const char *none[] = {"NONE"};
    if (!e->c->healthchecks || !e->c->healthchecks->disable)
        return;
    jw_key(e->w, "Healthcheck");
    jw_obj_begin(e->w);
    request_put_strs(e->w, "Test", &(struct strs){none, 1});
    jw_obj_end(e->w);
}

/* ---- limits ---- */

/* dockerd's shares, which runc makes a weight again: 2..262144 to 1..10000. */
static int64_t shares_of(uint64_t weight)
{
    return weight ? 2 + ((int64_t)weight - 1) * 262142 / 9999 : 0;
}

struct container_limits docker_container_limits(const struct docker_config *c,
                                                const struct unit_limits *l)
{
    int64_t reserved = (int64_t)l->memory_low, most = (int64_t)l->memory_max;
    int64_t hard = MIN(MAX(c->memory_hard_limit, (int64_t)-1), INT64_MAX / (int64_t)MB) * MB;
    if (l->memory_max == UNIT_LIMIT_NONE)
        most = 0;
    else if (hard > most) {
        reserved = reserved ? reserved : most;
        most = hard;
    }
    if (c->podman.reservation > 0)
        reserved = MIN(c->podman.reservation, reserved ? reserved : most);
    return (struct container_limits){
        .memory = most,
        .memory_swap = most && c->podman.swap >= 0 ? MAX(most, c->podman.swap) : -1,
        .reservation = reserved,
        .cpu_shares = shares_of(l->cpu_weight),
        .cpu_period = l->cpu_quota_usec ? c->cpu_cfs_period : 0,
        .cpu_quota = (int64_t)l->cpu_quota_usec * c->cpu_cfs_period / 1000000};
}

static int put_memory(const struct request_env *e, const struct container_limits *l)
{
    request_put_int(e->w, "Memory", l->memory);
    request_put_int(e->w, "MemorySwap", l->memory_swap);
    request_put_int(e->w, "MemoryReservation", l->reservation);
    return e->c->memory_hard_limit < 0
               ? err_set(e->err, -EINVAL, "memory_hard_limit must not be negative")
               : 0;
}

/* The scheduler does not account for swap space. As much of it as memory is podman's default. */
static int check_memory_privileges(const struct request_env *e, const struct container_limits *l)
{
    const int64_t swap = e->c->podman.swap;
    const bool is_protected = e->c->oom_score_adj < 0;
    if (docker_trusts_jobs(e->o) || !(is_protected || swap < 0 || swap / 2 > l->memory))
        return 0;
    return err_set(e->err, -EPERM,
                   "%s is not allowed on this node (volumes.enabled or allow_privileged in the "
                   "agent's configuration of the driver)",
                   is_protected ? "a negative oom_score_adj"
                                : "a memory_swap of more than twice the memory limit");
}

static int put_limits(const struct request_env *e, const struct unit_limits *l)
{
    const struct docker_config *c = e->c;
    int64_t most = e->o->pids_limit, pids = c->pids_limit > 0 ? c->pids_limit : most;
    if (most > 0 && pids > most)
        return err_set(e->err, -EPERM,
                       "pids_limit cannot be greater than %lld, the pids_limit in the agent's "
                       "configuration of the driver",
                       (long long)most);
    if (c->cpu_cfs_period < 1000 || c->cpu_cfs_period > 1000000)
        return err_set(e->err, -EINVAL, "cpu_cfs_period must be between 1000 and 1000000");
    const int least = c->podman.is_native ? -1000 : 0;
    if (c->oom_score_adj < least || c->oom_score_adj > 1000)
        return err_set(e->err, -EINVAL, "oom_score_adj must be between %d and 1000", least);
    request_put_int(e->w, "PidsLimit", pids);
    request_put_int(e->w, "OomScoreAdj", c->oom_score_adj);
    const struct container_limits own = docker_container_limits(c, l);
    request_put_int(e->w, "CpuShares", own.cpu_shares);
    request_put_str(e->w, "CpusetCpus", isempty(c->cpuset_cpus) ? l->allowed_cpus : c->cpuset_cpus);
    request_put_str(e->w, "CpusetMems", l->memory_nodes);
    request_put_int(e->w, "CpuPeriod", own.cpu_period);
    request_put_int(e->w, "CpuQuota", own.cpu_quota);
    const int r = check_memory_privileges(e, &own);
    return r < 0 ? r : put_memory(e, &own);
}

/* ---- the rest of HostConfig ---- */

static int put_logging(const struct request_env *e)
{
    const struct docker_logging *l = e->c->logging;
    const char *type = l ? isempty(l->type) ? l->driver : l->type : NULL;
    const struct smap *config = l ? &l->config : NULL;
    static struct skv small[] = {{"max-file", "2"}, {"max-size", "2m"}};
    static const struct smap usual = {small, ARRAY_LEN(small)};
    struct smap own;
    if (isempty(type) && (!config || config->n == 0)) {
        type = e->o->logging.type;
        config = e->o->logging.config.n == 0 && list_has("json-file, local", nonull(type))
                     ? &usual
                     : &e->o->logging.config;
    } else {
        int r = request_check_logging(e, nonull(type), config);
        if (r == 0)
            r = request_prefix_log_tag(e, nonull(type), config, &own);
        if (r < 0)
            return r;
        config = &own;
    }
    jw_key(e->w, "LogConfig");
    jw_obj_begin(e->w);
    request_put_str(e->w, "Type", type);
    request_put_smap(e->w, "Config", config);
    jw_obj_end(e->w);
    return 0;
}

/* "2048" or "2048:4096" */
static int put_ulimits(const struct request_env *e)
{
    if (e->c->ulimit.n == 0)
        return 0;
    jw_key(e->w, "Ulimits");
    jw_arr_begin(e->w);
    for (size_t i = 0; i < e->c->ulimit.n; i++) {
        const struct skv *u = &e->c->ulimit.items[i];
        int64_t soft, hard;
        /* dockerd folds case by Unicode's rules, so it knows other spellings of "rtprio". */
        if (!name_is_valid(str_of(u->key), ""))
            return err_set(e->err, -EINVAL, "ulimit: there is no \"%.200s\"", u->key);
        int r = ulimit_parse(u, &soft, &hard, e->err);
        if (r < 0)
            return r;
        jw_obj_begin(e->w);
        request_put_str(e->w, "Name", u->key);
        jw_key(e->w, "Soft");
        jw_int(e->w, soft);
        jw_key(e->w, "Hard");
        jw_int(e->w, hard);
        jw_obj_end(e->w);
    }
    jw_arr_end(e->w);
    return 0;
}

/* A container's device files have the host's owners and modes. */
static int put_groups(const struct request_env *e)
{
    struct driver_devices devices = e->t->devices;
    const char *user = nonull(e->t->task->user);
    const struct str name = str_n(user, strcspn(user, ":"));
    uint64_t uid = 0;
    if (name.n && !str_eqz(name, "root") && parse_u64(name, &uid) < 0)
        uid = UINT32_MAX; /* Only the image knows the number. */
    devices.uid = (uid_t)uid;
    int r = driver_devices_add_groups(e->a, &devices, true, e->err);
    for (size_t i = 0; r == 0 && i < e->c->group_add.n; i++)
        r = strs_add(e->a, &devices.groups, e->c->group_add.items[i]);
    request_put_strs(e->w, "GroupAdd", &devices.groups);
    return r;
}

static int put_host_config(const struct request_env *e, const struct unit_limits *l)
{
    const struct docker_config *c = e->c;
    struct unit_name slice = unit_name_slice(&e->t->alloc->id);
    jw_key(e->w, "HostConfig");
    jw_obj_begin(e->w);
    request_put_str(e->w, "CgroupParent", slice.z);
    int r = put_limits(e, l);
    if (r == 0)
        r = request_put_files(e);
    if (r == 0)
        r = request_put_network(e);
    if (r == 0)
        r = request_put_rights(e);
    if (r == 0)
        r = ulimit_check_realtime(&c->ulimit, e->o->allow_realtime, e->err);
    if (r == 0)
        r = put_ulimits(e);
    if (r == 0)
        r = put_logging(e);
    request_put_true(e->w, "Init", c->init);
    if (r == 0)
        r = put_groups(e);
    request_put_smap(e->w, "Sysctls", &c->sysctl);
    request_put_smap(e->w, "StorageOpt", &c->storage_opt);
    request_put_int(e->w, "ShmSize", c->shm_size);
    jw_obj_end(e->w);
    return r;
}

static int put_all(const struct request_env *e, const struct unit_limits *l)
{
    const struct docker_config *c = e->c;
    jw_obj_begin(e->w);
    request_put_str(e->w, "Image", has_prefix(c->image, "https://") ? c->image + 8 : c->image);
    request_put_strs(e->w, "Entrypoint", &c->entrypoint);
    put_command(e);
    put_env(e);
    request_put_str(e->w, "User", e->t->task->user);
    request_put_str(e->w, "WorkingDir", c->work_dir);
    bool joins = isempty(c->network_mode) && e->t->own_network; /* and has its names from there */
    request_put_str(e->w, "Hostname", request_hostname(e));
    request_put_str(e->w, "MacAddress", joins ? NULL : c->mac_address);
    request_put_true(e->w, "Tty", c->tty);
    request_put_true(e->w, "OpenStdin", c->interactive);
    put_healthcheck(e);
    int r = put_labels(e);
    if (r == 0)
        r = request_put_exposed(e);
    if (r == 0)
        r = put_host_config(e, l);
    jw_obj_end(e->w);
    return r;
}

int docker_request(const struct driver_host *h, const struct driver_task *t,
                   const struct unit_limits *limits, const struct docker_config *c, struct arena *a,
                   struct docker_request *ret, struct err *err)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    struct docker_request q = {0};
    const struct request_env e = {h->own.settings, h, t, c, a, &w, &q.sources, &q.own_paths, err};
    if (!isempty(c->isolation))
        return err_set(err, -EINVAL, "cannot use isolation mode \"%s\" on linux", c->isolation);
    int r = put_all(&e, limits);
    if (r < 0)
        return r;
    q.create = b.failed ? NULL : arena_strndup(a, b.p, b.n);
    if (!q.create)
        return err_errno(err, -ENOMEM, "container");
    *ret = q;
    return 0;
}
