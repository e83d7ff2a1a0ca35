// SPDX-License-Identifier: Apache-2.0
/* The table of built-in volume backends. */
#include "client/volume/maker.h"

static const struct volume_maker *const makers[] = {&volume_maker_mkdir, &volume_maker_quota,
                                                    &volume_maker_btrfs, &volume_maker_lvm};

const struct volume_maker *const *volume_makers(size_t *ret_n)
{
    *ret_n = ARRAY_LEN(makers);
    return makers;
}

const struct volume_maker *volume_maker_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(makers); i++)
        if (streq(makers[i]->name, name))
            return makers[i];
    return NULL;
}
