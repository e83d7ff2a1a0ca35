// SPDX-License-Identifier: Apache-2.0
#include "agent/agent.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "agent/config_parts.h"
#include "agent/listen.h"
#include "agent/nomad_data.h"
#include "agent/parts.h"
#include "agent/renewal.h"
#include "base/address.h"
#include "base/dir.h"
#include "base/log.h"
#include "job-check/job_check.h"
#include "jobspec/jobspec.h"

static int refuse_dir(const struct agent *a, int r, const char *path, struct err *err)
{
    if (r != -EACCES || geteuid() == 0)
        return err_errno(err, r, "%s", path);
    return err_set(
        err, r,
        "%s: Permission denied. An agent needs root for its data directory and to start "
        "tasks as systemd units: use sudo%s",
        path,
        a->config->dev ? ", or have a look without tasks by -data-dir=<directory of yours>" : "");
}

/* Two agents on one directory would each undo the other's work. */
static int lock_data_dir(struct agent *a, struct err *err)
{
    const char *dir = a->config->data_dir;
    char path[PATH_MAX];
    int r = mkdir_parents(dir, 0755);
    if (r < 0)
        return refuse_dir(a, r, arena_printf(a->arena, "data_dir %s", dir), err);
    snprintf(path, sizeof(path), "%s/agent.lock", dir);
    a->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (a->lock_fd < 0)
        return refuse_dir(a, -errno, path, err);
    if (flock(a->lock_fd, LOCK_EX | LOCK_NB) < 0)
        return errno == EWOULDBLOCK
                   ? err_set(err, -EBUSY, "another agent is running on data_dir %s", dir)
                   : err_errno(err, -errno, "%s", path);
    return 0;
}

/* Our helper programs: beside the binary when installed or built, else the package's directory. */
static const char *find_helper(struct arena *a, const char *subdir, const char *name)
{
    char exe[PATH_MAX];
    ssize_t n = readlink("/proc/self/exe", exe, sizeof(exe) - 1);
    exe[n < 0 ? 0 : n] = '\0';
    char *slash = strrchr(exe, '/');
    if (slash)
        *slash = '\0';
    const char *candidates[] = {
        arena_printf(a, "%s/%s", exe, name),
        arena_printf(a, "%s/%s/%s", exe, subdir, name),
        arena_printf(a, "%s/../libexec/nomad/%s", exe, name),
        arena_printf(a, "/usr/libexec/nomad/%s", name),
        arena_printf(a, "/usr/lib/nomad/%s", name),
    };
    for (size_t i = 0; i < ARRAY_LEN(candidates); i++)
        if (candidates[i] && access(candidates[i], X_OK) == 0)
            return candidates[i];
    return NULL;
}

static const char *self_path(struct arena *a)
{
    char exe[PATH_MAX];
    ssize_t n = readlink("/proc/self/exe", exe, sizeof(exe) - 1);
    return n > 0 ? arena_strndup(a, exe, (size_t)n) : NULL;
}

/* What each driver has of its own, in their order. */
static const struct driver_own *drivers_own(struct arena *a, const struct agent_config *c)
{
    size_t n;
    const struct driver *const *all = driver_all(&n);
    struct driver_own *own = arena_array(a, struct driver_own, n);
    for (size_t i = 0; own && i < n; i++) {
        const char *suffix = strchr(nonull(all[i]->program), '-');
        const char *dir = arena_printf(a, "drivers/%s", suffix ? suffix + 1 : "");
        own[i].settings = agent_config_of_driver(c, i);
        own[i].program = all[i]->program ? find_helper(a, nonull(dir), all[i]->program) : NULL;
    }
    return own;
}

struct driver_host agent_driver_host(struct arena *a, const struct agent_config *c)
{
    return (struct driver_host){.root = "",
                                .systemd = access("/run/systemd/system", F_OK) == 0,
                                .is_root = geteuid() == 0,
                                .path = getenv("PATH"),
                                .dev = c->dev,
                                .acl = c->acl.enabled,
                                .options = &c->client.options,
                                .all = drivers_own(a, c)};
}

