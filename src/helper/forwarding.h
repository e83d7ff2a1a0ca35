// SPDX-License-Identifier: Apache-2.0
/* Manages IP forwarding and the other sysctls under /proc/sys/net that bridge networks need.
 *
 * The bridge needs forwarding on every interface. nomad-helper enables it per interface and leaves
 * the global setting alone, so that it can tell when somebody else wants the machine to route.
 * Until then, firewall rules drop the packets that those interfaces would not otherwise have
 * forwarded. For IPv6, Linux before 6.17 has only the global setting.
 *
 * Call forwarding_plan(), install the rules for that plan (rules.h), then call forwarding_enable().
 * `six` says whether the bridge has IPv6. */
#pragma once
#include "helper/rules.h"

/* Determines which settings must be enabled, and records them in `dir` so that they can be
 * reverted. The plan is allocated in `a`. */
int forwarding_plan(const char *dir, bool six, struct arena *a, struct rules_forwarding *ret,
                    struct err *err);
/* Enables the planned settings. The plan's firewall rules must already be in place. */
int forwarding_enable(const struct rules_forwarding *plan, const char *bridge, bool six,
                      struct err *err);
/* Disables the settings that the helper enabled, unless somebody else has enabled them too. */
void forwarding_revert(const char *dir, bool six);
/* Works like forwarding_revert(), but only on the per-interface settings. */
void forwarding_revert_interfaces(const char *dir);
/* Returns whether an earlier release has turned the global settings on. */
bool forwarding_is_inherited(const char *dir);
/* Ignores router advertisements on the bridge, so that a task with raw sockets cannot change the
 * host's IPv6 routes. */
void forwarding_ignore_routers(const char *bridge);
/* Sets route_localnet on the bridge, so that mapped ports are reachable on 127.0.0.1. */
int forwarding_allow_loopback(const char *bridge, struct err *err);
/* Enables IPv6 in the thread's network namespace. dockerd disables it in those that it creates. */
int forwarding_enable_ipv6(void *unused, struct err *err);
