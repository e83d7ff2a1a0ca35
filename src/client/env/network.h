// SPDX-License-Identifier: Apache-2.0
/* Support for allocation networks: their addresses, each task's hosts and resolv.conf files, and
 * host port mappings. The privileged nomad-helper creates the networks themselves; `helper_op` at
 * the end of this file sends requests to it. Use everything here on the event loop. */
#pragma once
#include "client/env/env.h"
#include "helper/message.h"

/* The network of an allocation that has its own network namespace. */
struct task_network {
    struct arena *arena; /* Owns this struct and its strings. */
    const char *namespace_path;
    const char *address, *address6; /* Empty if the namespace has only a loopback interface. */
    struct alloc_network_status status;
};
/* Copies `status` into a new task_network. Returns NULL if memory is short. */
struct task_network *task_network_new(const struct client_env *env, const struct uuid *alloc,
                                      const struct alloc_network_status *status);
struct task_network *task_network_free(struct task_network *n); /* Accepts NULL and returns NULL. */

/* Returns the group's network mode, which defaults to "host". */
const char *network_mode_of(const struct task_group *g);
/* Returns whether the task runs in the host's network namespace. A container does so only if its
 * `network_mode` is "host", whatever the mode of its group is. */
bool network_is_host(const struct task_group *g, const struct task *t);
/* Returns whether the group's tasks get their own "hosts" and "resolv.conf" files, which are kept
 * in <run_dir>/etc/<allocation>. */
bool network_has_files(const struct task_group *g);
/* The input from which those files are generated. */
struct network_files {
    const struct uuid *alloc;
    const char *task; /* NULL for the allocation's own files, which downloads use. */
    const struct network_resource *block; /* The group's `network` block, interpolated. */
    const struct task_network *network;   /* NULL for the host's network. */
    const struct driver_names *names;     /* The DNS settings in the driver's config, or NULL. */
    const char *hostname;                 /* The task's hostname, or NULL for the host's. */
    /* The task's cgroup if its processes share the host's /etc (see HELPER_NAME_FILES), or NULL. */
    const char *cgroup;
};
/* Writes the files. Returns 1 if the task needs a name server and has none, 0, or an error. */
int network_files_write(const struct client_env *env, const struct network_files *f,
                        struct err *err);
/* Returns the directory with the task's files, or the allocation's if `task` is NULL. A task
 * started by an earlier release may use the allocation's files, so those are returned unless
 * `is_start` is set or the task has its own. Returns NULL if memory is short. */
const char *network_files_dir(const struct client_env *env, struct arena *a,
                              const struct uuid *alloc, const char *task, bool is_start);
void network_files_remove(const struct client_env *env, const struct uuid *alloc);
/* Builds a request for the allocation's network in `a`, with its bridge or CNI settings and its
 * port mappings. Returns 0 or -ENOMEM. */
int network_request(const struct client_env *env, struct arena *a, const struct allocation *alloc,
                    enum helper_verb verb, struct helper_request *ret);
/* If the agent itself uses this port, returns the setting, such as "ports.http". Otherwise returns
 * NULL. */
const char *network_agent_port_setting(const struct client_config *cf, int64_t port);
/* Returns whether a setting such as "22,8500-8600" has the port. */
bool network_port_is_listed(const char *ranges, int64_t port);
/* Returns the one address of the host on which the port is mapped, or NULL for all addresses. */
const char *network_mapped_address(const struct client_config *cf, const struct port_mapping *m);
/* Returns whether the operator has reserved the port where it would be mapped, and does not allow
 * that mapping. */
bool network_port_is_reserved(const struct client_env *env, const struct port_mapping *m);
/* Sorts a list of port_mapping for network_ports_find_shared(). */
void network_ports_sort(struct objs *ports);
/* Returns a port that both lists have on the same address, or 0. An empty address matches any. */
int64_t network_ports_find_shared(const struct objs *sorted, const struct objs *others);
/* Adds a port_mapping for each host port of the allocation, including those of single tasks. */
int network_host_ports(struct arena *a, const struct allocation *alloc, struct objs *ret);
/* Fills the empty list `ret` with copies of the allocation's host ports. A port that is mapped on
 * all addresses gets no address, so two such ports collide even if the node's address has changed
 * between their placements. */
int network_claimed_ports(const struct client_config *cf, struct arena *a,
                          const struct allocation *alloc, struct objs *ret);
/* Returns the allocation's network as the helper needs it, or NULL if memory is short. The agent's
 * own ports are in `withdrawn` instead of `ports`. */
struct helper_network *network_for_helper(const struct client_config *cf, struct arena *a,
                                          const struct allocation *alloc);
/* For a network that an earlier agent made: adds the addresses on which its ports are mapped if
 * client.host_network has been added or removed since. Returns 0 or -ENOMEM. */
int network_add_outdated_addresses(const struct client_config *cf, struct arena *a,
                                   const struct allocation *alloc, struct helper_network *w);

/* An asynchronous request to nomad-helper. Create it, fill in `q` and send it. */
struct helper_op {
    struct env_work work;
    struct arena *a; /* Owns the request and the response. */
    struct helper_call call;
    struct helper_request q;
    struct helper_response *response; /* NULL on failure, which `error` and `err` describe. */
    int error;
    struct err err;
    void *user;
    /* Called on the event loop, unless the client has been destroyed. The operation is freed
     * afterwards in either case. */
    void (*done)(struct client_env *env, struct helper_op *op);
};
/* Returns NULL if memory is short. */
struct helper_op *helper_op_new(const struct client_env *env, void *user,
                                void (*done)(struct client_env *env, struct helper_op *op));
/* Sends a request on behalf of the node. The helper serves one request at a time, so the node and
 * the namespaces take turns. Set `work.lane` to LANE_PLUGINS if the request may run CNI plugins,
 * which the helper does concurrently. */
void helper_op_send(struct client_env *env, struct helper_op *op);
/* Sends a request through the queue of the allocation's namespace. */
void helper_op_send_for(struct client_env *env, struct helper_op *op,
                        const struct allocation *alloc);
/* Makes a request that is still queued fail soon with -ECANCELED. A request that has started
 * continues. */
void helper_op_cancel(struct helper_op *op);
void helper_op_free(struct helper_op *op); /* Only for a request that has not been sent. */
