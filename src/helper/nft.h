// SPDX-License-Identifier: Apache-2.0
/* nomad-helper's access to nftables, through libnftables and netlink. Besides running commands, it
 * detects when another program has changed the rule set (nft_state()), so that the helper knows
 * when to restore its rules. All calls block, and a handle is not thread-safe. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "helper/elements.h"

struct nft;

/* Creates a handle for the calling thread's network namespace. */
int nft_new(struct nft **ret, struct err *err);
struct nft *nft_free(struct nft *n); /* Accepts NULL and returns NULL. */
/* Runs nft(8) commands as one transaction. Returns 0, -EEXIST, -ENOENT, -EPERM, -EOPNOTSUPP or else
 * -EIO. Unless the commands start with "list", they must change something; otherwise another
 * program's concurrent transaction would be mistaken for this one. */
int nft_run(struct nft *n, const char *commands, struct err *err);
/* Works like nft_run(), but each rule in the output ends with "# handle NUMBER". */
int nft_run_with_handles(struct nft *n, const char *commands, struct err *err);
/* Returns the output of the last commands. */
const char *nft_output(const struct nft *n);
/* Returns whether the table has the element's key, and then fills in its value. */
bool nft_lookup(struct nft *n, const char *table, struct element *e);
/* These two functions add or delete elements of a bridge's tables in one transaction, and fail as
 * nft_run() does. They use netlink directly, because the nft commands for elements fetch all sets
 * (see nft_listing.h). */
int nft_add_elements(struct nft *n, const char *table, const struct elements *list,
                     struct err *err);
int nft_delete_elements(struct nft *n, const char *table, const struct elements *list);
/* Returns a number that changes when an inet table is created again, or 0 if it is missing. */
uint64_t nft_table_handle(struct nft *n, const char *table);
/* Returns a counter that changes when another program has changed the rule set. This handle's own
 * changes neither advance it nor hide those of others. Changes to the set elements of foreign
 * tables usually do not count. */
uint64_t nft_state(struct nft *n);
void nft_invalidate(struct nft *n); /* Advances nft_state(), which forces the next repair. */
