// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of the command line. No source file includes it or may rely on it. */
#include "base/pch.h"
#include "cli/verbs.h"
