// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/tidy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/hash.h"
#include "base/log.h"
#include "drivers/docker/container.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/image_names.h"
#include "drivers/docker/list_ids.h"
#include "model/json.h"

/* ---- images ---- */

static void record_path(const char *dir, const char *name, char ret[4096])
{
    snprintf(ret, 4096, "%s/%016llx", dir, (unsigned long long)hash_bytes(name, strlen(name), 0));
}

/* A record has the name, and optionally the ID on a second line. */
struct record {
    char name[1200];
    const char *id;
    nsec_t used_at;
};

static bool read_record(int dir, const char *file, struct record *ret)
{
    struct stat st;
    cleanup_fd int fd = openat(dir, file, O_RDONLY | O_CLOEXEC);
    const ssize_t n = fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)
                          ? -1
                          : read(fd, ret->name, sizeof(ret->name) - 1);
    if (n <= 0)
        return false;
    char *rest = ret->name;
    rest[n] = '\0';
    (void)strsep(&rest, "\n");
    ret->id = rest;
    ret->used_at = (nsec_t)st.st_mtim.tv_sec * NSEC_SEC;
    return true;
}

static void write_record(const char *dir, const char *name, const char *id)
{
    char path[4096];
    record_path(dir, name, path);
    (void)mkdir(dir, 0700);
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || dprintf(fd, "%s%s%s", name, id ? "\n" : "", nonull(id)) < 0)
        log_warn("docker", "cannot remember that image %s is to be removed", name);
}

void image_downloaded(const char *dir, const char *name)
{
    if (!isempty(dir))
        write_record(dir, name, NULL);
}

void image_downloaded_with_id(const char *dir, const char *name, const char *id,
                              const char *previous)
{
    char path[4096];
    struct record old = {0};
    if (isempty(dir))
        return;
    record_path(dir, name, path);
    const bool has_record = read_record(AT_FDCWD, path, &old);
    if (previous && (!has_record || (old.id && !streq(old.id, previous))))
        return;
    if ((previous ?: old.id) && !streq(previous ?: old.id, id))
        write_record(dir, previous ?: old.id, NULL);
    write_record(dir, name, id);
}

void image_used(const char *dir, const char *name)
{
    char path[4096];
    if (isempty(dir))
        return;
    record_path(dir, name, path);
    (void)utimensat(AT_FDCWD, path, NULL, 0);
}

/* The checks below return 1 or 0, or a negative errno if the engine has not told. An image is
 * removed only if all of them have an answer. */

static int has_ids(int status, const struct buf *ids)
{
    if (status != 200)
        return status < 0 ? status : status == 404 ? -ENOENT : -EIO;
    return ids->failed ? -ENOMEM : ids->n > 0;
}

static int find_id(struct engine *e, const char *name, struct buf *id)
{
    const int r = has_ids(engine_list_image_id(e, name, id, NULL), id);
    return r == -ENOENT ? 0 : r == 0 ? -EIO : r;
}

/* An engine refuses to remove only the last name of an image that a container uses. */
static int is_in_use(struct engine *e, const char *name)
{
    cleanup_buf struct buf path = {0}, image = {0}, containers = {0};
    const int r = find_id(e, name, &image);
    if (r != 1)
        return r;
    const char *id = image.p + (has_prefix(image.p, "sha256:") ? strlen("sha256:") : 0);
    buf_printf(&path, "%s%.*s%s", LIST_BY("ancestor"), (int)strcspn(id, "\n"), id, LIST_END);
    return path.failed ? -ENOMEM
                       : has_ids(engine_list_ids(e, path.p, &containers, NULL), &containers);
}

static int has_moved(struct engine *e, const struct record *record)
{
    cleanup_buf struct buf id = {0};
    const int r = record->id ? find_id(e, record->name, &id) : 0;
    return r == 1 ? !has_prefix(id.p, record->id) : r;
}

struct collection {
    const char *dir, *lock_dir;
    nsec_t before; /* Images that were used later stay. */
};

static int remove_image(struct engine *e, const struct collection *c, const char *name)
{
    char path[1300];
    cleanup_fd int lock = image_lock_try(c->lock_dir, IMAGE_TAGS_LOCK, NULL);
    if (lock == -EAGAIN)
        return 0;
    snprintf(path, sizeof(path), "/images/%s", name);
    const int r = engine_call(e, "DELETE", path, (struct str){0}, NULL, &(struct err){0});
    if (r == 200)
        log_info("docker", "removed image %s, which no task uses any more", name);
    return r < 0 ? r : r == 200 || r == 404;
}

