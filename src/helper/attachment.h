// SPDX-License-Identifier: Apache-2.0
/* An allocation's attachment to a CNI network: its network namespace, and the JSON record (cni.h)
 * that nomad-helper stores next to it. This header is private to plugins.c and plugin_rules.c. */
#pragma once
#include <limits.h>

#include "helper/cni.h"

#define PLUGINS_TIMEOUT (25 * NSEC_SEC) /* The agent waits 30 seconds for a request. */

struct attachment {
    const char *dir; /* The directory of the namespaces, borrowed from the caller. */
    /* The paths of the namespace and of the record's file. */
    char ns[PATH_MAX], file[PATH_MAX + 8];
    struct uuid alloc;
    nsec_t until;   /* The monotonic deadline for running plugins. */
    json_t *record; /* NULL if there is no record. */
};

/* Sets the paths and the deadline, and leaves `record` NULL. */
void attachment_init(struct attachment *j, const char *dir, const struct uuid *alloc);
/* Calls attachment_init() and reads the record, which the caller releases with json_decref(). */
void attachment_load(struct attachment *j, const char *dir, const struct uuid *alloc);
/* Writes the record to its file atomically. */
int attachment_save(const struct attachment *j, struct err *err);
/* Adds the iptables rules that the plugins have just created to the record (plugin_rules.c). */
void attachment_record_rules(struct attachment *j);
