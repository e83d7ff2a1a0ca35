// SPDX-License-Identifier: Apache-2.0
#include "client/env/fetch_sandbox.h"

#include <errno.h>
#include <unistd.h>

#include "client/client.h"
#include "drivers/command.h"
#include "drivers/exec.h"

/* A migration restores owners and modes: chown, dac_override, fowner, fsetid. */
#define MIGRATION_CAPS (1U << 0 | 1U << 1 | 1U << 3 | 1U << 4)
#define OWN_BINDS 3
#define AGENT_DIRS 4
#define CA_BINDS_MAX 16

/* Writes at most 1 + AGENT_DIRS mounts and returns their number. The agent's own directories stay
 * hidden even if the operator lists a directory that contains them. */
static size_t share_path(const struct client_config *cf, const char *path, struct launch_bind *ret)
{
    const char *const own[AGENT_DIRS] = {cf->data_dir, cf->state_dir, cf->alloc_dir, cf->run_dir};
    size_t n = 0;
    if (!exec_is_host_path(path))
        ret[n++] = (struct launch_bind){LAUNCH_MOUNT_READ, path, path};
    for (size_t i = 0; i < AGENT_DIRS; i++)
        if (own[i] && path_is_below(own[i], path))
            ret[n++] = (struct launch_bind){LAUNCH_MOUNT_HIDE, NULL, own[i]};
    return n;
}

/* Mounts the paths in SSL_CERT_FILE and SSL_CERT_DIR below FETCH_SANDBOX_CA_DIR, wherever they are.
 * Returns the number of mounts, which is at most CA_BINDS_MAX, or -ENOMEM. */
static int share_certificates(struct arena *a, const struct smap *env, struct launch_bind *ret)
{
    const char *list = arena_printf(a, "%s:%s", nonull(smap_get(env, "SSL_CERT_FILE")),
                                    nonull(smap_get(env, "SSL_CERT_DIR")));
    int n = 0;
    for (const char *p = list; p && n < CA_BINDS_MAX && *(p += strspn(p, ":"));) {
        const char *path = arena_strndup(a, p, strcspn(p, ":"));
        const char *inside = arena_printf(a, FETCH_SANDBOX_CA_DIR "/%d", n);
        if (!path || !inside)
            return -ENOMEM;
        if (*path == '/' && access(path, F_OK) == 0)
            ret[n++] = (struct launch_bind){LAUNCH_MOUNT_READ, path, inside};
        p += strlen(path);
    }
    return list ? n : -ENOMEM;
}

int fetch_sandbox_build(const struct client_config *cf, const struct fetch_unit_spec *spec,
                        struct arena *a, struct launch_sandbox *ret)
{
    const struct strs *extra = &cf->artifact.extra_paths, *allowed = &spec->order->allowed_paths;
    struct launch_bind *b =
        arena_array(a, struct launch_bind,
                    EXEC_HOST_BINDS + EXEC_NAME_BINDS + OWN_BINDS + CA_BINDS_MAX +
                        (extra->n + allowed->n) * (1 + AGENT_DIRS));
    if (!b)
        return -ENOMEM;
    size_t n = exec_host_binds(NULL, b);
    for (size_t i = 0; i < extra->n; i++)
        n += share_path(cf, fetch_extra_path(extra->items[i]), b + n);
    for (size_t i = 0; i < allowed->n; i++)
        n += share_path(cf, allowed->items[i], b + n);
    n += exec_name_binds(a, NULL, spec->network.etc_dir, true, b + n);
    b[n++] = (struct launch_bind){LAUNCH_MOUNT_READ, cf->self, FETCH_SANDBOX_PROGRAM};
    b[n++] = (struct launch_bind){LAUNCH_MOUNT_WRITE, spec->target, FETCH_SANDBOX_TARGET};
    if (spec->content)
        b[n++] = (struct launch_bind){LAUNCH_MOUNT_READ, spec->content, FETCH_SANDBOX_CONTENT};
    const int certificates = share_certificates(a, &spec->order->env, b + n);
    if (certificates < 0)
        return certificates;
    n += (size_t)certificates;
    *ret = (struct launch_sandbox){
        .binds = b, .n_binds = n, .caps = spec->order->moved.n ? MIGRATION_CAPS : 0};
    return 0;
}
