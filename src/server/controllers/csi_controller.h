// SPDX-License-Identifier: Apache-2.0
/* Grants and releases CSI claims, and chooses the controller plugins that attach and detach their
 * volumes. It only changes the state: nodes watch their claims, make the calls and report the
 * results. A new leader therefore has nothing to resume. */
#pragma once
#include "server/controllers/controller.h"

extern const struct controller_ops csi_claim_controller;
