// SPDX-License-Identifier: Apache-2.0
/* Runs CNI plugins to add or remove an allocation's network. The calls block, so nomad-helper
 * serves these requests in worker processes (workers.h). The kernel cannot say what plugins have
 * done, so a record (cni.h) is kept in `dir`/ALLOCATION.cni, next to the namespace. It is written
 * before the first plugin runs and deleted once all plugins have undone their part. */
#pragma once
#include "base/list.h"
#include "helper/message.h"

/* Runs ADD for each plugin on the namespace `ns`, and fills in the addresses and DNS settings of
 * `ret`. If the network already exists, returns its recorded result. A failed ADD is rolled
 * back. */
int plugins_add(const char *dir, const struct helper_request *q, int ns, struct arena *a,
                struct helper_response *ret, struct err *err);
/* Runs DEL for each plugin, and succeeds if there is no record. After a failure the record stays
 * for a retry. */
int plugins_remove(const char *dir, const struct helper_request *q, struct err *err);
/* Restores the iptables rules of `allocs`. It skips allocations for which a process in `workers` is
 * still running. */
void plugins_repair(const char *dir, const struct uuids *allocs, const struct list *workers);
bool plugins_have_record(const char *dir, const struct uuid *alloc);