const char *agent_helper_path(struct arena *a)
{
    return find_helper(a, "src/helper", "nomad-helper");
}

static int fill_reserved(struct arena *a, const struct agent_config *c,
                         struct reserved_resources **ret)
{
    struct reserved_resources *v = model_new(&reserved_resources_schema, a);
    if (!v || !(v->cpu = model_new(&reserved_cpu_schema, a)) ||
        !(v->memory = model_new(&node_memory_schema, a)) ||
        !(v->disk = model_new(&node_disk_schema, a)) ||
        !(v->networks = model_new(&reserved_networks_schema, a)))
        return -ENOMEM;
    v->cpu->shares = c->client.reserved.cpu;
    v->memory->mb = c->client.reserved.memory;
    v->disk->mb = c->client.reserved.disk;
    v->networks->host_ports = c->client.reserved.reserved_ports;
    *ret = v;
    return 0;
}

static int add_all(struct arena *a, struct strs *to, const struct strs *from)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < from->n; i++)
        r = strs_add(a, to, from->items[i]);
    return r;
}

static int64_t size_of(const char *text)
{
    int64_t n = 0;
    (void)parse_size(str_of(nonull(text)), &n); /* checked with the configuration */
    return n;
}

static bool drains(const struct agent_config *c)
{
    return c->client.enabled &&
           (c->client.drain_on_shutdown.deadline > 0 || c->client.drain_on_shutdown.force);
}

static void let_host_go(void *ctx)
{
    shutdown_lock_release(((struct agent *)ctx)->shutdown_lock);
}

static void on_host_goes(void *ctx)
{
    struct agent *a = ctx;
    if (a->client)
        client_leave(a->client, let_host_go, a);
}

static void serve_task(void *ctx, int fd, uint32_t task)
{
    const struct agent *a = ctx;
    if (a->http)
        http_server_take(a->http, fd, task);
    else
        close(fd);
}

/* Where the configuration does not say: below the agent's own. */
static const char *dir_or(struct agent *a, const char *dir, const char *name)
{
    return isempty(dir) ? arena_printf(a->arena, "%s/%s", a->config->data_dir, name) : dir;
}

