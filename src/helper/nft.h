// SPDX-License-Identifier: Apache-2.0
/* The kernel's packet filter, by libnftables. */
#pragma once
#include "base/err.h"
#include "base/str.h"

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
/* Reads the first `size` bytes of a key's value in a map of an inet table. The key is in the
 * kernel's encoding. Returns whether it was found. "get element" would read the whole map. */
bool nft_lookup(struct nft *n, const char *table, const char *map, struct str key, void *ret_value,
                size_t size);
/* Returns a number that changes when an inet table is created again, or 0 if it is missing. */
uint64_t nft_table_handle(struct nft *n, const char *table);
/* A number that differs once anybody else has changed anything, whatever we did since. Elements
 * of other tables usually do not count. */
uint64_t nft_state(struct nft *n);
void nft_forget(struct nft *n); /* as if somebody had */
