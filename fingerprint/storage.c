// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "fingerprint/util.h"

/* The device the directory is mounted from: the longest mount point above it. */
static const char *volume_of(const struct fingerprint_input *in, struct arena *a, const char *dir)
{
    const char *text, *best = NULL;
    size_t best_len = 0;
    if (fp_read(in, a, "/proc/self/mounts", &text) < 0)
        return NULL;
    for (const char *p = text; *p;) {
        size_t dev = strcspn(p, " \n");
        const char *mount = p + dev + (p[dev] == ' ');
        size_t len = strcspn(mount, " \n"), cmp = len == 1 && *mount == '/' ? 0 : len;
        if (strncmp(dir, mount, cmp) == 0 && (dir[cmp] == '/' || !dir[cmp]) && len >= best_len) {
            best = arena_strndup(a, p, dev);
            best_len = len;
        }
        p += strcspn(p, "\n");
        p += *p == '\n';
    }
    return best;
}

/* Of the directory, or of what is there of its path: nothing may have run here yet. */
static int measure(struct arena *a, const char *dir, struct statvfs *ret)
{
    char *path = arena_strdup(a, dir);
    if (!path)
        return -ENOMEM;
    while (statvfs(path, ret) < 0) {
        char *slash = strrchr(path, '/');
        if (errno != ENOENT || !slash)
            return -errno;
        slash[slash == path] = 0;
    }
    return 0;
}

/* All of the file system counts, less `reserved.disk`: what is free would count twice what running
 * allocations have written. */
static int run(const struct fingerprint_input *in, struct arena *a, struct node *n, struct err *err)
{
    struct statvfs v;
    int r = measure(a, in->alloc_dir, &v);
    if (r < 0)
        return err_errno(err, r, "%s", in->alloc_dir);
    uint64_t unit = v.f_frsize, total = v.f_blocks * unit, avail = v.f_bavail * unit;
    if (in->disk_total_mb > 0)
        total = (uint64_t)in->disk_total_mb << 20;
    struct node_disk *d = model_new(&node_disk_schema, a);
    if (!d)
        return -ENOMEM;
    if (in->disk_free_mb > 0)
        avail = (uint64_t)in->disk_free_mb << 20;
    d->mb = in->disk_free_mb > 0 ? in->disk_free_mb : (int64_t)(total >> 20);
    n->resources->disk = d;
    return fp_set_text(a, n, "unique.storage.volume", volume_of(in, a, in->alloc_dir)) < 0 ||
                   fp_set(a, n, "unique.storage.bytestotal", "%llu", (unsigned long long)total) <
                       0 ||
                   fp_set(a, n, "unique.storage.bytesfree", "%llu", (unsigned long long)avail) < 0
               ? -ENOMEM
               : 0;
}

const struct fingerprinter fingerprint_storage = {"storage", run, .changes = true};
