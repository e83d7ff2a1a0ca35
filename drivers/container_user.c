// SPDX-License-Identifier: Apache-2.0
#include "drivers/container_user.h"

#include "base/str.h"

static bool id_of(struct str name, uint32_t *ret)
{
    uint64_t id = str_eqz(name, "nobody") || str_eqz(name, "nogroup") ? 65534 : 0;
    if (!id && !str_eqz(name, "root") && (parse_u64(name, &id) < 0 || id >= UINT32_MAX))
        return false;
    *ret = (uint32_t)id;
    return true;
}

bool container_uid(const char *user, uid_t *ret)
{
    return id_of(str_n(nonull(user), strcspn(nonull(user), ":")), ret);
}

bool container_gid(const char *user, gid_t *ret)
{
    const char *colon = strchr(nonull(user), ':');
    return colon && id_of(str_of(colon + 1), ret);
}
