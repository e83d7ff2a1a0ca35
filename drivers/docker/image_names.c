// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_names.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/percent.h"
#include "base/read.h"
#include "base/write.h"
#include "drivers/docker/image_lock.h"

/* Both kinds of files have two lines: the name, and an image ID. */
#define GUARD "guard-"
#define MARKER "pulled-"
#define SHORT_MARKER MARKER "short-" /* podman may write the name below any registry. */
#define NO_IMAGE "-"                 /* A guard has this ID if the name did not exist. */
#define ANY_IMAGE "*"                /* A marker has this ID until the pull has ended. */
/* An engine may still finish a pull after its connection has been closed. */
#define ABANDONED_PULL_TIME (10 * NSEC_MIN)
enum { RECORD_MAX = 8192 };

/* ---- files ---- */

struct record {
    const char *name, *id; /* Both are NULL if there is no file. */
};

static int read_record_at(const struct image_names *n, const char *path, struct record *ret,
                          struct err *err)
{
    cleanup_buf struct buf text = {0};
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    const int r = fd < 0 ? -errno : read_all(fd, RECORD_MAX, &text);
    *ret = (struct record){0};
    if (r < 0)
        return r == -ENOENT ? 0 : err_errno(err, r, "%s", path);
    char *rest = arena_str(n->a, buf_str(&text));
    if (!rest)
        return -ENOMEM;
    ret->name = strsep(&rest, "\n");
    ret->id = isempty(rest) ? NO_IMAGE : strsep(&rest, "\n");
    return 0;
}

static int read_record(const struct image_names *n, const char *kind, const char *name,
                       struct record *ret, struct err *err)
{
    char path[PATH_MAX];
    image_file_path(n->dir, kind, name, "", path);
    return read_record_at(n, path, ret, err);
}

static int write_record(const struct image_names *n, const char *kind, const char *name,
                        const char *id, struct err *err)
{
    char path[PATH_MAX];
    const char *text = arena_printf(n->a, "%s\n%s\n", name, id);
    image_file_path(n->dir, kind, name, "", path);
    const int r = text ? write_file_durable(n->dir, path, str_of(text)) : -ENOMEM;
    return r < 0 ? err_errno(err, r, "%s", path) : 0;
}

/* A pull's records end under the exclusive lock, so that a reader who has seen the name that the
 * pull wrote also finds them. Returns a descriptor that holds the lock. */