/* Returns 1 if the record is no longer needed, 0 if it stays, or a negative errno. */
static int collect_image(struct engine *e, const struct collection *c, const struct record *record)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct image_names names = {e, a};
    const char *name = record->name;
    bool has_tag = false;
    int r;
    if (!a)
        return -ENOMEM;
    if (image_ref_is_tag(name)) {
        r = has_moved(e, record);
        if (r == 1)
            image_downloaded(c->dir, record->id);
        if (r != 0)
            return r;
        r = image_names_expand_pulled(&names, &name);
    } else {
        r = image_names_inspect_pinned(&names, name, &has_tag);
    }
    if (r != 1)
        return r < 0 ? r : 1;
    /* Whoever has set a tag still wants the image, which would go with its digest or ID. */
    r = has_tag ? 1 : is_in_use(e, name);
    return r != 0 ? MIN(r, 0) : remove_image(e, c, name);
}

void images_tidy(struct engine *e, const char *path, const char *lock_dir, nsec_t delay)
{
    const struct collection c = {path, lock_dir, now_wall() - delay};
    cleanup_dir DIR *dir = isempty(path) ? NULL : opendir(path);
    for (int pass = 0; dir && pass < 2; pass++) { /* The tags go first. */
        rewinddir(dir);
        for (const struct dirent *d; (d = dir_next(dir));) {
            struct record record;
            if (d->d_name[0] == '.' || !read_record(dirfd(dir), d->d_name, &record) ||
                record.used_at > c.before || image_ref_is_tag(record.name) != (pass == 0))
                continue;
            const int r = collect_image(e, &c, &record);
            if (r == 1)
                (void)unlinkat(dirfd(dir), d->d_name, 0);
            if (r == -ECANCELED || engine_is_away(r))
                return;
        }
    }
}

/* ---- containers ---- */

static bool is_dangling(const struct container_tidy *t, const struct val *c)
{
    const struct val created = val_at(*c, "Created"), labels = val_at(*c, "Labels");
    const char *unit = val_text_or_null(labels, LABEL_UNIT);
    return streq(val_text_or_null(labels, LABEL_NODE), t->node_id) && unit &&
           created.type == VAL_INT && created.i * NSEC_SEC < now_wall() - t->grace &&
           (!t->running_only || streq(val_text_or_null(*c, "State"), "running")) &&
           !t->has_unit(t->user, unit);
}

/* Returns -EMSGSIZE if the list is too large to read. */
static int tidy_listed(struct engine *e, const char *path, const struct container_tidy *t)
{
    struct err err;
    struct val all;
    cleanup_buf struct buf b = {0};
    cleanup_arena struct arena *a = arena_new(0);
    const int status = a ? engine_call(e, "GET", path, (struct str){0}, &b, &err) : -ENOMEM;
    if (status != 200)
        return MIN(status, 0);
    if (val_from_json_exact(a, buf_str(&b), &all, &err) < 0 || all.type != VAL_LIST)
        return -EMSGSIZE;
    for (size_t i = 0; i < all.list.n; i++) {
        const char *id = val_text_or_null(all.list.items[i], "Id");
        if (!id || !is_dangling(t, &all.list.items[i]))
            continue;
        log_warn("docker", "container %.12s belongs to no task any more%s", id,
                 t->dry_run ? "" : "; removing it");
        int r = t->dry_run ? 0 : container_remove(e, id, &err);
        if (r == -ECANCELED)
            return r;
        if (r < 0)
            log_warn("docker", "cannot remove container %.12s: %s", id, err.text);
    }
    return 0;
}

void containers_tidy(struct engine *e, const struct container_tidy *t)
{
    static const char all[] = LIST_BY("label") LABEL_NODE LIST_END;
    cleanup_buf struct buf ids = {0};
    if (tidy_listed(e, all, t) != -EMSGSIZE || engine_list_ids(e, all, &ids, NULL) != 200)
        return;
    /* The labels of one job's containers must not hide the containers of the others. */
    for (char *rest = ids.p, *id; !isempty(id = strsep(&rest, "\n"));) {
        char one[320];
        snprintf(one, sizeof(one), "%s%s%s", LIST_BY("id"), id, LIST_END);
        const int r = tidy_listed(e, one, t);
        if (r < 0 && r != -EMSGSIZE)
            return;
    }
}
