// SPDX-License-Identifier: Apache-2.0
/* The I/O of `nomad doctor`. Each probe reads facts from the machine, changes nothing, and passes
 * them to a function of judge.h. Probes block, so doctor.c runs each on a thread of its own. */
#pragma once
#include "doctor/judge.h"
#include "doctor/targets.h"

#define DOCTOR_PROBE_TIMEOUT (DOCTOR_PROBE_SECONDS * NSEC_SEC)

/* The facts that several probes need. They do not change while those run. */
struct doctor_context {
    bool is_root;
    const struct agent_config *config; /* NULL if it is invalid or unreadable. */
    struct needed_port ports[NEEDED_PORTS_MAX];
    size_t n_ports;
    struct links links;
    struct strs servers; /* See doctor_list_servers(). */
    bool hides_servers;  /* The caller may not read the remembered servers. */
    pid_t agent_pid;     /* 0 if the agent does not run. */
};

/* Checks the configuration and the service, and fills in the zeroed context. */
void probe_agent(struct doctor_report *r, const char *const *config_paths,
                 struct doctor_context *x);

/* These probes work without a configuration. */
void probe_system(struct doctor_report *r, const struct doctor_context *x);
void probe_resolver(struct doctor_report *r, const struct doctor_context *x);

/* These probes need one. */
void probe_disks(struct doctor_report *r, const struct doctor_context *x);
void probe_certificate(struct doctor_report *r, const struct doctor_context *x);
void probe_ports(struct doctor_report *r, const struct doctor_context *x);
void probe_firewall(struct doctor_report *r, const struct doctor_context *x);
void probe_servers(struct doctor_report *r, const struct doctor_context *x);
void probe_service_dns(struct doctor_report *r, const struct doctor_context *x);
void probe_driver(struct doctor_report *r, const struct doctor_context *x, const struct driver *d);

/* Returns a process with a descriptor whose link in /proc ends with `suffix`, or 0. Unless `file`
 * is NULL, the descriptor must also refer to that file. */
pid_t probe_find_process(const char *suffix, const char *file);
/* Returns whether one of the context's servers is on another machine. */
bool probe_has_remote_servers(struct arena *a, const struct doctor_context *x);
