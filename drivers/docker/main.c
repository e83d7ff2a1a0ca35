// SPDX-License-Identifier: Apache-2.0
/* nomad-docker: what stands between a task's unit and its container. The agent starts it. */
#include <errno.h>
#include <stdio.h>

#include "base/core_dump.h"
#include "drivers/docker/attendant.h"

/* By its read position the agent sees what became of the order: it is the main process that moves
 * it, not the last one of the unit, which reads the same order again. */
static int read_order(struct arena *a, const struct schema *schema, bool takes, void **ret)
{
    cleanup_buf struct buf b = {0};
    ssize_t n;
    do {
        char *to = buf_reserve(&b, 65536);
        n = to ? pread(0, to, 65536, (off_t)b.n) : -1;
        b.n += (size_t)MAX(n, 0);
    } while (n > 0);
    struct reader r = reader_of(b.p, b.n);
    int e = n < 0 || !b.n ? -EIO : model_decode(schema, a, &r, ret);
    if (e == 0 && takes && lseek(0, (off_t)b.n, SEEK_SET) < 0)
        e = -errno;
    return e;
}

/* A session's command is no secret; its program comes after "exec". */
static int run_exec(int argc, char **argv)
{
    return argc > 5 ? exec_run(argv[2], argv[3], streq(argv[4], "tty"), argv + 5) : 2;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        const struct schema *order;
        int (*run)(const void *order);
        bool takes;
    } verbs[] = {{"run", &docker_order_schema, attendant_run, true},
                 {"hold", &docker_order_schema, hold_run, true},
                 {"remove", &docker_order_schema, attendant_remove},
                 {"pull", &docker_pull_schema, pull_run},
                 {"resize", &docker_resize_schema, resize_run}};
    void *order = NULL;
    disable_core_dumps();
    if (argc > 1 && streq(argv[1], "exec"))
        return run_exec(argc, argv);
    struct arena *a = arena_new(0);
    for (size_t i = 0; a && argc == 2 && i < ARRAY_LEN(verbs); i++) {
        if (!streq(argv[1], verbs[i].name))
            continue;
        int r = read_order(a, verbs[i].order, verbs[i].takes, &order);
        if (r < 0)
            report_never_ran(r, "nomad-docker got no order");
        return verbs[i].run(order) < 0;
    }
    fprintf(stderr,
            "usage: %s run|hold|remove|pull|resize, with an order of the agent as standard input\n",
            argc > 0 ? argv[0] : DOCKER_PROGRAM);
    return 2;
}
