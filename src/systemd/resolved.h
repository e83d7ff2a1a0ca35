// SPDX-License-Identifier: Apache-2.0
/* systemd-resolved asks a name server of ours for one domain, which belongs to a link: one with
 * carrier and an address of global scope, so not "lo". These calls block. */
#pragma once
#include "base/err.h"

bool resolved_is_there(void);
/* The server is a numeric address, at port 53. Again with the same values is harmless. -ENOENT:
 * there is no systemd-resolved.
 *
 * It uses its fallback servers only while no link has a server. If it depends on them, the route is
 * removed and the result is -EBUSY. RESOLVED_HAS_FALLBACK is a success with such servers. The
 * caller repeats the call from time to time, because other links come and go. */
enum { RESOLVED_HAS_FALLBACK = 1 };
int resolved_route(int link, const char *server, const char *domain, bool is_repeated,
                   struct err *err);
int resolved_forget(int link, struct err *err);
