// SPDX-License-Identifier: Apache-2.0
#include <archive.h>
#include <unistd.h>

#include "client/fetch/parts.h"

/* What a URL's ending stands for is what Nomad unpacks unasked; the others want `archive`. */
static const struct {
    const char *name, *same_as;
    bool unasked;
    int (*support)(struct archive *in); /* NULL: one compressed file */
} formats[] = {
    {"tar.gz", NULL, true, archive_read_support_format_tar},
    {"tgz", "tar.gz", true, NULL},
    {"tar.bz2", NULL, true, archive_read_support_format_tar},
    {"tbz2", "tar.bz2", true, NULL},
    {"tar.xz", NULL, true, archive_read_support_format_tar},
    {"txz", "tar.xz", true, NULL},
    {"tar.zst", NULL, true, archive_read_support_format_tar},
    {"tzst", "tar.zst", true, NULL},
    {"tar", NULL, true, archive_read_support_format_tar},
    {"zip", NULL, true, NULL}, /* It has its own reader (zip_directory.h). */
    {"gz", NULL, true, NULL},
    {"bz2", NULL, true, NULL},
    {"xz", NULL, true, NULL},
    {"zst", NULL, true, NULL},
    {"lz4", NULL, false, NULL},
    {"lzma", NULL, false, NULL},
    {"tar.lz4", NULL, false, archive_read_support_format_tar},
    {"tar.lzma", NULL, false, archive_read_support_format_tar},
    {"7z", NULL, false, archive_read_support_format_7zip},
    {"cpio", NULL, false, archive_read_support_format_cpio},
    {"iso", NULL, false, archive_read_support_format_iso9660},
};

static const char *canonical(size_t i)
{
    return formats[i].same_as ? formats[i].same_as : formats[i].name;
}

const char *fetch_archive_of(const char *path)
{
    size_t len = strlen(path);
    for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
        size_t n = strlen(formats[i].name);
        if (formats[i].unasked && len > n + 1 && path[len - n - 1] == '.' &&
            streq(path + len - n, formats[i].name))
            return canonical(i);
    }
    return NULL;
}

const char *fetch_archive_named(const char *kind)
{
    for (size_t i = 0; i < ARRAY_LEN(formats); i++)
        if (streq(kind, formats[i].name))
            return canonical(i);
    return NULL;
}

const char *fetch_archive_nearest(const char *kind)
{
    const char *names[ARRAY_LEN(formats)];
    for (size_t i = 0; i < ARRAY_LEN(formats); i++)
        names[i] = formats[i].name;
    return nearest_name(str_of(kind), names, ARRAY_LEN(names));
}

/* Returns the filter of a file's outermost compression, or ARCHIVE_FILTER_NONE if it is unknown. */
static int find_outer_filter(int fd)
{
    static const struct {
        const char *magic;
        int filter;
    } known[] = {{"\x1f\x8b", ARCHIVE_FILTER_GZIP},
                 {"BZh", ARCHIVE_FILTER_BZIP2},
                 {"\xfd\x37zXZ", ARCHIVE_FILTER_XZ},
                 {"\x28\xb5\x2f\xfd", ARCHIVE_FILTER_ZSTD},
                 {"\x50\x2a\x4d\x18", ARCHIVE_FILTER_ZSTD}, /* pzstd's skippable frame */
                 {"\x5d", ARCHIVE_FILTER_LZMA},             /* the usual properties */
                 {"\x04\x22\x4d\x18", ARCHIVE_FILTER_LZ4}};
    char head[8] = "";
    (void)!pread(fd, head, sizeof(head) - 1, 0);
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (has_prefix(head, known[i].magic))
            return known[i].filter;
    return ARCHIVE_FILTER_NONE;
}

/* Not filter_all(): that runs programs for what the library cannot do itself. */
static void support_filters(struct archive *in)
{
    archive_read_support_filter_gzip(in);
    archive_read_support_filter_bzip2(in);
    archive_read_support_filter_xz(in);
    archive_read_support_filter_lzma(in);
    archive_read_support_filter_zstd(in);
    archive_read_support_filter_lz4(in);
}

/* Left to itself, libarchive would also decompress a file that is inside, such as f.xz of f.xz.gz.
 */
static int choose_single_file(struct archive *in, int fd)
{
    const int filter = find_outer_filter(fd);
    int r = ARCHIVE_OK;
    if (filter == ARCHIVE_FILTER_NONE)
        support_filters(in);
    else
        r = archive_read_append_filter(in, filter);
    if (r == ARCHIVE_OK)
        r = archive_read_support_format_empty(in);
    return r == ARCHIVE_OK ? archive_read_support_format_raw(in) : r;
}

int fetch_format_choose(struct archive *in, int fd, const char *kind, bool *ret_single_file)
{
    for (size_t i = 0; i < ARRAY_LEN(formats); i++)
        if (streq(kind, formats[i].name)) {
            *ret_single_file = !formats[i].support;
            if (!formats[i].support)
                return choose_single_file(in, fd);
            support_filters(in);
            return formats[i].support(in);
        }
    return ARCHIVE_FATAL;
}
