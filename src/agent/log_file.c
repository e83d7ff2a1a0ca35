// SPDX-License-Identifier: Apache-2.0
#include "agent/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

static void current_path(const struct log_file *f, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s%s", f->path, has_suffix(f->path, "/") ? "nomad.log" : "");
}

/* Inserts `middle` before the file's extension, which defaults to ".log". */
static void rotated_path(const struct log_file *f, const char *middle, char ret[PATH_MAX])
{
    char path[PATH_MAX];
    current_path(f, path);
    char *name = strrchr(path, '/'), *dot = strrchr(name ? name : path, '.');
    size_t n = dot ? (size_t)(dot - path) : strlen(path);
    if ((size_t)snprintf(ret, PATH_MAX, "%.*s-%s%s", (int)n, path, middle, dot ? dot : ".log") >=
        PATH_MAX)
        *ret = '\0';
}

static void remove_oldest(const struct log_file *f)
{
    char pattern[PATH_MAX];
    glob_t all = {0};
    rotated_path(f, "*", pattern);
    if (f->max_files > 0 && glob(pattern, 0, NULL, &all) == 0) /* sorted: the oldest first */
        for (size_t i = 0; i + (size_t)f->max_files < all.gl_pathc; i++)
            unlink(all.gl_pathv[i]);
    globfree(&all);
}

static int open_file(struct log_file *f, nsec_t now)
{
    char path[PATH_MAX];
    struct statx st;
    current_path(f, path);
    f->fd =
        open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY, f->mode ? f->mode : 0640);
    if (f->fd < 0)
        return -errno;
    bool known = statx(f->fd, "", AT_EMPTY_PATH, STATX_SIZE | STATX_BTIME, &st) == 0;
    f->size = known ? (int64_t)st.stx_size : 0;
    f->created = known && st.stx_mask & STATX_BTIME ? st.stx_btime.tv_sec * NSEC_SEC : now;
    return 0;
}

static int rotate_file(struct log_file *f, nsec_t now)
{
    char from[PATH_MAX], to[PATH_MAX], time[32];
    snprintf(time, sizeof(time), "%lld", (long long)now);
    current_path(f, from);
    rotated_path(f, time, to);
    if (!*to || (rename(from, to) < 0 && errno != ENOENT))
        return 0; /* An oversized file is better than lost messages. */
    log_file_close(f);
    remove_oldest(f);
    int r = open_file(f, now);
    f->created = now;
    return r;
}

/* Writes all of the text or none, because a partial line would corrupt the next one. */
static int append_text(struct log_file *f, struct str text)
{
    size_t n = 0;
    while (n < text.n) {
        ssize_t r = write(f->fd, text.p + n, text.n - n);
        if (r < 0 && errno == EINTR)
            continue;
        if (r <= 0) {
            int e = r < 0 ? -errno : -ENOSPC;
            off_t end = n ? lseek(f->fd, 0, SEEK_CUR) : -1;
            if (end >= (off_t)n && ftruncate(f->fd, end - (off_t)n) < 0)
                f->size += (int64_t)n; /* The partial line cannot be removed. */
            return e;
        }
        n += (size_t)r;
    }
    f->size += (int64_t)n;
    return 0;
}

int log_file_write(struct log_file *f, struct str text, nsec_t now)
{
    int r = f->fd < 0 ? open_file(f, now) : 0;
    if (r == 0 && ((f->max_bytes > 0 && f->size >= f->max_bytes) ||
                   (f->max_age > 0 && now - f->created >= f->max_age)))
        r = rotate_file(f, now);
    return r < 0 ? r : append_text(f, text);
}

void log_file_close(struct log_file *f)
{
    if (f->fd >= 0)
        close(f->fd);
    f->fd = -1;
}
