// SPDX-License-Identifier: Apache-2.0
/* Turns facts about a machine into findings. The probes (probe.h) gather the facts. All functions
 * here are pure, and append to the report. Errors are negative errno values or texts, and are 0 or
 * NULL if there was none. */
#pragma once
#include <sys/types.h>

#include "doctor/ports.h"
#include "doctor/report.h"
#include "doctor/ruleset.h"
#include "drivers/driver.h"
#include "fingerprint/links.h"

#define DOCTOR_PROBE_SECONDS 3 /* The timeout of each request and each child process. */

/* ---- judge_host.c ---- */

/* `version` is NULL if systemd is not PID 1. */
void judge_systemd(struct doctor_report *r, const char *version, bool runs_tasks);

struct cgroup_facts {
    const char *version, *controllers; /* The node attributes below "os.cgroups". */
    const char *firmware_cmdline;      /* The cmdline.txt of a Raspberry Pi, or NULL. */
    bool is_container, has_grubby;
};
void judge_cgroups(struct doctor_report *r, const struct cgroup_facts *f);

/* `max_error` is the kernel's estimate, from adjtimex(2). */
void judge_clock(struct doctor_report *r, int error, nsec_t max_error);

struct disk_facts {
    const char *path;
    int error;
    bool is_read_only;
    uint64_t bytes, free_bytes, inodes, free_inodes; /* Btrfs reports no inodes. */
};
void judge_disk(struct doctor_report *r, const struct disk_facts *f);

/* ---- judge_agent.c ---- */

struct config_facts {
    const struct agent_config *config;
    const char *error;
    bool is_denied;   /* The error is due to the caller's lack of privileges. */
    bool ignores_tls; /* The TLS files cannot be loaded, so the rest was validated without TLS. */
};
void judge_config(struct doctor_report *r, const struct config_facts *f);

struct service_facts {
    const char *error;
    struct smap properties; /* Those of nomad.service, as `systemctl show` prints them. */
    pid_t agent_pid;        /* The process that holds data_dir, or 0 if none is known. */
};
void judge_service(struct doctor_report *r, const struct service_facts *f);

void judge_driver(struct doctor_report *r, const struct driver *d, const struct driver_info *info,
                  bool is_root);

/* ---- judge_certificate.c ---- */

struct certificate_facts {
    nsec_t now;
    bool is_root;
    bool is_exposed;        /* RPC traffic of this agent leaves the machine. */
    const char *unreadable; /* The first file of the `tls` block that cannot be opened. */
    int open_error;
    const char *load_error;   /* A file is malformed, or the key belongs to another certificate. */
    const char *verify_error; /* Peers would refuse the certificate: agent_config_check_tls(). */
    bool has_agent_name;      /* It names a client or a server of the region. */
    nsec_t expires, ca_expires; /* 0 if unknown. */
    bool is_overdue;            /* With tls.auto_renew, the agent should have renewed it. */
    mode_t key_mode;
};
void judge_certificate(struct doctor_report *r, const struct agent_config *c,
                       const struct certificate_facts *f);

/* ---- judge_network.c ---- */

struct port_facts {
    const struct needed_port *port;
    int error;
    const char *foreign_address; /* An address to bind that this machine does not have. */
    bool is_bound;               /* A socket has the port on one of the agent's addresses. */
    bool is_partly_bound;        /* Some address of the agent has no socket of its own. */
    pid_t owner;                 /* The socket's process, or 0 if it is not visible. */
    const char *owner_name;
};
/* `agent_pid` is 0 if the agent does not run. */
void judge_ports(struct doctor_report *r, const struct port_facts *ports, size_t n,
                 pid_t agent_pid);

struct address_facts {
    const struct needed_port *port;
    const char *advertised; /* The address that the agent would announce, with its port. */
};
/* Judges a server's addresses. `has_peers` says that it expects servers on other machines. */
void judge_addresses(struct doctor_report *r, const struct address_facts *all, size_t n,
                     bool has_peers);
/* Warns if the `advertise` block names an IP address that this machine does not have. */
void judge_advertised(struct doctor_report *r, const struct agent_config *c,
                      const struct links *links);

enum lookup_result { LOOKUP_TIMEOUT, LOOKUP_FAILED, LOOKUP_FOUND };
void judge_host_name(struct doctor_report *r, const char *host_name, const char *agent_name,
                     enum lookup_result lookup);
void judge_resolver(struct doctor_report *r, int error, struct str resolv_conf);
/* `response` is the reply to a query for the SOA record of the service domain. */
void judge_service_dns(struct doctor_report *r, const struct agent_config *c, int error,
                       struct str response);

/* ---- judge_servers.c ---- */

struct server_facts {
    const char *address;
    bool is_local; /* It is this machine's own agent. */
    enum lookup_result lookup;
    bool is_connected;     /* The TCP connection was established. */
    const char *tcp_error; /* NULL after a timeout, too. */
    bool lacks_key;        /* No request was sent, because the TLS files cannot be loaded. */
    const char *rpc_error;
    const char *leader; /* NULL without a response, and empty if the server knows no leader. */
    /* The server's Date header, or 0, and the local time before and after that request. */
    nsec_t date, sent, received;
};
void judge_servers(struct doctor_report *r, const struct agent_config *c,
                   const struct server_facts *servers, size_t n);
void judge_skew(struct doctor_report *r, const struct server_facts *servers, size_t n);

/* ---- judge_firewall.c ---- */

struct firewall_facts {
    struct ruleset rules;
    struct firewall_port {
        const struct needed_port *port;
        const char *address, *interface; /* Where its traffic arrives. The latter may be NULL. */
    } ports[NEEDED_PORTS_MAX];
    size_t n_ports;
    struct strs peers; /* The IP addresses of the other servers. */
    bool has_services; /* The package's firewalld services are installed. */
};
void judge_firewall(struct doctor_report *r, const struct agent_config *c,
                    const struct firewall_facts *f);
