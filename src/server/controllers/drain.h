// SPDX-License-Identifier: Apache-2.0
/* The drain controller. It decides the next action for each draining node:
 *  - the allocations of a service are marked for migration as far as the safety rule allows
 *    (sched/availability.h), and each mark states the condition for the stop (enum migrate_mode);
 *  - batch work goes on until the deadline, and is then stopped for good;
 *  - system jobs stop once all others have ended, or stay if that is wanted;
 *  - after the deadline whatever else is left is told to move;
 *  - a drain is complete when the client has reported the end of everything that had to go. */
#pragma once
#include "server/controllers/controller.h"

extern const struct controller_ops drain_controller;
