// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "drivers/docker/image_policy.h"
#include "drivers/podman/size.h"
#include "drivers/podman/spec_writer.h"
#include "systemd/unit_name.h"

/* These members differ only in their names. */
static const struct renaming {
    const char *from, *to;
} of_config[] = {
    {"Entrypoint", "entrypoint"}, {"Cmd", "command"},  {"User", "user"},
    {"Hostname", "hostname"},     {"Tty", "terminal"}, {"OpenStdin", "stdin"},
};
static const struct renaming of_host_config[] = {

    {"InitPath", "init_path"},
    {"GroupAdd", "groups"},
    {"StorageOpt", "storage_opts"},
    {"ShmSize", "shm_size"},
    {"ReadonlyRootfs", "read_only_filesystem"},
    {"CapAdd", "cap_add"},
    {"Runtime", "oci_runtime"},
    {"OomScoreAdj", "oom_score_adj"},
    {"CapDrop", "cap_drop"},
};
static const struct renaming namespaces[] = {
    {"PidMode", "pidns"}, {"IpcMode", "ipcns"}, {"UTSMode", "utsns"}, {"CgroupnsMode", "cgroupns"}};

static int put_renamed(struct spec_writer *s)
{
    for (size_t i = 0; i < ARRAY_LEN(of_config); i++)
        spec_put_value(s->w, of_config[i].to, val_at(s->config, of_config[i].from));
    for (size_t i = 0; i < ARRAY_LEN(of_host_config); i++)
        spec_put_value(s->w, of_host_config[i].to, val_at(s->host_config, of_host_config[i].from));
    for (size_t i = 0; i < ARRAY_LEN(namespaces); i++)
        spec_put_namespace(s->w, namespaces[i].to, val_text_at(s->host_config, namespaces[i].from));
    /* podman refuses an init process that would not be process 1, where it reaps no orphans. */
    if (!*val_text_at(s->host_config, "PidMode"))
        spec_put_value(s->w, "init", val_at(s->host_config, "Init"));
    return 0;
}

static int put_labels(struct spec_writer *s)
{
    const struct val all = spec_map_at(s->config, "Labels");
    spec_open_object(s->w, "labels");
    for (size_t i = 0; i < all.map.n; i++)
        if (s->order->is_trusted || !str_eqz(all.map.entries[i].key, IMAGE_POLICY_LABEL))
            spec_put_value(s->w, all.map.entries[i].key.p, all.map.entries[i].value);
    if (!s->order->is_trusted)
        spec_put_text(s->w, IMAGE_POLICY_LABEL, IMAGE_POLICY_LABEL_VALUE);
    jw_obj_end(s->w);
    return 0;
}

/* podman collects all output of an image's health check in a process outside the task's limits. */
static int put_health_check(struct spec_writer *s)
{
    if (s->order->is_trusted) {
        spec_put_value(s->w, "healthconfig", val_at(s->config, "Healthcheck"));
        return 0;
    }
    spec_open_object(s->w, "healthconfig");
    spec_put_list(s->w, "Test", &(struct strs){(const char *[]){"NONE"}, 1});
    jw_obj_end(s->w);
    return 0;
}

static int put_environment(struct spec_writer *s)
{
    const struct val all = spec_list_at(s->config, "Env");
    spec_put_value(s->w, "httpproxy", val_bool(false)); /* podman would pass on its own. */
    spec_put_text(s->w, "sdnotifyMode", "ignore");
    spec_open_object(s->w, "env");
    for (size_t i = 0; i < all.list.n; i++) {
        char *value = arena_str(s->a, all.list.items[i].s);
        if (!value)
            return -ENOMEM;
        jw_key(s->w, strsep(&value, "="));
        jw_str(s->w, nonull(value));
    }
    jw_obj_end(s->w);
    return 0;
}

