// SPDX-License-Identifier: Apache-2.0
/* docker: a container, beside which nomad-docker runs as the task's unit (drivers/docker/). */
#include <errno.h>
#include <signal.h>

#include "base/log.h"
#include "drivers/caps.h"
#include "drivers/docker/attendant.h"
#include "drivers/docker/dial.h"
#include "drivers/docker/engine.h"
#include "drivers/docker/image_access.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/options.h"
#include "drivers/docker/order.h"
#include "drivers/docker/request.h"
#include "drivers/docker/tidy.h"
#include "drivers/docker/warnings.h"
#include "drivers/podman/digests.h"
#include "drivers/table.h"
#include "systemd/units_loaded.h"
#include "base/hash.h"
#include "drivers/docker/fingerprint.h"

static const struct docker_options *options(const struct driver_host *h)
{
    return h->own.settings;
}

static int find_engine(const struct driver_host *h, struct arena *a, const char **ret,
                       struct err *err)
{
    return docker_find_engine(options(h), h->own.program, a, ret, err);
}

/* Each engine has its own images, and so its own records of them. */
static const char *records_dir(const struct driver_host *h, const char *name, struct arena *a)
{
    if (!docker_uses_podman(options(h)))
        return arena_printf(a, "%s/docker-%s", h->state_dir, name);
    const char *socket = docker_podman_socket(options(h));
    return arena_printf(a, "%s/podman-%08x-%s", h->state_dir, crc32c(0, socket, strlen(socket)),
                        name);
}

/* The names that the podman driver gives to the images of archives are always removed. */
static const char *image_dir(const struct driver_host *h, const struct docker_config *c,
                             struct arena *a)
{
    if (c && c->podman.is_native && !isempty(c->load))
        return records_dir(h, "archives", a);
    return options(h)->gc.image ? records_dir(h, "images", a) : NULL;
}

static const char *access_dir(const struct driver_host *h, struct arena *a)
{
    return records_dir(h, "image-access", a);
}

static bool is_shared_node(const struct driver_host *h)
{
    return docker_separates_namespaces(options(h), h->acl);
}

/* Asked once a round, and only if there is a container to ask for. */
struct known_units {
    bool asked;
    struct units_loaded *list;
};

static bool has_unit(void *user, const char *unit)
{
    struct known_units *k = user;
    struct err err;
    if (!k->asked && units_loaded_query("nomad-*.service", &k->list, &err) < 0)
        log_warn("docker", "no container is tidied up: %s", err.text);
    k->asked = true;
    return !k->list || units_loaded_has(k->list, unit);
}

static void tidy(const struct driver_host *h)
{
    struct known_units units = {0};
    const struct docker_options *o = options(h);
    struct engine e = {.timeout = NSEC_MIN, .stop_fd = h->stop_fd};
    const struct container_tidy t = {.node_id = h->node_id,
                                     .grace = o->gc.dangling_containers.creation_grace,
                                     .running_only = !o->gc.container,
                                     .dry_run = o->gc.dangling_containers.dry_run,
                                     .has_unit = has_unit,
                                     .user = &units};
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || find_engine(h, a, &e.socket, NULL) < 0)
        return;
    if (o->gc.dangling_containers.enabled)
        containers_tidy(&e, &t);
    units_loaded_free(units.list);
    images_tidy(&e, image_dir(h, NULL, a), h->run_dir, o->gc.image_delay);
    images_tidy(&e, records_dir(h, "archives", a), h->run_dir, o->gc.image_delay);
    image_access_prune(&e, access_dir(h, a));
    if (is_shared_node(h) && engine_is_podman(&e))
        podman_prune_lists(&e, h->run_dir);
    image_locks_prune(h->run_dir);
}

static int check_image(const struct docker_config *c, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct image_ref image;
    return strstr(c->image, "${") || text_awaits_value(c->image) ? 0
           : a ? image_ref_parse(a, c->image, &image, err)
               : -ENOMEM;
}

static int validate(const void *config, struct err *err)
{
    const struct docker_config *c = config;
    uint64_t caps;
    int r = check_image(c, err);
    if (r == 0)
        r = caps_parse(&c->cap_add, "cap_add", &caps, err);
    if (r == 0)
        r = caps_parse(&c->cap_drop, "cap_drop", &caps, err);
    return r < 0 || c->image_pull_timeout > 0
               ? r
               : err_set(err, -EINVAL, "image_pull_timeout must be longer than 0");
}

