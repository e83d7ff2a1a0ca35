// SPDX-License-Identifier: Apache-2.0
#include "systemd/shrink.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>

#include "base/clock.h"

#define MIB (UINT64_C(1) << 20)
#define RECLAIM_TIMEOUT (20 * NSEC_SEC) /* Dirty pages have to be written first. */
#define RECLAIM_PAUSE_MS 20

static uint64_t headroom_of(uint64_t limit)
{
    return MIN(MAX(limit / 32, MIB), limit);
}

enum shrink_verdict shrink_decide(const struct cgstat_sample *s, uint64_t limit, struct err *err)
{
    const uint64_t headroom = headroom_of(limit), needed = cgstat_unreclaimable(s);
    if (!(s->have & CGSTAT_MEMORY) || (s->have & CGSTAT_LIMIT && limit >= s->mem_limit))
        return SHRINK_FITS;
    /* A busy cgroup stays a little above the level to which it is reclaimed. */
    if (needed <= limit - headroom)
        return s->mem_current <= limit - headroom / 2 ? SHRINK_FITS : SHRINK_RECLAIM;
    err_set(err, -EBUSY,
            "it uses %.1f MiB that cannot be reclaimed, and needs %.1f MiB of headroom",
            (double)needed / MIB, (double)headroom / MIB);
    return SHRINK_REFUSED;
}

static volatile sig_atomic_t is_cancelled;

static void on_stop_signal(int sig unused_arg)
{
    is_cancelled = 1;
}

static int write_limit(int cgroup, const char *file, uint64_t bytes, struct err *err)
{
    cleanup_fd int fd = openat(cgroup, file, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || (bytes == UINT64_MAX ? dprintf(fd, "max") : dprintf(fd, "%" PRIu64, bytes)) < 0)
        return err_errno(err, -errno, "cannot write %s", file);
    return 0;
}

/* memory.high never kills. Unlike memory.reclaim, it also keeps the cache from growing again. */
static int reclaim_and_limit(int cgroup, struct cgstat *stats, uint64_t limit, struct err *err)
{
    const nsec_t deadline = now_mono() + RECLAIM_TIMEOUT;
    for (;; poll(NULL, 0, RECLAIM_PAUSE_MS)) {
        struct cgstat_sample s;
        int r = write_limit(cgroup, "memory.high", limit - headroom_of(limit), err);
        if (r < 0)
            return r;
        r = is_cancelled ? -ECANCELED : cgstat_read(stats, &s);
        if (r < 0)
            return err_errno(err, r, "cannot reclaim memory");
        const enum shrink_verdict verdict = shrink_decide(&s, limit, err);
        if (verdict != SHRINK_RECLAIM)
            return verdict == SHRINK_FITS ? write_limit(cgroup, "memory.max", limit, err) : -EBUSY;
        if (now_mono() > deadline)
            return err_set(err, -EBUSY, "it still uses %.1f MiB after its memory was reclaimed",
                           (double)s.mem_current / MIB);
    }
}

static int shrink_cgroup(const char *path, uint64_t limit, struct err *err)
{
    struct cgstat *stats = NULL;
    cleanup_fd int cgroup = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int r = cgroup < 0 ? -errno : cgstat_open(path, &stats);
    if (r < 0)
        return err_errno(err, r, "cannot open %s", path);
    r = reclaim_and_limit(cgroup, stats, limit, err);
    cgstat_free(stats);
    const int restored = write_limit(cgroup, "memory.high", UINT64_MAX, r < 0 ? NULL : err);
    return r < 0 ? r : restored;
}

int shrink_main(void)
{
    char request[4200];
    uint64_t limit;
    struct err err = {"the request is malformed"};
    (void)sigaction(SIGTERM, &(struct sigaction){.sa_handler = on_stop_signal}, NULL);
    const char *blank = fgets(request, sizeof(request), stdin) ? strchr(request, ' ') : NULL;
    const int r = blank && parse_u64(str_n(request, (size_t)(blank - request)), &limit) == 0
                      ? shrink_cgroup(blank + 1, limit, &err)
                      : -EINVAL;
    if (r < 0)
        printf("FAIL %d %s\n", -r, err.text);
    else
        printf("OK 0\n");
    return 0;
}
