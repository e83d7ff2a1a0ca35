// SPDX-License-Identifier: Apache-2.0
/* What the services of an allocation are on this node: who answers for them, and where. Providers
 * and checks read it. Pure. */
#pragma once
#include "base/err.h"
#include "client/task/task_address.h"
#include "client/task/task_env.h"

/* Whose services: the group's (task is NULL) or those of one task. */
struct service_home {
    const struct allocation *alloc; /* with its job */
    const struct node *node;
    const struct task *task;
    const struct task_env *env;                 /* likewise the task's, or the group's */
    const struct alloc_network_status *network; /* NULL: the allocation has the host's */
    const struct driver_network *driver;        /* NULL: none */
};

/* Texts live in the arena of the call, or are those of the job. */
struct service_instance {
    const struct service *from;    /* as the job has it */
    const struct service *service; /* its texts interpolated, those of its checks too */
    const char *task;              /* NULL: the group's */
    const char *id;                /* Nomad's; the same as long as name, label and owner are */
    const char *name, *provider;   /* "nomad", "consul" */
    struct strs tags;              /* of a canary its own, if it has some */
    struct smap meta;              /* likewise */
    struct smap tagged_addresses;
    const char *address;
    int64_t port;           /* 0: none */
    const char *unresolved; /* The first reference that names no variable, or NULL. */
    const char *problem;    /* why it cannot be reached, and has no address; NULL: it can */
};

#define SERVICE_NO_DRIVER_NETWORK                                                                  \
    "address_mode \"driver\" works only for the services of a container's task"

/* Adds the service_instance of each service. -ENOMEM. */
int service_instances(struct arena *a, const struct service_home *h, struct objs *ret);
/* Address and port for a service's or a check's `address`, `address_mode` and `port` (a label or a
 * number). Without a port of its own: 0. -EINVAL with what the job should say instead. */
int service_address(struct arena *a, const struct service_home *h, const char *address,
                    const char *mode, const char *port, const char **ret_address, int64_t *ret_port,
                    struct err *err);
