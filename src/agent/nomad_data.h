// SPDX-License-Identifier: Apache-2.0
/* Recognizes what HashiCorp's Nomad has left in an agent's directories, or in those of a
 * configuration that the package has replaced. This program can neither read that state nor adopt
 * those tasks, and would damage them by starting. The agent, `nomad setup` and `nomad doctor` make
 * this check. It blocks, and it changes nothing. */
#pragma once
#include "agent/config.h"

#define MIGRATION_GUIDE "/usr/share/doc/nomad/migrating.md"

/* Both return 0, or -EEXIST with the reason and the remedy in `err`. */
int nomad_data_check_server(struct arena *a, const struct agent_config *c, struct err *err);
int nomad_data_check_tasks(struct arena *a, const struct agent_config *c, struct err *err);
/* Makes the checks for the roles that the configuration enables. */
int nomad_data_check(struct arena *a, const struct agent_config *c, struct err *err);
