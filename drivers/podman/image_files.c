// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/image_files.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/hash.h"
#include "base/path.h"
#include "base/percent.h"
#include "drivers/docker/container.h"
#include "drivers/podman/spec_writer.h"

#define SIZE_MAX_MIB 64
#define CACHE_SLOTS 1024
/* These are the bits of Go's fs.FileMode for a link, and for a device, a pipe and a socket. */
#define SYMBOLIC_LINK (1 << 27)
#define SPECIAL_FILE (1 << 26 | 1 << 25 | 1 << 24)
/* On a host with this file, podman before 5.2.4 mounts the policies from the image. */
#define FIPS_MARKER "/etc/system-fips"
#define FIPS_POLICIES "/usr/share/crypto-policies/back-ends/FIPS"

struct image_files {
    struct engine *e;
    const char *container;
    struct arena *a;
    struct err *err;
};

struct image_file {
    int64_t mode, size;
    const char *target; /* It is NULL unless the file is a link, and has no links itself. */
};

static int parse_description(const struct image_files *f, const char *header,
                             struct image_file *ret)
{
    struct str json;
    struct val stat;
    if (base64url_decode(f->a, str_n(header, strcspn(header, "=")), &json) < 0 ||
        val_from_json(f->a, json, &stat, NULL) < 0 || val_at(stat, "mode").type != VAL_INT ||
        val_at(stat, "size").type != VAL_INT)
        return -EBADMSG;
    *ret = (struct image_file){val_at(stat, "mode").i, val_at(stat, "size").i};
    if (ret->mode & SYMBOLIC_LINK)
        ret->target = val_text_at(stat, "linkTarget");
    return !ret->target || *ret->target == '/' ? 1 : -EBADMSG;
}

/* Works like lstat(). Returns 1 if the file exists, and 0 if not. */
static int describe_file(const struct image_files *f, const char *path, struct image_file *ret)
{
    cleanup_buf struct buf url = {0};
    struct engine_stream s = {.fd = -1};
    *ret = (struct image_file){0};
    /* podman would take the path for a pattern. */
    if (strpbrk(path, "*?[\\"))
        return err_set(f->err, -EPERM, "the path %.200s has one of the characters *?[\\", path);
    buf_printf(&url, "/containers/%s/archive?path=", f->container);
    percent_encode(&url, str_of(path));
    const struct engine_request q = {.method = "HEAD", .path = url.p};
    const int status = url.failed ? -ENOMEM : engine_open(f->e, &q, &s, f->err);
    engine_close(&s);
    if (status < 0)
        return status;
    /* A link whose target is missing has both the status 404 and a description. */
    if (status == 404 && !*s.answer.path_stat)
        return 0;
    if ((status == 200 || status == 404) && parse_description(f, s.answer.path_stat, ret) == 1)
        return 1;
    return err_set(f->err, -EIO,
                   "podman cannot describe %.200s in the image; it may be too long, or in a loop "
                   "of links",
                   path);
}

/* Replaces the links in a clean path with their targets, up to the first part that is missing. */
static int resolve_links(const struct image_files *f, const char *path, const char **ret)
{
    const char *done = "", *rest = streq(path, "/") ? "" : path;
    for (int r = 1; r == 1 && *rest;) {
        struct image_file file;
        const int length = 1 + (int)strcspn(rest + 1, "/");
        done = arena_printf(f->a, "%s%.*s", done, length, rest);
        rest += length;
        r = done ? describe_file(f, done, &file) : -ENOMEM;
        if (r < 0)
            return r;
        if (file.target)
            done = streq(file.target, "/") ? "" : file.target;
    }
    *ret = arena_printf(f->a, "%s%s", done, *done || *rest ? rest : "/");
    return *ret ? 0 : -ENOMEM;
}

/* The runtime reads the file again when the container has its own /dev, /proc and /sys. */
static bool is_in_kernel_mount(const char *path)
{
    return path_is_within(path, "/dev") || path_is_within(path, "/proc") ||
           path_is_within(path, "/sys");
}

/* Returns the number of the two files that are links. */
static int check_user_files(const struct image_files *f)
{
    static const char *const paths[] = {"/etc/passwd", "/etc/group"};
    int links = 0;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct image_file file;
        int r = describe_file(f, paths[i], &file);
        const char *target = file.target;
        if (r == 1 && target)
            r = describe_file(f, target, &file);
        if (r < 0)
            return r;
        if ((target && is_in_kernel_mount(target)) || file.target || (file.mode & SPECIAL_FILE) ||
            file.size > SIZE_MAX_MIB << 20)
            return err_set(f->err, -EPERM, "its %s is not a regular file of at most %d MiB",
                           paths[i], SIZE_MAX_MIB);
        links += target != NULL;
    }
    return links;
}

