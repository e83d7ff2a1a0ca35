// SPDX-License-Identifier: Apache-2.0
/* Runs CNI plugins for an allocation. Its record lies beside its namespace, `dir`/ALLOCATION.cni,
 * since the kernel does not know what plugins have done: it is there before the first of them runs,
 * and until all have undone their part. */
#pragma once
#include "base/list.h"
#include "helper/message.h"

/* May be repeated: what is there is answered. One that fails is undone. ns: the namespace. */
int plugins_add(const char *dir, const struct helper_request *q, int ns, struct arena *a,
                struct helper_answer *ret, struct err *err);
/* None there is success. The record stays if it fails, so a later try finds it. */
int plugins_remove(const char *dir, const struct helper_request *q, struct err *err);
/* Restores the iptables rules of these allocations, except for those of `workers` (workers.h). */
void plugins_repair(const char *dir, const struct uuids *allocs, const struct list *workers);
bool plugins_have_record(const char *dir, const struct uuid *alloc);
