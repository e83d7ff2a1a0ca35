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
#define NO_IMAGE "-"  /* A guard has this ID if the name did not exist. */
#define ANY_IMAGE "*" /* A marker has this ID until the pull has ended. */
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

/* A guard is removed under the exclusive lock, so that a reader who has seen the engine's wrong
 * name also finds the guard. Returns a descriptor that holds the lock. */
static int lock_guards(const struct image_names *n, int operation, struct err *err)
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

/* Returns whether the tag has a marker, or one of its short forms that is longer than `length`. A
 * marker that cannot be read counts. */
static bool has_marker(const struct image_names *n, const char *tag, const char *id, size_t length)
{
    for (const char *p = tag; strlen(p) > length; p += strcspn(p, "/") + (strchr(p, '/') != NULL)) {
        struct record marker;
        if (read_record(n, MARKER, p, &marker, NULL) < 0 || streq(marker.id, id) ||
            streq(marker.id, ANY_IMAGE))
            return true;
    }
    return false;
}

bool image_names_was_pulled(const struct image_names *n, const struct found_image *image)
{
    return !isempty(n->dir) && !has_prefix(image->reference, IMAGE_PRIVATE_REGISTRY "/") &&
           has_marker(n, image->name, image->id, 0);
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
    *ret = (struct found_image){id, reference, reference, details};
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
    int r = streq(guard->id, NO_IMAGE) ? -ENOENT : image_tag(n->e, guard->id, guard->name, err);
    if (r != -ENOENT)
        return r;
    const char *path = arena_printf(n->a, "/images/%s", guard->name);
    r = path ? engine_call(n->e, "DELETE", path, (struct str){0}, NULL, err) : -ENOMEM;
    return r >= 400 && r != 404 ? -EIO : MIN(r, 0);
}

/* ---- lookup ---- */

static int find_shared(const struct image_names *n, const char *name, struct found_image *ret,
                       struct err *err)
{
    struct record guard;
    const char *canonical = image_ref_canonical(n->a, name);
    cleanup_fd int lock = canonical ? lock_guards(n, LOCK_SH, err) : -ENOMEM;
    int found = lock < 0 ? lock : inspect_image(n, name, ret, err);
    const int r = found < 0 ? found : read_record(n, GUARD, canonical, &guard, err);
    if (r < 0)
        return r;
    if (guard.id)
        found = streq(guard.id, NO_IMAGE) ? 0 : inspect_image(n, guard.id, ret, err);
    if (found == 1)
        ret->name = canonical;
    return found;
}

static int find_private(const struct image_names *n, const char *name, struct found_image *ret,
                        struct err *err)
{
    const int r = inspect_image(n, image_ref_private(n->a, n->ns, name), ret, err);
    return r == 1 && !(ret->name = image_ref_canonical(n->a, name)) ? -ENOMEM : r;
}

static int find_full_name(const struct image_names *n, const char *name, struct found_image *ret,
                          struct err *err)
{
    if (isempty(n->dir) || !image_ref_is_tag(name))
        return inspect_image(n, name, ret, err);
    const int r = find_private(n, name, ret, err);
    return r == 0 ? find_shared(n, name, ret, err) : r;
}

/* As a last resort, podman matches a short name against the images of all registries. Such a match
 * counts only if the operator has supplied it, or podman has pulled it for this very name. */
static bool is_meant_by(const struct image_names *n, const char *short_name, const char *tag,
                        const char *id)
{
    struct record marker;
    const size_t length = strlen(short_name);
    if (!has_suffix(tag, short_name) || strlen(tag) == length ||
        tag[strlen(tag) - length - 1] != '/' || has_prefix(tag, IMAGE_PRIVATE_REGISTRY "/"))
        return false;
    return streq(tag, image_ref_canonical(n->a, short_name)) || !has_marker(n, tag, id, length) ||
           (read_record(n, MARKER, short_name, &marker, NULL) == 0 && streq(marker.id, id));
}

