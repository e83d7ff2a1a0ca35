// SPDX-License-Identifier: Apache-2.0
/* Collecting what is wrong. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "jobspec/jobspec.h"

struct findings {
    struct arena *arena;
    struct strs texts;
    const char *where; /* prefix: "Task group web" */
    bool no_memory;
    struct budget budget;
    struct map group_ports, group_tasks; /* The labels and names in the group at hand. */
};

/* findings.c */
void find(struct findings *f, const char *fmt, ...) printf_like(2, 3);
void findings_free(struct findings *f); /* The texts stay in the arena. */
/* Returns whether further texts are dropped, so that the work of making one can be saved. */
bool findings_are_full(const struct findings *f);
/* Charges work that is not linear in the size of the job. False means that it must be left out. */
bool findings_charge(struct findings *f, uint64_t steps);
/* Sets `where` and the indexes for the checks of a group. */
void findings_enter_group(struct findings *f, const struct task_group *g, const char *where);
/* Adds the labels of the networks' ports to a set. */
void index_ports(struct findings *f, const struct objs *networks, struct map *labels);
/* The place of the first one of this name, i if it is the first; `seen` is empty at first. */
size_t first_named(struct findings *f, struct map *seen, const char *name, size_t i);
/* Names stand in logs, in units and on terminals. */
void warn_ignored_fields(struct findings *f, const struct job *j, const struct task_group *g);
void validate_name(struct findings *f, const char *what, const char *name);

void validate_group(struct findings *f, const struct job *j, const struct task_group *g);
void validate_task(struct findings *f, const struct job *j, const struct task_group *g,
                   const struct task *t);
/* services.c, with its checks. t: whose service it is; NULL: the group's. */
void validate_service(struct findings *f, const struct task_group *g, const struct task *t,
                      const struct service *s);
/* Those of the task, or of the group with NULL, that nobody could reach. */
void warn_services(struct findings *f, const struct task_group *g, const struct task *t);
/* checks.c, likewise */
void validate_checks(struct findings *f, const struct task_group *g, const struct task *t,
                     const struct service *s);
/* checks.c: defaults of its checks. -ENOMEM. */
int job_fill_checks(struct arena *a, struct service *s);
/* A path that climbs from the task's directory out of the allocation's, which is just above. */
bool path_escapes(const char *path);
void validate_templates(struct findings *f, const struct task *t); /* templates.c */
void warn_secrets(struct findings *f, const struct task *t);
void warn_templates(struct findings *f, const struct task_group *g, const struct task *t);
/* identities.c: the one named "default" goes to its own place; with the defaults of all; -ENOMEM.
 */
int task_settle_identity(struct arena *a, struct task *t);
int canonical_identities(struct arena *a, struct task *t);
/* consul.c. Of a task, whose group may have one, too; NULL is fine. */
void canonical_consul(struct consul_access *c);
void validate_consul(struct findings *f, const struct consul_access *group,
                     const struct consul_access *own);
void validate_identities(struct findings *f, const struct task *t);
void validate_service_identity(struct findings *f, const struct service *s);
void warn_identities(struct findings *f, const struct task *t);
/* vault.c: likewise. An identity for Vault says of itself nothing that a task needs to see. */
int canonical_vault(struct arena *a, struct vault_access *v);
void validate_vault(struct findings *f, const struct task *t);
void warn_vault(struct findings *f, const struct task *t);
void validate_secrets(struct findings *f, const struct task *t); /* secrets.c */
void validate_systemd(struct findings *f, const struct task_group *g, const struct task *t);
/* launches.c */
void validate_launches(struct findings *f, const struct job *j);
void validate_schedule(struct findings *f, const struct task *t);
void warn_actions(struct findings *f, const struct task *t);
void validate_volumes(struct findings *f, const struct job *j, const struct task_group *g);
void validate_csi_volume(struct findings *f, const struct task_group *g,
                         const struct volume_request *v);
void warn_csi_volumes(struct findings *f, const struct job *j, const struct task_group *g);
void validate_csi_plugin(struct findings *f, const struct csi_plugin_config *c);
void validate_volume_mounts(struct findings *f, const struct task_group *g, const struct task *t);
void validate_restart(struct findings *f, const struct restart_policy *p);
void validate_restart_mode(struct findings *f, const struct restart_policy *p);
void validate_constraints(struct findings *f, const struct objs *constraints, bool at_task);
void validate_affinities(struct findings *f, const struct job *j, const struct objs *affinities);
void validate_device(struct findings *f, const struct requested_device *d, size_t position);
void validate_spreads(struct findings *f, const struct job *j, const struct objs *spreads);
/* Labels and numbers of the ports of all these networks. */
void validate_ports(struct findings *f, const struct objs *networks);
/* Of the job and of all in it. */
void validate_numbers(struct findings *f, const struct job *j);
