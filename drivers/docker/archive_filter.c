// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/archive_filter.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>

#include "base/write.h"
#include "drivers/docker/image_ref.h"
#include "model/json.h"

#define CONTAINERD_NAME "io.containerd.image.name"
#define OCI_NAME "org.opencontainers.image.ref.name"
/* A manifest can add a digest to another's image, so it must leave a name there (image_names.h). */
#define UNNAMED "unnamed:latest"
enum { METADATA_MAX = 4 << 20, CHUNK_SIZE = 65536 };

struct filter {
    struct archive *in, *out;
    struct arena *a;
    const char *owner;
    int64_t bytes_left;
    struct buf manifest, index; /* The rewritten files, which are written last. */
    struct err *err;
    int out_fd;
    bool has_failed;
};

static la_ssize_t write_block(struct archive *out, void *user, const void *data, size_t n)
{
    const struct filter *f = user;
    const int r = f->has_failed ? 0 : write_all(f->out_fd, str_n(data, n));
    if (r < 0)
        archive_set_error(out, -r, "%s", strerror(-r));
    return r < 0 ? -1 : (la_ssize_t)n;
}

static int report_archive_error(const struct filter *f, struct archive *which)
{
    return err_set(f->err, which == f->in ? -EINVAL : -EPIPE, "%s",
                   archive_error_string(which) ?: "the archive is damaged");
}

/* ---- the files that name images ---- */

/* Go ignores the case of keys, so only known members are copied. */
static void copy_members(struct json_writer *w, struct val from, const char *const *keys)
{
    for (; *keys; keys++)
        if (val_get(from, str_of(*keys))) {
            jw_key(w, *keys);
            jw_val(w, val_at(from, *keys));
        }
}

static const char *find_private_name(const struct filter *f, struct val name)
{
    struct image_ref image;
    if (name.type != VAL_STR || image_ref_parse(f->a, name.s.p, &image, NULL) < 0)
        return NULL;
    return image_ref_private(f->a, f->owner, image.name);
}

static int rewrite_manifest(struct filter *f, struct val images, struct json_writer *w)
{
    static const char *const keys[] = {"Config", "Layers", NULL};
    if (images.type != VAL_LIST)
        return err_set(f->err, -EINVAL, "manifest.json is not a list of images");
    jw_arr_begin(w);
    for (size_t i = 0; i < images.list.n; i++) {
        const struct val tags = val_at(images.list.items[i], "RepoTags");
        jw_obj_begin(w);
        copy_members(w, images.list.items[i], keys);
        jw_key(w, "RepoTags");
        jw_arr_begin(w);
        for (size_t k = 0; tags.type == VAL_LIST && k < tags.list.n; k++) {
            const char *name = find_private_name(f, tags.list.items[k]);
            if (name)
                jw_str(w, name);
        }
        jw_arr_end(w);
        jw_obj_end(w);
    }
    jw_arr_end(w);
    return 0;
}

static int rewrite_index(struct filter *f, struct val index, struct json_writer *w)
{
    static const char *const of_index[] = {"schemaVersion", "mediaType", NULL};
    static const char *const of_image[] = {"mediaType", "digest", "size", "platform", NULL};
    const struct val images = val_at(index, "manifests");
    if (images.type != VAL_LIST)
        return err_set(f->err, -EINVAL, "index.json has no list of manifests");
    jw_obj_begin(w);
    copy_members(w, index, of_index);
    jw_key(w, "manifests");
    jw_arr_begin(w);
    for (size_t i = 0; i < images.list.n; i++) {
        const struct val annotations = val_at(images.list.items[i], "annotations");
        const char *name = find_private_name(f, val_at(annotations, CONTAINERD_NAME))
                               ?: find_private_name(f, val_at(annotations, OCI_NAME))
                               ?: image_ref_private(f->a, f->owner, UNNAMED);
        if (!name)
            return -ENOMEM;
        jw_obj_begin(w);
        copy_members(w, images.list.items[i], of_image);
        jw_key(w, "annotations");
        jw_obj_begin(w);
        for (int k = 0; k < 2; k++) {
            jw_key(w, k ? OCI_NAME : CONTAINERD_NAME);
            jw_str(w, name);
        }
        jw_obj_end(w);
        jw_obj_end(w);
    }
    jw_arr_end(w);
    jw_obj_end(w);
    return 0;
}

static int read_metadata(struct filter *f, const char *path, int64_t size, struct buf *to)
{
    struct val parsed;
    if (size > METADATA_MAX || to->n)
        return err_set(f->err, -EINVAL, "%s is repeated or larger than 4 MiB", path);
    char *text = arena_array(f->a, char, (size_t)size + 1);
    if (!text)
        return -ENOMEM;
    if (archive_read_data(f->in, text, (size_t)size) != size)
        return report_archive_error(f, f->in);
    if (val_from_json(f->a, str_n(text, (size_t)size), &parsed, f->err) < 0)
        return err_wrap(f->err, -EINVAL, "%s", path);
    struct json_writer w = json_writer(to, 0);
    const int r =
        to == &f->manifest ? rewrite_manifest(f, parsed, &w) : rewrite_index(f, parsed, &w);
    return r == 0 && to->failed ? -ENOMEM : r;
}

/* ---- entries ---- */

