// SPDX-License-Identifier: Apache-2.0
/* A holder that has this file enters that network namespace, and then drops its capabilities. */
#pragma once

#define PAUSE_NAMESPACE "/netns"
