// SPDX-License-Identifier: Apache-2.0
/* Turns the `service` blocks of a task or group into service instances: the interpolated name and
 * tags, the ID, and the address and port on this node. Service providers and health checks use the
 * result. The functions are pure. */
#pragma once
#include "base/err.h"
#include "client/task/task_address.h"
#include "client/task/task_env.h"

/* The owner of the services, which is a task, or the group if `task` is NULL. */
struct service_context {
    const struct allocation *alloc; /* Must include its job. */
    const struct node *node;
    const struct task *task;
    const struct task_env *env;                 /* The owner's values for interpolation. */
    const struct alloc_network_status *network; /* NULL for the host's network. */
    const struct driver_network *driver;        /* The task's own network, or NULL. */
};

/* The strings are allocated in the arena of the call, or borrowed from the job. */
struct service_instance {
    const struct service *from;    /* The block as the job has it. */
    const struct service *service; /* An interpolated copy, including its checks. */
    const char *task;              /* NULL for a group service. */
    const char *id; /* Nomad's service ID, which depends on the name, port label and owner. */
    const char *name, *provider; /* The provider is "nomad" or "consul". */
    struct strs tags;            /* A canary has its canary_tags here, if there are any. */
    struct smap meta;            /* A canary has its canary_meta here, if there is any. */
    struct smap tagged_addresses;
    const char *address;
    int64_t port;           /* 0 if the service has no port. */
    const char *unresolved; /* The first reference that names no variable, or NULL. */
    const char *problem;    /* Why the service is invalid and has no usable address, or NULL. */
};

#define SERVICE_NO_DRIVER_NETWORK                                                                  \
    "address_mode \"driver\" works only for the services of a container's task"

/* Appends a service_instance for each of the owner's services. Returns 0 or -ENOMEM. */
int service_instances(struct arena *a, const struct service_context *sc, struct objs *ret);
/* Resolves the `address`, `address_mode` and `port` (a label or a number) of a service or check. An
 * empty `port` yields 0. Returns -EINVAL with a message that tells how to correct the job. */
int service_address(struct arena *a, const struct service_context *sc, const char *address,
                    const char *mode, const char *port, const char **ret_address, int64_t *ret_port,
                    struct err *err);
