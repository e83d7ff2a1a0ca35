// SPDX-License-Identifier: Apache-2.0
/* plugin "docker" { config { ... } } */
#pragma once
#include "base/clock.h"
#include "drivers/settings.h"

#define DOCKER_ENDPOINT "unix:///var/run/docker.sock"

struct docker_options {
    const char *engine;   /* It is "podman", or else dockerd runs the containers. */
    const char *endpoint; /* "unix:///var/run/docker.sock"; empty: that one */
    struct {
        const char *ca, *cert, *key;
    } tls;
    struct {
        const char *config, *helper;
    } auth;
    struct strs extra_labels, allow_caps, allow_devices, allow_runtimes;
    const char *nvidia_runtime;
    struct strs allow_security_opts, allow_logging_drivers;
    struct {
        bool enabled;
        const char *selinuxlabel;
    } volumes;
    struct {
        const char *type;
        struct smap config;
    } logging;
    struct {
        struct strs pid, ipc, userns, uts, cgroupns, network;
    } allowed_modes; /* of the host or of other containers */
    struct {
        bool image, container;
        nsec_t image_delay;
        struct {
            bool enabled, dry_run;
            nsec_t creation_grace;
        } dangling_containers;
    } gc;
    bool allow_privileged, allow_realtime, allow_load, allow_systemd, disable_log_collection;
    int64_t pids_limit;
    nsec_t pull_activity_timeout;
};

extern const struct driver_settings docker_settings;

/* With these settings a job can become root on the host, so lesser permissions protect nothing. */
static inline bool docker_trusts_jobs(const struct docker_options *o)
{
    return o->volumes.enabled || o->allow_privileged;
}

/* Returns whether namespaces must be kept from each other's image names and log identifiers. */
static inline bool docker_separates_namespaces(const struct docker_options *o, bool has_acls)
{
    return has_acls && !docker_trusts_jobs(o);
}

static inline bool docker_uses_podman(const struct docker_options *o)
{
    return streq(o->engine, "podman");
}

/* Returns the path of podman's socket. It has no leading slash if the endpoint is no Unix socket.
 */
const char *docker_podman_socket(const struct docker_options *o);
/* Only the system's socket is known to be root's. This does not depend on a running podman, so it
 * stays the same throughout the life of an allocation. */
bool docker_may_be_rootless(const struct docker_options *o);
/* Gives the address for struct engine. `program` is the path of the shim. */
int docker_find_engine(const struct docker_options *o, const char *program, struct arena *a,
                       const char **ret, struct err *err);
