// SPDX-License-Identifier: Apache-2.0
/* What a client agent asks of nomad-helper, which does for it what takes the rights of root: one
 * request and one answer a connection, each a message of a SOCK_SEQPACKET socket that only root may
 * open. Both are objects of field tables, so either side may be newer than the other.
 *
 * The helper compares each request with what the kernel has. So a request may be repeated, also one
 * whose helper or agent died over it. */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "model/job.h"

#define HELPER_SOCKET "helper.sock" /* in the agent's run_dir */
#define HELPER_NAMESPACES "netns"   /* there, too: a bound network namespace by allocation */
/* This directory of run_dir has ALLOCATION/TASK/hosts and resolv.conf. If a link to a cgroup is
 * beside them, the helper mounts them again for its processes when the host replaces its own. */
#define HELPER_NAME_FILES "etc"
#define HELPER_NAME_FILES_CGROUP "cgroup"
#define HELPER_MESSAGE_MAX (160 * 1024)
#define HELPER_NETWORKS_MAX 500 /* of one request; directories, too */

enum helper_verb {
    HELPER_PROBE,  /* can this host have bridge networks? Leaves nothing behind */
    HELPER_ADD,    /* a network, or what of it is missing: one in `networks` */
    HELPER_REMOVE, /* ... with all that belongs to it. None there is success */
    HELPER_LIST,  /* which allocations have a network; mapped ports that lead nowhere are removed */
    HELPER_KEEP,  /* The helper restores the bridge and these networks, now and from now on. */
    HELPER_CLEAR, /* the machine as it was before, unless there is a network: `allocs` has them */
    HELPER_HIDE,  /* the content of `directories` is in memory from now on; those that are stay */
    HELPER_SHOW,  /* ... and gone */
    HELPER_LIMIT, /* what `volume` may take; the answer has what it takes */
    HELPER_DNS,   /* Port 53 of `dns_addresses`, and of no others, leads to `dns_port`. */
    HELPER_VERB_MAX
};

struct helper_port {
    const char *address; /* of the host; "": all of them */
    int64_t host, inside;
    bool overrides_listener; /* The port is mapped even if a program on the host listens on it. */
};
struct helper_network {
    struct uuid alloc;
    int64_t process;                /* HELPER_ADD: whose namespace it is; 0: one is made */
    const char *address, *address6; /* HELPER_KEEP: as they were answered */
    struct objs ports;              /* helper_port */
    struct objs withdrawn;          /* HELPER_KEEP unmaps these ports (helper_port). */
    /* An earlier configuration may have mapped the ports there; "" stands for all addresses. */
    struct strs outdated_addresses;
};
struct helper_bridge {
    const char *name, *subnet, *subnet6; /* "172.26.64.0/20"; subnet6 "": IPv4 alone */
    const char *source_ports;            /* See source_ports_parse(). */
};
struct helper_plugins {            /* a network that CNI plugins make; no bridge then */
    const char *name, *config_dir; /* ... which one of the owner's files there has */
    const char *path;              /* directories of programs, with ":" in between */
    const char *args;              /* "KEY=value;KEY=value" */
    bool again; /* the allocation was here before: plugins keep addresses over a reboot */
};
struct helper_directory {
    const char *base; /* absolute: the allocation's */
    const char *path; /* below that; no link is followed */
    int64_t mb, uid, gid, mode;
};
/* A directory that is a project of ext4's or XFS's, or a subvolume of btrfs's. */
struct helper_volume {
    const char *base; /* absolute */
    const char *path; /* below that; no link is followed */
    int64_t project;  /* which it is; 0: btrfs */
    int64_t bytes;    /* 0: no limit; -1: it stays as it is */
    bool fresh;       /* -EEXIST if others than this directory are of that project */
};
struct helper_request {
    int32_t verb;                 /* enum helper_verb */
    struct helper_bridge *bridge; /* NULL: the namespace has its loopback alone */
    struct objs networks;         /* helper_network */
    struct helper_plugins *plugins;
    struct objs directories; /* helper_directory */
    struct helper_volume *volume;
    struct strs dns_addresses; /* They are IPv4 addresses. */
    int64_t dns_port;
};

struct helper_answer {
    bool answered; /* always: a message of no bytes would pass for the end */
    int64_t error; /* 0 or a negative errno */
    const char *text;
    const char *interface, *address, *address6; /* of the network that was added */
    struct uuids allocs;
    uint64_t state; /* It changes when the helper has restarted or has made the bridge again. */
    struct dns_config *dns; /* The CNI plugins have named these servers, or it is NULL. */
    struct strs obstacles;  /* what stands in the way of traffic */
    int64_t used;           /* bytes of the volume */
};

extern const struct schema helper_request_schema, helper_answer_schema;

/* -EBADMSG, -EINVAL: nothing that the helper may act on. */
int helper_request_read(struct arena *a, struct str bytes, struct helper_request **ret,
                        struct err *err);

/* One request of the agent, with its retries. The caller fills in the first three members. */
struct helper_call {
    const char *run_dir;
    const struct helper_request *request;
    struct arena *a; /* It receives the answer. */
    bool is_sent;    /* The answer is awaited on `fd`. */
    int fd;
    nsec_t deadline; /* Monotonic. */
    unsigned failures;
};

enum { HELPER_CALL_WAITS = 1 };

/* Continues the call without blocking. After HELPER_CALL_WAITS, call it again when `fd`, which may
 * be -1, is readable or at `deadline`. Returns 0 with the answer, the answer's error, or -ENOTCONN
 * if no helper can be reached. */
int helper_call_step(struct helper_call *c, struct helper_answer **ret, struct err *err);

/* Gives up a call that still waits. The helper completes a request that it has received. */
static inline void helper_call_close(struct helper_call *c)
{
    if (c->is_sent)
        close(take_fd(&c->fd));
    c->is_sent = false;
}
