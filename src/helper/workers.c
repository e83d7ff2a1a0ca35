// SPDX-License-Identifier: Apache-2.0
#include "helper/workers.h"

#include <errno.h>
#include <poll.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/pidfd.h"

/* Some plugins fail if two of them create their shared chains at once. A worker therefore runs
 * beside another only when that one has had this much time. */
#define HEAD_START NSEC_SEC

struct worker {
    struct list node;
    struct uuid alloc;
    pid_t pid;
    nsec_t begins_by;
};

bool workers_reap(struct list *workers)
{
    list_for_each_safe (it, workers) {
        struct worker *w = list_item(it, struct worker, node);
        if (waitpid(w->pid, NULL, WNOHANG) != 0) {
            list_del(&w->node);
            free(w);
        }
    }
    return !list_empty(workers);
}

static const struct worker *newest_of(const struct list *workers, const struct uuid *alloc)
{
    const struct worker *newest = NULL;
    list_for_each (it, workers) {
        const struct worker *w = list_item(it, struct worker, node);
        if (!alloc || uuid_eq(&w->alloc, alloc))
            newest = w;
    }
    return newest;
}

bool workers_are_busy_with(const struct list *workers, const struct uuid *alloc)
{
    return newest_of(workers, alloc);
}

int workers_fork(struct list *workers, const struct uuid *alloc)
{
    const struct worker *same = newest_of(workers, alloc),
                        *before = same ? same : newest_of(workers, NULL);
    const nsec_t now = now_mono();
    const nsec_t delay =
        before ? MIN(MAX(before->begins_by + HEAD_START - now, 0), 2 * HEAD_START) : 0;
    cleanup_fd int awaited = before ? pidfd_open(before->pid, 0) : -1;
    if (before && awaited < 0)
        return -errno;
    struct worker *w = malloc(sizeof(*w));
    if (!w)
        return -ENOMEM;
    const pid_t pid = fork();
    if (pid > 0) {
        *w = (struct worker){.alloc = *alloc, .pid = pid, .begins_by = now + delay};
        list_add_tail(workers, &w->node);
        return 1;
    }
    free(w);
    if (pid < 0)
        return -errno;
    (void)poll(&(struct pollfd){.fd = awaited, .events = POLLIN}, 1,
               same ? -1 : (int)(delay / NSEC_MSEC));
    return 0;
}
