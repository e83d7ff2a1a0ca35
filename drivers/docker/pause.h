// SPDX-License-Identifier: Apache-2.0
/* The interface between the Docker driver and nomad-pause, the program in the container that holds
 * an allocation's network. If the driver mounts a network namespace at this path in the container,
 * nomad-pause enters it and then drops its capabilities. */
#pragma once

#define PAUSE_NAMESPACE "/netns"
