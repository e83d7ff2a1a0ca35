// SPDX-License-Identifier: Apache-2.0
/* A task's `template` blocks: rendered before it starts and whenever what they are made of changes,
 * which the task hears of as its job says. docs/templates.md is for who writes them. */
#pragma once
#include "client/task/steps.h"

extern const struct step step_templates;
