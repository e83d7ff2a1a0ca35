// SPDX-License-Identifier: Apache-2.0
/* The leader's controller (controller.h) that drains nodes. It decides the next action for each
 * draining node:
 * - Service allocations are marked for migration as far as max_parallel allows
 *   (sched/rules/availability.h). The scheduler stops them under the mark's condition (enum
 *   migrate_mode).
 * - Batch allocations run until the deadline, and are then stopped without a replacement.
 * - System allocations stop once all others have ended, or stay with ignore_system_jobs.
 * - After the deadline, all other allocations are marked for migration.
 * - The drain is complete when the client has reported the end of every allocation that had to
 *   stop. */
#pragma once
#include "server/controllers/controller.h"

extern const struct controller_ops drain_controller;
