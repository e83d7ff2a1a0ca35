// SPDX-License-Identifier: Apache-2.0
/* Reports this node's copies of ephemeral disks to the servers, and learns which of them it may
 * delete (model/disk_sync.h). After a restore, the first round also reports finished work that the
 * servers have forgotten. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->instances. Returns false if memory is short. */
bool client_instances_new(struct client *c);
void client_instances_free(struct client *c);

/* Makes the next round a complete one, because the servers' state may have been replaced. */
void client_instances_doubt(struct client *c);
/* Starts a round soon if a complete one is due, or if an allocation that has ended holds a copy. */
void client_instances_sync(struct client *c);
/* Returns whether a round has been requested and has neither succeeded nor failed yet. */
bool client_instances_are_syncing(const struct client *c);

/* Notes an allocation that the servers no longer list. Call it before the runner is removed. */
void client_instances_note_forgotten(struct alloc_runner *ar);
/* Gives up a copy that the servers have not released, and tells them why. */
void client_instances_delete_disk(struct alloc_runner *ar, const char *why);