static int encode(const struct schema *s, const void *order, struct arena *a, struct str *ret)
{
    cleanup_buf struct buf b = {0};
    model_encode(s, order, &b);
    *ret = str_n(b.failed ? NULL : arena_memdup(a, b.p, b.n), b.n);
    return ret->p ? 0 : -ENOMEM;
}

static int check_load(const struct driver_host *h, const struct docker_config *c, struct err *err)
{
    if (c->podman.is_native && has_prefix(c->load, "/") && !options(h)->volumes.enabled)
        return err_set(err, -EPERM,
                       "volumes are not enabled; cannot load the host's file \"%s\" "
                       "(volumes.enabled in the agent's configuration of the driver)",
                       c->load);
    if (isempty(c->load) || !h->acl || options(h)->allow_load || docker_trusts_jobs(options(h)))
        return 0;
    return err_set(err, -EPERM,
                   "load is not allowed on this node (allow_load in the agent's configuration "
                   "of the driver)");
}

static int add_volumes(const struct driver_task *t, struct arena *a, struct docker_order *o)
{
    char path[4096];
    int r = 0;
    for (size_t i = 0; r == 0 && i < t->n_mounts; i++) {
        if (t->mounts[i].is_agents)
            continue;
        r = strs_add(a, &o->volumes, t->mounts[i].source);
        if (r == 0 && t->mounts[i].read_only) {
            docker_volume_path(o->run_dir, o->unit, o->volumes.n - 1, path);
            const char *copy = arena_strdup(a, path);
            r = copy ? strs_add(a, &o->read_only, copy) : -ENOMEM;
        }
    }
    return r;
}

/* When the host shuts down, these units stop after the shim. podman.service is not among them,
 * because its socket could then not start it while a shim stops and waits for it. */
static const char *const *engine_units(const struct docker_options *o, struct arena *a)
{
    static const char *const of_docker[] = {"docker.service", "containerd.service", NULL};
    if (!docker_uses_podman(o))
        return of_docker;
    const uid_t user = dial_expected_user(docker_podman_socket(o));
    const char *const units[] = {user ? arena_printf(a, "user@%u.service", user) : NULL, NULL};
    return arena_memdup(a, units, sizeof(units));
}

static int find_image(const struct driver_host *h, const struct docker_config *c, struct arena *a,
                      struct image_ref *ret, struct err *err)
{
    const int r = image_ref_parse(a, c->image, ret, err);
    return r == 0 && docker_uses_podman(options(h)) && !c->podman.has_short_names
               ? image_ref_qualify(a, ret)
               : r;
}

static bool always_restarts(const struct driver_task *t)
{
    const struct job *j = t->alloc->job;
    return j && (j->type == JOB_SERVICE || j->type == JOB_SYSTEM) &&
           (!t->task->lifecycle || t->task->lifecycle->sidecar);
}

static int translate(const struct driver_host *h, const struct driver_task *t, const void *config,
                     struct arena *a, struct driver_unit *ret, struct err *err)
{
    static const char *const run[] = {DOCKER_PROGRAM, "run", NULL};
    static const char *const remove[] = {DOCKER_PROGRAM, "remove", NULL};
    const struct docker_config *c = config;
    struct docker_request q;
    struct image_ref image;
    struct docker_order o = {
        .name = docker_container_name(a, t),
        .unit = t->unit,
        .alloc = arena_strdup(a, UUID_Z(&t->alloc->id)),
        .stop_signal = t->task->kill_signal,
        .run_dir = h->run_dir,
        .image_dir = image_dir(h, c, a),
        .owner = image_ref_owner(a, t->alloc->ns, t->alloc->ns_index),
        .access_dir = isempty(c->load) || is_shared_node(h) ? access_dir(h, a) : "",
        .is_shared_node = is_shared_node(h),
        .is_trusted = docker_trusts_jobs(options(h)),
        .allows_systemd = options(h)->allow_systemd || docker_trusts_jobs(options(h)),
        .protects_journal = request_protects_log_name(h, "journald"),
        .advertise_ipv6 = c->advertise_ipv6_address,
        .restarts = always_restarts(t),
        .is_csi_plugin = t->task->csi_plugin != NULL,
        .tty = c->tty,
        .is_native = c->podman.is_native,
        .no_logs = options(h)->disable_log_collection,
        .keep = !options(h)->gc.container};
    const struct limit_options limits = {.cpu_hard_limit = c->cpu_hard_limit};
    int r = o.access_dir ? check_load(h, c, err) : -ENOMEM;
    if (r == 0)
        r = find_engine(h, a, &o.socket, err);
    if (r == 0)
        r = limit_options_apply(&limits, t, &ret->spec.limits, err);
    if (r == 0)
        r = docker_request(h, t, &ret->spec.limits, c, a, &q, err);
    if (r == 0)
        r = docker_names(options(h), t, c, a, &ret->names, err);
    if (r < 0)
        return r;
    r = find_image(h, c, a, &image, err);
    if (r < 0)
        return r;
    o.image = image.name;
    o.local_image = image.local_name;
    o.has_short_name = image.is_short && c->podman.has_short_names;
    o.own_paths = q.own_paths;
    o.create = q.create;
    o.sources = q.sources;
    r = add_volumes(t, a, &o);
    if (r < 0)
        return r;
    o.alloc_path = arena_strndup(a, t->alloc_dir, strlen(t->alloc_dir) - strlen("/alloc"));
    ret->spec.exec = h->own.program;
    ret->spec.argv = run;
    ret->spec.stop_post = remove;
    ret->spec.after = engine_units(options(h), a);
    ret->spec.type = "notify";
    ret->spec.kill_signal = DOCKER_STOP_SIGNAL;
    ret->spec.limits = (struct unit_limits){0}; /* they are the container's */
    return encode(&docker_order_schema, &o, a, &ret->order);
}

