// SPDX-License-Identifier: Apache-2.0
/* What the fetcher has to know to take data over from another node (client/fetch/pack.h). */
#pragma once
#include "client/env/env.h"
#include "client/fetch/fetch.h"

struct move_source {
    const char *address; /* "host:port" of that node's HTTP API */
    bool tls;
    const char *path, *token;
    const char *user; /* of tasks, here */
};

/* `roots` are of `a`, as is what it returns. */
int move_order_of(const struct client_env *env, struct arena *a, const struct move_source *from,
                  const struct strs *roots, struct fetch_spec *ret, struct err *err);
