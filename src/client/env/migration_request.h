// SPDX-License-Identifier: Apache-2.0
/* Builds the request that makes the fetcher download an ephemeral disk or a volume from another
 * node. client/fetch/pack.h describes the transfer format. Call it on the event loop. */
#pragma once
#include "client/env/env.h"
#include "client/fetch/fetch.h"

struct migration_source {
    const char *address; /* The "host:port" of the other node's HTTP API. */
    bool tls;
    /* The URL path of the data, and the token that authorizes the download. */
    const char *path, *token;
    const char *user; /* The user that the tasks run as on this node. */
};

/* Fills in `ret` with memory from `a`. `roots` lists the directories to transfer and must be
 * allocated in `a` too. Returns 0 or a negative errno. */
int migration_request_build(const struct client_env *env, struct arena *a,
                            const struct migration_source *from, const struct strs *roots,
                            struct fetch_spec *ret, struct err *err);
