// SPDX-License-Identifier: Apache-2.0
/* The controller that paces template changes when a `template` block sets `rolling`. An allocation
 * needs a restart slot before its tasks are notified of a change, and a group has
 * update.max_parallel slots.
 *   - A client requests a slot, and releases it once the allocation is healthy again. The slot is
 *     stored in the allocation, so it survives a leader change or a restart of the client.
 *   - An allocation whose health is not known yet counts as holding a slot, and gets one first.
 *   - A slot expires after healthy_deadline, whatever has happened to its node. */
#pragma once
#include "server/controllers/controller.h"

extern const struct controller_ops restart_slot_controller;
