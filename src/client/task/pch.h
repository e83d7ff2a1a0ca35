// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of the client. No source file includes it or may rely on it. */
#include "base/pch.h"
#include "client/task/task_runner.h"
