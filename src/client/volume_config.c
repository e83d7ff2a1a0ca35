// SPDX-License-Identifier: Apache-2.0
#include "client/volume_config.h"

#include <errno.h>
#include <stdlib.h>

#include "model/table.h"

#define S struct volume_config
static const struct field fields[] = {
    F(1, path, "Path", "path", FT_STR, CHG_NONE),
    F(2, read_only, "ReadOnly", "read_only", FT_BOOL, CHG_NONE),
    F(3, create, "Create", "create", FT_BOOL, CHG_NONE),
    F(4, owner, "Owner", "owner", FT_STR, CHG_NONE),
    F(5, mode, "Mode", "mode", FT_STR, CHG_NONE),
};
SCHEMA(volume_config_schema, "HostVolumeConfig", fields);
#undef S

int volume_mode_parse(const char *mode, unsigned *ret)
{
    size_t n = strspn(mode, "01234567");
    if (n < 3 || n > 5 || mode[n])
        return -EINVAL;
    *ret = (unsigned)strtoul(mode, NULL, 8);
    return *ret <= 07777 ? 0 : -EINVAL;
}

int volume_config_check(const char *name, const struct volume_config *v, struct err *err)
{
    unsigned mode;
    if (isempty(name) || strchr(name, '/'))
        return err_set(err, -EINVAL, "\"%s\" is no name of a volume", name);
    if (isempty(v->path) || *v->path != '/')
        return err_set(err, -EINVAL, "\"%s\": path must be an absolute path, found \"%s\"", name,
                       nonull(v->path));
    if (!isempty(v->mode) && volume_mode_parse(v->mode, &mode) < 0)
        return err_set(err, -EINVAL, "\"%s\": mode is octal, such as \"0750\", found \"%s\"", name,
                       v->mode);
    if (!v->create && !(isempty(v->owner) && isempty(v->mode)))
        return err_set(err, -EINVAL,
                       "\"%s\": owner and mode are those of a directory that the agent makes, "
                       "with create = true",
                       name);
    return 0;
}

int volume_pool_check(const char *path, struct err *err)
{
    const char *slash = strchr(path, '/');
    size_t n = strspn(path, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_.-/");
    return !slash || slash == path || !slash[1] || strchr(slash + 1, '/') || path[n] ||
                   *path == '-' || slash[1] == '-'
               ? err_set(err, -EINVAL, "is \"%s\", not a volume group and its pool: \"vg/pool\"",
                         path)
               : 0;
}
