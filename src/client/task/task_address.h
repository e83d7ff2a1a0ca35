// SPDX-License-Identifier: Apache-2.0
/* Tracks the IP address that a driver has given to a single task, such as a container's address.
 * hook_address reads it once the task has started, and services and checks use it for the address
 * modes "driver" and "auto". Everything runs on the event loop. */
#pragma once
#include <netinet/in.h>
#include <stdbool.h>

struct hook;
struct task_runner;

struct driver_network {
    char ip[INET6_ADDRSTRLEN]; /* Empty if the task has no network of its own. */
    bool advertise;            /* address_mode = "auto" selects this address. */
};

/* Returns the network of the task's last attempt, or NULL if its driver makes none. */
const struct driver_network *task_driver_network(const struct task_runner *tr);
extern const struct hook hook_address;
