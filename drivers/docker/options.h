// SPDX-License-Identifier: Apache-2.0
/* plugin "docker" { config { ... } } */
#pragma once
#include "base/clock.h"
#include "drivers/settings.h"

struct docker_options {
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
    bool allow_privileged, allow_realtime, allow_load, disable_log_collection;
    int64_t pids_limit;
    nsec_t pull_activity_timeout;
};

extern const struct driver_settings docker_settings;

/* With these settings a job can become root on the host, so lesser permissions protect nothing. */
static inline bool docker_trusts_jobs(const struct docker_options *o)
{
    return o->volumes.enabled || o->allow_privileged;
}
