// SPDX-License-Identifier: Apache-2.0
/* What tells the servers whether two nodes share the directory of a volume. */
#pragma once
#include "client/volume/maker.h"

/* Completes a measurement with the identity of ret->path, and handles the order's marker. */
int volume_identify(const struct maker_order *o, struct maker_result *ret, struct err *err);