static int hold_network(const struct driver_host *h, const struct driver_task *t,
                        const void *config, struct arena *a, struct driver_unit *ret,
                        struct err *err)
{
    static const char *const hold[] = {DOCKER_PROGRAM, "hold", NULL};
    static const char *const remove[] = {DOCKER_PROGRAM, "remove", NULL};
    struct docker_order o = {.name = docker_holder_name(a, t),
                             .unit = t->unit,
                             .alloc = arena_strdup(a, UUID_Z(&t->alloc->id)),
                             .run_dir = h->run_dir,
                             .pause_record = records_dir(h, "pause-" DOCKER_PAUSE_TAG, a),
                             .restarts = true,
                             .no_logs = true};
    int r = find_engine(h, a, &o.socket, err);
    o.create = docker_holder_request(h, t, config, a, &o.own_paths);
    if (r < 0 || !o.create || !o.name || !o.pause_record)
        return r < 0 ? r : -ENOMEM;
    ret->spec.exec = h->own.program;
    ret->spec.argv = hold;
    ret->spec.stop_post = remove;
    ret->spec.after = engine_units(options(h), a);
    ret->spec.type = "notify";
    ret->spec.kill_signal = DOCKER_STOP_SIGNAL;
    return encode(&docker_order_schema, &o, a, &ret->order);
}

static int prepare(const struct driver_host *h, const struct driver_task *t, const void *config,
                   struct arena *a, struct driver_unit *ret, struct err *err)
{
    static const char *const pull[] = {DOCKER_PROGRAM, "pull", NULL};
    const struct docker_config *c = config;
    struct docker_pull o = {.image = c->image,
                            .load = c->load,
                            .dir = t->local_dir,
                            .container = docker_container_name(a, t),
                            .lock_dir = h->run_dir,
                            .image_dir = image_dir(h, c, a),
                            .force = c->force_pull,
                            .timeout = c->image_pull_timeout,
                            .activity_timeout = options(h)->pull_activity_timeout,
                            .auth = c->auth,
                            .auth_file = options(h)->auth.config,
                            .auth_helper = options(h)->auth.helper,
                            .auth_soft_fail = c->auth_soft_fail,
                            .owner = image_ref_owner(a, t->alloc->ns, t->alloc->ns_index),
                            .access_dir = access_dir(h, a),
                            .is_shared_node = is_shared_node(h),
                            .is_trusted = docker_trusts_jobs(options(h)),
                            .is_native = c->podman.is_native,
                            .has_short_names = c->podman.has_short_names,
                            .skips_tls_verify = c->podman.skips_tls_verify,
                            .arch = c->podman.arch,
                            .os = c->podman.os,
                            .variant = c->podman.variant};
    int r = o.access_dir ? check_load(h, c, err) : -ENOMEM;
    if (r == 0)
        r = find_engine(h, a, &o.socket, err);
    if (r < 0)
        return r;
    ret->spec.exec = h->own.program;
    ret->spec.argv = pull;
    return encode(&docker_pull_schema, &o, a, &ret->order);
}