static bool is_fips_host(void)
{
    return access(FIPS_MARKER, F_OK) == 0;
}

static int check_fips_policies(const struct image_files *f)
{
    const char *resolved = FIPS_POLICIES;
    const int r = is_fips_host() ? resolve_links(f, FIPS_POLICIES, &resolved) : 0;
    return r < 0 || streq(resolved, FIPS_POLICIES)
               ? r
               : err_set(f->err, -EPERM, "its path " FIPS_POLICIES " has a symbolic link");
}

static int examine_probe(const struct image_files *f, bool *ret_has_linked_user_files)
{
    struct image_file dev, etc;
    int r = describe_file(f, "/dev", &dev);
    if (dev.target)
        return err_set(f->err, -EPERM, "its /dev is a symbolic link");
    if (r >= 0)
        r = describe_file(f, "/etc", &etc);
    if (r >= 0)
        r = check_user_files(f);
    if (r < 0)
        return r;
    *ret_has_linked_user_files = r > 0 || etc.target;
    return check_fips_policies(f);
}

static const char *name_probe(const struct docker_order *o, struct arena *a)
{
    return arena_printf(a, "nomad_probe_%s", o->name);
}

void podman_remove_probe(struct engine *e, const struct docker_order *o, struct arena *a)
{
    const char *name = name_probe(o, a);
    if (name)
        (void)container_remove(e, name, NULL);
}

static int create_probe(const struct image_files *f, const char *image_id, struct val labels)
{
    cleanup_buf struct buf body = {0};
    struct json_writer w = json_writer(&body, 0);
    jw_obj_begin(&w);
    spec_put_text(&w, "name", f->container);
    spec_put_text(&w, "image", image_id);
    spec_put_text(&w, "image_volume_mode", "ignore");
    spec_put_namespace(&w, "netns", "none");
    spec_put_list(&w, "command", &(struct strs){(const char *[]){"none"}, 1});
    spec_put_value(&w, "labels", labels);
    jw_obj_end(&w);
    const int r = body.failed ? -ENOMEM
                              : engine_call(f->e, "POST", "/libpod/containers/create",
                                            buf_str(&body), NULL, f->err);
    return r == 201 ? 0 : r < 0 ? r : err_wrap(f->err, -EIO, "podman");
}

static int run_probe(const struct image_files *f, const char *image_id, struct val labels,
                     bool *ret_has_linked_user_files)
{
    int r = container_remove(f->e, f->container, f->err);
    if (r == 0)
        r = create_probe(f, image_id, labels);
    if (r < 0)
        return r;
    r = examine_probe(f, ret_has_linked_user_files);
    (void)container_remove(f->e, f->container, NULL);
    return r;
}

/* A probe takes as long as the rest of a start, so its result is cached. An image's ID does not
 * identify its files, but the directory of its top layer does, whose name is a hash of all layers.
 * Storage drivers other than overlay do not report it. */
int podman_examine_image(struct engine *e, const struct docker_order *o,
                         const struct found_image *image, struct val labels, struct arena *a,
                         bool *ret_has_linked_user_files, struct err *err)
{
    const struct image_files f = {e, name_probe(o, a), a, err};
    const char *layer =
        val_text_at(val_at(val_at(image->details, "GraphDriver"), "Data"), "UpperDir");
    const char *key = arena_printf(a, "%d%s", is_fips_host(), layer);
    char slot[8], link[PATH_MAX], cached[PATH_MAX] = "";
    if (!f.container || !key)
        return -ENOMEM;
    snprintf(slot, sizeof(slot), "%u", (unsigned)(hash_bytes(key, strlen(key), 0) % CACHE_SLOTS));
    docker_link_path(o->run_dir, DOCKER_EXAMINED, slot, link);
    if (readlink(link, cached, sizeof(cached) - 1) > 0 && streq(cached + 1, key)) {
        *ret_has_linked_user_files = *cached == '1';
        return 0;
    }
    const int r = run_probe(&f, image->id, labels, ret_has_linked_user_files);
    if (r == 0 && *layer) {
        snprintf(cached, sizeof(cached), "%d%s", *ret_has_linked_user_files, key);
        (void)unlink(link);
        (void)!symlink(cached, link);
    }
    return r;
}

int podman_resolve_work_dir(struct engine *e, const char *container, const char *work_dir,
                            struct arena *a, const char **ret, struct err *err)
{
    const char *clean = path_clean(a, work_dir);
    const int r =
        clean ? resolve_links(&(struct image_files){e, container, a, err}, clean, ret) : -ENOMEM;
    if (r < 0)
        return r;
    const char *rest = has_prefix(work_dir, *ret) ? work_dir + strlen(*ret) : NULL;
    return rest && (!*rest || streq(rest, "/"));
}
