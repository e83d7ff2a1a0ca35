// SPDX-License-Identifier: Apache-2.0
/* Decides which services of an allocation are registered, and passes each change to the service's
 * provider, "nomad" or "consul". As in Nomad, a task's services are registered while it runs, and
 * the group's from the allocation's setup until its main tasks are stopped. The client calls
 * services_update() whenever an allocation or one of its tasks has changed (allocs_ops.reconciled).
 * Everything runs on the event loop. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "client/service/instance.h"

/* The result of a service's checks, as constants of model/registration.h or NULL. */
struct service_health {
    const char *status, *phase;
};

struct service_entry {
    const struct service_instance *is;
    struct service_health health;
};

enum service_state {
    SERVICE_REGISTERED, /* Also used if the provider has nothing to report. */
    SERVICE_PENDING,
    SERVICE_UNREACHABLE, /* The provider cannot be reached. */
    SERVICE_REFUSED,
};

struct service_provider {
    const char *name;
    /* Registers a new or changed service. */
    void (*put)(struct service_provider *p, struct alloc_runner *ar, const struct service_entry *e);
    /* Deregisters a service. */
    void (*drop)(struct service_provider *p, struct alloc_runner *ar, const char *id);
    /* Returns the state of a registration. Sets `*ret_error` if it is unreachable or refused. */
    enum service_state (*state)(const struct service_provider *p, const char *id,
                                const char **ret_error);
    bool wants_health; /* put() is called again when the result of the checks changes. */
    /* An allocation is not healthy until the provider has accepted its services. */
    bool delays_health;
};

struct service_providers {
    struct service_provider *all[2]; /* Either may be NULL. */
    struct service_health (*health)(const struct alloc_runner *ar,
                                    const struct service_instance *is);
};

/* Brings the providers up to date after any change of the allocation. */
void services_update(const struct service_providers *p, struct alloc_runner *ar);
/* Frees this module's state before the runner is freed. The services stay registered. */
void services_forget(struct alloc_runner *ar);

/* In the next functions, the owner of the services is the task `tr`, or the group if that is
 * NULL. */
/* Returns whether the owner's services are to be registered. */
bool services_are_up(const struct alloc_runner *ar, const struct task_runner *tr);
/* Returns a hash of everything that the owner's services are interpolated from. */
uint64_t services_input_hash(const struct alloc_runner *ar, const struct task_runner *tr);
/* Returns the input for service_instances(). It borrows from the arguments. */
struct service_context service_context_of(const struct alloc_runner *ar, const struct task *task,
                                          const struct task_env *env);

/* Returns whether an earlier agent may have registered services of the allocation whose IDs this
 * agent cannot compute yet. */
bool services_are_unknown(const struct alloc_runner *ar);
/* Returns whether a registration keeps the allocation from becoming healthy. */
bool services_delay_health(const struct alloc_runner *ar);
/* Returns the registered service with that ID and provider, or NULL. */
const struct service_entry *service_entry_find(const struct alloc_runner *ar, const char *id,
                                               const char *provider);
/* Schedules the deferred pass for each allocation that has services. */
void allocs_wake_services(struct allocs *all);