static int lock_records(const struct image_names *n, int operation, struct err *err)
{
    (void)mkdir(n->dir, 0700);
    cleanup_fd int fd = open(n->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || flock(fd, operation) < 0 ? err_errno(err, -errno, "%s", n->dir) : take_fd(&fd);
}

static void remove_record(const struct image_names *n, const char *kind, const char *name)
{
    char path[PATH_MAX];
    image_file_path(n->dir, kind, name, "", path);
    (void)unlink(path);
}

/* dockerd records a digest for every image that it has pulled. podman has one for all images. */
static bool was_never_pulled(const struct found_image *image)
{
    const struct val digests = val_at(image->details, "RepoDigests");
    return digests.type == VAL_LIST && digests.list.n == 0;
}

/* A marker that cannot be read counts. */
static bool has_marker(const struct image_names *n, const char *kind, const char *name,
                       const struct found_image *image)
{
    struct record marker;
    return read_record(n, kind, name, &marker, NULL) < 0 || streq(marker.id, image->id) ||
           (streq(marker.id, ANY_IMAGE) && !was_never_pulled(image));
}

static bool was_written_by_job(const struct image_names *n, const char *tag,
                               const struct found_image *image)
{
    if (has_prefix(tag, "localhost/"))
        return false;
    for (const char *slash = strchr(tag, '/'); slash; slash = strchr(slash + 1, '/'))
        if (has_marker(n, SHORT_MARKER, slash + 1, image))
            return true;
    return has_marker(n, MARKER, tag, image);
}

/* ---- requests to the engine ---- */

static int inspect_image(const struct image_names *n, const char *reference,
                         struct found_image *ret, struct err *err)
{
    struct val details;
    const char *path = reference ? arena_printf(n->a, "/images/%s/json", reference) : NULL;
    const int r = engine_get_json(n->e, path, n->a, &details, err);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    const char *id = val_text_at(details, "Id");
    if (!*id || strchr(id, '/'))
        return err_set(err, -EBADMSG, "%s's answer about the image has no ID", engine_name(n->e));
    *ret = (struct found_image){id, reference, reference, .details = details};
    return 1;
}

int image_tag(struct engine *e, const char *image, const char *name, struct err *err)
{
    cleanup_buf struct buf path = {0};
    const char *colon = strrchr(name, ':');
    assert(colon);
    buf_addz(&path, engine_is_podman(e) ? "/libpod/images/" : "/images/");
    percent_encode(&path, str_of(image));
    buf_addz(&path, "/tag?repo=");
    percent_encode(&path, str_n(name, (size_t)(colon - name)));
    buf_addz(&path, "&tag=");
    percent_encode(&path, str_of(colon + 1));
    const int r =
        path.failed ? -ENOMEM : engine_call(e, "POST", path.p, (struct str){0}, NULL, err);
    return r == 404 ? -ENOENT : r >= 400 ? -EIO : MIN(r, 0);
}

static int restore_name(const struct image_names *n, const struct record *guard, struct err *err)
{
    struct found_image now;
    if (inspect_image(n, guard->name, &now, NULL) == 1 && was_never_pulled(&now))
        return 0;
    int r = streq(guard->id, NO_IMAGE) ? -ENOENT : image_tag(n->e, guard->id, guard->name, err);
    if (r != -ENOENT)
        return r;
    const char *path = arena_printf(n->a, "/images/%s", guard->name);
    r = path ? engine_call(n->e, "DELETE", path, (struct str){0}, NULL, err) : -ENOMEM;
    return r >= 400 && r != 404 ? -EIO : MIN(r, 0);
}

/* ---- lookup ---- */

static const char *tag_at(const struct found_image *image, size_t i)
{
    const struct val tags = val_at(image->details, "RepoTags");
    if (tags.type != VAL_LIST || i >= tags.list.n)
        return NULL;
    return tags.list.items[i].type == VAL_STR ? tags.list.items[i].s.p : "";
}

static bool is_private_name(const char *tag)
{
    return has_prefix(tag, IMAGE_PRIVATE_REGISTRY "/");
}

static bool matches_short_name(const char *tag, const char *short_name)
{
    const size_t length = strlen(short_name);
    return has_suffix(tag, short_name) && strlen(tag) > length &&
           tag[strlen(tag) - length - 1] == '/' && !is_private_name(tag);
}

enum { NOT_FOUND, OF_OPERATOR, OF_JOB };

/* Returns who has supplied the image of a shared name, or a negative errno. */
static int find_shared(const struct image_names *n, const char *name, struct found_image *ret,
                       struct err *err)
{
    struct record guard;
    const char *canonical = image_ref_canonical(n->a, name);
    cleanup_fd int lock = canonical ? lock_records(n, LOCK_SH, err) : -ENOMEM;
    int found = lock < 0 ? lock : inspect_image(n, name, ret, err);
    const int r = found < 0 ? found : read_record(n, GUARD, canonical, &guard, err);
    if (r < 0)
        return r;
    if (guard.id && !(found == 1 && was_never_pulled(ret)))
        found = streq(guard.id, NO_IMAGE) ? 0 : inspect_image(n, guard.id, ret, err);
    if (found != 1)
        return found;
    ret->name = canonical;
    return was_written_by_job(n, canonical, ret) ? OF_JOB : OF_OPERATOR;
}

const char *image_names_binding(const struct image_names *n, const struct image_ref *image)
{
    /* A short name need not mean the image of Docker Hub, which is its canonical form. */
    const char *key = image->is_short
                          ? arena_printf(n->a, IMAGE_PRIVATE_REGISTRY "/%s", image->name)
                          : image->name;
    return key ? image_ref_private(n->a, n->ns, key) : NULL;
}

static int find_own(const struct image_names *n, const struct image_ref *image,
                    struct found_image *ret, struct err *err)
{
    const int r = inspect_image(n, image_names_binding(n, image), ret, err);
    if (r != 1)
        return r;
    ret->is_own = true;
    ret->name = image->is_short ? image->name : image_ref_canonical(n->a, image->name);
    return ret->name ? 1 : -ENOMEM;
}

/* A digest can name an index, from which podman lets a job choose any platform. */
static int find_digest(const struct image_names *n, const char *name, struct found_image *ret,
                       struct err *err)
{
    const int r = inspect_image(n, name, ret, err);
    if (r == 1 && streq(val_text_at(ret->details, "Os"), "linux") &&
        !*val_text_at(ret->details, "Variant"))
        return 1; /* The caller pulls a foreign architecture again. */
    for (size_t i = 0; r == 1 && tag_at(ret, i); i++)
        if (is_private_name(tag_at(ret, i)))
            return 0;
    return r;
}

static int find_full_name(const struct image_names *n, const char *name, struct found_image *ret,
                          struct err *err)
{
    if (!image_names_binds(n, name))
        return inspect_image(n, name, ret, err);
    int r = find_own(n, &(struct image_ref){name}, ret, err);
    if (r != 0)
        return r;
    r = image_ref_is_tag(name) ? find_shared(n, name, ret, err) : find_digest(n, name, ret, err);
    return r == OF_JOB ? 0 : r;
}

/* As a last resort, podman matches a short name against the images of all registries. */
static int find_match(const struct image_names *n, const char *name, struct found_image *ret,
                      struct err *err)
{
    struct found_image match;
    int r = inspect_image(n, name, &match, err);
    if (r != 1) /* Any job's image may match, even one whose description is too large to read. */
        return r == -EMSGSIZE ? 0 : r;
    r = 0;
    for (size_t i = 0; r == 0 && tag_at(&match, i); i++)
        if (matches_short_name(tag_at(&match, i), name))
            r = find_full_name(n, tag_at(&match, i), ret, err);
    return r;
}

static int find_short_name(const struct image_names *n, const struct image_ref *image,
                           struct found_image *ret, struct err *err)
{
    const char *local = arena_printf(n->a, "localhost/%s", image->name);
    int r = local ? find_full_name(n, local, ret, err) : -ENOMEM;
    if (r == 0)
        r = find_own(n, image, ret, err);
    if (r == 0)
        r = find_own(n, &(struct image_ref){image->name}, ret, err);
    return r == 0 ? find_match(n, image->name, ret, err) : r;
}

bool image_names_binds(const struct image_names *n, const char *name)
{
    return !isempty(n->dir) &&
           (image_ref_is_tag(name) || (strchr(name, '@') && engine_is_podman(n->e)));
}

int image_names_find(const struct image_names *n, const struct image_ref *image,
                     struct found_image *ret, struct err *err)
{
    if (!isempty(n->dir) && image->is_short)
        return find_short_name(n, image, ret, err);
    const int r = find_full_name(n, image->name, ret, err);
    return r == 0 && image->local_name ? find_full_name(n, image->local_name, ret, err) : r;
}

const char *image_names_display(const struct image_names *n, const struct found_image *image)
{
    struct found_image shared;
    return image->is_own && inspect_image(n, image->name, &shared, NULL) == 1 &&
                   streq(shared.id, image->id)
               ? image->name
               : image->reference;
}

/* ---- pulls ---- */

/* The pull may write a name that does not exist yet, so the marker comes first. */
static int begin_short_pull(const struct image_names *n, struct name_change *c, struct err *err)
{
    struct record marker;
    const int r = read_record(n, SHORT_MARKER, c->image.name, &marker, err);
    c->is_unsettled = marker.id != NULL;
    return r < 0 ? r : write_record(n, SHORT_MARKER, c->image.name, ANY_IMAGE, err);
}

int image_names_begin_pull(const struct image_names *n, struct name_change *c, struct err *err)
{
    const char *name = c->image.name;
    struct found_image shared;
    struct record guard, marker;
    (void)mkdir(n->dir, 0700);
    if (!image_ref_is_tag(name))
        return 0;
    if (c->image.is_short)
        return begin_short_pull(n, c, err);
    const int origin = find_shared(n, name, &shared, err);
    int r = origin < 0 ? origin : read_record(n, GUARD, name, &guard, err);
    if (r == 0)
        r = read_record(n, MARKER, name, &marker, err);
    if (r < 0)
        return r;
    c->is_unsettled = guard.id != NULL;
    c->is_restored |=
        c->is_unsettled || (origin == OF_OPERATOR && (marker.id || !c->was_downloaded));
    return c->is_restored ? write_record(n, GUARD, name, origin ? shared.id : NO_IMAGE, err)
                          : write_record(n, MARKER, name, ANY_IMAGE, err);
}

/* Replaces the marker of a short name by those of the names that podman has written. */
static int end_short_pull(const struct image_names *n, const struct name_change *c, int result,
                          struct err *err)
{
    struct found_image image = {.details = val_null()};
    int r = result == 0 ? MIN(inspect_image(n, c->pulled, &image, err), 0) : 0;
    for (size_t i = 0; r == 0 && tag_at(&image, i); i++)
        if (matches_short_name(tag_at(&image, i), c->image.name))
            r = write_record(n, MARKER, tag_at(&image, i), image.id, err);
    if (r == 0 && !c->is_unsettled)
        remove_record(n, SHORT_MARKER, c->image.name);
    return r;
}

static int end_marked_pull(const struct image_names *n, const struct name_change *c,
                           struct err *err)
{
    struct found_image now;
    const int r = inspect_image(n, c->image.name, &now, err);
    if (r == 0)
        remove_record(n, MARKER, c->image.name);
    return r == 1 ? write_record(n, MARKER, c->image.name, now.id, err) : r;
}

static int end_guarded_pull(const struct image_names *n, const struct name_change *c,
                            struct err *err)
{
    struct record guard;
    int r = read_record(n, GUARD, c->image.name, &guard, err);
    if (r == 0 && guard.id)
        r = restore_name(n, &guard, err);
    if (r == 0 && !c->is_unsettled)
        remove_record(n, GUARD, c->image.name);
    return r;
}

int image_names_end_pull(const struct image_names *n, const struct name_change *c, int result,
                         bool has_ended, struct err *err)
{
    if (!has_ended)
        return 0;
    const char *own = image_names_binding(n, &c->image);
    const int r = !own ? -ENOMEM : result == 0 ? image_tag(n->e, c->pulled, own, err) : 0;
    if (r < 0 || !image_ref_is_tag(c->image.name))
        return r;
    cleanup_fd int lock = lock_records(n, LOCK_EX, err);
    if (lock < 0)
        return lock;
    return c->image.is_short ? end_short_pull(n, c, result, err)
           : c->is_restored  ? end_guarded_pull(n, c, err)
                             : end_marked_pull(n, c, err);
}

/* ---- garbage collection ---- */

static void prune_record(const struct image_names *n, const char *file, const char *lock_dir)
{
    struct record record;
    struct found_image image;
    struct stat st;
    const char *path = nonull(arena_printf(n->a, "%s/%s", n->dir, file));
    if (read_record_at(n, path, &record, NULL) < 0 || !record.name)
        return;
    /* A pull may have rewritten the file before the lock was taken. */
    cleanup_fd int name_lock = image_lock_try(lock_dir, record.name, NULL);
    if (name_lock < 0 || read_record_at(n, path, &record, NULL) < 0 || !record.name ||
        stat(path, &st) < 0)
        return;
    const bool is_old = (nsec_t)st.st_mtim.tv_sec * NSEC_SEC < now_wall() - ABANDONED_PULL_TIME;
    if (has_prefix(file, MARKER)) {
        if (is_old && inspect_image(n, record.name, &image, NULL) == 0)
            (void)unlink(path);
        return;
    }
    cleanup_fd int lock = restore_name(n, &record, NULL) == 0 && is_old
                              ? lock_records(n, LOCK_EX | LOCK_NB, NULL)
                              : -1;
    if (lock >= 0)
        (void)unlink(path);
}

void image_names_prune(const struct image_names *n, const char *lock_dir)
{
    cleanup_dir DIR *list = isempty(n->dir) ? NULL : opendir(n->dir);
    for (const struct dirent *d; list && (d = dir_next(list));) {
        cleanup_arena struct arena *a = arena_new(0);
        if (a && *d->d_name != '.' && !has_suffix(d->d_name, ".tmp"))
            prune_record(&(struct image_names){n->e, a, n->dir, n->ns}, d->d_name, lock_dir);
    }
}