/* The shim reads the output from conmon, so "nomad" needs no log of podman's. */
static int put_logging(struct spec_writer *s)
{
    const struct val log = val_at(s->host_config, "LogConfig"), options = val_at(log, "Config");
    const char *type = val_text_at(log, "Type");
    int64_t size = 0;
    if (!*type)
        type = s->order->is_native ? "nomad" : "json-file";
    if (streq(type, "nomad") && s->order->no_logs)
        return 0;
    const char *driver = list_has("nomad, none", type)        ? "none"
                         : list_has("json-file, local", type) ? "k8s-file"
                                                              : type;
    if (!list_has("none, k8s-file, journald", driver))
        return err_set(s->err, -EINVAL,
                       "not supported: the logging driver \"%.100s\" with podman, which has "
                       "json-file, local, journald and none",
                       type);
    spec_open_object(s->w, "log_configuration");
    spec_put_text(s->w, "driver", driver);
    const char *limit = val_text_at(options, "max-size");
    if (*limit && podman_parse_size(limit, &size) < 0 && parse_size(str_of(limit), &size) < 0)
        return err_set(s->err, -EINVAL,
                       "logging: max-size must be a size such as \"10m\", not \"%.50s\"", limit);
    if (size)
        spec_put_value(s->w, "size", val_int(size));
    spec_open_object(s->w, "options");
    if (streq(driver, "journald"))
        spec_put_text(s->w, "tag", val_text_at(options, "tag"));
    jw_obj_end(s->w);
    jw_obj_end(s->w);
    return 0;
}

/* A user's service manager would keep a slice for each allocation for ever. */
static int put_cgroup(struct spec_writer *s)
{
    const int64_t low = spec_number_at(s->host_config, "MemoryReservation");
    spec_put_text(s->w, "cgroups_mode", "enabled");
    spec_put_text(s->w, "cgroup_parent",
                  s->host->user ? UNIT_ROOT_SLICE : val_text_at(s->host_config, "CgroupParent"));
    /* A command such as /sbin/init would make the cgroup writable, and with it the limits. */
    if (!s->order->allows_systemd)
        spec_put_text(s->w, "systemd", "false");
    spec_open_object(s->w, "annotations");
    for (size_t i = 0; i < s->image->blanked.n; i++)
        spec_put_value(s->w, s->image->blanked.items[i], val_str(str_of("")));
    /* Without this, a shutdown would end the container before the agent has drained the node. */
    spec_put_text(s->w, "org.systemd.property.DefaultDependencies", "false");
    /* The scope stops together with the shim, which sends the task's own signal. */
    if (s->host->user == 0)
        spec_put_text(s->w, "org.systemd.property.KillMode", "'none'");
    /* crun puts the container below its scope, and the protection needs every level. */
    if (low && s->host->user == 0)
        spec_put_text(s->w, "org.systemd.property.MemoryLow",
                      arena_printf(s->a, "uint64 %lld", (long long)low));
    /* The agent looks for the process of a network's holder in the scope itself. */
    if (isempty(s->order->image))
        spec_put_value(s->w, "run.oci.systemd.subgroup", val_str(str_of("")));
    jw_obj_end(s->w);
    return 0;
}

int podman_spec_translate(const struct docker_order *o, const struct image_choice *image,
                          const struct podman_host *host, struct arena *a, struct podman_spec *ret,
                          struct err *err)
{
    static int (*const parts[])(struct spec_writer *) = {
        put_renamed,      put_labels,       put_health_check,  put_environment,
        put_logging,      put_cgroup,       spec_put_limits,   spec_put_mounts,
        spec_put_devices, spec_put_network, spec_put_security, spec_put_user_namespace};
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    struct spec_writer s = {.order = o, .image = image, .host = host, .w = &w, .a = a, .err = err};
    int r = val_from_json(a, str_of(o->create), &s.config, err);
    if (r < 0)
        return r;
    s.host_config = val_at(s.config, "HostConfig");
    jw_obj_begin(&w);
    spec_put_text(&w, "name", o->name);
    spec_put_text(&w, "image", image->reference);
    spec_put_text(&w, "work_dir", image->work_dir ?: val_text_at(s.config, "WorkingDir"));
    spec_put_value(&w, "create_working_dir", val_bool(true));
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(parts); i++)
        r = parts[i](&s);
    if (r < 0)
        return r;
    jw_obj_end(&w);
    s.result.body = b.failed ? NULL : arena_str(a, buf_str(&b));
    if (!s.result.body)
        return -ENOMEM;
    *ret = s.result;
    return 0;
}
