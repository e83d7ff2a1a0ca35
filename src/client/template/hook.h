// SPDX-License-Identifier: Apache-2.0
/* The task hook (client/task/hooks.h) for `template` blocks. It renders them before the task starts
 * and again whenever their inputs change, and then notifies the task according to `change_mode`. It
 * runs on the event loop. internal.h describes the design, and docs/templates.md is the user's
 * guide. */
#pragma once
#include "client/task/hooks.h"

extern const struct hook hook_templates;
