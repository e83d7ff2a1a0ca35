// SPDX-License-Identifier: Apache-2.0
/* What nomad-docker reads from descriptor 0, in the binary form of the field tables: it holds the
 * task's secrets, which no command line and no disk shall see. */
#pragma once
#include "drivers/docker/registry_auth.h"

#define DOCKER_PROGRAM "nomad-docker"
/* `nomad-docker exec` gives the variables with this prefix to the command, without the prefix. */
#define DOCKER_EXEC_ENV_PREFIX "NOMAD_EXEC_"
/* Beside it: the program of containers that hold a network, and their image. */
#define DOCKER_PAUSE "nomad-pause"
#define DOCKER_HOLDER_PREFIX "nomad_init_"
#define DOCKER_PAUSE_TAG "2" /* raise it when the program changes */

struct docker_order {
    const char *socket;      /* dial_address() */
    const char *name;        /* of the container */
    const char *unit;        /* the label of this attempt */
    const char *alloc;       /* whose containers of that name may be replaced */
    const char *create;      /* the body of the request that creates it */
    const char *stop_signal; /* "": the image's */
    const char *alloc_path;  /* the allocation's directory, for */
    struct strs sources;     /* what of it is mounted; see request.h */
    struct strs volumes;     /* likewise, behind them: for volume_open() */
    struct strs
        read_only; /* those of `volumes` that are mounted read-only, by docker_volume_path() */
    const char *run_dir;
    const char *owner, *access_dir; /* for image_access.h; "": the image is not checked */
    const char *image, *image_dir;  /* its name, and where its use is recorded: tidy.h */
    const char *local_image;        /* See image_ref_qualify(). */
    /* These paths of the agent are mounted where a rootless podman can reach them. */
    struct strs own_paths;
    const char *pause_record; /* This file has the ID of the image that holds networks. */
    bool is_shared_node;      /* See image_names.h. */
    bool has_short_name;      /* podman resolves the image's name. */
    bool is_trusted;          /* The job may become root on the host, and so may its image. */
    bool allows_systemd;      /* podman may give the container its systemd mode. */
    bool protects_journal;    /* See struct image_facts. */
    bool is_native;           /* See struct podman_extras. */
    bool advertise_ipv6, is_csi_plugin;
    bool restarts;           /* The task is started again whatever its exit code is. */
    bool tty, no_logs, keep; /* keep: it stays when it has ended */
};
extern const struct schema docker_order_schema;
/* Where the i-th source or volume is mounted: mounts.h. */
void docker_mount_path(const char *run_dir, const char *unit, size_t i, char ret[4096]);
void docker_volume_path(const char *run_dir, const char *unit, size_t i, char ret[4096]);
void docker_own_path(const char *run_dir, const char *unit, size_t i, char ret[4096]);
/* <run_dir>/<this>/<unit> is a link whose text is the memory limit after a resize, in bytes. */
#define DOCKER_RESIZED "resized"
/* <run_dir>/<this>/<container> is a link whose text is the ID of the image that the task has just
 * loaded. Another task's archive may take the name before the container is created. */
#define DOCKER_LOADED "loaded"
/* <run_dir>/<this>/<slot> is a link whose text names layers that have passed
 * podman_examine_image().
 */
#define DOCKER_EXAMINED "examined"
/* Gives the path of such a link, and creates its directory. `dir` may also be DRIVER_CGROUPS,
 * DRIVER_ADDRESSES or DRIVER_HOSTNAMES. */
void docker_link_path(const char *run_dir, const char *dir, const char *unit, char ret[4096]);

/* For the errand that brings an image. */
struct docker_pull {
    const char *socket, *image;
    const char *load; /* instead: an archive, this path below `dir` */
    const char *dir;
    const char *container; /* See DOCKER_LOADED. */
    const char *lock_dir;  /* where those who want the same image wait for each other */
    bool force;
    nsec_t timeout, activity_timeout; /* of all of it, and of a registry that says nothing */
    struct registry_auth *auth;       /* the job's own; NULL: the agent's files are asked */
    const char *auth_file, *auth_helper;
    bool auth_soft_fail; /* go on without, if there is none */
    const char *image_dir;
    const char *owner, *access_dir;  /* See image_ref_owner() and image_access.h. */
    bool is_shared_node, is_trusted; /* See struct docker_order. */
    /* The remaining members are those of struct podman_extras. */
    bool is_native, has_short_names, skips_tls_verify;
    const char *arch, *os, *variant;
};
extern const struct schema docker_pull_schema;

/* These are members of dockerd's HostConfig. 0 means that there is no such limit. */
struct container_limits {
    int64_t memory, reservation, cpu_shares, cpu_period, cpu_quota;
    int64_t memory_swap; /* It includes the memory, and -1 is unlimited. */
};
/* The request of the one-shot unit that reports new limits to dockerd. */
struct docker_resize {
    const char *socket, *name, *unit, *run_dir; /* See struct docker_order. */
    struct container_limits limits;
    bool keeps_memory;
};
extern const struct schema docker_resize_schema;
