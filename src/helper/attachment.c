// SPDX-License-Identifier: Apache-2.0
#include "helper/attachment.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

void attachment_init(struct attachment *j, const char *dir, const struct uuid *alloc)
{
    *j = (struct attachment){.alloc = *alloc, .until = now_mono() + PLUGINS_TIMEOUT};
    snprintf(j->ns, sizeof(j->ns), "%s/%s", dir, UUID_Z(alloc));
    snprintf(j->file, sizeof(j->file), "%s.cni", j->ns);
}

void attachment_load(struct attachment *j, const char *dir, const struct uuid *alloc)
{
    attachment_init(j, dir, alloc);
    j->record = json_load_file(j->file, 0, NULL);
}

/* Whole or not at all. */
int attachment_save(const struct attachment *j, struct err *err)
{
    char new[PATH_MAX + 16];
    snprintf(new, sizeof(new), "%s.new", j->file);
    cleanup_fd int fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || json_dumpfd(j->record, fd, JSON_COMPACT) < 0 || rename(new, j->file) < 0)
        return err_errno(err, errno ? -errno : -EIO, "%s", j->file);
    return 0;
}