static struct client_config client_config_of(struct agent *a)
{
    const struct agent_config *c = a->config;
    const char *intro = getenv("NOMAD_CLIENT_INTRO_TOKEN");
    return (struct client_config){
        .settings = &c->client,
        .data_dir = c->data_dir,
        .state_dir = c->client.state_dir,
        .alloc_dir = c->client.alloc_dir,
        .region = c->region,
        .datacenter = c->datacenter,
        .node_name = c->name,
        .node_pool = c->client.node_pool,
        .http_addr = a->http_addr,
        .intro_token = intro ? intro : c->client.intro_token,
        .version = NOMAD_COMPATIBLE,
        .release = NOMAD_RELEASE,
        .consul = agent_consul_config(c),
        .consul_auth_method = c->consul.task_auth_method,
        .volumes_dir = dir_or(a, c->client.host_volumes_dir, "host_volumes"),
        .volume_plugin_dir = dir_or(a, c->client.host_volume_plugin_dir, "host_volume_plugins"),
        .artifact = {.http_read_timeout = c->client.artifact.http_read_timeout,
                     .git_timeout = c->client.artifact.git_timeout,
                     .s3_timeout = c->client.artifact.s3_timeout,
                     .http_max_size = size_of(c->client.artifact.http_max_size),
                     .decompression_size_limit =
                         size_of(c->client.artifact.decompression_size_limit),
                     .decompression_file_count_limit =
                         c->client.artifact.decompression_file_count_limit,
                     .variables = c->client.artifact.set_environment_variables,
                     .cache_size = size_of(c->client.artifact.cache_size),
                     .allowed_paths = c->client.artifact.allowed_paths,
                     .extra_paths = c->client.artifact.filesystem_isolation_extra_paths,
                     .host_network = c->client.artifact.use_host_network},
        .gc = {.interval = c->client.gc_interval,
               .max_allocs = c->client.gc_max_allocs,
               .disk_usage_threshold = c->client.gc_disk_usage_threshold,
               .inode_usage_threshold = c->client.gc_inode_usage_threshold,
               .parallel_destroys = c->client.gc_parallel_destroys},
        .metric_labels = {.meta = c->telemetry.include_alloc_metadata_in_metrics,
                          .keys = c->telemetry.allowed_metadata_keys_in_metrics},
        .launcher = find_helper(a->arena, "src/launcher", "nomad-launcher"),
        .bridge = {c->client.bridge_network_name, c->client.bridge_network_subnet,
                   c->client.bridge_network_subnet_ipv6, c->client.bridge_network_source_ports},
        .common_plugin_dir = c->client.common_plugin_dir,
        .helper = agent_helper_path(a->arena),
        .device_detector = find_helper(a->arena, "src/devices", DEVICE_PROGRAM),
        .dns_responder = find_helper(a->arena, "src/dns", "nomad-dns"),
        .relay = find_helper(a->arena, "src/relay", "nomad-relay"),
        .renderer = find_helper(a->arena, "src/client/render", "nomad-render"),
        .self = self_path(a->arena),
        .https_ca = c->tls.http ? c->tls.ca_file : NULL,
        .https_cert = c->tls.http ? c->tls.cert_file : NULL,
        .https_key = c->tls.http ? c->tls.key_file : NULL,
        .dev = c->dev,
        .remembers_servers = c->tls.auto_renew,
        .wire = a->server ? NULL : a->wire,
        .host = agent_driver_host(a->arena, c),
        .agent_ports = {.http = c->ports.http,
                        .rpc = c->server.enabled ? c->ports.rpc : 0,
                        .serf = c->server.enabled ? c->ports.serf : 0},
        .serve = serve_task,
        .serve_ctx = a,
    };
}

