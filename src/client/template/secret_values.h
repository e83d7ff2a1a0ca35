// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "client/task/steps.h"

extern const struct step step_secret_values;
