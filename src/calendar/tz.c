// SPDX-License-Identifier: Apache-2.0
#include "calendar/tz.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "calendar/tz_rule.h"

enum { HEAD_SIZE = 44, TYPE_SIZE = 6, FILE_MAX = 1 << 20 };

/* The sections of the file, still big-endian. */
struct tz {
    struct str times, type_after, types, names;
    struct tz_rule rule; /* If it has no name, the last type applies forever. */
};

static const struct tz utc = {.rule.winter = {0, {"UTC", 3}, INT64_MAX}};

static uint64_t number_at(const char *p, size_t size)
{
    uint64_t v = 0;
    for (size_t i = 0; i < size; i++)
        v = v << 8 | (uint8_t)p[i];
    return v;
}

static bool read_block(struct reader *r, uint64_t time_size, struct tz *z)
{
    enum { UT, STANDARD, LEAPS, TIMES, TYPES, CHARS, COUNTS };
    struct str head, rest;
    uint64_t n[COUNTS];
    if (reader_bytes(r, HEAD_SIZE, &head) < 0 || memcmp(head.p, "TZif", 4) != 0)
        return false;
    for (size_t i = 0; i < COUNTS; i++)
        n[i] = number_at(head.p + 20 + 4 * i, 4);
    return reader_bytes(r, n[TIMES] * time_size, &z->times) == 0 &&
           reader_bytes(r, n[TIMES], &z->type_after) == 0 &&
           reader_bytes(r, n[TYPES] * TYPE_SIZE, &z->types) == 0 &&
           reader_bytes(r, n[CHARS], &z->names) == 0 &&
           reader_bytes(r, n[LEAPS] * (time_size + 4) + n[STANDARD] + n[UT], &rest) == 0;
}

static bool is_consistent(const struct tz *z)
{
    for (size_t i = 0; i < z->type_after.n; i++)
        if ((uint8_t)z->type_after.p[i] >= z->types.n / TYPE_SIZE)
            return false;
    for (size_t i = 0; i < z->types.n; i += TYPE_SIZE)
        if ((uint8_t)z->types.p[i + 5] >= z->names.n)
            return false;
    return z->types.n && z->names.p[z->names.n - 1] == '\0';
}

/* The file has its data twice, first with 32-bit times, and ends with a line that has the rule. */
int tz_parse(struct arena *a, struct str file, const struct tz **ret)
{
    struct reader r = reader_of(file.p, file.n);
    struct tz *z = arena_new_of(a, struct tz);
    struct str line;
    if (!z)
        return -ENOMEM;
    if (!read_block(&r, 4, z) || !read_block(&r, 8, z) || !is_consistent(z) ||
        reader_bytes(&r, reader_left(&r), &line) < 0 ||
        (line.n > 2 && !tz_rule_parse(str_n(line.p + 1, line.n - 2), &z->rule)))
        return -EBADMSG;
    *ret = z;
    return 0;
}

static int read_file(struct arena *a, const char *path, struct str *ret)
{
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode) || st.st_size > FILE_MAX)
        return -ENOENT;
    char *p = arena_alloc(a, (size_t)st.st_size + 1);
    if (!p)
        return -ENOMEM;
    ssize_t n = read(fd, p, (size_t)st.st_size);
    if (n < 0)
        return -errno;
    *ret = str_n(p, (size_t)n);
    return 0;
}

int tz_read(struct arena *a, const char *name, struct str *ret)
{
    if (*name == '/' || strstr(name, ".."))
        return -ENOENT;
    const char *path = arena_printf(a, "/usr/share/zoneinfo/%s", name);
    return path ? read_file(a, path, ret) : -ENOMEM;
}

int tz_load(struct arena *a, const char *name, const struct tz **ret)
{
    static const char own[] = "/etc/localtime";
    bool local = streq(name, "Local");
    if (isempty(name) || streq(name, "UTC") || (local && access(own, F_OK) < 0)) {
        *ret = &utc;
        return 0;
    }
    struct str file = {0};
    const int r = local ? read_file(a, own, &file) : tz_read(a, name, &file);
    return r < 0 ? r : tz_parse(a, file, ret);
}

static int64_t transition_at(const struct tz *z, size_t i)
{
    return i < z->type_after.n ? (int64_t)number_at(z->times.p + 8 * i, 8) : INT64_MAX;
}

struct tz_span tz_at(const struct tz *z, int64_t t)
{
    size_t past = 0, high = z->type_after.n;
    while (past < high) {
        size_t middle = (past + high) / 2;
        if (transition_at(z, middle) <= t)
            past = middle + 1;
        else
            high = middle;
    }
    if (past == z->type_after.n && z->rule.winter.name.n)
        return tz_rule_at(&z->rule, t);
    const char *type =
        z->types.p + (past ? (size_t)(uint8_t)z->type_after.p[past - 1] * TYPE_SIZE : 0);
    return (struct tz_span){(int32_t)number_at(type, 4), str_of(z->names.p + (uint8_t)type[5]),
                            transition_at(z, past)};
}
