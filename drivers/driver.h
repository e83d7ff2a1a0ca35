// SPDX-License-Identifier: Apache-2.0
/* The contract of a task driver. A driver that runs processes only translates: what the job says
 * into what systemd is to run. It starts, watches and stops nothing itself; the task runner and the
 * unit manager do, alike for every driver. All methods are synchronous, thread-compatible and keep
 * no state; memory of what they return is in the arena that comes with the call. */
#pragma once
#include "drivers/devices.h"
#include "drivers/settings.h"
#include "model/alloc.h"
#include "model/node.h"
#include "systemd/launch.h"
#include "systemd/unit_spec.h"

/* What one driver alone has of its host. */
struct driver_own {
    const void *settings; /* the struct of its driver_settings; NULL: it has none */
    const char *program;  /* absolute path; NULL: it has none, or it is not installed */
};

/* What the agent's configuration and host offer to drivers. Borrowed. */
struct driver_host {
    const char *root; /* "" = /; a fake tree in tests */
    bool systemd;     /* PID 1 is systemd */
    bool is_root;
    bool dev;                  /* `nomad agent -dev` */
    bool acl;                  /* ACLs are enabled, so namespaces are boundaries. */
    const char *only, *except; /* drivers by name, "a,b"; NULL or "": all, none */
    const char *path;          /* the agent's PATH; NULL: none */
    const char *launcher;      /* absolute path of nomad-launcher */
    const char *run_dir;       /* for files of this boot */
    const char *state_dir;     /* for files that last */
    const char *node_id;
    const struct smap *options; /* client.options; NULL: none */
    /* Host path to the place in the task's root, beside the usual ones. */
    const struct smap *chroot_env;
    const struct driver_own *all; /* by place in driver_all(); NULL: `own` says it */
    struct driver_own own;        /* of the driver that is asked */
    int stop_fd;                  /* readable once nobody waits for a fingerprint; 0: never */
    nsec_t probe_timeout;         /* for a fingerprint; 0: 30 s for a program, 10 s for dockerd */
    /* A fingerprint may reuse costly parts of this result, or those that it cannot get now. */
    const struct driver_info *previous;
    bool refreshes; /* The costly parts are due again, which happens once a minute. */
};

/* A volume of the machine's that the task sees at `target`. */
struct driver_mount {
    const char *source; /* for volume_open() */
    const char *target; /* absolute, for a task with its own root as it sees it; without ".." */
    const char *propagation, *selinux_label; /* as jobs say it; NULL or "": the default */
    bool read_only;
    bool is_agents; /* No task can replace the source, so an engine may mount it by its path. */
    bool needs_privileges; /* Only a privileged container gets it, unless the job mounts something
                              there. */
};

/* One task of one allocation about to start; config, env and paths are interpolated already. */
struct driver_task {
    const struct task *task;
    const struct allocation *alloc;
    const struct driver_info *driver; /* as last seen; NULL: this node does not offer it */
    const char *unit;                 /* of this attempt */
    const char *user; /* whom it runs as without `user`; NULL: the driver's default */
    uid_t uid;        /* The ID of the task's user on the host, or 0 if it is not known. */
    bool keeps_user;  /* Namespaces have their own users, so the task may not switch to another. */
    /* The "uid:gid" that stands for the task's user in volumes (LAUNCH_MOUNT_OWNER), or NULL. */
    const char *volume_owner;
    const struct allocated_task *resources; /* NULL: none */
    const struct node_cpu *node_cpu;        /* of this machine; NULL: not known */
    const char *cpus;                       /* that it runs on, "0-3,7"; NULL: its slice's */
    const char *memory_nodes; /* The NUMA nodes that its memory must be on, or NULL. */
    struct driver_devices devices;
    struct val config;
    const char *alloc_dir; /* shared: <root>/<id>/alloc */
    const char *task_dir;  /* <root>/<id>/<task> */
    const char *local_dir;
    const char *secrets_dir; /* where it really is: perhaps in memory, drivers/secrets_tree.h */
    const char *runtime_dir; /* It has the notification socket and the credentials, or is NULL. */
    const char *const *env;  /* NULL-terminated "NAME=value" */
    bool own_network;        /* its allocation has one: struct driver's `network` */
    const char *etc_dir;     /* It has the task's `hosts` and `resolv.conf`, or it is NULL. */
    const char *namespace_path;   /* The task or holder should enter this network, unless NULL. */
    const char *hostname;         /* From the group's `network` block, interpolated; or NULL. */
    const struct dns_config *dns; /* From the same block, interpolated; or NULL. */
    const struct driver_mount *mounts;
    size_t n_mounts;
    const struct strs *command; /* of a session; NULL: the task's own */
    bool terminal;              /* it has one */
    bool keeps_memory;          /* A resize changes only the CPU limits. */
};

