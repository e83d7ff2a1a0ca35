// SPDX-License-Identifier: Apache-2.0
/* Brings a task's image: from an archive of its own, or from the registry unless it is there. */
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <poll.h>
#include <stdio.h>
#include <sys/syscall.h>

#include "base/plain_file.h"
#include "drivers/docker/attendant.h"
#include "drivers/docker/engine.h"
#include "drivers/docker/image_access.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/pull_status.h"
#include "drivers/docker/tidy.h"
#include "model/json.h"
#include "drivers/podman/images.h"

#define RETRY_MS 250
#define SAY_EVERY NSEC_SEC

struct pull {
    const struct docker_pull *o;
    struct arena *a;
    struct image_ref image;
    struct engine e;
    nsec_t end, said;
    struct pull_status status;
    const char *id;   /* Of the image that is_here() found last. */
    bool is_foreign;  /* That image is for another architecture. */
    bool has_arrived; /* The image has to be collected later, even if the job may not use it. */
};

static void say(struct pull *p)
{
    nsec_t now = now_mono();
    if (p->said && now - p->said < SAY_EVERY)
        return;
    p->said = now;
    printf("P %lld %lld\n", (long long)p->status.done, (long long)p->status.total);
    fflush(stdout);
}

/* One asks the registry; the others then find the image here. -ETIMEDOUT. */
static int lock(struct pull *p, struct err *err)
{
    int fd; /* closed with the process */
    while ((fd = image_lock_try(p->o->lock_dir, p->image.name, err)) == -EAGAIN) {
        if (now_mono() > p->end)
            return err_set(err, -ETIMEDOUT, "another download of it takes too long");
        say(p);
        poll(NULL, 0, RETRY_MS);
    }
    return MIN(fd, 0);
}

static int take_image(struct pull *p, struct str json, struct err *err)
{
    struct val image = val_null();
    (void)val_from_json(p->a, json, &image, NULL);
    const struct val *id = val_get(image, str_of("Id"));
    if (!id || id->type != VAL_STR || !id->s.n || strchr(id->s.p, '/'))
        return err_set(err, -EBADMSG, "%s's answer about the image has no ID", engine_name(&p->e));
    p->id = id->s.p;
    p->is_foreign = engine_is_podman(&p->e) &&
                    podman_is_foreign_architecture(val_text_at(image, "Architecture"));
    return 1;
}

/* 1: there. A daemon that is away is waited for. */
static int find_by_name(struct pull *p, const char *name, struct err *err)
{
    const char *path = arena_printf(p->a, "/images/%s/json", name);
    cleanup_buf struct buf b = {0};
    int r;
    while (engine_is_away(r = engine_call(&p->e, "GET", path, (struct str){0}, &b, err)) &&
           now_mono() < p->end) {
        buf_reset(&b);
        poll(NULL, 0, RETRY_MS);
    }
    return r < 0 ? r : r == 200 ? take_image(p, buf_str(&b), err) : r == 404 ? 0 : -EIO;
}

static int is_here(struct pull *p, struct err *err)
{
    const int r = find_by_name(p, p->image.name, err);
    return r == 0 && p->image.local_name ? find_by_name(p, p->image.local_name, err) : r;
}

/* 1: the image is there, and the task's namespace may use it without asking the registry. */
static int is_usable(struct pull *p, struct err *err)
{
    int r = is_here(p, err);
    return r == 1 ? image_access_check(&p->e, p->o->access_dir, p->id, nonull(p->o->ns), err) : r;
}

/* However it goes, it ends with image_pull_timeout. */
static void set_timeout(struct pull *p)
{
    /* podman reports no progress within a layer. */
    const nsec_t silence = engine_is_podman(&p->e) ? p->o->timeout : p->o->activity_timeout;
    p->e.timeout = MAX(MIN(silence, p->end - now_mono()), 1);
}

/* A status of 400 and more, or what comes inside of an answer of 200. */
static int follow(struct pull *p, const struct engine_request *q, struct err *err)
{
    struct engine_stream s;
    struct str piece;
    set_timeout(p);
    int r = engine_open(&p->e, q, &s, err);
    if (r >= 400)
        r = -EIO;
    while (r >= 0 && (r = engine_read(&p->e, &s, &piece)) > 0) {
        r = pull_status_feed(&p->status, piece, err);
        say(p);
        set_timeout(p);
    }
    if (r == -ETIMEDOUT)
        err_set(err, r,
                now_mono() + NSEC_MSEC >= p->end ? "it took longer than image_pull_timeout"
                                                 : "the registry says nothing any more");
    engine_close(&s);
    buf_free(&p->status.line);
    return r == -EIO && pull_error_is_final(err->text) ? -ENOENT : r;
}

