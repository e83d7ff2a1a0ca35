// SPDX-License-Identifier: Apache-2.0
/* The kernel's packet filter, by libnftables. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "helper/elements.h"

struct nft;

/* For the network namespace that the thread is in. */
int nft_new(struct nft **ret, struct err *err);
struct nft *nft_free(struct nft *n); /* accepts NULL, returns NULL */
/* Commands of nft(8), as one transaction. -EEXIST, -ENOENT, else -EIO. Unless they start with
 * "list", they must change something, or a concurrent transaction would be taken for theirs. */
int nft_run(struct nft *n, const char *commands, struct err *err);
/* The same, but each rule in the output ends with "# handle NUMBER". */
int nft_run_with_handles(struct nft *n, const char *commands, struct err *err);
/* What the last commands printed. */
const char *nft_output(const struct nft *n);
/* Returns whether the table has the element's key, and then fills in its value. */
bool nft_lookup(struct nft *n, const char *table, struct element *e);
/* These two make one transaction in a bridge's tables, and fail as nft_run() does. They use
 * netlink, because the commands for elements fetch all sets (nft_listing.h). */
int nft_add_elements(struct nft *n, const char *table, const struct elements *list,
                     struct err *err);
int nft_delete_elements(struct nft *n, const char *table, const struct elements *list);
/* Returns a number that changes when an inet table is created again, or 0 if it is missing. */
uint64_t nft_table_handle(struct nft *n, const char *table);
/* A number that differs once anybody else has changed anything, whatever we did since. Elements
 * of other tables usually do not count. */
uint64_t nft_state(struct nft *n);
void nft_forget(struct nft *n); /* as if somebody had */