/* <run_dir>/<this>/<unit> is a link with the path of the cgroup that has the task's processes,
 * where that is not the unit's own: statistics are read there. */
#define DRIVER_CGROUPS "cgroups"
/* For a driver with a shim, <run_dir>/<this>/<unit> is a link whose text is one of the following
 * characters and the task's own IP address, if it has one. It exists once the unit has started. */
#define DRIVER_ADDRESSES "addresses"
enum { DRIVER_ADDRESS_PRIVATE = '-', DRIVER_ADDRESS_ADVERTISED = '+' };
/* For the unit that holds a network, <run_dir>/<this>/<unit> is a link whose text is the host name
 * of the tasks that join it. */
#define DRIVER_HOSTNAMES "hostnames"

/* What a task's config adds to the files in driver_task.etc_dir. */
struct driver_names {
    const char *hostname;
    struct smap hosts;     /* It maps IP addresses to names that are separated by blanks. */
    struct dns_config dns; /* Each list that is not empty replaces the group's. */
};

/* Start from spec = UNIT_SPEC_INIT. The runner adds name, slice, descriptors, log fields, kill
 * signal and timeout, unless the driver has set it; limits are set from the resources unless the
 * driver changed them. */
struct driver_unit {
    struct launch launch;
    struct str order; /* instead of `launch`, for a program of the driver's own in spec.exec */
    struct unit_spec spec;
    struct driver_names names;
};

typedef int driver_method(const struct driver_host *h, const struct driver_task *t,
                          const void *config, struct arena *a, struct driver_unit *ret,
                          struct err *err);

enum {
    DRIVER_RUNTIME_DIR = 1 << 0, /* The task can reach driver_task.runtime_dir. */
    DRIVER_SOCKETS = 1 << 1,     /* The task inherits the launcher's descriptors. */
};
/* A task with its own root sees driver_task.runtime_dir at this path, read-only. */
#define DRIVER_RUNTIME_MOUNT "/run/nomad-task"

enum network_kind {
    DRIVER_NETWORK_GROUP, /* The task is in the network namespace of its allocation. */
    DRIVER_NETWORK_HOST,
    DRIVER_NETWORK_NONE,
    DRIVER_NETWORK_ENGINE, /* The container engine provides the network. */
};

/* The methods of a driver whose tasks are containers. They read the config as the job has it,
 * before interpolation. Code outside of drivers/ uses them through traits.h, which describes them.
 */
struct container_ops {
    enum network_kind (*find_network)(const struct task *t, bool group_has_network);
    bool (*needs_holder)(const struct driver_host *h, const struct task *t);
    /* Returns whether the container's user IDs may differ from the host's. */
    bool (*maps_users)(const struct driver_host *h, const struct task *t);
    /* Describes a download that `prepare` needs, if there is one. It may be NULL. */
    bool (*find_artifact)(const struct task *t, struct artifact *ret);
    /* These options have no effect in the group's network. The list ends with NULL. */
    const char *const *network_options;
};

struct driver {
    const char *name;
    /* This driver only translates another name for that one, whose restrictions apply. Or NULL. */
    const struct driver *base;
    const char *default_user; /* for tasks without `user`; NULL: root */
    bool own_user;            /* ... is only the last resort: the client has one made for tasks */
    bool own_root;            /* the task sees its directories as /alloc, /local and /secrets */
    const struct container_ops *container; /* It is NULL unless an engine runs the tasks. */
    unsigned services; /* The DRIVER_* parts of a `systemd` block that its tasks can use. */
    /* The task's `config` block, described by a field table (HCL names) with its object's size. */
    const struct schema *config;
    /* NULL-terminated HCL names that must be set. */
    const char *const *required;
    const struct driver_settings *settings; /* of the agent; NULL: none */
    const char *program; /* Its shim "nomad-<x>" is built in drivers/<x>/. It may be NULL. */

    /* Is it usable on this host, and what should the node say about it: detected, healthy, health
     * description and the attributes "driver.<name>" and "driver.<name>.*". Never fails: what
     * cannot be found out is "not detected". Without a description the node does not speak of the
     * driver at all. May block for seconds, so it has a thread. */
    void (*fingerprint)(const struct driver_host *h, struct arena *a, struct driver_info *ret);

