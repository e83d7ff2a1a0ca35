// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of libraries that make RPC calls. No source file includes it or may rely
 * on it. */
#include <uv.h>

#include "base/pch.h"
#include "rpc/messages.h"
#include "rpc/rpc.h"
