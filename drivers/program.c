// SPDX-License-Identifier: Apache-2.0
#include "drivers/program.h"

#include <errno.h>

#include "base/child.h"

#define MAX_TIME (30 * NSEC_SEC)

enum { OUTPUT_MAX = 64 << 10 };

const char *program_says(const struct driver_host *h, struct arena *a, const char *path,
                         const char *argument)
{
    cleanup_buf struct buf text = {0};
    const struct child_spec spec = {.argv = (const char *[]){path, argument, NULL},
                                    .env = (const char *[]){"LC_ALL=C", NULL},
                                    .output_max = OUTPUT_MAX,
                                    .stderr_mode = CHILD_STDERR_MERGE,
                                    .timeout = h->probe_timeout ? h->probe_timeout : MAX_TIME,
                                    .stop_fd = h->stop_fd};
    const int r = child_run(&spec, &text, NULL, NULL);
    if (r < 0)
        return r == -ETIMEDOUT ? NULL : "";
    return nonull(arena_strndup(a, text.p, text.n));
}

const char *text_behind(struct arena *a, const char *text, const char *word, const char *end)
{
    const char *at = strstr(text, word);
    return at ? arena_strndup(a, at + strlen(word), strcspn(at + strlen(word), end)) : NULL;
}
