// SPDX-License-Identifier: Apache-2.0
#include "gossip/text_list.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/read.h"
#include "base/write.h"
#include "model/json.h"

enum { FILE_MAX = 64 << 10 };

int text_list_load(struct arena *a, const char *path, struct strs *ret, struct err *err)
{
    struct val v;
    cleanup_buf struct buf text = {0};
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, -errno, "%s", path);
    int r = read_all(fd, FILE_MAX, &text);
    if (r < 0)
        return err_errno(err, r, "%s", path);
    if (val_from_json(a, buf_str(&text), &v, NULL) < 0 || v.type != VAL_LIST)
        return err_set(err, -EINVAL, "%s holds no list of texts", path);
    for (size_t i = 0; i < v.list.n; i++) {
        const struct val *one = &v.list.items[i];
        if (one->type != VAL_STR)
            return err_set(err, -EINVAL, "%s holds something else than texts", path);
        if (strs_add(a, ret, one->s.p) < 0)
            return err_set(err, -ENOMEM, "out of memory");
    }
    return 0;
}

int text_list_save(const struct strs *l, const char *path, struct err *err)
{
    char tmp[4200];
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_arr_begin(&w);
    for (size_t i = 0; i < l->n; i++)
        jw_str(&w, l->items[i]);
    jw_arr_end(&w);
    buf_addc(&b, '\n');
    snprintf(tmp, sizeof(tmp), "%s.tmp", path);
    const struct atomic_write how = {tmp, O_TRUNC, .sync = fsync};
    const int r = b.failed ? -ENOMEM : write_file_atomic(AT_FDCWD, path, buf_str(&b), &how);
    return r < 0 ? err_errno(err, r, "cannot write %s", path) : 0;
}
