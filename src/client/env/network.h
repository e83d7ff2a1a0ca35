// SPDX-License-Identifier: Apache-2.0
/* Networks of allocations, as nomad-helper makes them. */
#pragma once
#include "client/env/env.h"
#include "helper/message.h"

/* What an allocation has that is not in the host's network. */
struct task_network {
    struct arena *arena; /* It has the network and its texts. */
    const char *namespace_path;
    const char *address, *address6; /* "": its namespace has a loopback alone */
    struct alloc_network_status status;
};
struct task_network *task_network_new(const struct client_env *env, const struct uuid *alloc,
                                      const struct alloc_network_status *status);
struct task_network *task_network_free(struct task_network *n); /* accepts NULL, returns NULL */

/* Of the group's network; "host" if it says nothing. */
const char *network_mode_of(const struct task_group *g);
/* Returns whether the task runs in the host's network namespace. A container does so only if its
 * `network_mode` is "host", whatever the mode of its group is. */
bool network_is_hosts(const struct task_group *g, const struct task *t);
/* Do its tasks see files of their own, "hosts" and "resolv.conf" in <run_dir>/etc/<allocation>? */
bool network_has_files(const struct task_group *g);
struct network_files {
    const struct uuid *alloc;
    const char *task;                     /* With NULL, they are the allocation's, for downloads. */
    const struct network_resource *block; /* Its references are replaced. */
    const struct task_network *network;   /* NULL: the host's */
    const struct driver_names *names;     /* It may be NULL. */
    const char *hostname;                 /* The task has this one; NULL: the host's. */
    const char
        *cgroup; /* Its processes share the host's /etc (HELPER_NAME_FILES), or it is NULL. */
};
/* Writes the files. Returns 1 if the task needs a name server and has none, 0, or an error. */
int network_files_make(const struct client_env *env, const struct network_files *f,
                       struct err *err);
/* Returns the directory with the files of the task, or with NULL of the allocation. A task that an
 * earlier release has started may have the allocation's, so those are returned unless `is_start` is
 * set or the task has its own. Returns NULL if memory is short. */
const char *network_files_dir(const struct client_env *env, struct arena *a,
                              const struct uuid *alloc, const char *task, bool is_start);
void network_files_remove(const struct client_env *env, const struct uuid *alloc);
/* With a bridge, and the ports of `alloc` mapped to it. In `a`; -ENOMEM. */
int network_request(const struct client_env *env, struct arena *a, const struct allocation *alloc,
                    enum helper_verb verb, struct helper_request *ret);
/* Returns the setting that gives this port to the agent, such as "ports.http", or NULL. */
const char *network_agent_port_setting(const struct client_config *cf, int64_t port);
/* Returns the one address of the host on which the port is mapped, or NULL for all addresses. */
const char *network_mapped_address(const struct client_config *cf, const struct port_mapping *m);
/* Returns whether the operator has reserved the port where it would be mapped, and does not allow
 * that mapping. */
bool network_port_is_reserved(const struct client_env *env, const struct port_mapping *m);
/* Sorts a list of port_mapping for network_ports_find_shared(). */
void network_ports_sort(struct objs *ports);
/* Returns a port that both lists have on the same address, or 0. No address stands for all. */
int64_t network_ports_find_shared(const struct objs *sorted, const struct objs *others);
/* Adds a port_mapping for each host port of the allocation, including those of single tasks. */
int network_host_ports(struct arena *a, const struct allocation *alloc, struct objs *ret);
/* The same for an empty list, but with copies that have no address if they are mapped on all. Two
 * such ports collide although the node's address has changed between their placements. */
int network_claimed_ports(const struct client_config *cf, struct arena *a,
                          const struct allocation *alloc, struct objs *ret);
/* Returns the allocation's network as the helper needs it, or NULL if memory is short. The agent's
 * own ports are in `withdrawn` instead of `ports`. */
struct helper_network *network_of(const struct client_config *cf, struct arena *a,
                                  const struct allocation *alloc);
/* For a network that an earlier agent made: adds the addresses on which its ports are mapped if
 * client.host_network has been added or removed since. Returns 0 or -ENOMEM. */
int network_add_outdated_addresses(const struct client_config *cf, struct arena *a,
                                   const struct allocation *alloc, struct helper_network *w);

/* A request to the helper. The event loop waits for its answer. */
struct network_ask {
    struct env_work work;
    struct arena *a; /* has the request and the answer */
    struct helper_call call;
    struct helper_request q;
    struct helper_answer *answer; /* NULL: error and err say why */
    int error;
    struct err err;
    void *user;
    /* On the loop, unless the client is gone; then everything is freed. */
    void (*done)(struct client_env *env, struct network_ask *ask);
};
/* NULL when memory is short. Fill in q, then send it. */
struct network_ask *network_ask_new(const struct client_env *env, void *user,
                                    void (*done)(struct client_env *env, struct network_ask *ask));
/* The helper serves one request at a time, so the node itself and the namespaces take turns. Choose
 * LANE_PLUGINS if the request may run CNI plugins, which the helper does beside other work. */
void network_ask_send(struct client_env *env, struct network_ask *ask);
/* Sends the request when it is the turn of the allocation's namespace. */
void network_ask_send_for(struct client_env *env, struct network_ask *ask,
                          const struct allocation *alloc);
/* A request that still waits for its turn fails soon with -ECANCELED. Any other continues. */
void network_ask_withdraw(struct network_ask *ask);
void network_ask_free(struct network_ask *ask); /* one that is not sent */
