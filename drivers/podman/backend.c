// SPDX-License-Identifier: Apache-2.0
/* The shim's backend for podman. */
#include "drivers/docker/backend.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/read.h"
#include "drivers/docker/list_ids.h"
#include "drivers/docker/scope.h"
#include "drivers/podman/conmon.h"
#include "drivers/podman/spec.h"
#include "base/pidfd.h"

#define API "/libpod"
#define PAUSE_REPOSITORY "localhost/" DOCKER_PAUSE
#define ENDED_PREFIX "nomad_ended_"

static const char *read_controllers(const char *cgroup, struct arena *a)
{
    cleanup_buf struct buf text = {0};
    cleanup_fd int fd = open(nonull(arena_printf(a, "/sys/fs/cgroup%s/cgroup.controllers", cgroup)),
                             O_RDONLY | O_CLOEXEC);
    return fd < 0 || read_all(fd, 4096, &text) < 0
               ? ""
               : arena_strndup(a, text.p, strcspn(text.p, "\n"));
}

static struct podman_host describe_host(const struct engine *e, struct arena *a)
{
    char manager[SCOPE_MANAGER_MAX];
    scope_of_manager(e->user, manager);
    return (struct podman_host){e->user, read_controllers("", a), read_controllers(manager, a),
                                e->api > ENGINE_API_MIN};
}

/* podman responds with 500 to nearly every error, even if another attempt cannot help. */
static int correct_status(int status, const struct err *err)
{
    static const char *const permanent[] = {
        "invalid argument",   "decode():",       "executable file",
        "network not found",  "duplicate mount", "invalid mount option",
        "unable to find user"};
    if (status >= 400 && strstr(err->text, "name is already in use"))
        return 409;
    for (size_t i = 0; status >= 400 && i < ARRAY_LEN(permanent); i++)
        if (strstr(err->text, permanent[i]))
            return 400;
    return status;
}

/* ---- creation ---- */

static int prepare_volumes(struct engine *e, const struct podman_spec *spec, struct err *err)
{
    /* podman reports a source that is still missing. */
    for (size_t i = 0; e->user == 0 && i < spec->directories.n; i++)
        if (access(spec->directories.items[i], F_OK) < 0)
            (void)mkdir_parents(spec->directories.items[i], 0755);
    for (size_t i = 0; i < spec->volumes.n; i++) {
        const int r =
            engine_call(e, "POST", "/volumes/create", str_of(spec->volumes.items[i]), NULL, err);
        if (r < 0 || (r >= 400 && !strstr(err->text, "already exists")))
            return r;
    }
    return 0;
}

/* A crash of podman can leave the name to a container that exists only in its storage. */
static int check_name_conflict(struct engine *e, const char *name, struct arena *a)
{
    struct container *c;
    if (container_get(e, a, name, &c, NULL) != -ENOENT)
        return 409;
    (void)container_remove(e, name, NULL);
    return -EAGAIN;
}

static int create_container(struct engine *e, const struct docker_order *o,
                            const struct image_choice *image, struct buf *response, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct podman_spec spec;
    if (!a)
        return -ENOMEM;
    const struct podman_host host = describe_host(e, a);
    int r = podman_spec_translate(o, image, &host, a, &spec, err);
    if (r == 0)
        r = prepare_volumes(e, &spec, err);
    if (r == 0)
        r = correct_status(
            engine_call(e, "POST", API "/containers/create", str_of(spec.body), response, err),
            err);
    if (r >= 400 && !isempty(o->image) && strstr(err->text, DOCKER_HOLDER_PREFIX) &&
        strstr(err->text, "no such container"))
        return err_set(err, -EIO,
                       "this podman does not have the container that holds the group's network; a "
                       "rootless container cannot share it with dockerd or another user's podman");
    return r == 409 ? check_name_conflict(e, o->name, a) : r;
}

/* ---- the start ---- */