static int start_client(struct agent *a, struct err *err)
{
    const struct agent_config *c = a->config;
    struct client_config cc = client_config_of(a);
    if (drains(c))
        cc.drain = (struct drain_strategy){
            .deadline =
                c->client.drain_on_shutdown.force ? -1 : c->client.drain_on_shutdown.deadline,
            .ignore_system_jobs = c->client.drain_on_shutdown.ignore_system_jobs};
    int r = isempty(cc.state_dir) ? 0 : mkdir_parents(cc.state_dir, 0700);
    if (r < 0)
        return err_errno(err, r, "%s", cc.state_dir);
    if (!cc.host.all || fill_reserved(a->arena, c, &cc.reserved) < 0 ||
        agent_vaults(a->arena, c, &cc.vaults) < 0 ||
        add_all(a->arena, &cc.servers, &c->client.servers) < 0 ||
        add_all(a->arena, &cc.servers, &c->client.server_join.start_join) < 0 ||
        add_all(a->arena, &cc.servers, &c->client.server_join.retry_join) < 0)
        return -ENOMEM;
    if (!cc.launcher || !cc.relay)
        return err_set(err, -ENOENT,
                       "the helper program %s is not beside this binary nor in "
                       "/usr/libexec/nomad",
                       cc.launcher ? "nomad-relay" : "nomad-launcher");
    if (!cc.host.systemd)
        log_warn("agent",
                 "PID 1 of this host is not systemd: drivers that need units are not offered");
    r = client_create(a->loop, a->rpc, &cc, &a->client, err);
    if (r < 0)
        return r;
    a->node_id = client_node(a->client)->id;
    if (a->server)
        server_set_local_node(a->server, &a->node_id);
    client_register_methods(a->client);
    if (drains(c) && cc.host.systemd &&
        shutdown_lock_new(a->loop, "the node is drained first",
                          c->client.drain_on_shutdown.deadline, on_host_goes, a,
                          &a->shutdown_lock) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    return client_start(a->client, err);
}

static int fill_gossip(struct agent *a, struct server_options *so)
{
    const struct agent_config *c = a->config;
    const char *bind = isempty(c->addresses.serf) ? c->bind_addr : c->addresses.serf;
    so->gossip.bind = bind;
    so->gossip.advertise = listen_advertised(a->arena, c->advertise.serf, bind, c->ports.serf);
    so->gossip.port = (uint16_t)c->ports.serf;
    so->gossip.encrypt = c->server.encrypt;
    return so->gossip.advertise ? 0 : -ENOMEM;
}

static int fill_scheduler(struct arena *a, const struct agent_config *c,
                          struct scheduler_config *ret)
{
    const struct preemption_settings *p = &c->server.default_scheduler_config.preemption_config;
    const struct preemption_config preemption = {.system = p->system_scheduler_enabled,
                                                 .sysbatch = p->sysbatch_scheduler_enabled,
                                                 .batch = p->batch_scheduler_enabled,
                                                 .service = p->service_scheduler_enabled};
    (void)enum_parse(&scheduler_algorithm_texts, /* checked with the configuration */
                     str_of(c->server.default_scheduler_config.scheduler_algorithm),
                     &ret->algorithm);
    ret->reject_job_registration = c->server.default_scheduler_config.reject_job_registration;
    ret->pause_eval_broker = c->server.default_scheduler_config.pause_eval_broker;
    ret->memory_oversubscription = true;
    ret->preemption = arena_memdup(a, &preemption, sizeof(preemption));
    return ret->preemption ? 0 : -ENOMEM;
}

static int start_server(struct agent *a, struct err *err)
{
    const struct agent_config *c = a->config;
    struct server_options *so = &a->server_options;
    *so = (struct server_options){
        .settings = &c->server,
        .region = c->region,
        .datacenter = c->datacenter,
        .name = c->name,
        .data_dir = c->dev ? NULL : config_server_dir(a->arena, c),
        .rpc_addr = a->rpc_addr,
        .http_addr = a->http_addr,
        .uses_tls = c->tls.rpc,
        .renews_certificate = c->tls.auto_renew,
        .net = a->net,
        .wire = a->wire,
        .autopilot = {.cleanup_dead_servers = c->autopilot.cleanup_dead_servers,
                      .last_contact_threshold = c->autopilot.last_contact_threshold,
                      .max_trailing_logs = (uint64_t)c->autopilot.max_trailing_logs,
                      .min_quorum = (uint64_t)c->autopilot.min_quorum,
                      .server_stabilization_time = c->autopilot.server_stabilization_time},
        .job_max_source_size = size_of(c->server.job_max_source_size),
        .check_job = job_check_tasks,
        .acl = c->acl.enabled,
        .token_min_ttl = c->acl.token_min_expiration_ttl,
        .token_max_ttl = c->acl.token_max_expiration_ttl,
        .replication_token = c->acl.replication_token,
        .authoritative_region =
            isempty(c->server.authoritative_region) ? c->region : c->server.authoritative_region,
        .version = NOMAD_COMPATIBLE,
        .release = NOMAD_RELEASE,
        .consul_identity = agent_consul_identity(a->arena, c),
    };
    (void)enum_parse(&introduction_texts, /* checked with the configuration */
                     str_of(c->server.client_introduction.enforcement), &so->introduction);
    if (fill_scheduler(a->arena, c, &so->scheduler) < 0 || fill_gossip(a, so) < 0 ||
        agent_vault_identities(a->arena, c, &so->vault_identities) < 0 ||
        add_all(a->arena, &so->join, &c->server.server_join.start_join) < 0 ||
        add_all(a->arena, &so->join, &c->server.start_join) < 0 ||
        add_all(a->arena, &so->join, &c->server.server_join.retry_join) < 0 ||
        add_all(a->arena, &so->join, &c->server.retry_join) < 0)
        return -ENOMEM;
    /* Told of nobody, it is the cluster; told that it is to expect nobody, it waits to be joined.
     */
    so->bootstrap_expect = c->server.bootstrap_expect;
    if (!so->bootstrap_expect && !agent_config_names(c, "server.bootstrap_expect"))
        so->bootstrap_expect = !so->join.n;
    int r = so->data_dir ? mkdir_parents(so->data_dir, 0700) : 0;
    if (r < 0)
        return err_errno(err, r, "%s", so->data_dir);
    if ((r = server_new(a->loop, a->rpc, so, &a->server, err)) < 0)
        return r;
    server_route(a->server, a->wire);
    return 0;
}

/* Each part answers its own methods; those of a part that is not here are asked for elsewhere. */
static int start_parts(struct agent *a, struct err *err)
{
    const struct agent_config *c = a->config;
    int r = 0;
    if (c->server.enabled)
        r = start_server(a, err);
    else
        server_declare_methods(a->rpc);
    if (r < 0)
        return r;
    agent_register_methods(a);
    agent_guard(a);
    if (!c->client.enabled)
        client_declare_methods(a->rpc);
    else if ((r = start_client(a, err)) < 0)
        return err_wrap(err, r, "starting the client");
    return c->server.enabled ? agent_listen_rpc(a, err) : 0;
}

static int start_http(struct agent *a, struct err *err)
{
    const struct agent_config *c = a->config;
    struct http_config hc = {
        .addresses = a->http_addresses,
        .port = (uint16_t)c->ports.http,
        .socket_mode = (mode_t)strtoul(c->addresses.http_socket_mode, NULL, 8),
        .socket_group = c->addresses.http_socket_group,
        .max_per_ip = (unsigned)c->limits.http_max_conns_per_client,
        .upload_dir = c->server.enabled ? c->data_dir : NULL,
        .tls = c->tls.http ? a->tls : NULL,
        .verify_client = c->tls.verify_https_client,
        .handshake_timeout = c->limits.https_handshake_timeout,
        .names_callers = a->entrance,
        .auditor = agent_auditor(a),
        .api = {.rpc = a->rpc,
                .region = c->region,
                .routes = http_routes,
                .ui = c->ui.enabled,
                .strange_servers = !a->server},
    };
    a->http = http_server_start(a->loop, &hc, err);
    return a->http ? 0 : -EADDRINUSE;
}

static int find_addresses(struct agent *a)
{
    const struct agent_config *c = a->config;
    const char *bound = NULL, *rpc = isempty(c->addresses.rpc) ? c->bind_addr : c->addresses.rpc;
    const bool asks_who = c->tls.http && c->tls.verify_https_client;
    if (listen_addresses(a->arena, c, &a->http_addresses) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < a->http_addresses.n; i++) {
        const char *one = a->http_addresses.items[i];
        if (!address_is_ip(one))
            continue;
        if (!address_is_loopback(one) && !asks_who && !c->acl.enabled && !a->open_address)
            a->open_address = one;
        if (!bound || (address_is_loopback(bound) && !address_is_loopback(one)))
            bound = one;
    }
    bound = bound ? bound : "127.0.0.1";
    a->http_addr = listen_advertised(a->arena, c->advertise.http, bound, c->ports.http);
    a->http_local_addr = listen_advertised(a->arena, NULL, bound, c->ports.http);
    a->rpc_addr = listen_advertised(a->arena, c->advertise.rpc, rpc, c->ports.rpc);
    return a->http_addr && a->http_local_addr && a->rpc_addr ? 0 : -ENOMEM;
}

int agent_start(uv_loop_t *loop, const struct agent_config *c, struct agent **ret, struct err *err)
{
    struct agent *a = calloc(1, sizeof(*a));
    int r;
    if (!a || !(a->arena = arena_new(0)) || !(a->rpc = rpc_table_new(loop))) {
        if (a)
            arena_free(a->arena);
        free(a);
        return err_set(err, -ENOMEM, "out of memory");
    }
    *a = (struct agent){.loop = loop, .config = c, .arena = a->arena, .rpc = a->rpc, .lock_fd = -1};
    token_cache_init(&a->access.callers,
                     MIN(MIN(c->acl.token_ttl, c->acl.policy_ttl), c->acl.role_ttl));
    *ret = a; /* half-built: the caller frees it on error too */
    a->started = now_mono();
    a->now = c;
    if (find_addresses(a) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    for (size_t i = 0; i < c->warnings.n; i++)
        log_warn("agent", "%s", c->warnings.items[i]);
    if (a->open_address)
        log_warn(
            "agent",
            "the HTTP API on %s has no access control: whoever reaches it can run programs as root "
            "here; tls.verify_https_client lets in only who has a certificate",
            a->open_address);
    if (agent_watch_entrance(a) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    if ((r = nomad_data_check(a->arena, c, err)) < 0 || (r = lock_data_dir(a, err)) < 0 ||
        (r = agent_start_wire(a, err)) < 0 || (r = agent_start_metrics(a)) < 0 ||
        (r = agent_start_audit(a, err)) < 0 || (r = agent_audit_calls(a)) < 0 ||
        (r = start_parts(a, err)) < 0)
        return r;
    if (c->client.enabled && geteuid() != 0)
        log_warn("agent", "not started as root: systemd starts no tasks for it");
    if ((r = start_http(a, err)) < 0)
        return err_wrap(err, r, "starting the HTTP server");
    if (agent_consul_start(a) < 0 || agent_start_renewal(a) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    agent_apply_live(a);
    agent_watch_status(a);
    return notify_watchdog_start(loop, &a->watchdog);
}

static void server_closed(void *ctx)
{
    struct agent *a = ctx;
    a->server = NULL;
    a->rpc = rpc_table_free(a->rpc);
}

static void client_stopped(void *ctx)
{
    struct agent *a = ctx;
    bool server = a->server;
    a->client = client_free(a->client);
    a->http = http_server_free(a->http);
    agent_stop_audit(a);
    agent_consul_stop(a);
    if (server)
        server_close(a->server, server_closed, a);
    agent_stop_metrics(a);
    agent_stop_wire(a);
    if (!server)
        a->rpc = rpc_table_free(a->rpc);
}

void agent_leave(struct agent *a, void (*left_cb)(void *user), void *user)
{
    notify_stopping();
    if (a->client && drains(a->config))
        client_leave(a->client, left_cb, user);
    else
        left_cb(user);
}

static void stop_client(void *ctx)
{
    struct agent *a = ctx;
    if (a->client)
        client_stop(a->client, client_stopped, a);
    else
        client_stopped(a);
}

static void server_left(void *ctx)
{
    agent_consul_leave(ctx, stop_client);
}

void agent_stop(struct agent *a, bool leave)
{
    if (a->stopping)
        return;
    a->stopping = true;
    agent_stop_renewal(a);
    a->shutdown_lock = shutdown_lock_free(a->shutdown_lock);
    notify_stopping();
    if (a->http)
        http_server_stop(a->http);
    a->watchdog = notify_watchdog_free(a->watchdog);
    if (a->server) /* the others need not miss it first */
        server_leave(a->server, leave, server_left, a);
    else
        server_left(a);
}

static int remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    return remove(path);
}

static int find_mount_point(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    struct statx x;
    return ftw->level && (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0, &x) < 0 ||
                          x.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

/* A CSI plugin may have left a volume mounted. FTW_MOUNT is no protection: it misses bind mounts,
 * and on overlayfs files and directories differ in device. */
static void remove_dev_data(void)
{
    if (nftw(DEV_DATA_DIR, find_mount_point, 16, FTW_PHYS) == 0)
        nftw(DEV_DATA_DIR, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    else
        log_warn("agent", DEV_DATA_DIR " is not removed, because something may be mounted in it");
}

struct agent *agent_free(struct agent *a)
{
    if (!a)
        return NULL;
    if (a->config->dev && a->lock_fd >= 0 && streq(a->config->data_dir, DEV_DATA_DIR))
        remove_dev_data();
    if (a->lock_fd >= 0)
        close(a->lock_fd);
    arena_free(a->now_arena);
    arena_free(a->arena);
    token_cache_free(&a->access.callers);
    free(a->metrics);
    free(a);
    return NULL;
}
