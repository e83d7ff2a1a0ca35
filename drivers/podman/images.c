// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/images.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sys/utsname.h>

#include "base/percent.h"
#include "model/json.h"

static void add_parameter(struct buf *path, const char *name, struct str value)
{
    if (value.n == 0)
        return;
    buf_printf(path, "%c%s=", strchr(nonull(path->p), '?') ? '&' : '?', name);
    percent_encode(path, value);
}

/* Like dockerd, podman then accepts plain HTTP from a registry on the same host. */
static bool is_loopback(const char *registry, struct arena *a)
{
    const char *host = nonull(arena_strndup(a, registry, strcspn(registry, ":")));
    struct in_addr ip;
    return streq(host, "localhost") ||
           (has_prefix(host, "127.") && inet_pton(AF_INET, host, &ip) == 1);
}

const char *podman_pull_path(const struct docker_pull *o, const struct image_ref *image,
                             struct arena *a)
{
    cleanup_buf struct buf path = {0};
    buf_addz(&path, "/libpod/images/pull");
    add_parameter(&path, "reference", str_of(image->name));
    if (o->skips_tls_verify || is_loopback(image->registry, a))
        add_parameter(&path, "tlsVerify", str_of("false"));
    add_parameter(&path, "Arch", str_of(o->arch));
    add_parameter(&path, "OS", str_of(o->os));
    add_parameter(&path, "Variant", str_of(o->variant));
    return path.failed ? NULL : arena_str(a, buf_str(&path));
}

static int tag_image(struct engine *e, const char *image, const char *name, struct err *err)
{
    cleanup_buf struct buf path = {0};
    const char *colon = strchrnul(name, ':');
    buf_addz(&path, "/libpod/images/");
    percent_encode(&path, str_of(image));
    buf_addz(&path, "/tag");
    add_parameter(&path, "repo", str_n(name, (size_t)(colon - name)));
    add_parameter(&path, "tag", str_of(*colon ? colon + 1 : "latest"));
    const int r =
        path.failed ? -ENOMEM : engine_call(e, "POST", path.p, (struct str){0}, NULL, err);
    return r >= 400 ? -EIO : MIN(r, 0);
}

int podman_load_archive(struct engine *e, int file, const char *name, struct err *err)
{
    const struct engine_request q = {.method = "POST",
                                     .path = "/libpod/images/load",
                                     .type = "application/x-tar",
                                     .body_fd = file,
                                     .has_fd = true};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf response = {0};
    struct val report = val_null();
    const int r = a ? engine_send(e, &q, &response, err) : -ENOMEM;
    if (r != 200)
        return r < 0 ? r : -EIO;
    (void)val_from_json(a, buf_str(&response), &report, NULL);
    const struct val names = val_at(report, "Names");
    if (names.type != VAL_LIST || names.list.n == 0 || names.list.items[0].type != VAL_STR)
        return err_set(err, -ENOENT, "the archive has no image");
    return tag_image(e, names.list.items[0].s.p, name, err);
}

bool podman_is_foreign_architecture(const char *name)
{
    static const struct skv names[] = {{"x86_64", "amd64"}, {"aarch64", "arm64"}};
    struct utsname host;
    for (size_t i = 0; *name && i < ARRAY_LEN(names); i++)
        if (uname(&host) == 0 && streq(host.machine, names[i].key))
            return !streq(name, names[i].value);
    return false;
}