static int connect_output(struct output *out, struct val container, struct arena *a,
                          struct err *err)
{
    char *config = arena_strdup(a, val_text_at(container, "OCIConfigPath"));
    const struct val pid = val_at(val_at(container, "State"), "ConmonPid");
    if (out->conmon < 0 && pid.type == VAL_INT)
        out->conmon = pidfd_open((pid_t)pid.i, 0);
    if (out->none || out->s.fd >= 0)
        return 0;
    const int fd = config ? conmon_connect(dirname(config), out->e->user) : -ENOMEM;
    if (fd < 0)
        return err_set(err, -EIO, "cannot read the container's output from conmon: %s",
                       strerror(-fd));
    out->s.fd = fd;
    return 0;
}

/* Both requests would run a container again that has ended, so a retry checks the state first. */
static int start_container(struct output *out, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val container;
    int r = out->attached ? 204 : container_post(out->e, API, out->id, "init", NULL, err);
    if (r != 204 && r != 304)
        return correct_status(r, err);
    r = a ? engine_get_json(out->e, arena_printf(a, API "/containers/%s/json", out->id), a,
                            &container, err)
          : -ENOMEM;
    if (r < 0)
        return r;
    if (!streq(val_text_at(val_at(container, "State"), "Status"), "initialized"))
        return out->attached ? 304
                             : err_set(err, -EIO,
                                       "podman has not set up the container; a container whose "
                                       "network or IPC it joins must be running");
    r = connect_output(out, container, a, err);
    out->attached = r == 0;
    return r < 0 ? r
                 : correct_status(container_post(out->e, API, out->id, "start", NULL, err), err);
}

static int update_container(struct engine *e, const struct container *c,
                            const struct docker_resize *o, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf body = {0};
    if (!a)
        return -ENOMEM;
    const struct podman_host host = describe_host(e, a);
    podman_spec_format_update(o, &host, &body);
    const int r = body.failed ? -ENOMEM : container_post(e, API, c->id, "update", body.p, err);
    return r == 201 ? 200 : r;
}

/* ---- the end ---- */

/* podman shows StoppedByUser from version 4.7 on. Its events cannot replace that, because "stop" is
 * omitted whenever the container's cleanup is faster. */
static int get_history(struct engine *e, const struct container *c, struct container_history *ret)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val container;
    struct err ignored;
    const int r = a ? engine_get_json(e, arena_printf(a, API "/containers/%s/json", c->id), a,
                                      &container, &ignored)
                    : -ENOMEM;
    if (r < 0)
        return r;
    const struct val flag = val_at(val_at(container, "State"), "StoppedByUser");
    *ret = (struct container_history){
        .has_start = true, .has_end = true, .was_stopped = flag.type == VAL_BOOL && flag.b};
    return 0;
}

/* ---- removal ---- */

static void remove_ended(struct engine *e, const char *alloc)
{
    char path[256];
    cleanup_buf struct buf ids = {0};
    snprintf(path, sizeof(path), "%s%%5E" ENDED_PREFIX "%s%s", LIST_BY("name"), alloc, LIST_END);
    (void)engine_list_ids(e, path, &ids, NULL);
    for (char *rest = ids.p, *id; !isempty(id = strsep(&rest, "\n"));)
        (void)container_remove(e, id, NULL);
}

/* podman keeps a container while another has joined its namespaces. It is then renamed, so that its
 * task can restart, and goes with the last of those containers. */
static int discard_container(struct engine *e, const char *id, const struct docker_order *o,
                             struct err *err)
{
    char action[128];
    int r = container_remove(e, id, err);
    /* The first attempt makes podman notice that conmon has died. */
    if (r == -EIO && !strstr(err->text, "dependent containers"))
        r = container_remove(e, id, err);
    const bool is_joined = r < 0 && strstr(err->text, "dependent containers");
    if (is_joined) {
        snprintf(action, sizeof(action), "rename?name=" ENDED_PREFIX "%s_%.12s", o->alloc, id);
        (void)container_post(e, API, id, "stop?timeout=0", NULL, err);
        r = container_post(e, API, id, action, NULL, err);
    }
    if (is_joined || strstr(o->create, "Mode\":\"container:"))
        remove_ended(e, o->alloc);
    return r >= 400 ? -EIO : MIN(r, 0);
}

const struct backend podman_backend = {
    .scope_prefix = "libpod",
    .pause_repository = PAUSE_REPOSITORY,
    .create = create_container,
    .start = start_container,
    .update = update_container,
    .discard = discard_container,
    .get_history = get_history,
};