static int load(struct pull *p, struct err *err)
{
    /* The task's directory is the task's: no link of it leads out. */
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
    cleanup_fd int dir = open(p->o->dir, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const bool is_on_host = p->o->is_native && *p->o->load == '/';
    cleanup_fd int fd = is_on_host ? open(p->o->load, O_PATH | O_CLOEXEC)
                                   : (int)syscall(SYS_openat2, dir, p->o->load, &how, sizeof(how));
    if (fd < 0 && errno == EXDEV)
        return err_set(err, -EXDEV, "load: %s is not below the task's local directory", p->o->load);
    if (fd < 0 && errno == ENOENT && !is_on_host)
        return err_set(err, -ENOENT,
                       "load: there is no /local/%s; an artifact stays an archive only with "
                       "options { archive = false }",
                       p->o->load);
    struct stat st;
    cleanup_fd int file = fd < 0 ? -errno : plain_file_open(fd, &st);
    if (file == -EINVAL)
        return err_set(err, file, "load: %s is not a regular file", p->o->load);
    if (file < 0)
        return err_errno(err, file, "load: %s", p->o->load);
    set_timeout(p);
    if (p->o->is_native)
        return podman_load_archive(&p->e, file, p->image.name, err);
    const struct engine_request q = {.method = "POST",
                                     .path = "/images/load?quiet=1",
                                     .type = "application/x-tar",
                                     .body_fd = file,
                                     .has_fd = true};
    int r = follow(p, &q, err);
    if (r == 0 && is_here(p, err) == 0)
        r = err_set(err, -ENOENT, "load: the archive %s has no image of that name", p->o->load);
    return r;
}

static int auth_header(struct pull *p, struct buf *to, struct err *err)
{
    const struct docker_pull *o = p->o;
    struct registry_auth found = {0};
    const struct registry_auth *auth = o->auth;
    if (!registry_auth_is_set(auth)) {
        const char *name = p->image.name, *registry = p->image.registry;
        const bool is_qualified = str_eqz(str_n(name, strcspn(name, "/")), registry);
        int r = registry_auth_find(p->a, o->auth_file, o->auth_helper,
                                   is_qualified ? name : registry, &found, err);
        if (r < 0 && !o->auth_soft_fail)
            return r;
        auth = r > 0 ? &found : NULL;
    }
    /* podman may look for a short name in several registries, which must not all get the agent's
     * credentials. */
    if (auth == &found && o->has_short_names && streq(p->image.registry, "docker.io"))
        registry_auth_header_for(auth, p->image.registry, to);
    else if (auth)
        registry_auth_header(auth, to);
    return to->failed ? -ENOMEM : 0;
}

/* dockerd answers a pull by digest from its cache, without asking the registry for the manifest. */
static int confirm_access(struct pull *p, const char *auth, struct err *err)
{
    const char *path = arena_printf(p->a, "/distribution/%s/json", p->image.name);
    const struct engine_request q = {.method = "GET", .path = path, .auth = auth};
    struct engine_stream s;
    set_timeout(p);
    int r = engine_open(&p->e, &q, &s, err);
    engine_close(&s);
    if (r < 0 || r == 200)
        return MIN(r, 0);
    return pull_error_is_final(err->text) ? -ENOENT : -EIO;
}

static int record_access(struct pull *p, const char *auth, struct err *err)
{
    p->id = NULL;
    int r = is_usable(p, err);
    if (r != 0 || !p->id)
        return MIN(r, 0);
    if (strchr(p->image.name, '@') && !engine_is_podman(&p->e))
        r = confirm_access(p, auth, err);
    return r < 0 ? r : image_access_grant(p->o->access_dir, p->id, nonull(p->o->ns), err);
}

static int download(struct pull *p, const struct engine_request *q, struct err *err)
{
    if (!registry_auth_is_set(p->o->auth))
        return follow(p, q, err);
    cleanup_fd int announced = image_access_announce(&p->e, p->o->access_dir, p->image.name, err);
    return announced < 0 ? announced : follow(p, q, err);
}

static int fetch(struct pull *p, struct err *err)
{
    cleanup_buf struct buf auth = {0};
    int r = auth_header(p, &auth, err);
    const struct engine_request q = {
        .method = "POST",
        .path = engine_is_podman(&p->e)
                    ? podman_pull_path(p->o, &p->image, p->a)
                    : arena_printf(p->a, "/images/create?fromImage=%s", p->image.name),
        .auth = auth.p};
    if (r == 0)
        r = download(p, &q, err);
    p->has_arrived |= r == 0;
    return r == 0 ? record_access(p, auth.p, err) : r;
}

/* dockerd; what it had downloaded is not lost. A registry that is silent is another matter. */
static bool went_away(int r)
{
    return engine_is_away(r) && r != -ETIMEDOUT;
}

static int bring(struct pull *p, struct err *err)
{
    const struct docker_pull *o = p->o;
    int r = image_ref_parse(p->a, o->image, &p->image, err);
    if (r == 0 && engine_is_podman(&p->e) && !o->has_short_names)
        r = image_ref_qualify(p->a, &p->image);
    bool ask = o->force || (p->image.latest && !o->is_native);
    if (r == 0 && !ask)
        r = is_usable(p, err);
    /* Another job's `arch` may have taken the name. After a failure, the node may emulate it. */
    if (r == 1 && p->is_foreign && isempty(o->load) && lock(p, err) == 0)
        (void)fetch(p, err);
    if (r != 0)
        return MIN(r, 0);
    say(p);
    r = lock(p, err);
    if (r == 0 && !ask)
        r = is_usable(p, err);
    if (r != 0)
        return MIN(r, 0);
    bool was_here = is_here(p, err) == 1; /* then it is somebody else's, too */
    while (went_away(r = isempty(o->load) ? fetch(p, err) : load(p, err)) && now_mono() < p->end)
        poll(NULL, 0, RETRY_MS);
    if (!was_here && (r == 0 || p->has_arrived))
        image_downloaded(o->image_dir, p->image.name);
    return r;
}

int pull_run(const void *order)
{
    const struct docker_pull *o = order;
    static struct pull p;
    struct err err = {0};
    p = (struct pull){
        .o = o, .a = arena_new(0), .e = {.socket = o->socket}, .end = now_mono() + o->timeout};
    set_timeout(&p);
    int r = p.a ? bring(&p, &err) : -ENOMEM;
    for (char *z = err.text; *z; z++)
        *z = *z == '\n' ? ' ' : *z;
    if (r < 0)
        printf("FAIL %d Failed to pull `%s`: %s\n", -r,
               o->is_native && !isempty(o->load) ? o->load : o->image,
               isempty(err.text) ? strerror(-r) : err.text);
    else
        printf("OK %lld\n", (long long)p.status.total);
    return 0;
}
