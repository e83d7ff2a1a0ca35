// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of libraries that use the event loop. No source file includes it or may
 * rely on it. */
#include <uv.h>

#include "base/pch.h"
