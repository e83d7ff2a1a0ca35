// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_access.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/str.h"

bool image_access_allows(const char *dir, const char *id, const char *ns)
{
    char path[PATH_MAX], line[512];
    bool listed = false;
    snprintf(path, sizeof(path), "%s/%s", dir, id);
    FILE *f = fopen(path, "re");
    if (!f)
        return errno == ENOENT;
    while (!listed && fgets(line, sizeof(line), f))
        listed = str_eqz(str_n(line, strcspn(line, "\n")), ns);
    fclose(f);
    return listed;
}

int image_access_grant(const char *dir, const char *id, const char *ns, bool make_private,
                       struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, id);
    const bool is_private = access(path, F_OK) == 0;
    if (is_private ? image_access_allows(dir, id, ns) : !make_private)
        return 0;
    (void)mkdir(dir, 0700);
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    return fd < 0 || dprintf(fd, "%s\n", ns) < 0 || fsync(fd) < 0
               ? err_errno(err, -errno, "%s", path)
               : 0;
}

void image_access_tidy(struct engine *e, const char *dir)
{
    char path[320];
    DIR *list = dir ? opendir(dir) : NULL;
    int status = 0;
    for (const struct dirent *d; list && status >= 0 && (d = readdir(list));) {
        if (*d->d_name == '.')
            continue;
        snprintf(path, sizeof(path), "/images/%s/json", d->d_name);
        status = engine_call(e, "GET", path, (struct str){0}, NULL, NULL);
        if (status == 404)
            (void)unlinkat(dirfd(list), d->d_name, 0);
    }
    if (list)
        closedir(list);
}
