// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_access.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/str.h"
#include "base/uuid.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/list_ids.h"

/* Each file of this directory has the name that is pulled, and then the IDs that the node had
 * before. It is locked while the pull runs. */
#define PULLS ".pulls"
#define INCOMPLETE "incomplete\n" /* This line ends a list of IDs that dockerd failed to give. */

/* A file that exists but cannot be read allows nobody. */
static bool is_allowed(const char *dir, const char *id, const char *owner)
{
    char path[PATH_MAX], line[512];
    bool listed = false;
    snprintf(path, sizeof(path), "%s/%s", dir, id);
    FILE *f = fopen(path, "re");
    if (!f)
        return errno == ENOENT;
    while (!listed && fgets(line, sizeof(line), f)) {
        const struct str entry = str_n(line, strcspn(line, "\n"));
        /* Earlier releases have recorded only the name. */
        listed = str_eqz(entry, owner) || str_eq(entry, image_ref_owner_namespace(owner));
    }
    fclose(f);
    return listed;
}

/* With an empty `owner` the image becomes private, and nobody is added. */
int image_access_grant(const char *dir, const char *id, const char *owner, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, id);
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    return fd < 0 || (*owner && dprintf(fd, "%s\n", owner) < 0) || fsync(fd) < 0
               ? err_errno(err, -errno, "%s", path)
               : 0;
}

/* ---- announced pulls ---- */

enum { UNKNOWN = 1 };

/* Appends a line with the ID of the named image if it exists, or of every image if `name` is NULL.
 * Fails only if dockerd is unreachable, so that one job's broken image does not stop the others.
 * Returns UNKNOWN after an internal error of dockerd. */
static int list_ids(struct engine *e, const char *name, struct buf *out, struct err *err)
{
    const int r = name ? engine_list_image_id(e, name, out, err)
                       : engine_list_ids(e, "/images/json", out, err);
    if (engine_is_away(r) || r == -ECANCELED)
        return r;
    if (r < 0 || r >= 500)
        return UNKNOWN;
    return out->failed ? -ENOMEM : 0;
}

int image_access_announce(struct engine *e, const char *dir, const char *name, struct err *err)
{
    char draft[PATH_MAX], path[PATH_MAX];
    cleanup_buf struct buf ids = {0};
    struct uuid id;
    int r = list_ids(e, name, &ids, err);
    if (r < 0 || (r = list_ids(e, NULL, &ids, err)) < 0)
        return r;
    if (r == UNKNOWN)
        buf_addz(&ids, INCOMPLETE);
    uuid_random(&id);
    snprintf(path, sizeof(path), "%s/" PULLS, dir);
    (void)mkdir(dir, 0700);
    (void)mkdir(path, 0700);
    snprintf(draft, sizeof(draft), "%s/" PULLS "/.%s", dir, UUID_Z(&id));
    snprintf(path, sizeof(path), "%s/" PULLS "/%s", dir, UUID_Z(&id));
    cleanup_fd int fd = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0 && flock(fd, LOCK_EX) == 0 && dprintf(fd, "%s\n%s", name, nonull(ids.p)) > 0 &&
        rename(draft, path) == 0 && fsync(fd) == 0)
        return take_fd(&fd);
    r = err_errno(err, -errno, "%s", path);
    (void)unlink(draft);
    return r;
}

static int protect_pulled_image(struct engine *e, const char *dir, char *announcement,
                                struct err *err)
{
    cleanup_buf struct buf ids = {0};
    const char *name = strsep(&announcement, "\n");
    int r = list_ids(e, name, &ids, err);
    /* Any new image may be the private one. A pull opens a public one again. */
    if (r == UNKNOWN && !has_suffix(nonull(announcement), INCOMPLETE))
        r = list_ids(e, NULL, &ids, err);
    for (char *rest = ids.p, *id; r == 0 && (id = strsep(&rest, "\n"));)
        r = strstr(nonull(announcement), id) ? 0 : image_access_grant(dir, id, "", err);
    return r;
}

static int process_announcement(struct engine *e, const char *dir, const char *file,
                                struct err *err)
{
    char path[PATH_MAX];
    cleanup_free char *text = NULL;
    snprintf(path, sizeof(path), "%s/" PULLS "/%s", dir, file);
    FILE *f = fopen(path, "re");
    if (!f)
        return errno == ENOENT ? 0 : err_errno(err, -errno, "%s", path);
    const bool has_ended = flock(fileno(f), LOCK_SH | LOCK_NB) == 0;
    int r =
        getdelim(&text, &(size_t){0}, '\0', f) > 0 ? protect_pulled_image(e, dir, text, err) : 0;
    if (r == 0 && has_ended)
        (void)unlink(path);
    fclose(f);
    return MIN(r, 0);
}

int image_access_process_pulls(struct engine *e, const char *dir, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" PULLS, dir);
    cleanup_dir DIR *list = opendir(path);
    if (!list)
        return errno == ENOENT ? 0 : err_errno(err, -errno, "%s", path);
    int r = 0;
    for (const struct dirent *d; r == 0 && (d = dir_next(list));)
        r = *d->d_name == '.' ? 0 : process_announcement(e, dir, d->d_name, err);
    return r;
}

int image_access_check(struct engine *e, const char *dir, const char *id, const char *owner,
                       struct err *err)
{
    int r = image_access_process_pulls(e, dir, err);
    return r < 0 ? r : is_allowed(dir, id, owner);
}

void image_access_prune(struct engine *e, const char *dir)
{
    char path[320];
    cleanup_dir DIR *list = dir ? opendir(dir) : NULL;
    int status = list ? image_access_process_pulls(e, dir, NULL) : 0;
    for (const struct dirent *d; status >= 0 && (d = dir_next(list));) {
        if (*d->d_name == '.')
            continue;
        snprintf(path, sizeof(path), "/images/%s/json", d->d_name);
        status = engine_call(e, "GET", path, (struct str){0}, NULL, NULL);
        if (status == 404)
            (void)unlinkat(dirfd(list), d->d_name, 0);
    }
}
