// SPDX-License-Identifier: Apache-2.0
/* Two versions. NOMAD_RELEASE is ours, the project's in meson.build: whatever a person reads has it
 * (`nomad version`, the agent's banner, the columns Build and Version). NOMAD_COMPATIBLE is the
 * release of Nomad whose interfaces are spoken: programs compare it (gossip tag `build`, node
 * attribute `nomad.version`, fields `Version` in the API). Told to users in
 * docs/interoperability.md. */
#pragma once
#include "agent/release.h"

/* Before raising it, check what Nomad's servers then expect of nodes and of other regions. */
#define NOMAD_COMPATIBLE "2.0.5"
