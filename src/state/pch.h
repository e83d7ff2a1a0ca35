// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of libraries that read the state store. No source file includes it or may
 * rely on it. */
#include "base/pch.h"
#include "state/state.h"
