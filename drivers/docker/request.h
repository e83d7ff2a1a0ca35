// SPDX-License-Identifier: Apache-2.0
/* A task's config as the request that creates its container, by the rules of the agent's options.
 * Pure, but for a seccomp profile, which is a file. For podman, the request has some further
 * members, and the shim translates it (podman/spec.h). */
#pragma once
#include "drivers/docker/config.h"
#include "drivers/docker/options.h"
#include "drivers/docker/order.h"
#include "drivers/driver.h"
#include "model/constraint.h"

struct json_writer;

struct docker_request {
    const char *create; /* JSON */
    /* What is mounted of the allocation's directory, by the paths there: the request names them by
     * docker_mount_path(), see mounts.h. */
    struct strs sources;
    struct strs own_paths; /* See struct docker_order. */
};

/* What its parts share. */
struct request_env {
    const struct docker_options *o;
    const struct driver_host *host;
    const struct driver_task *t;
    const struct docker_config *c;
    struct arena *a;
    struct json_writer *w;
    struct strs *sources, *own_paths;
    struct err *err;
};

/* "web-<alloc id>", as Nomad calls it; what dockerd takes in no name becomes '_',
 * and a checksum at the end keeps "a b" and "a_b" apart. */
const char *docker_container_name(struct arena *a, const struct driver_task *t);
/* The container that holds the network of the allocation, and the request that creates it. NULL
 * when memory is short. */
const char *docker_holder_name(struct arena *a, const struct driver_task *t);
const char *docker_holder_request(const struct driver_host *h, const struct driver_task *t,
                                  const struct docker_config *c, struct arena *a,
                                  struct strs *own_paths);
/* Gives what the config adds to the name files of a container in its group's network. */
int docker_names(const struct docker_options *o, const struct driver_task *t,
                 const struct docker_config *c, struct arena *a, struct driver_names *ret,
                 struct err *err);
/* limits: of the task, with the processors' quota. -EINVAL: what the job asks for cannot be;
 * -EPERM: it is not allowed on this node. */
int docker_request(const struct driver_host *h, const struct driver_task *t,
                   const struct unit_limits *limits, const struct docker_config *c, struct arena *a,
                   struct docker_request *ret, struct err *err);

/* Translates a task's limits into dockerd's terms. */
struct container_limits docker_container_limits(const struct docker_config *c,
                                                const struct unit_limits *l);

/* Members of the request's object or of its HostConfig. */
int request_put_files(const struct request_env *e);   /* request_files.c */
bool request_joins(const struct request_env *e);      /* the network of another container */
int request_put_network(const struct request_env *e); /* request_network.c */
int request_put_exposed(const struct request_env *e); /* likewise */
int request_put_rights(const struct request_env *e);  /* request_rights.c */
bool request_may_mount(const struct request_env *e);  /* See caps_may_mount(). */
/* Returns whether a namespace mode names a container of the same allocation. */
bool request_joins_sibling(const struct request_env *e, const char *mode);
/* Returns the host name to give to the container, or NULL. */
const char *request_hostname(const struct request_env *e);
/* Returns where the engine finds a file of the agent, or NULL if memory is short. */
const char *request_expose_path(const struct request_env *e, const char *path);

/* Left out where there is nothing. */
void request_put_str(struct json_writer *w, const char *key, const char *z);
void request_put_int(struct json_writer *w, const char *key, int64_t i);
void request_put_true(struct json_writer *w, const char *key, bool b);
void request_put_strs(struct json_writer *w, const char *key, const struct strs *l);
void request_put_smap(struct json_writer *w, const char *key, const struct smap *m);

/* request_logging.c: -EPERM unless a job may choose that driver with those options. */
int request_check_logging(const struct request_env *e, const char *type, const struct smap *config);
/* Returns whether the jobs that use this logging driver must not pass for a daemon of the host. */
bool request_protects_log_name(const struct driver_host *h, const char *type);
/* Gives the job's logging options with the prefix "nomad." before such a tag. */
int request_prefix_log_tag(const struct request_env *e, const char *type, const struct smap *config,
                           struct smap *ret);
