// SPDX-License-Identifier: Apache-2.0
#include "client/template/spawn.h"

#include <limits.h>
#include <stdio.h>

enum { REPLY_MAX = 256 << 20 };

/* The renderer gets only TZ of the agent's environment. */
int renderer_spawn(const char *const *argv, struct str request, struct child *ret,
                   struct buf *reply unused_arg, struct err *err)
{
    char variable[NAME_MAX + 4];
    const char *zone = getenv("TZ");
    snprintf(variable, sizeof(variable), "TZ=%s", nonull(zone));
    const struct child_spec spec = {.argv = argv,
                                    .env = (const char *[]){zone ? variable : NULL, NULL},
                                    .input = request,
                                    .output_max = REPLY_MAX};
    const int r = child_start(&spec, ret, err);
    return r < 0 ? r : RENDERER_RUNS;
}
