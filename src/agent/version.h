// SPDX-License-Identifier: Apache-2.0
/* Two versions. NOMAD_RELEASE is ours, the project's in meson.build: whatever a person reads has it
 * (`nomad version`, the agent's banner, the columns Build and Version). NOMAD_COMPATIBLE is the
 * release of Nomad whose interfaces are spoken: programs compare it (gossip tag `build`, the field
 * `Version` of agents in the API). Told to users in docs/interoperability.md. */
#pragma once
#include "agent/release.h"

#define NOMAD_COMPATIBLE "1.0.18"
/* The same for client agents, as the attribute `nomad.version`: servers of Nomad place a job only
 * where this is at least 1.4 (checks of its own services), 1.6.3 (`cores` of NUMA nodes) or 1.7
 * (identities beside the default one). From 1.8 on they expect Connect's transparent proxies. */
#define NOMAD_COMPATIBLE_CLIENT "1.7.7"
