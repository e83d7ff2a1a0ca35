// SPDX-License-Identifier: Apache-2.0
/* Makes an agent of the next release, as far as other servers can tell: it reads and writes one
 * more version of log entries. These objects take the place of the library's. */
#include "server/apply/command.h"
#define COMMAND_VERSION (COMMAND_VERSION + 1)
#include "server/cluster.c"
#include "server/apply/command.c"
