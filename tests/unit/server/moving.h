// SPDX-License-Identifier: Apache-2.0
/* Runs the controller of moves in tests that have no scheduler, and play its part themselves. */
#pragma once
#include "server/controllers/controller.h"

/* It fills a ledger of its own for each pass, and needs no context. */
extern const struct controller_ops unscheduled_move_controller;
