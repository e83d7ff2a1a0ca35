// SPDX-License-Identifier: Apache-2.0
#include "helper/cni_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "base/child.h"

static int is_configuration(const struct dirent *e)
{
    return has_suffix(e->d_name, ".conflist") || has_suffix(e->d_name, ".conf") ||
           has_suffix(e->d_name, ".json");
}

static int read_config(const char *dir, const char *name, json_t **ret, struct err *err)
{
    char path[PATH_MAX];
    cleanup_buf struct buf text = {0};
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int r = fd < 0 ? -errno : read_whole_fd(fd, CNI_BYTES_MAX, &text);
    if (r < 0)
        return err_errno(err, r, "%s", path);
    r = cni_list_read(buf_str(&text), ret, err);
    return r < 0 ? err_wrap(err, r, "%s", path) : 0;
}

/* Calls `cb` for each valid configuration until it returns nonzero. */
static int for_each_config(const char *dir, int (*cb)(void *ctx, json_t *list), void *ctx,
                           struct err *err)
{
    struct dirent **files = NULL;
    int r = 0, n = scandir(dir, &files, is_configuration, alphasort);
    if (n < 0)
        return errno == ENOENT ? 0 : err_errno(err, -errno, "%s", dir);
    for (int i = 0; i < n; i++) {
        cleanup_json json_t *list = NULL;
        if (r == 0 && read_config(dir, files[i]->d_name, &list, err) == 0)
            r = cb(ctx, list);
        free(files[i]);
    }
    free(files);
    return r;
}

struct names {
    struct arena *a;
    struct strs *to;
};

static int add_name_cb(void *ctx, json_t *list)
{
    const struct names *n = ctx;
    for (size_t i = 0; i < n->to->n; i++)
        if (streq(n->to->items[i], cni_list_name(list)))
            return 0;
    const char *name = arena_strdup(n->a, cni_list_name(list));
    return name ? strs_add(n->a, n->to, name) : -ENOMEM;
}

int cni_dir_names(const char *dir, struct arena *a, struct strs *ret, struct err *err)
{
    struct names n = {a, ret};
    return for_each_config(dir, add_name_cb, &n, err);
}

struct wanted {
    const char *name;
    json_t *list;
};

static int match_name_cb(void *ctx, json_t *list)
{
    struct wanted *w = ctx;
    if (!streq(w->name, cni_list_name(list)))
        return 0;
    w->list = json_incref(list);
    return 1;
}

int cni_dir_find(const char *dir, const char *name, json_t **ret, struct err *err)
{
    struct wanted w = {.name = name};
    struct err why = {0};
    int r = for_each_config(dir, match_name_cb, &w, &why);
    *ret = w.list;
    if (r < 0)
        return err_set(err, r, "%s", why.text);
    return w.list ? 0
                  : err_set(err, -ENOENT, "no file in %s has it%s%s", dir, *why.text ? "; " : "",
                            why.text);
}
