// SPDX-License-Identifier: Apache-2.0
#include "client/env/migration_request.h"

#include <errno.h>

#include "base/name.h"
#include "client/env/alloc_file.h"
#include "client/env/user_cache.h"

#define PEM_MAX (1 << 20)
#define TRIES 10
#define MAX_SILENCE (3 * NSEC_MIN)
#define STALL_TIME (10 * NSEC_SEC)

static int read_pem(struct arena *a, const char *path, const char **ret, struct err *err)
{
    cleanup_buf struct buf b = {0};
    int r = isempty(path) ? 0 : plain_file_read(path, PEM_MAX, &b, err);
    *ret = r == 0 && b.n ? arena_strndup(a, b.p, b.n) : NULL;
    return r;
}

/* Both nodes authenticate with an agent certificate of this region. */
static int add_certificates(const struct client_config *cf, struct arena *a, const char *address,
                            struct fetch_spec *s, struct err *err)
{
    int r = read_pem(a, cf->https_ca, &s->ca, err);
    if (r == 0)
        r = read_pem(a, cf->https_cert, &s->cert, err);
    if (r == 0)
        r = read_pem(a, cf->https_key, &s->key, err);
    s->connect_to = arena_printf(a, "::%s", address);
    return r < 0 || s->connect_to ? r : -ENOMEM;
}

int migration_request_build(const struct client_env *env, struct arena *a,
                            const struct migration_source *from, const struct strs *roots,
                            struct fetch_spec *ret, struct err *err)
{
    const struct client_config *cf = &env->config;
    const char *host = from->tls ? arena_printf(a, "client.%s.nomad", cf->region) : from->address,
               *token = arena_strdup(a, from->token);
    struct user_ids tasks;
    *ret = (struct fetch_spec){.tries = TRIES,
                               .backoff = NSEC_SEC,
                               .max_silence = MAX_SILENCE,
                               .stall_time = STALL_TIME,
                               .moved = *roots};
    /* The other node chooses its address, and other characters would let it change the URL's
     * path. */
    if (!name_has_only(str_of(nonull(from->address)), ".-_:[]%"))
        return err_set(err, -EINVAL, "the other node's address \"%s\" is not a host and a port",
                       nonull(from->address));
    int r = user_get(env, from->user, &tasks, err);
    if (r == 0 && from->tls)
        r = add_certificates(cf, a, from->address, ret, err);
    ret->uid = tasks.uid;
    ret->gid = tasks.gid;
    ret->url = arena_printf(a, "%s://%s%s", from->tls ? "https" : "http", nonull(host), from->path);
    if (from->tls) /* The other agent may be a server, too. */
        ret->other_name_url = arena_printf(a, "https://server.%s.nomad%s", cf->region, from->path);
    if (r < 0)
        return r;
    return ret->url && host && token ? smap_set(a, &ret->headers, "X-Nomad-Token", token) : -ENOMEM;
}
