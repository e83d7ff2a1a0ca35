// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/xattrs.h"

#include <archive.h>
#include <archive_entry.h>
#include <endian.h>
#include <errno.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <sys/xattr.h>

#include "base/str.h"
#include "client/fetch/pack.h"

struct attribute_list {
    char path[32];
    char names[XATTR_LIST_MAX]; /* Each name ends with a NUL. */
    size_t size;
};

static bool is_moved(const char *name)
{
    return has_prefix(name, "user.") || has_prefix(name, "system.posix_acl_");
}

/* In an archive, this ID stands for the user and the group of tasks. No account can have it. */
static const struct pack_owner placeholder = {UINT32_MAX, UINT32_MAX};

/* Advances `at`, which begins at 0, to the next entry for the owner's user or group. */
static bool next_acl_entry(const char *name, struct str value, const struct pack_owner *owner,
                           size_t *at, bool *ret_is_group)
{
    struct posix_acl_xattr_entry e;
    if (!has_prefix(name, "system.posix_acl_"))
        return false;
    *at += *at ? sizeof(e) : sizeof(struct posix_acl_xattr_header);
    for (; *at + sizeof(e) <= value.n; *at += sizeof(e)) {
        memcpy(&e, value.p + *at, sizeof(e));
        *ret_is_group = le16toh(e.e_tag) == ACL_GROUP;
        if (*ret_is_group ? le32toh(e.e_id) == owner->gid
                          : le16toh(e.e_tag) == ACL_USER && le32toh(e.e_id) == owner->uid)
            return true;
    }
    return false;
}

static void translate_acl(const char *name, char *value, size_t n, const struct pack_owner *from,
                          const struct pack_owner *to, const struct pack_literal *except)
{
    bool is_group;
    for (size_t at = 0; next_acl_entry(name, str_n(value, n), from, &at, &is_group);) {
        const uint32_t id = htole32(is_group ? to->gid : to->uid);
        if (!except || except->acl_offsets[has_suffix(name, "default")][is_group] != at)
            memcpy(value + at + offsetof(struct posix_acl_xattr_entry, e_id), &id, sizeof(id));
    }
}

bool xattrs_find_literal(struct archive_entry *e, const struct pack_owner *tasks,
                         struct pack_literal *literal)
{
    const char *name;
    const void *value;
    size_t n;
    bool found = false, is_group;
    archive_entry_xattr_reset(e);
    while (archive_entry_xattr_next(e, &name, &value, &n) == ARCHIVE_OK)
        for (size_t at = 0; next_acl_entry(name, str_n(value, n), tasks, &at, &is_group);) {
            literal->acl_offsets[has_suffix(name, "default")][is_group] = (uint16_t)at;
            found = true;
        }
    return found;
}

static int set_attribute(const char *path, const char *name, struct str packed,
                         const struct pack_owner *tasks)
{
    char value[XATTR_SIZE_MAX];
    if (packed.n > sizeof(value))
        return -E2BIG;
    memcpy(value, nonull(packed.p), packed.n);
    translate_acl(name, value, packed.n, &placeholder, tasks, NULL);
    return setxattr(path, name, value, packed.n, 0) < 0 ? -errno : 0;
}

static int list_attributes(int fd, struct attribute_list *ret)
{
    ret->size = 0;
    snprintf(ret->path, sizeof(ret->path), "/proc/self/fd/%d", fd);
    const ssize_t n = listxattr(ret->path, ret->names, sizeof(ret->names));
    if (n > 0)
        ret->size = (size_t)n;
    return n < 0 && errno != ENOTSUP ? -errno : 0;
}

/* Returns the least name that is moved and greater than `after`, or NULL. */
static const char *next_name(const struct attribute_list *l, const char *after)
{
    const char *next = NULL;
    for (const char *name = l->names; name < l->names + l->size; name += strlen(name) + 1)
        if (strcmp(name, after) > 0 && (!next || strcmp(name, next) < 0) && is_moved(name))
            next = name;
    return next;
}

int xattrs_pack(int fd, const struct pack_owner *tasks, const struct pack_literal *literal,
                struct archive_entry *e)
{
    /* The header holds names and values encoded, and libarchive reads headers of up to 1 MiB. */
    enum { BYTES_MAX = 256 << 10, BYTES_PER_NAME = 512 };
    struct attribute_list l;
    char value[XATTR_SIZE_MAX];
    size_t bytes = 0;
    int r = list_attributes(fd, &l);
    for (const char *name = ""; r == 0 && (name = next_name(&l, name));) {
        const ssize_t n = getxattr(l.path, name, value, sizeof(value));
        if (n < 0)
            return -errno;
        bytes += BYTES_PER_NAME + (size_t)n;
        if (bytes > BYTES_MAX)
            return -EFBIG;
        translate_acl(name, value, (size_t)n, tasks, &placeholder, literal);
        archive_entry_xattr_add_entry(e, name, value, (size_t)n);
    }
    return r;
}

int xattrs_restore(int fd, const struct pack_owner *tasks, struct archive_entry *e)
{
    struct attribute_list l;
    const char *name = "";
    const void *value;
    size_t n;
    int r = list_attributes(fd, &l);
    while (r == 0 && (name = next_name(&l, name)))
        r = removexattr(l.path, name) < 0 ? -errno : 0;
    archive_entry_xattr_reset(e);
    while (r == 0 && archive_entry_xattr_next(e, &name, &value, &n) == ARCHIVE_OK)
        r = is_moved(name) ? set_attribute(l.path, name, str_n(value, n), tasks) : 0;
    return r;
}
