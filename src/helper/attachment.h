// SPDX-License-Identifier: Apache-2.0
/* An allocation's attachment to a CNI network, as plugins.c and plugin_rules.c share it. */
#pragma once
#include <limits.h>

#include "helper/cni.h"

#define PLUGINS_TIMEOUT (25 * NSEC_SEC) /* The agent waits 30 seconds for a request. */

struct attachment {
    const char *dir; /* It belongs to the caller of attachment_init(). */
    char ns[PATH_MAX], file[PATH_MAX + 8];
    struct uuid alloc;
    nsec_t until;   /* The plugins have until this monotonic time. */
    json_t *record; /* See cni.h. It is NULL if there is none. */
};

void attachment_init(struct attachment *j, const char *dir, const struct uuid *alloc);
/* It also reads the record, which the caller releases. */
void attachment_load(struct attachment *j, const char *dir, const struct uuid *alloc);
int attachment_save(const struct attachment *j, struct err *err);
/* plugin_rules.c: adds the iptables rules that the plugins have just made to the record. */
void attachment_record_rules(struct attachment *j);
