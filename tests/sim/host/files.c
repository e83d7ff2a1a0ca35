// SPDX-License-Identifier: Apache-2.0
/* Simulates the files that the agent reads and writes whole. Those below "memory/" do not survive a
 * power cut. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/env/alloc_file.h"
#include "client/env/memory_file.h"
#include "client/node/client_identity.h"
#include "client/node/client_internal.h"
#include "tests/sim/host/box.h"

static struct box_file *find_file(const struct box *b, const char *path, bool creates)
{
    return creates ? map_get_or_create(&box_current()->files, path, offsetof(struct box_file, path))
                   : map_get(&b->files, str_of(path));
}

static struct box_file *find_in_alloc(const struct box *b, const char *alloc, const char *rel,
                                      bool in_memory, bool creates)
{
    cleanup_buf struct buf path = {0};
    buf_printf(&path, "%s/%s/%s", in_memory || strstr(rel, "/secrets/") ? "memory" : "disk", alloc,
               rel);
    return find_file(b, path.p, creates);
}

static const char *alloc_of(const struct alloc_dir *d)
{
    return strrchr(d->path, '/') + 1;
}

static void set_content(struct box_file *f, struct str bytes)
{
    buf_reset(&f->content);
    buf_add_str(&f->content, bytes);
}

static int get_content(const struct box_file *f, const char *name, struct buf *out, struct err *err)
{
    if (!f)
        return err_errno(err, -ENOENT, "%s", name);
    buf_add_str(out, buf_str(&f->content));
    return 0;
}

struct str box_read_file(const struct box *b, const struct uuid *alloc, const char *rel)
{
    const struct box_file *f = find_in_alloc(b, UUID_Z(alloc), rel, false, false);
    return f ? buf_str(&f->content) : (struct str){0};
}

/* ---- the real directory ---- */

static char data_dir[64];

static void remove_data_dir(void)
{
    static const char *const below[] = {"/client/artifacts", "/client", ""};
    char path[100];
    for (size_t i = 0; i < ARRAY_LEN(below); i++) {
        snprintf(path, sizeof(path), "%s%s", data_dir, below[i]);
        (void)rmdir(path);
    }
}

const char *box_data_dir(void)
{
    char path[100];
    if (*data_dir)
        return data_dir;
    snprintf(data_dir, sizeof(data_dir), "/tmp/nomad-sim-%d", (int)getpid());
    snprintf(path, sizeof(path), "%s/client", data_dir);
    (void)mkdir(data_dir, 0700);
    (void)mkdir(path, 0700);
    (void)atexit(remove_data_dir);
    return data_dir;
}

/* ---- client/env/alloc_file.c ---- */

int alloc_file_write(const struct alloc_dir *d, const char *task, const char *rel, struct str bytes,
                     const struct alloc_file_owner *own, struct err *err)
{
    set_content(find_in_alloc(box_current(), alloc_of(d), rel, false, true), bytes);
    return 0;
}

int alloc_file_read(const struct alloc_dir *d, const char *task, const char *rel, size_t max,
                    struct buf *out, struct err *err)
{
    return get_content(find_in_alloc(box_current(), alloc_of(d), rel, false, false), rel, out, err);
}

int plain_file_read(const char *path, size_t max, struct buf *out, struct err *err)
{
    return get_content(find_file(box_current(), path, false), path, out, err);
}

/* ---- client/node/client_identity.c ---- */

int client_write_text(const char *dir, const char *path, const char *text, struct err *err)
{
    set_content(find_file(box_current(), path, true), str_of(text));
    return 0;
}

/* ---- client/env/memory_file.c ---- */

void memory_file_write(const struct alloc_dir *d, const char *name, const struct schema *s,
                       const void *obj)
{
    struct box_file *f = find_in_alloc(box_current(), alloc_of(d), name, true, true);
    buf_reset(&f->content);
    model_encode(s, obj, &f->content);
}

void *memory_file_read(const struct alloc_dir *d, const char *name, const struct schema *s,
                       struct arena *a)
{
    const struct box_file *f = find_in_alloc(box_current(), alloc_of(d), name, true, false);
    void *obj = NULL;
    if (!f)
        return NULL;
    struct reader r = reader_of(f->content.p, f->content.n);
    return model_decode(s, a, &r, &obj) < 0 ? NULL : obj;
}

void memory_file_remove(const struct alloc_dir *d, const char *name)
{
    struct box_file *f = find_in_alloc(box_current(), alloc_of(d), name, true, false);
    if (f)
        box_remove_file(box_current(), f);
}
