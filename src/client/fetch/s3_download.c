// SPDX-License-Identifier: Apache-2.0
/* Downloads the objects below a prefix, one page of the listing at a time. */
#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/read.h"
#include "client/fetch/s3.h"

/* A page has 1000 keys of 1024 bytes at most, and encoding can triple their length. */
enum { PAGE_BYTES_MAX = 4 << 20 };

struct prefix_download {
    struct s3_session *session;
    const char *prefix;
    struct fetch_tree tree;
    int64_t objects, bytes;
    fetch_progress_cb progress;
    void *user;
};

int s3_session_open(const struct fetch_spec *s, struct s3_session *ret, struct err *err)
{
    int r = s3_check_credentials(s, err);
    if (r < 0)
        return r;
    CURL *curl = curl_easy_init();
    if (!curl)
        return -ENOMEM;
    *ret = (struct s3_session){.spec = s,
                               .credentials = s3_credentials_of(s),
                               .curl = curl,
                               .deadline = s->timeout > 0 ? now_mono() + s->timeout : 0};
    return 0;
}

void s3_session_close(struct s3_session *session)
{
    curl_easy_cleanup(take_ptr(session->curl));
}

/* A policy that covers only the keys below a prefix makes the store answer 403 for the prefix. */
static bool found_nothing(const struct s3_session *session)
{
    return session->status == 404 || session->status == 403;
}

bool s3_may_be_prefix(const struct s3_session *session)
{
    const struct fetch_spec *s = session->spec;
    return found_nothing(session) && s->mode == FETCH_ANY && !fetch_is_archive(s) &&
           !fetch_has_checksum(s) && isempty(s->s3.version);
}

static int list_page(struct prefix_download *d, struct arena *a, const char *token,
                     struct s3_page *ret, struct err *err)
{
    cleanup_buf struct buf xml = {0};
    cleanup_fd int fd = memfd_create("listing", MFD_CLOEXEC);
    if (fd < 0)
        return -errno;
    const char *url = s3_list_url(a, d->session->spec->s3.bucket_url, d->prefix, token);
    int r =
        url ? fetch_download_s3(d->session, url, fd, PAGE_BYTES_MAX, 0, NULL, NULL, err) : -ENOMEM;
    if (r == -EREMOTEIO && !token && found_nothing(d->session))
        return -ENOENT;
    if (r == 0)
        r = lseek(fd, 0, SEEK_SET) < 0 ? -errno : read_all(fd, PAGE_BYTES_MAX, &xml);
    return r < 0 ? r : s3_parse_page(a, buf_str(&xml), ret, err);
}

static void object_progress_cb(void *user, int64_t done, int64_t total unused_arg)
{
    const struct prefix_download *d = user;
    d->progress(d->user, d->bytes + done, 0);
}

static int download_object(struct prefix_download *d, struct arena *a, const char *key,
                           const char *size_field, struct err *err)
{
    const struct fetch_spec *s = d->session->spec;
    int64_t listed_size = 0;
    const int64_t limit = s->max_download;
    struct stat st;
    char size[24];
    if (!has_prefix(key, d->prefix))
        return err_set(err, -EPERM, "it is outside of the prefix that was listed");
    if (s3_key_is_prefix(key)) /* Web consoles create such objects to show empty folders. */
        return 0;
    cleanup_fd int fd = fetch_tree_create_file(&d->tree, key + strlen(d->prefix), err);
    int r = fd < 0 ? fd : s3_check_key(key, err);
    if (r < 0)
        return r;
    const char *url = s3_object_url(a, s->s3.bucket_url, key, NULL);
    if (!url)
        return -ENOMEM;
    const int64_t left = limit > 0 ? MAX(limit - d->bytes, (int64_t)1) : 0;
    (void)parse_i64(str_of(size_field), &listed_size);
    r = fetch_download_s3(d->session, url, fd, left, MAX(listed_size, (int64_t)0),
                          object_progress_cb, d, err);
    if (fstat(fd, &st) < 0)
        return -errno;
    d->bytes += st.st_size;
    if (r == -EFBIG || (limit > 0 && d->bytes > limit))
        return err_set(err, -EFBIG, "the objects together are larger than %s",
                       size_text((uint64_t)limit, size));
    object_progress_cb(d, 0, 0);
    return r;
}

/* Replaces *token by that of the next page, or by NULL after the last one. */
static int download_page(struct prefix_download *d, char **token, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    const int64_t max_files = d->tree.max_files;
    struct s3_page page = {0};
    int r = a ? list_page(d, a, *token, &page, err) : -ENOMEM;
    if (r < 0)
        return err_wrap(err, r, "cannot list the objects");
    if (page.next_token && streq(page.next_token, *token))
        return err_set(err, -EREMOTEIO, "the store repeats a page of its listing");
    d->objects += (int64_t)page.keys.n;
    if (max_files > 0 && d->objects > max_files)
        return err_set(err, -EPERM,
                       "the prefix has more than %lld objects (see "
                       "client.artifact.decompression_file_count_limit)",
                       (long long)max_files);
    for (size_t i = 0; i < page.keys.n; i++)
        if ((r = download_object(d, a, page.keys.items[i], page.sizes.items[i], err)) < 0)
            return err_wrap(err, r, "object \"%s\"", page.keys.items[i]);
    free(*token);
    *token = page.next_token ? strdup(page.next_token) : NULL;
    return page.next_token && !*token ? -ENOMEM : 0;
}

int s3_download_prefix(struct s3_session *session, int dir_fd, fetch_progress_cb progress,
                       void *user, int64_t *ret_bytes, struct err *err)
{
    const char *key = nonull(session->spec->s3.key);
    cleanup_free char *token = NULL;
    cleanup_buf struct buf prefix = {0};
    buf_printf(&prefix, "%s%s", key, s3_key_is_prefix(key) ? "" : "/");
    if (prefix.failed)
        return -ENOMEM;
    struct prefix_download d = {.session = session,
                                .prefix = nonull(prefix.p),
                                .tree = {dir_fd, session->spec->max_files},
                                .progress = progress,
                                .user = user};
    do {
        int r = download_page(&d, &token, err);
        if (r < 0)
            return r;
    } while (token);
    if (!d.objects)
        return err_set(err, -ENOENT, "no object has the prefix \"%s\"", d.prefix);
    *ret_bytes = d.bytes;
    return 0;
}
