// SPDX-License-Identifier: Apache-2.0
/* Records what the agent has asked for, so that the helper can restore it without the agent. Each
 * record is a request in a file beside the namespaces, which lasts until the host reboots. */
#pragma once
#include "helper/message.h"

#define DESIRED_DNS ".dns"
#define DESIRED_DNS_NAT ".dns-nat" /* A CNI plugin has mapped port 53. */

struct desired_name {
    char z[48];
};
struct desired_name desired_name_of(const struct uuid *alloc);
struct desired_name desired_name_of_bridge(const char *bridge);
/* This empty file exists once the bridge has had a network. */
struct desired_name desired_name_of_table(const char *bridge);
/* Adds the helper_bridge of each recorded bridge. There are several if the agent's bridge has been
 * renamed, or if the machine has several agents. */
int desired_bridges(const char *dir, struct arena *a, struct objs *ret);

/* Replaces the file atomically, unless it has that content. Creates the directory. */
int desired_write(const char *dir, const char *name, struct str content, struct err *err);
/* Appends the file's content. Returns whether it exists. */
bool desired_read(const char *dir, const char *name, struct buf *out);
bool desired_exists(const char *dir, const char *name);
void desired_remove(const char *dir, const char *name);

int desired_save(const char *dir, const char *name, const struct helper_request *q,
                 struct err *err);
/* Returns NULL if there is no valid record. */
struct helper_request *desired_load(const char *dir, const char *name, struct arena *a);