static int find_short_name(const struct image_names *n, const char *name, struct found_image *ret,
                           struct err *err)
{
    struct found_image match;
    const char *local = arena_printf(n->a, "localhost/%s", name);
    int r = local ? find_private(n, local, ret, err) : -ENOMEM;
    if (r == 0)
        r = find_private(n, name, ret, err);
    if (r != 0 || (r = inspect_image(n, name, &match, err)) != 1)
        return r;
    const struct val tags = val_at(match.details, "RepoTags");
    for (size_t i = 0; tags.type == VAL_LIST && i < tags.list.n; i++) {
        const struct val tag = tags.list.items[i];
        if (tag.type == VAL_STR && is_meant_by(n, name, tag.s.p, match.id) &&
            (r = find_full_name(n, tag.s.p, ret, err)) != 0)
            return r;
    }
    return 0;
}

int image_names_find(const struct image_names *n, const struct image_ref *image,
                     struct found_image *ret, struct err *err)
{
    if (!isempty(n->dir) && image->is_short)
        return find_short_name(n, image->name, ret, err);
    const int r = find_full_name(n, image->name, ret, err);
    return r == 0 && image->local_name ? find_full_name(n, image->local_name, ret, err) : r;
}

/* ---- pulls ---- */

/* With podman, an image of Docker Hub would take precedence over the operator's local one. */
static int hides_local_image(const struct image_names *n, const char *name, struct err *err)
{
    struct found_image local;
    const char *hub = has_prefix(name, "docker.io/library/") ? "docker.io/library/" : "docker.io/";
    if (!engine_is_podman(n->e) || !has_prefix(name, hub))
        return 0;
    return inspect_image(n, arena_printf(n->a, "localhost/%s", name + strlen(hub)), &local, err);
}

int image_names_begin_pull(const struct image_names *n, struct name_change *c, struct err *err)
{
    struct found_image shared = {.id = NO_IMAGE}, own;
    struct record guard;
    (void)mkdir(n->dir, 0700);
    if (c->is_short)
        return write_record(n, MARKER, c->name, ANY_IMAGE, err);
    const int exists = find_shared(n, c->name, &shared, err);
    int r = exists < 0 ? exists : read_record(n, GUARD, c->name, &guard, err);
    if (r < 0)
        return r;
    c->is_unsettled = guard.id != NULL;
    c->is_private |=
        c->is_unsettled || (exists && !c->was_downloaded && !has_marker(n, c->name, shared.id, 0));
    if (!c->is_private)
        r = find_private(n, c->name, &own, err);
    if (!c->is_private && r == 0 && !exists)
        r = hides_local_image(n, c->name, err);
    if (r < 0)
        return r;
    c->is_private |= r == 1;
    return c->is_private ? write_record(n, GUARD, c->name, exists ? shared.id : NO_IMAGE, err)
                         : write_record(n, MARKER, c->name, ANY_IMAGE, err);
}

static int end_shared_pull(const struct image_names *n, const struct name_change *c, int result,
                           struct err *err)
{
    struct found_image now;
    const int r = c->is_short && result < 0 ? 0 : inspect_image(n, c->name, &now, err);
    if (r == 0)
        remove_record(n, MARKER, c->name);
    return r == 1 ? write_record(n, MARKER, c->name, now.id, err) : r;
}

int image_names_end_pull(const struct image_names *n, const struct name_change *c, int result,
                         bool has_ended, struct err *err)
{
    struct record guard;
    if (!has_ended)
        return 0;
    if (!c->is_private)
        return end_shared_pull(n, c, result, err);
    const char *own = image_ref_private(n->a, n->ns, c->name);
    int r = !own ? -ENOMEM : result == 0 ? image_tag(n->e, c->name, own, err) : 0;
    if (r == 0)
        r = read_record(n, GUARD, c->name, &guard, err);
    if (r == 0 && guard.id)
        r = restore_name(n, &guard, err);
    if (r < 0 || c->is_unsettled)
        return r;
    cleanup_fd int lock = lock_guards(n, LOCK_EX, err);
    if (lock >= 0)
        remove_record(n, GUARD, c->name);
    return MIN(lock, 0);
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
                              ? lock_guards(n, LOCK_EX | LOCK_NB, NULL)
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
