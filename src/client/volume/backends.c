// SPDX-License-Identifier: Apache-2.0
/* The table of built-in volume backends. */
#include "client/volume/backend.h"

static const struct volume_backend *const backends[] = {
    &volume_backend_mkdir, &volume_backend_quota, &volume_backend_btrfs, &volume_backend_lvm};

const struct volume_backend *const *volume_backends(size_t *ret_n)
{
    *ret_n = ARRAY_LEN(backends);
    return backends;
}

const struct volume_backend *volume_backend_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(backends); i++)
        if (streq(backends[i]->name, name))
            return backends[i];
    return NULL;
}
