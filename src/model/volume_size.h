// SPDX-License-Identifier: Apache-2.0
/* Defines the node attributes with which clients report how much data their dynamic host volumes
 * hold (client/node/client_volume_sizes.h). Servers compare these sizes with a node's free space
 * before they move volumes there. All functions are pure. */
#pragma once
#include "model/node.h"
#include "model/volume.h"

/* This prefix is followed by a volume's ID. The value is a lower bound in bytes. */
#define VOLUME_SIZE_ATTRIBUTE "unique.volume_size."
/* This is the start time of the last drain for which the node has measured its volumes. */
#define VOLUMES_MEASURED_ATTRIBUTE "unique.volumes_measured_for_drain"
/* This is "true" if unique.storage.bytesfree describes the file system that gets new volumes, and
 * otherwise "false". A client that lacks the attribute does not measure its volumes. */
#define STORAGE_HOLDS_VOLUMES_ATTRIBUTE "unique.storage.holds_volumes"

/* A drain waits at most this long for a measurement. */
#define VOLUME_MEASUREMENT_TIMEOUT (10 * NSEC_SEC)

/* Returns whether the plugin stores its volumes as directories in client.host_volumes_dir. */
bool volume_plugin_is_measured(const char *plugin_id);
/* Rounds down by less than an eighth, so that small changes cause no registration. A size below
 * 1 MiB becomes 0. */
int64_t volume_size_round(int64_t bytes);
/* Returns the size that the node has reported for the volume, or 0. `n` may be NULL. */
int64_t volume_size_on(const struct node *n, const struct uuid *volume_id);
/* Returns the free bytes of the file system that gets the node's new volumes, or -1 if unknown. */
int64_t volume_space_on(const struct node *n);

/* Returns whether the draining node is about to report a fresh size of the volume. This is false
 * from volume_measurement_deadline() on. A dry run must not wait, because its drain is not real. */
bool volume_awaits_measurement(const struct node *n, const struct volume *v, nsec_t now);
/* Returns when a drain stops waiting for the node's measurement, or 0 if there is no drain. */
nsec_t volume_measurement_deadline(const struct node *n);
