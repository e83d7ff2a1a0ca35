// SPDX-License-Identifier: Apache-2.0
/* The table of the Docker driver's settings in the agent's configuration. */
#include "drivers/docker/options.h"

#include <errno.h>
#include <sys/un.h>

#include "drivers/docker/dial.h"

#define PODMAN_SYSTEM_SOCKET "/run/podman/podman.sock"

/* Nomad's podman driver accepts any number of slashes after "unix:". */
const char *docker_podman_socket(const struct docker_options *o)
{
    const char *path = o->endpoint;
    if (isempty(path) || streq(path, DOCKER_ENDPOINT))
        return PODMAN_SYSTEM_SOCKET;
    if (has_prefix(path, "unix:"))
        path += strlen("unix:");
    while (has_prefix(path, "//"))
        path++;
    return has_prefix(path, "/var/run/") ? path + strlen("/var") : path;
}

bool docker_may_be_rootless(const struct docker_options *o)
{
    return docker_uses_podman(o) && !streq(docker_podman_socket(o), PODMAN_SYSTEM_SOCKET);
}

int docker_find_engine(const struct docker_options *o, const char *program, struct arena *a,
                       const char **ret, struct err *err)
{
    const struct dial_target t = {o->endpoint, o->tls.ca, o->tls.cert, o->tls.key, program};
    struct sockaddr_un un;
    if (!docker_uses_podman(o))
        return dial_address(&t, a, ret, err);
    const char *path = docker_podman_socket(o);
    if (*path != '/' || strlen(path) >= sizeof(un.sun_path))
        return err_set(err, -EINVAL,
                       "not supported: podman at \"%s\"; name its Unix socket, such as "
                       "\"unix://" PODMAN_SYSTEM_SOCKET "\"",
                       o->endpoint);
    *ret = arena_printf(a, DIAL_PODMAN "%s", path);
    return *ret ? 0 : -ENOMEM;
}

static int check_options(const void *settings, const void **ret_member, struct err *err)
{
    const struct docker_options *o = settings;
    if (docker_uses_podman(o) || streq(o->engine, "docker"))
        return 0;
    *ret_member = &o->engine;
    return err_set(err, -EINVAL, "must be \"docker\" or \"podman\", not \"%s\"", nonull(o->engine));
}

