// SPDX-License-Identifier: Apache-2.0
#include "client/template/kept_secret.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/write.h"
#include "client/env/alloc_file.h"
#include "model/msgpack.h"
#include "model/table.h"

#define SIZE_MAX_KEPT ((size_t)16 << 20)

#define N CHG_NONE
#define S struct kept_secret
static const struct field kept_fields[] = {
    F(1, lease_id, "LeaseID", NULL, FT_STR, N), F(2, lease, "Lease", NULL, FT_DUR, N),
    F(3, until, "Until", NULL, FT_TIME, N),     F(4, token, "Token", NULL, FT_INT, N),
    F(5, answer, "Answer", NULL, FT_BYTES, N),
};
static SCHEMA(kept_schema, "KeptSecret", kept_fields);
#undef S

/* "<secrets of the allocation>/<task>/kept-<hash of the key>" */
static int path_of(const struct template_watch *w, char *ret, size_t size)
{
    const struct template_asker *who = template_watch_asker(w);
    const struct client_config *cf = &w->place->env->config;
    struct alloc_dir d = {0};
    if (isempty(cf->run_dir) || alloc_dir_of(cf->alloc_dir, cf->run_dir, &who->alloc->id, &d) < 0)
        return -ENOENT;
    int n = snprintf(ret, size, "%s/%s/kept-%016llx", nonull(d.secrets), who->task->name,
                     (unsigned long long)hash_bytes(w->key, strlen(w->key), 1));
    alloc_dir_free(&d);
    return n < (int)size ? 0 : -ENAMETOOLONG;
}

const struct kept_secret *kept_secret_find(struct arena *a, const struct template_watch *w,
                                           int64_t token)
{
    char path[4096];
    cleanup_buf struct buf b = {0};
    void *found = NULL;
    if (path_of(w, path, sizeof(path)) < 0 || plain_file_read(path, SIZE_MAX_KEPT, &b, NULL) < 0)
        return NULL;
    struct reader rd = reader_of(b.p, b.n);
    if (model_decode(&kept_schema, a, &rd, &found) < 0)
        return NULL;
    const struct kept_secret *k = found;
    return k->token == token && k->until > now_wall() ? k : NULL;
}

void kept_secret_put(const struct template_watch *w, const struct kept_secret *k)
{
    char path[4096], fresh[4100];
    cleanup_buf struct buf b = {0};
    if (path_of(w, path, sizeof(path)) < 0)
        return;
    model_encode(&kept_schema, k, &b);
    snprintf(fresh, sizeof(fresh), "%s.new", path);
    cleanup_fd int fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0 && (b.failed || write_all(fd, buf_str(&b)) < 0 || rename(fresh, path) < 0))
        (void)unlink(fresh);
}

void kept_secret_renew(const struct template_watch *w, int64_t token, nsec_t lease)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct kept_secret *old = a ? kept_secret_find(a, w, token) : NULL;
    if (!old)
        return;
    struct kept_secret k = *old;
    k.lease = lease;
    k.until = now_wall() + lease;
    kept_secret_put(w, &k);
}
