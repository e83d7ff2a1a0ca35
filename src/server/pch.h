// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of the server. No source file includes it or may rely on it. */
#include "base/pch.h"
#include "server/server_internal.h"