static int write_header(struct filter *f, const char *path, int64_t size, const char *link)
{
    struct archive_entry *entry = archive_entry_new();
    if (!entry)
        return -ENOMEM;
    archive_entry_copy_pathname(entry, path);
    archive_entry_set_mode(entry, link ? AE_IFLNK | 0777 : AE_IFREG | 0644);
    archive_entry_set_size(entry, size);
    if (link)
        archive_entry_copy_symlink(entry, link);
    const int r = archive_write_header(f->out, entry);
    archive_entry_free(entry);
    return r == ARCHIVE_OK ? 0 : report_archive_error(f, f->out);
}

static int write_data(struct filter *f, struct str data)
{
    return archive_write_data(f->out, data.p, data.n) < 0 ? report_archive_error(f, f->out) : 0;
}

static int copy_file(struct filter *f, const char *path, int64_t size)
{
    static char chunk[CHUNK_SIZE];
    la_ssize_t n = 0;
    int r = write_header(f, path, size, NULL);
    while (r == 0 && (n = archive_read_data(f->in, chunk, sizeof(chunk))) > 0)
        r = write_data(f, str_n(chunk, (size_t)n));
    return n < 0 ? report_archive_error(f, f->in) : r;
}

/* Removes "." and empty components. Returns false if the path has "..", or leads through a link. */
static bool normalize_path(const char *path, struct buf *to)
{
    for (size_t n; *(path += strspn(path, "/")); path += n) {
        n = strcspn(path, "/");
        if (str_eqz(str_n(path, n), "..") || has_suffix(nonull(to->p), "/layer.tar"))
            return false;
        if (!str_eqz(str_n(path, n), "."))
            buf_printf(to, "%s%.*s", to->n ? "/" : "", (int)n, path);
    }
    return to->n && !to->failed;
}

/* `docker save` writes a repeated layer as a symbolic link. Any other link could stand in for one
 * of the files that name images. The engines create missing directories. */
static int copy_entry(struct filter *f, struct archive_entry *entry)
{
    cleanup_buf struct buf path = {0};
    const char *name = nonull(archive_entry_pathname(entry));
    const int64_t size = archive_entry_size(entry);
    const unsigned type = archive_entry_hardlink(entry) ? 0 : archive_entry_filetype(entry);
    if (type == AE_IFDIR)
        return 0;
    if (!normalize_path(name, &path) || size < 0 ||
        (type != AE_IFREG && !(type == AE_IFLNK && has_suffix(path.p, "/layer.tar"))))
        return err_set(f->err, -EINVAL, "the entry \"%.200s\" is not a part of an image", name);
    if (size > f->bytes_left - 512)
        return err_set(f->err, -EFBIG, "the archive's contents are too large");
    f->bytes_left -= size + 512;
    if (type == AE_IFLNK)
        return write_header(f, path.p, 0, nonull(archive_entry_symlink(entry)));
    if (streq(path.p, "manifest.json") || streq(path.p, "index.json"))
        return read_metadata(f, path.p, size, *path.p == 'm' ? &f->manifest : &f->index);
    return streq(path.p, "repositories") ? 0 : copy_file(f, path.p, size);
}

static int write_metadata(struct filter *f, const char *path, const struct buf *text)
{
    const int r = text->n ? write_header(f, path, (int64_t)text->n, NULL) : 0;
    return r == 0 && text->n ? write_data(f, buf_str(text)) : r;
}

static int copy_archive(struct filter *f, int in)
{
    struct archive_entry *entry;
    int r, status;
    archive_read_support_format_tar(f->in);
    archive_read_support_filter_gzip(f->in);
    archive_read_support_filter_bzip2(f->in);
    archive_read_support_filter_xz(f->in);
    archive_read_support_filter_zstd(f->in);
    archive_write_set_format_gnutar(f->out);
    if (archive_read_open_fd(f->in, in, CHUNK_SIZE) != ARCHIVE_OK)
        return report_archive_error(f, f->in);
    if (archive_write_open(f->out, f, NULL, write_block, NULL) != ARCHIVE_OK)
        return report_archive_error(f, f->out);
    /* The engines detect a compression by the first bytes, which are the first entry's name. */
    r = write_header(f, "filtered-by-nomad", 0, NULL);
    while (r == 0 && (status = archive_read_next_header(f->in, &entry)) != ARCHIVE_EOF)
        r = status == ARCHIVE_OK || status == ARCHIVE_WARN ? copy_entry(f, entry)
                                                           : report_archive_error(f, f->in);
    if (r == 0 && !f->manifest.n && !f->index.n)
        r = err_set(f->err, -EINVAL, "the archive has neither manifest.json nor index.json");
    if (r == 0)
        r = write_metadata(f, "manifest.json", &f->manifest);
    if (r == 0)
        r = write_metadata(f, "index.json", &f->index);
    return r == 0 && archive_write_close(f->out) != ARCHIVE_OK ? report_archive_error(f, f->out)
                                                               : r;
}

int archive_filter_run(int in, int out, const char *owner, int64_t max, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct filter f = {archive_read_new(), archive_write_new(), a, owner, max,
                       .err = err,         .out_fd = out};
    const int r = f.in && f.out && a ? copy_archive(&f, in) : -ENOMEM;
    archive_read_free(f.in);
    /* Closing would pad the last file and end the archive, and the engine would load it. */
    f.has_failed = r < 0;
    archive_write_free(f.out);
    buf_free(&f.manifest);
    buf_free(&f.index);
    return r;
}
