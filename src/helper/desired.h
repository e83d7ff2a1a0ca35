// SPDX-License-Identifier: Apache-2.0
/* Records what the agent has asked for, so that the helper can restore it without the agent. Each
 * record is a request in a file beside the namespaces, which lasts until the host reboots. */
#pragma once
#include "helper/message.h"

#define DESIRED_BRIDGE ".bridge"
#define DESIRED_TABLE ".table" /* It exists once the bridge has had a network. */
#define DESIRED_DNS ".dns"

struct desired_name {
    char z[48];
};
struct desired_name desired_name_of(const struct uuid *alloc);

/* Replaces the file atomically, unless it has that content. Creates the directory. */
int desired_write(const char *dir, const char *name, struct str content, struct err *err);
/* Appends the file's content. Returns whether it exists. */
bool desired_read(const char *dir, const char *name, struct buf *out);
void desired_remove(const char *dir, const char *name);

int desired_save(const char *dir, const char *name, const struct helper_request *q,
                 struct err *err);
/* Returns NULL if there is no valid record. */
struct helper_request *desired_load(const char *dir, const char *name, struct arena *a);