#define S struct docker_options
#define DRIVER "docker"
static const struct setting rows[] = {
    DRIVER_SETTING(engine, "Engine", FT_STR, "docker",
                   "With `podman`, podman runs the tasks instead of dockerd, and `endpoint` "
                   "defaults to its socket (docs/podman.md). Nomad has no such setting"),
    DRIVER_SETTING(endpoint, "Endpoint", FT_STR, DOCKER_ENDPOINT,
                   "The dockerd on this host that runs the tasks: its Unix socket, or an address "
                   "such as `tcp://127.0.0.1:2376`",
                   .legacy_options = "docker.endpoint"),
    DRIVER_SETTING(tls.ca, "TLS.CA", FT_STR, NULL,
                   "File with the CA that signed the certificate of dockerd. With one of the `tls` "
                   "settings, an endpoint with `tcp://` is reached over TLS",
                   .legacy_options = "docker.tls.ca"),
    DRIVER_SETTING(tls.cert, "TLS.Cert", FT_STR, NULL,
                   "File with the client certificate for dockerd",
                   .legacy_options = "docker.tls.cert"),
    DRIVER_SETTING(tls.key, "TLS.Key", FT_STR, NULL, "File with the private key of `tls.cert`",
                   .legacy_options = "docker.tls.key"),
    DRIVER_SETTING(auth.config, "Auth.Config", FT_STR, NULL,
                   "File with registry credentials, such as `/root/.docker/config.json`",
                   .legacy_options = "docker.auth.config"),
    DRIVER_SETTING(
        auth.helper, "Auth.Helper", FT_STR, NULL,
        "Credential helper for registries: the program's name without `docker-credential-`",
        .legacy_options = "docker.auth.helper"),
    DRIVER_SETTING(
        extra_labels, "ExtraLabels", FT_STRS, NULL,
        "Labels of containers in addition to the allocation ID: `job_id`, `job_name`, `namespace`, "
        "`node_id`, `node_name`, `task_group_name`, `task_name`, or patterns such as `task*`"),
    DRIVER_SETTING(logging.type, "Logging.Type", FT_STR, "json-file",
                   "Docker's logging driver for tasks without `logging`"),
    DRIVER_SETTING(logging.config, "Logging.Config", FT_SMAP, NULL,
                   "Options of the logging driver; `max-file = 2` and `max-size = 2m` if empty"),
    DRIVER_SETTING(gc.image, "GC.Image", FT_BOOL, "true",
                   "Remove images that were downloaded for tasks when no task uses them",
                   .legacy_options = "docker.cleanup.image"),
    DRIVER_SETTING(gc.image_delay, "GC.ImageDelay", FT_DUR, "3m",
                   "How long an image stays after its last use",
                   .legacy_options = "docker.cleanup.image.delay"),
    DRIVER_SETTING(gc.container, "GC.Container", FT_BOOL, "true",
                   "Remove containers when they have ended. If false, an ended container stays "
                   "until its task starts again or you remove it",
                   .legacy_options = "docker.cleanup.container"),
    DRIVER_SETTING(gc.dangling_containers.enabled, "GC.DanglingContainers.Enabled", FT_BOOL, "true",
                   "Remove containers of this node whose task is gone"),
    DRIVER_SETTING(gc.dangling_containers.dry_run, "GC.DanglingContainers.DryRun", FT_BOOL, NULL,
                   "Log dangling containers instead of removing them"),
    DRIVER_FIXED("config.gc.dangling_containers.period", "1m",
                 "dangling containers are checked every minute"),
    DRIVER_SETTING(gc.dangling_containers.creation_grace, "GC.DanglingContainers.CreationGrace",
                   FT_DUR, "5m", "Minimum age of a dangling container before it is removed"),
    DRIVER_SETTING(volumes.enabled, "Volumes.Enabled", FT_BOOL, NULL,
                   "Allow tasks to use paths and devices of the host, and named volumes. Such a "
                   "task can become root on the host",
                   .legacy_options = "docker.volumes.enabled"),
    DRIVER_SETTING(volumes.selinuxlabel, "Volumes.SelinuxLabel", FT_STR, NULL,
                   "SELinux label for mounts: `z` or `Z`",
                   .legacy_options = "docker.volumes.selinuxlabel"),
    DRIVER_SETTING(allow_privileged, "AllowPrivileged", FT_BOOL, NULL,
                   "Allow `privileged = true`, which gives a task full access to the host",
                   .legacy_options = "docker.privileged.enabled"),
    DRIVER_SETTING(allow_caps, "AllowCaps", FT_STRS, NULL,
                   "Capabilities that tasks may have; Nomad's default set if empty (docs/exec.md)",
                   .legacy_options = "docker.caps.allowlist,docker.caps.whitelist"),
    DRIVER_SETTING(allow_devices, "AllowDevices", FT_STRS, NULL,
                   "Devices that tasks may use without `volumes.enabled`: paths, patterns such as "
                   "`/dev/ttyUSB*`, or directories. If empty: sound, video, graphics, serial "
                   "lines, `/dev/net/tun`, `/dev/fuse` and `/dev/kvm`. Nomad has no such setting"),
    DRIVER_SETTING(allow_runtimes, "AllowRuntimes", FT_STRS, NULL,
                   "Runtimes that tasks may select; `runc` and `nvidia` if empty"),
    DRIVER_SETTING(
        allowed_modes.pid, "AllowedModes.PID", FT_STRS, NULL,
        "Values of `pid_mode` that tasks may use in addition to `private`, such as `host`"),
    DRIVER_SETTING(allowed_modes.ipc, "AllowedModes.IPC", FT_STRS, NULL,
                   "Additional values of `ipc_mode` that tasks may use"),
    DRIVER_SETTING(allowed_modes.uts, "AllowedModes.UTS", FT_STRS, NULL,
                   "Additional values of `uts_mode` that tasks may use"),
    DRIVER_SETTING(allowed_modes.userns, "AllowedModes.UserNS", FT_STRS, NULL,
                   "Additional values of `userns_mode` that tasks may use"),
    DRIVER_SETTING(allowed_modes.cgroupns, "AllowedModes.CgroupNS", FT_STRS, NULL,
                   "Additional values of `cgroupns` that tasks may use. If `pid` has `host`, "
                   "`host` is allowed here too. Nomad has no such setting"),
    DRIVER_SETTING(allowed_modes.network, "AllowedModes.Network", FT_STRS, NULL,
                   "Values of `network_mode` that join a container of another allocation, or "
                   "patterns such as `container:vpn-*`. Nomad has no such setting"),
    DRIVER_SETTING(
        allow_security_opts, "AllowSecurityOpts", FT_STRS, NULL,
        "Values of `security_opt` that tasks may use in addition to `no-new-privileges`, or "
        "patterns such as `seccomp=/etc/docker/*`. Nomad has no such setting"),
    DRIVER_SETTING(allow_logging_drivers, "AllowLoggingDrivers", FT_STRS, NULL,
                   "Logging drivers that tasks may use with any options, such as `fluentd`, or "
                   "`*`. dockerd then connects as root to the addresses and sockets that a job "
                   "names. Nomad has no such setting"),
    DRIVER_SETTING(
        allow_load, "AllowLoad", FT_BOOL, NULL,
        "Allow `load` although ACLs are enabled. Except on a shared node, the images of such an "
        "archive replace those of the same name for all tasks. Nomad has no such setting"),
    DRIVER_ALLOW_REALTIME,
    DRIVER_SETTING(pids_limit, "PidsLimit", FT_INT, NULL,
                   "Maximum number of processes in a container; 0 is no limit"),
    DRIVER_SETTING(pull_activity_timeout, "PullActivityTimeout", FT_DUR, "2m",
                   "Abort an image download that makes no progress for this long"),
    DRIVER_SETTING(disable_log_collection, "DisableLogCollection", FT_BOOL, NULL,
                   "Leave the output of tasks with Docker. `nomad alloc logs` then shows nothing"),
    DRIVER_FIXED("config.infra_image", NULL,
                 "the image of the pause container is built on the node"),
    DRIVER_FIXED("config.infra_image_pull_timeout", NULL,
                 "the image of the pause container is built on the node"),
    DRIVER_SETTING(nvidia_runtime, "GPURuntimeName", FT_STR, "nvidia",
                   "Runtime of containers that have NVIDIA GPUs (docs/devices.md)",
                   .legacy_options = "docker.nvidia_runtime"),
    DRIVER_KNOWN("config.oom_score_adj", USE_LATER, "set it in the job's `config`"),
    DRIVER_FIXED(
        "config.container_exists_attempts", NULL,
        "a container of the same name is replaced if it is the task's own, and an error otherwise"),
    DRIVER_KNOWN("config.windows_allow_insecure_container_admin", USE_IGNORED, "Windows"),
    DRIVER_ARGS,
};
const struct driver_settings docker_settings = DRIVER_SETTINGS(rows, .check = check_options);
