// SPDX-License-Identifier: Apache-2.0
#include <archive.h>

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
    {"zip", NULL, true, archive_read_support_format_zip},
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

int fetch_format_choose(struct archive *in, const char *kind, bool *ret_single_file)
{
    /* Not filter_all(): that runs programs for what the library cannot do itself. */
    archive_read_support_filter_gzip(in);
    archive_read_support_filter_bzip2(in);
    archive_read_support_filter_xz(in);
    archive_read_support_filter_lzma(in);
    archive_read_support_filter_zstd(in);
    archive_read_support_filter_lz4(in);
    for (size_t i = 0; i < ARRAY_LEN(formats); i++)
        if (streq(kind, formats[i].name)) {
            *ret_single_file = !formats[i].support;
            if (formats[i].support)
                return formats[i].support(in);
            int r = archive_read_support_format_empty(in);
            return r == ARCHIVE_OK ? archive_read_support_format_raw(in) : r;
        }
    return ARCHIVE_FATAL;
}
