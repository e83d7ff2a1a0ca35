// SPDX-License-Identifier: Apache-2.0
/* Maintains client_env.devices: the devices that the detectors report, and those that have vanished
 * while an allocation has them. Everything runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->devices. Returns false if memory is short. */
bool client_devices_new(struct client *c);
/* Stops the detectors. Call it before the unit manager is freed. It may be called repeatedly. */
void client_devices_stop(struct client *c);
void client_devices_free(struct client *c);

/* Starts the detection. `changed` is called whenever client_devices_add() has a new result, and
 * `ready` when client_devices_are_ready() becomes true. */
void client_devices_start(struct client *c, void (*changed)(struct client *c),
                          void (*ready)(struct client *c));
/* Returns whether the node may register: the first reports have arrived or take too long. */
bool client_devices_are_ready(const struct client *c);
/* Starts a detector for which there was nothing to find so far. */
void client_devices_probe(struct client *c);
/* Sets the devices of a node and DEVICE_GROUPS_ATTRIBUTE. Returns 0 or -ENOMEM. */
int client_devices_add(const struct client *c, struct arena *a, struct node *n);

/* Call the first for each allocation that has changed or is freed, and the second after the
 * deferred pass. */
void client_devices_alloc_changed(const struct alloc_runner *ar);
void client_devices_pass_done(struct client *c);

/* Replaces the detected devices with a copy of these device_groups, which have no files. It is for
 * a client without client_config.device_detector, as in a simulation. Returns 0 or -ENOMEM. */
int client_devices_set(struct client *c, struct objs groups);