    /* Is all as it was when it was found healthy? Asked every few seconds, where fingerprint costs
     * too much for that; it is asked again every minute. On a thread, too. May be NULL. */
    bool (*is_well)(const struct driver_host *h);

    /* Removes what tasks have left that nobody needs any more. Every minute while the driver is
     * healthy, on a thread, too. May be NULL. */
    void (*tidy)(const struct driver_host *h);

    /* Further checks of a decoded config that need no host, after driver_config_decode(): sets that
     * exclude each other, ranges. `config` is an object of the table above; texts may still hold
     * ${...}. May be NULL. -EINVAL with a text for the job's author. */
    int (*validate)(const void *config, struct err *err);

    /* Adds a text for each setting of a valid config that does not have the effect that its author
     * expects. May be NULL. Returns 0 or -ENOMEM. */
    int (*warn)(const struct task *t, const void *config, struct arena *a, struct strs *ret);

    /* The unit for this task: command looked up, paths absolute, limits and sandbox chosen. Errors
     * become a "Driver Failure" event: -ENOENT, -EACCES, -EINVAL, -EPERM are final, everything else
     * is tried again under the restart policy. */
    driver_method *translate;

    /* What must be on the node before each start of the task, such as its image: a program that
     * brings it, with spec.exec, spec.argv and order, and says what client/env/oneshot.h reads.
     * These two texts outlive the call. Errors are those of translate. NULL, or no spec.exec:
     * nothing. */
    driver_method *prepare;

    /* The unit that holds the network of a group whose tasks cannot join one by its path; see
     * driver_needs_holder(). The network is that of the processes in its cgroup (DRIVER_CGROUPS).
     * It is called for the first such task. It publishes their name in DRIVER_HOSTNAMES. Its
     * start fails with -EHOSTDOWN while a daemon is away. */
    driver_method *network;

    /* The unit of t->command beside the running task, as a launch; it joins the task's namespaces
     * if that has its own root but no image. NULL: that of translate with another command. */
    driver_method *session;

    /* Sets spec.limits to the limits of the running task's cgroup after a resize. If a daemon must
     * learn of them, it also names a program as `prepare` does. If this is NULL, the scheduler
     * replaces the driver's tasks instead. */
    driver_method *resize;
};

/* All drivers, in the order of drivers/table.h. */
const struct driver *const *driver_all(size_t *ret_n);
const struct driver *driver_find(const char *name); /* NULL: unknown */

/* The host with what is this driver's own, as its methods want it. */
struct driver_host driver_host_of(const struct driver_host *h, const struct driver *d);
/* NULL: its settings limit nobody. */
const struct user_limits *driver_user_limits(const struct driver_host *h, const struct driver *d);
/* driver_settings.check, and the limits of users. */
int driver_settings_check(const struct driver *d, const void *settings, const void **ret_member,
                          struct err *err);

/* For the unit. */
static inline const char *driver_user(const struct driver *d, const struct driver_task *t)
{
    return !isempty(t->task->user) ? t->task->user : t->user ? t->user : d->default_user;
}

/* What the agent's client.options say: the allow list, if there is one, and then the deny list. */
bool driver_is_offered(const struct driver_host *h, const char *name);
#define DRIVER_DENIED "denied by driver.allowlist or driver.denylist in the agent's client.options"

/* Decodes and checks a config map by the driver's table: wrong types, missing required keys and
 * unknown keys (with the nearest known name) are -EINVAL. */
int driver_config_decode(const struct driver *d, struct arena *a, struct val config, void **ret,
                         struct err *err);
/* The same for a job file's config, where ${...} still hides what a node will put there. */
int driver_config_check(const struct driver *d, struct arena *a, struct val config,
                        struct err *err);
/* Adds the driver's warnings about a task whose config is valid. Returns 0 or -ENOMEM. */
int driver_config_warnings(const struct driver *d, struct arena *a, const struct task *t,
                           struct strs *ret);
/* The whole path from a task to the unit that one of its driver's methods makes. */
int driver_work(const struct driver *d, driver_method *work, const struct driver_host *h,
                const struct driver_task *t, struct arena *a, struct driver_unit *ret,
                struct err *err);
/* ... to its own. */
int driver_translate(const struct driver *d, const struct driver_host *h,
                     const struct driver_task *t, struct arena *a, struct driver_unit *ret,
                     struct err *err);
