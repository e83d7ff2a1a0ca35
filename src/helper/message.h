// SPDX-License-Identifier: Apache-2.0
/* The protocol between a client agent and nomad-helper, the separate process that performs
 * privileged operations: allocation networks, tmpfs mounts and volume quotas. Each connection
 * carries one request and one response, as single messages on a SOCK_SEQPACKET socket that only
 * root may open. Both are encoded by field tables, so either side may be newer than the other. The
 * agent sends requests with helper_call_step().
 *
 * The helper reconciles each request with the kernel's state. A request may therefore be repeated,
 * even if the helper or the agent died in the middle of it. */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "model/job.h"

#define HELPER_SOCKET "helper.sock" /* The socket's name in the agent's run_dir. */
/* The directory in run_dir with each allocation's bind-mounted network namespace. */
#define HELPER_NAMESPACES "netns"
/* The directory in run_dir with ALLOCATION/TASK/hosts and resolv.conf. If a symbolic link to the
 * task's cgroup is next to these files, the helper mounts them again for the task when the host
 * replaces its own (name_mounts.h). */
#define HELPER_NAME_FILES "etc"
#define HELPER_NAME_FILES_CGROUP "cgroup"
#define HELPER_MESSAGE_MAX (160 * 1024)
#define HELPER_NETWORKS_MAX 500 /* The most networks or directories in one request. */

enum helper_verb {
    HELPER_PROBE, /* Tests whether this host supports bridge networks, without changing it. */
    HELPER_ADD,   /* Creates or completes the single network in `networks`. */
    /* Removes the single network in `networks` entirely. Succeeds if it does not exist. */
    HELPER_REMOVE,
    /* Lists the allocations that have a network, and removes orphaned port mappings. */
    HELPER_LIST,
    HELPER_KEEP, /* Restores the bridge and `networks`, and keeps restoring them from now on. */
    /* Undoes all changes to the host. If networks remain, it only lists them in `allocs`. */
    HELPER_CLEAR,
    HELPER_MOUNT_TMPFS,   /* Mounts a tmpfs on each of `directories` that does not have one yet. */
    HELPER_UNMOUNT_TMPFS, /* Unmounts the tmpfs of each of `directories`, discarding its content. */
    HELPER_LIMIT_VOLUME,  /* Sets the size limit of `volume` and reports its usage in `used`. */
    HELPER_DNS, /* Redirects port 53 of `dns_addresses`, and of no others, to `dns_port`. */
    HELPER_FILTER_SOCKET, /* Applies socket_filter.h to the descriptor that the request carries. */
    HELPER_VERB_MAX
};

/* A mapping from the port `host` on the host to the port `inside` in the allocation. */
struct helper_port {
    const char *address; /* The host's address, or "" for all addresses. */
    int64_t host, inside;
    bool overrides_listener; /* The port is mapped even if a program on the host listens on it. */
};
struct helper_network {
    struct uuid alloc;
    int64_t process; /* For HELPER_ADD, the PID whose namespace is used, or 0 to create one. */
    const char *address, *address6; /* For HELPER_KEEP, the addresses that HELPER_ADD returned. */
    struct objs ports;              /* helper_port */
    struct objs withdrawn;          /* HELPER_KEEP unmaps these ports (helper_port). */
    /* The host addresses on which an earlier configuration may have mapped the ports; "" stands for
     * all addresses. */
    struct strs outdated_addresses;
};
struct helper_bridge {
    /* The subnets are in CIDR notation. `subnet6` is "" without IPv6. */
    const char *name, *subnet, *subnet6;
    const char *source_ports; /* See source_ports_parse(). */
};
/* A network that CNI plugins create. A request with this has no `bridge`. */
struct helper_plugins {
    const char *name, *config_dir; /* The network's name and the directory whose files define it. */
    const char *path;              /* The plugins' directories, separated by ":". */
    const char *args;              /* CNI_ARGS, as in "KEY=value;KEY=value". */
    /* The allocation ran here before, so plugins may still hold its address after a reboot. */
    bool ran_before;
};
/* The mount point and options of a tmpfs. */
struct helper_directory {
    const char *base; /* The absolute path of the allocation directory. */
    const char *path; /* Relative to `base`. Symbolic links are not followed. */
    int64_t mb, uid, gid, mode;
};
/* A volume's directory, which has an ext4 or XFS project quota or is a btrfs subvolume. */
struct helper_volume {
    const char *base; /* An absolute path. */
    const char *path; /* Relative to `base`. Symbolic links are not followed. */
    int64_t project;  /* The project ID, or 0 for btrfs. */
    int64_t bytes;    /* The limit; 0 removes it, and -1 leaves it unchanged. */
    bool fresh;       /* Fail with -EEXIST if anything but this directory belongs to the project. */
};
struct helper_request {
    int32_t verb; /* enum helper_verb */
    /* Without this and `plugins`, a namespace gets only a loopback. */
    struct helper_bridge *bridge;
    struct objs networks; /* helper_network */
    struct helper_plugins *plugins;
    struct objs directories; /* helper_directory */
    struct helper_volume *volume;
    struct strs dns_addresses; /* IPv4 addresses. */
    int64_t dns_port;
};

struct helper_response {
    bool answered; /* Always true, because an empty message would read as end of file. */
    int64_t error; /* 0 or a negative errno */
    /* The error message. */
    const char *text;
    const char *interface, *address, *address6; /* The result of HELPER_ADD. */
    struct uuids allocs;
    uint64_t state;         /* Changes when the helper has restarted or has recreated the bridge. */
    struct dns_config *dns; /* The DNS settings from the CNI plugins, or NULL. */
    struct strs warnings;   /* Warnings about firewalls and routes that may block traffic. */
    int64_t used;           /* The volume's usage in bytes. */
};

extern const struct schema helper_request_schema, helper_response_schema;

/* Decodes a request into `a` and validates it. Returns -EBADMSG or -EINVAL if the helper must not
 * act on it. */
int helper_request_read(struct arena *a, struct str bytes, struct helper_request **ret,
                        struct err *err);

/* One request of the agent, with its retries. The caller fills in the first three members. */
struct helper_call {
    const char *run_dir;
    const struct helper_request *request;
    struct arena *a; /* The response is allocated here. */
    bool is_sent;    /* The call is waiting for the response on `fd`. */
    int fd;
    nsec_t deadline; /* Monotonic. */
    unsigned failures;
    int socket_fd; /* The caller sets this for HELPER_FILTER_SOCKET. */
};

enum { HELPER_CALL_WAITS = 1 };

/* Starts or continues the call without blocking. After HELPER_CALL_WAITS, call it again when `fd`,
 * which may be -1, is readable or at `deadline`. Otherwise returns 0 with the response, the
 * response's error, or -ENOTCONN if no helper can be reached. */
int helper_call_step(struct helper_call *c, struct helper_response **ret, struct err *err);

/* Abandons a call that is still waiting. The helper completes a request that it has received. */
static inline void helper_call_close(struct helper_call *c)
{
    if (c->is_sent)
        close(take_fd(&c->fd));
    c->is_sent = false;
}