static int resize_container(const struct driver_host *h, const struct driver_task *t,
                            const void *config, struct arena *a, struct driver_unit *ret,
                            struct err *err)
{
    static const char *const resize[] = {DOCKER_PROGRAM, "resize", NULL};
    const struct docker_config *c = config;
    struct unit_limits *l = &ret->spec.limits;
    struct docker_resize o = {.name = docker_container_name(a, t),
                              .unit = t->unit,
                              .run_dir = h->run_dir,
                              .keeps_memory = t->keeps_memory};
    int r = limit_options_apply(&(struct limit_options){.cpu_hard_limit = c->cpu_hard_limit}, t, l,
                                err);
    if (r == 0)
        r = find_engine(h, a, &o.socket, err);
    if (r < 0)
        return r;
    o.limits = docker_container_limits(c, l);
    l->memory_max = o.limits.memory ? (uint64_t)o.limits.memory : UNIT_LIMIT_NONE;
    l->memory_low = (uint64_t)o.limits.reservation;
    l->no_swap &= !c->podman.swap;
    ret->spec.exec = h->own.program;
    ret->spec.argv = resize;
    return encode(&docker_resize_schema, &o, a, &ret->order);
}

/* The variables of templates may be newer than the container's. The prefix keeps them from having
 * an effect on the program that passes them on, which runs as root. */
static const char *const *session_env(struct arena *a, const char *const *env)
{
    size_t n = 0;
    while (env && env[n])
        n++;
    const char **prefixed = arena_array(a, const char *, n + 1);
    for (size_t i = 0; prefixed && i < n; i++)
        if (!(prefixed[i] = arena_printf(a, DOCKER_EXEC_ENV_PREFIX "%s", env[i])))
            return NULL;
    return prefixed;
}

static int session(const struct driver_host *h, const struct driver_task *t,
                   const void *config unused_arg, struct arena *a, struct driver_unit *ret,
                   struct err *err)
{
    const char *socket;
    const char **argv = arena_array(a, const char *, t->command->n + 6);
    int r = argv ? find_engine(h, a, &socket, err) : -ENOMEM;
    if (r < 0)
        return r;
    const char *const own[] = {DOCKER_PROGRAM, "exec", socket, docker_container_name(a, t),
                               t->terminal ? "tty" : "pipes"};
    memcpy(argv, own, sizeof(own));
    memcpy(argv + ARRAY_LEN(own), t->command->items, t->command->n * sizeof(*argv));
    ret->launch = (struct launch){
        .path = h->own.program, .argv = argv, .env = session_env(a, t->env), .raw_terminal = true};
    ret->spec.limits = (struct unit_limits){0};
    return ret->launch.env ? 0 : -ENOMEM;
}

static enum network_kind find_network(const struct task *t, bool group_has_network)
{
    const char *mode = val_text_at(t->config, "network_mode");
    if (!*mode && group_has_network)
        return DRIVER_NETWORK_GROUP;
    if (streq(mode, "host"))
        return DRIVER_NETWORK_HOST;
    return streq(mode, "none") ? DRIVER_NETWORK_NONE : DRIVER_NETWORK_ENGINE;
}

/* Only root's podman can join a network namespace that the root helper has created. */
static bool needs_holder(const struct driver_host *h, const struct task *t unused_arg)
{
    return !docker_uses_podman(options(h)) || docker_may_be_rootless(options(h));
}

static bool maps_users(const struct driver_host *h, const struct task *t unused_arg)
{
    return docker_may_be_rootless(options(h));
}

static const char *const network_options[] = {"port_map",     "mac_address",  "network_aliases",
                                              "ipv4_address", "ipv6_address", NULL};
static const struct container_ops container_ops = {.find_network = find_network,
                                                   .needs_holder = needs_holder,
                                                   .maps_users = maps_users,
                                                   .network_options = network_options};

static const char *const required[] = {"image", NULL};

const struct driver docker_driver = {
    .name = "docker",
    .services = DRIVER_RUNTIME_DIR,
    .own_root = true,
    .container = &container_ops,
    .config = &docker_config_schema,
    .required = required,
    .settings = &docker_settings,
    .program = DOCKER_PROGRAM,
    .fingerprint = docker_fingerprint,
    .is_well = docker_is_well,
    .tidy = tidy,
    .validate = validate,
    .warn = docker_warn,
    .translate = translate,
    .prepare = prepare,
    .network = hold_network,
    .session = session,
    .resize = resize_container,
};
