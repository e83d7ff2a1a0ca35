// SPDX-License-Identifier: Apache-2.0
/* alloc fs. */
#include <errno.h>

#include "cli/stream_follow.h"
#include "cli/verbs.h"
#include "rpc/messages_client.h"

#define LINES 10
#define STEP 65536

struct file {
    const char *id, *path; /* of the allocation; escaped */
    int64_t size;
};

static const char *shown_size(struct cli *c, int64_t size)
{
    return flag_on(c, "H") ? number(c, size) : bytes_text(c, (double)size);
}

static const char *name_text(struct cli *c, const struct file_info *f)
{
    return f->is_dir ? arena_printf(c->arena, "%s/", f->name) : f->name;
}

static int show_stat(struct cli *c, const struct file_info *f)
{
    struct table t = {{0}};
    table_head(&t, "Mode|Size|Modified Time|Content Type|Name");
    table_row(&t, f->file_mode, shown_size(c, f->size), time_text(c, f->mod_time), f->content_type,
              name_text(c, f));
    say("%s", table_format(c->arena, &t));
    return 0;
}

static int list_dir(struct cli *c, const struct file *dir)
{
    struct objs files;
    struct table t = {{0}};
    if (api_get_list(c, &file_info_schema,
                     arena_printf(c->arena, "/v1/client/fs/ls/%s?path=%s", dir->id, dir->path),
                     &files))
        return fail_api(c, "listing alloc dir");
    flag_accept(c, "H"); /* The directory may be empty. */
    table_head(&t, "Mode|Size|Modified Time|Name");
    OBJS_FOR (struct file_info, f, files)
        table_row(&t, f->file_mode, shown_size(c, f->size), time_text(c, f->mod_time),
                  name_text(c, f));
    say("%s", table_format(c->arena, &t));
    return 0;
}

/* Where the last `lines` lines begin, looked for from the end. */
static int find_lines(struct cli *c, const struct file *f, int64_t lines, int64_t *ret)
{
    int64_t at = f->size;
    bool last = true; /* the newline at the very end ends the last line */
    while (at > 0) {
        struct buf b = {0};
        int64_t from = MAX(at - STEP, 0);
        const char *path =
            arena_printf(c->arena, "/v1/client/fs/readat/%s?path=%s&offset=%lld&limit=%lld", f->id,
                         f->path, (long long)from, (long long)(at - from));
        int r = api_stream(c, path, to_buf, &b);
        for (size_t i = b.n; r == 0 && i-- > 0; last = false)
            if (b.p[i] == '\n' && !last && --lines <= 0) {
                *ret = from + (int64_t)i + 1;
                buf_free(&b);
                return 0;
            }
        buf_free(&b);
        if (r)
            return r;
        at = from;
    }
    *ret = 0;
    return 0;
}

static int find_start(struct cli *c, const struct file *f, int64_t *ret)
{
    const char *lines = flag_text(c, "n"), *bytes = flag_text(c, "c");
    int64_t n = LINES;
    *ret = 0;
    if (!flag_on(c, "tail") && !lines && !bytes)
        return 0;
    if (lines && bytes)
        return fail(c, "Both -n and -c are not allowed");
    if ((lines || bytes) && (parse_i64(str_of(lines ? lines : bytes), &n) < 0 || n < 0))
        return fail(c, "Invalid size is specified");
    if (bytes || n == 0)
        *ret = MAX(f->size - n, 0);
    else if (find_lines(c, f, n, ret))
        return fail_api(c, "tailing file");
    return 0;
}

struct file_reader {
    const struct file *file;
    int64_t offset;
};

static const char *next_file_path(struct cli *c, void *ctx)
{
    const struct file_reader *r = ctx;
    return arena_printf(
        c->arena, "/v1/client/fs/stream/%s?path=%s&offset=%lld&origin=start&plain=true&follow=%s",
        r->file->id, r->file->path, (long long)r->offset, flag_on(c, "f") ? "true" : "false");
}

static bool print_file_data(void *ctx, const char *p, size_t n)
{
    ((struct file_reader *)ctx)->offset += (int64_t)n;
    return to_stdout(NULL, p, n);
}

static int run_fs(struct cli *c)
{
    struct allocation *a;
    struct file_info *info;
    int64_t start;
    const char *path = c->n_args > 1 ? c->args[1] : "/";
    int r = flag_on(c, "job") ? alloc_of_job(c, c->args[0], &a) : find_alloc(c, c->args[0], &a);
    if (r)
        return r;
    struct file f = {arena_strdup(c->arena, UUID_Z(&a->id)), url_escape(c, path), 0};
    if (api_get(c, &file_info_schema,
                arena_printf(c->arena, "/v1/client/fs/stat/%s?path=%s", f.id, f.path),
                (void **)&info) ||
        !info)
        return fail_api(c, "reading file");
    f.size = info->size;
    if (flag_on(c, "stat"))
        return show_stat(c, info);
    if (info->is_dir)
        return list_dir(c, &f);
    if ((r = find_start(c, &f, &start)))
        return r;
    struct file_reader reader = {&f, start};
    const struct followed_stream stream = {next_file_path, print_file_data, &reader};
    if (flag_on(c, "f") ? streams_follow(c, &stream, 1)
                        : api_stream(c, next_file_path(c, &reader), to_stdout, NULL))
        return fail_api(c, "reading file");
    return 0;
}

static const struct flag_def fs_flags[] = {
    {"H", FLAG_BOOL, NULL, "Show sizes in bytes"},
    {"stat", FLAG_BOOL, NULL, "Show the metadata of the path instead of its contents"},
    {"f", FLAG_BOOL, NULL, "Follow the file as it grows"},
    {"tail", FLAG_BOOL, NULL, "Start near the end instead of at the beginning"},
    {"n", FLAG_TEXT, "<lines>", "Number of lines for -tail (default 10)"},
    {"c", FLAG_TEXT, "<bytes>", "Number of bytes for -tail"},
    {"job", FLAG_BOOL, NULL, "Treat the argument as a job and use one of its allocations"},
    GROUP_FLAG,
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command alloc_fs_commands[] = {
    {"alloc fs", "<allocation> [<path>]", 1, 2, fs_flags, run_fs,
     .synopsis = "List or print the files of an allocation",
     .help = "Lists a directory or prints a file. The path is relative to the allocation "
             "directory, which is listed by default.",
     .example = "nomad alloc fs 5f3a9c1e alloc/logs"},
    {NULL},
};
