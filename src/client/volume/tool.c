// SPDX-License-Identifier: Apache-2.0
#include "client/volume/tool.h"

#include <errno.h>

#include "base/child.h"

enum { OUTPUT_MAX = 64 << 20 };

static int run_program(const char *const *argv, enum child_stderr mode, struct buf *out,
                       struct err *err)
{
    static const char *const env[] = {"LC_ALL=C", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", NULL};
    const struct child_spec spec = {
        .argv = argv, .env = env, .output_max = OUTPUT_MAX, .stderr_mode = mode};
    return child_run(&spec, out, NULL, err);
}

int tool_run(const char *const *argv, struct err *err)
{
    cleanup_buf struct buf text = {0};
    const int r = run_program(argv, CHILD_STDERR_MERGE, &text, err);
    if (r != -EIO || text.n == 0)
        return r == -EIO ? err_wrap(err, r, "%s", argv[0]) : r;
    /* mount prints this after the reason. */
    const char *advice = strstr(text.p, "\n       dmesg(1)");
    return child_last_line(str_n(text.p, advice ? (size_t)(advice - text.p) : text.n), err);
}

int tool_read(const char *const *argv, struct buf *ret, struct err *err)
{
    return run_program(argv, CHILD_STDERR_CAPTURE, ret, err);
}
