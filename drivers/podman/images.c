// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/images.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/percent.h"
#include "base/write.h"
#include "drivers/docker/image_policy.h"
#include "model/json.h"

static void add_parameter(struct buf *path, const char *name, struct str value)
{
    if (value.n == 0)
        return;
    buf_printf(path, "%c%s=", strchr(nonull(path->p), '?') ? '&' : '?', name);
    percent_encode(path, value);
}

/* Like dockerd, podman then accepts plain HTTP from a registry on the same host. */
bool podman_skips_tls_verify(const struct docker_pull *o, const struct image_ref *image)
{
    return o->skips_tls_verify || image_ref_is_loopback(image);
}

const char *podman_pull_path(const struct docker_pull *o, const struct image_ref *image,
                             const char *reference, struct arena *a)
{
    cleanup_buf struct buf path = {0};
    buf_addz(&path, "/libpod/images/pull");
    add_parameter(&path, "reference", str_of(reference));
    if (podman_skips_tls_verify(o, image))
        add_parameter(&path, "tlsVerify", str_of("false"));
    add_parameter(&path, "Arch", str_of(o->arch));
    /* Without a platform, podman would pull a digest from the repository of any local match. */
    add_parameter(&path, "OS", str_of(o->is_shared_node && isempty(o->os) ? "linux" : o->os));
    add_parameter(&path, "Variant", str_of(o->variant));
    return path.failed ? NULL : arena_str(a, buf_str(&path));
}

int podman_load_archive(struct engine *e, int file, struct arena *a, const char **ret,
                        struct err *err)
{
    const struct engine_request q = {.method = "POST",
                                     .path = "/libpod/images/load",
                                     .type = "application/x-tar",
                                     .body_fd = file,
                                     .has_fd = true};
    cleanup_buf struct buf response = {0};
    struct val report = val_null();
    const int r = engine_send(e, &q, &response, err);
    if (r != 200)
        return r < 0 ? r : -EIO;
    (void)val_from_json(a, buf_str(&response), &report, NULL);
    const struct val names = val_at(report, "Names");
    if (names.type != VAL_LIST || names.list.n == 0 || names.list.items[0].type != VAL_STR)
        return err_set(err, -ENOENT, "the archive has no image");
    *ret = names.list.items[0].s.p;
    return 0;
}

static int save_image(struct engine *e, const char *path, int file, struct err *err)
{
    struct engine_stream s;
    struct str piece;
    const int status =
        engine_open(e, &(struct engine_request){.method = "GET", .path = path}, &s, err);
    int r = status == 200 ? 0 : status < 0 ? status : -EIO;
    while (r == 0 && (r = engine_read(e, &s, &piece)) > 0)
        r = write_all(file, piece);
    engine_close(&s);
    return r == 0 && lseek(file, 0, SEEK_SET) < 0 ? -errno : r;
}

/* Docker's format has no annotations, and keeps the configuration and so the ID. */
int podman_drop_annotations(struct engine *e, const char *id, struct arena *a, struct err *err)
{
    const char *path = arena_printf(a, "/libpod/images/%s/get?format=docker-archive", id), *loaded;
    cleanup_fd int file = open("/var/tmp", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (file < 0)
        return err_errno(err, -errno, "/var/tmp");
    const int r = path ? save_image(e, path, file, err) : -ENOMEM;
    return r < 0 ? r : podman_load_archive(e, file, a, &loaded, err);
}

/* The request for the version would wait for the lock of every container, also of a stalled one. */
int podman_copies_annotations(struct engine *e, struct err *err)
{
    struct engine_stream s;
    const int r =
        engine_open(e, &(struct engine_request){.method = "GET", .path = "/_ping"}, &s, err);
    engine_close(&s);
    return r < 0 ? r : image_policy_podman_copies_annotations(s.answer.podman_version);
}

int podman_get_inherited_annotations(struct engine *e, const char *id, struct arena *a,
                                     struct val *ret, struct err *err)
{
    struct val image = val_null();
    int r = podman_copies_annotations(e, err);
    if (r == 1)
        r = engine_get_json(e, arena_printf(a, "/libpod/images/%s/json", id), a, &image, err);
    if (r == 0)
        *ret = val_at(image, "Annotations");
    return r;
}

static const struct skv architectures[] = {{"x86_64", "amd64"}, {"aarch64", "arm64"}};

/* Linux and Go have the same names for ppc64le, riscv64 and s390x. */
const char *podman_architecture_name(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(architectures); i++)
        if (streq(name, architectures[i].key))
            return architectures[i].value;
    return name;
}

const char *podman_host_architecture(void)
{
    static _Thread_local struct utsname host;
    (void)uname(&host);
    return podman_architecture_name(host.machine);
}

bool podman_is_foreign_architecture(const char *name)
{
    const char *host = podman_host_architecture();
    for (size_t i = 0; *name && i < ARRAY_LEN(architectures); i++)
        if (streq(host, architectures[i].value))
            return !streq(name, host);
    return false;
}
