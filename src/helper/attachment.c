// SPDX-License-Identifier: Apache-2.0
#include "helper/attachment.h"

#include <errno.h>
#include <stdio.h>

#include "helper/desired.h"

void attachment_init(struct attachment *j, const char *dir, const struct uuid *alloc)
{
    *j = (struct attachment){.dir = dir, .alloc = *alloc, .until = now_mono() + PLUGINS_TIMEOUT};
    snprintf(j->ns, sizeof(j->ns), "%s/%s", dir, UUID_Z(alloc));
    snprintf(j->file, sizeof(j->file), "%s.cni", j->ns);
}

void attachment_load(struct attachment *j, const char *dir, const struct uuid *alloc)
{
    attachment_init(j, dir, alloc);
    j->record = json_load_file(j->file, 0, NULL);
}

int attachment_save(const struct attachment *j, struct err *err)
{
    cleanup_free char *text = json_dumps(j->record, JSON_COMPACT);
    return text ? desired_write(j->dir, strrchr(j->file, '/') + 1, str_of(text), err)
                : err_errno(err, -ENOMEM, "%s", j->file);
}
