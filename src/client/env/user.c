// SPDX-License-Identifier: Apache-2.0
#include "client/env/user.h"

#include <errno.h>
#include <grp.h>
#include <openssl/sha.h>
#include <pwd.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/str.h"

enum { ENTRY_SIZE_MIN = 4096, ENTRY_SIZE_MAX = 64 << 20 };

int user_id_parse(struct str text, uint32_t *ret)
{
    uint64_t id;
    if (parse_u64(text, &id) < 0 || id >= UINT32_MAX)
        return -EINVAL;
    *ret = (uint32_t)id;
    return 0;
}

/* Translates the result of a lookup that has returned no entry. */
static int lookup_error(int r)
{
    return r == 0 || r == ESRCH ? -ENOENT : r == EAGAIN || r == ETIMEDOUT ? -EIO : -r;
}

int group_find(const char *name, gid_t *ret)
{
    cleanup_buf struct buf b = {0};
    struct group g, *found = NULL;
    int r = ERANGE;
    for (size_t size = ENTRY_SIZE_MIN; r == ERANGE && size <= ENTRY_SIZE_MAX; size *= 2)
        r = buf_reserve(&b, size) ? getgrnam_r(name, &g, b.p, size, &found) : ENOMEM;
    if (!found)
        return lookup_error(r);
    *ret = g.gr_gid;
    return 0;
}

int user_error(const char *user, int r, struct err *err)
{
    if (r == -ENOENT)
        return err_set(err, r, "user \"%s\" does not exist on this node", user);
    if (r == -ENAMETOOLONG)
        return err_set(err, r, "the name or the home directory of user \"%s\" is too long", user);
    return err_set(err, r, "cannot look up user \"%s\": %s", user,
                   r == -EAGAIN ? "the user database has not answered yet" : strerror(-r));
}

int user_find(const char *user, struct user_ids *ret, struct err *err)
{
    *ret = (struct user_ids){0};
    if (isempty(user))
        return 0;
    cleanup_buf struct buf b = {0};
    struct passwd pw, *found = NULL;
    uid_t uid;
    const bool is_number = user_id_parse(str_of(user), &uid) == 0;
    int r = ERANGE;
    for (size_t size = ENTRY_SIZE_MIN; r == ERANGE && size <= ENTRY_SIZE_MAX; size *= 2)
        r = !buf_reserve(&b, size) ? ENOMEM
            : is_number            ? getpwuid_r(uid, &pw, b.p, size, &found)
                                   : getpwnam_r(user, &pw, b.p, size, &found);
    if (!found)
        return user_error(user, lookup_error(r), err);
    if (strlen(pw.pw_name) >= sizeof(ret->name) || strlen(pw.pw_dir) >= sizeof(ret->home))
        return user_error(user, -ENAMETOOLONG, err);
    ret->uid = pw.pw_uid;
    ret->gid = pw.pw_gid;
    snprintf(ret->name, sizeof(ret->name), "%s", pw.pw_name);
    snprintf(ret->home, sizeof(ret->home), "%s", pw.pw_dir);
    return 0;
}

int user_find_groups(struct user_ids *u)
{
    int n = 64, capacity;
    do {
        capacity = n;
        free(u->groups);
        u->groups = calloc((size_t)capacity, sizeof(gid_t));
        if (!u->groups)
            return -ENOMEM;
    } while (getgrouplist(u->name, u->gid, u->groups, &n) < 0 && n > capacity);
    u->n_groups = (size_t)n;
    return 0;
}

/* A name that is too long or has other characters is shortened and gets a digest. The underscore
 * before the digest keeps such names apart from those that are used unchanged. */
void user_of_namespace(const char *ns, char ret[USER_NAME_SIZE])
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
    unsigned char d[SHA256_DIGEST_LENGTH];
    const size_t n = strspn(ns, plain);
    if (!ns[n] && snprintf(ret, USER_NAME_SIZE, USER_NAMESPACE_PREFIX "%s", ns) < USER_NAME_SIZE)
        return;
    SHA256((const unsigned char *)ns, strlen(ns), d);
    snprintf(ret, USER_NAME_SIZE, USER_NAMESPACE_PREFIX "%.*s_%02x%02x%02x%02x%02x%02x",
             (int)MIN(n, (size_t)9), ns, d[0], d[1], d[2], d[3], d[4], d[5]);
}

uid_t user_preferred_id(const char *name, uid_t min, uid_t max)
{
    return min + crc32c(0, name, strlen(name)) % (max - min + 1);
}

const char *user_for_unit(const struct user_ids *u, char buf[16])
{
    if (!streq(u->name, "nobody"))
        return u->name;
    snprintf(buf, 16, "%u", u->uid);
    return buf;
}

bool user_is_listed(const struct user_ids *u, const struct strs *names)
{
    char number[16];
    snprintf(number, sizeof(number), "%u", u->uid);
    return strs_has(names, u->uid ? u->name : "root") || strs_has(names, number);
}

int user_check(const struct user_ids *u, const char *denied_users, const char *denied_groups,
               struct err *err)
{
    if (ranges_have(denied_users, u->uid) != 0)
        return err_set(err, -EPERM, "running as uid %u is disallowed", u->uid);
    if (isempty(denied_groups))
        return 0;
    if (!u->groups)
        return err_set(err, -EPERM, "the groups of user \"%s\" are not known", u->name);
    for (size_t i = 0; i < u->n_groups; i++)
        if (ranges_have(denied_groups, u->groups[i]) != 0)
            return err_set(err, -EPERM, "running as gid %u is disallowed", u->groups[i]);
    return 0;
}
