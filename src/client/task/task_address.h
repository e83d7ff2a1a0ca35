// SPDX-License-Identifier: Apache-2.0
/* The address that a task's driver has given to that task alone, such as a container's. */
#pragma once
#include <netinet/in.h>
#include <stdbool.h>

struct step;
struct task_runner;

struct driver_network {
    char ip[INET6_ADDRSTRLEN]; /* It is empty if the task shares the network of others. */
    bool advertise;            /* The address_mode "auto" means this address. */
};

/* Returns the network of the task's last attempt, or NULL if its driver makes none. */
const struct driver_network *task_driver_network(const struct task_runner *tr);
extern const struct step step_address;
