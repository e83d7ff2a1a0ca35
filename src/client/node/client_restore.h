// SPDX-License-Identifier: Apache-2.0
/* Adopts the allocations of the previous agent after a restart, from their records and the units
 * that systemd still runs. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->restore. Returns false if memory is short. */
bool client_restore_new(struct client *c);

/* Reconciles the stored records with the existing units, then calls client_servers_start(). */
int client_restore(struct client *c, struct err *err);
/* After a reboot, allocations wait in PHASE_HELD to hear whether they are still wanted. After a
 * restart of the agent, their unstarted tasks wait. This ends both waits. Call it once the servers
 * have responded, before client_end_orphans(), or when all allocations are to stop. */
void client_resume_held(struct client *c);
