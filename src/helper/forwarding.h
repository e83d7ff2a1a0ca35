// SPDX-License-Identifier: Apache-2.0
/* The kernel's settings below /proc/sys/net that bridge networks need.
 *
 * The bridge needs forwarding on every interface. The helper turns it on for each interface and
 * leaves the global setting alone, so that it can tell when somebody else wants the machine to
 * route. Until then, a rule drops what those interfaces would not have forwarded. Linux before 6.17
 * has only the global setting for IPv6. */
#pragma once
#include "helper/rules.h"

/* Finds what has to be turned on and records it in `dir`. The result is in `a`. */
int forwarding_plan(const char *dir, bool six, struct arena *a, struct rules_closure *ret,
                    struct err *err);
/* Turns it on. The closure's rules must be in place. */
int forwarding_enable(const struct rules_closure *plan, const char *bridge, bool six,
                      struct err *err);
/* Turns off what has been turned on, unless somebody else wants it by now. */
void forwarding_end(const char *dir, bool six);
/* Does only the part that concerns single interfaces. */
void forwarding_end_interfaces(const char *dir);
/* Returns whether an earlier release has turned the global settings on. */
bool forwarding_is_inherited(const char *dir);
/* Keeps a task that may use raw sockets from changing the host's IPv6 routes. */
void forwarding_ignore_routers(const char *bridge);
/* Mapped ports answer on 127.0.0.1. */
int forwarding_allow_loopback(const char *bridge, struct err *err);
/* Enables IPv6 in the thread's network namespace. dockerd disables it in those that it creates. */
int forwarding_enable_ipv6(void *unused, struct err *err);
