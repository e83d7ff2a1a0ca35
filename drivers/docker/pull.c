// SPDX-License-Identifier: Apache-2.0
/* Brings a task's image: from an archive of its own, or from the registry unless it is there. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>

#include "drivers/docker/attendant.h"
#include "drivers/docker/engine.h"
#include "drivers/docker/image_access.h"
#include "drivers/docker/image_digest.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/image_names.h"
#include "drivers/docker/image_policy.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/load.h"
#include "drivers/docker/pull_status.h"
#include "drivers/docker/tidy.h"
#include "drivers/podman/images.h"

#define RETRY_MS 250
#define LOCK_RETRY_MS 50
#define SAY_EVERY NSEC_SEC
#define CLEANUP_TIMEOUT NSEC_MIN

struct pull {
    const struct docker_pull *o;
    struct arena *a;
    struct image_ref image;
    struct engine e;
    nsec_t end, said;
    struct pull_status status;
    struct image_names names;
    struct found_image found;   /* The image that is_here() found last. Its ID may be NULL. */
    const char *collected_name; /* The shim records the image's use under this name. */
    bool has_arrived;           /* The image has that name, even if the job may not use it. */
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

/* Returns a descriptor that holds the lock, or a negative errno such as -ETIMEDOUT. */
static int wait_for_lock(struct pull *p, const char *name, struct err *err)
{
    int fd = -ENOMEM;
    while (name && (fd = image_lock_try(p->o->lock_dir, name, err)) == -EAGAIN) {
        if (now_mono() > p->end)
            return err_set(err, -ETIMEDOUT, "another download of it takes too long");
        say(p);
        poll(NULL, 0, LOCK_RETRY_MS);
    }
    return fd;
}

/* One asks the registry; the others then find the image here. The podman driver learns an archive's
 * image by its name, which any other archive may have too. On a shared node, each namespace has its
 * own locks, so that none waits for another's. The lock is released with the process. */
static int lock(struct pull *p, struct err *err)
{
    const bool is_archive = p->o->is_native && !isempty(p->o->load);
    const struct image_ref *image = is_archive ? &(struct image_ref){"@archives"} : &p->image;
    const char *name = p->names.is_shared ? image_names_binding(&p->names, image) : image->name;
    const int fd = wait_for_lock(p, name, err);
    return MIN(fd, 0);
}

static int add_tag(struct pull *p, const char *image, const char *name, struct err *err)
{
    const bool is_podman = engine_is_podman(&p->e);
    cleanup_fd int held = is_podman ? wait_for_lock(p, IMAGE_TAGS_LOCK, err) : -1;
    p->e.timeout = CLEANUP_TIMEOUT;
    return is_podman && held < 0 ? held : image_tag(&p->e, image, name, err);
}

/* Returns 1 if the node has the image. It waits for a daemon that is away. */
static int is_here(struct pull *p, struct err *err)
{
    int r;
    p->found = (struct found_image){0};
    while (engine_is_away(r = image_names_find(&p->names, &p->image, &p->found, err)) &&
           now_mono() < p->end)
        poll(NULL, 0, RETRY_MS);
    if (r != 1)
        p->found = (struct found_image){0};
    return r;
}

/* 1: the image is there, and the task's namespace may use it without asking the registry. */
static int is_usable(struct pull *p, struct err *err)
{
    const int r = is_here(p, err);
    if (r != 1 || p->found.is_own)
        return r;
    return image_access_check(&p->e, p->o->access_dir, p->found.id, nonull(p->o->owner), err);
}

/* Another job's `arch` may have taken the name. */
static bool was_spoiled(struct pull *p)
{
    return engine_is_podman(&p->e) && isempty(p->o->load) &&
           podman_is_foreign_architecture(val_text_at(p->found.details, "Architecture"));
}

/* However it goes, it ends with image_pull_timeout. */
static void set_timeout(struct pull *p)
{
    /* podman reports no progress within a layer. */
    const nsec_t silence = engine_is_podman(&p->e) ? p->o->timeout : p->o->activity_timeout;
    p->e.timeout = MAX(MIN(silence, p->end - now_mono()), 1);
}

/* Explains a timeout, and returns -ENOENT for a refusal that another attempt would meet too. */
static int classify_failure(const struct pull *p, int r, struct err *err)
{
    if (r == -ETIMEDOUT)
        return err_set(err, r,
                       now_mono() + NSEC_MSEC >= p->end ? "it took longer than image_pull_timeout"
                                                        : "the registry says nothing any more");
    return r == -EIO && pull_error_is_final(err->text) ? -ENOENT : r;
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
    engine_close(&s);
    buf_free(&p->status.line);
    return classify_failure(p, r, err);
}

static int load(struct pull *p, struct err *err)
{
    struct load_source source;
    const bool is_bound = p->names.is_shared;
    const char *name = is_bound ? image_names_binding(&p->names, &p->image) : p->image.name;
    int r = name ? load_source_open(p->o, &source, err) : -ENOMEM;
    if (r < 0)
        return r;
    const struct engine_request q = {.method = "POST",
                                     .path = "/images/load?quiet=1",
                                     .type = "application/x-tar",
                                     .body_fd = source.fd,
                                     .has_fd = true};
    set_timeout(p);
    const char *loaded = NULL;
    r = p->o->is_native ? podman_load_archive(&p->e, source.fd, p->a, &loaded, err)
                        : follow(p, &q, err);
    r = load_source_close(&source, r, err);
    if (r == 0 && loaded)
        r = add_tag(p, loaded, name, err);
    if (r == 0 && (is_bound ? is_usable(p, err) : is_here(p, err)) == 0)
        r = err_set(err, -ENOENT, "load: the archive %s has no image of that name", p->o->load);
    p->has_arrived = r == 0 && !is_bound;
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
    /* podman resolves a tag only with a password. Azure's registry, which issues identity tokens,
     * accepts them as the password of this user. */
    if (auth == &found && o->is_shared_node && engine_is_podman(&p->e) && isempty(found.password) &&
        !isempty(found.token)) {
        found.username = "00000000-0000-0000-0000-000000000000";
        found.password = found.token;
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
    const struct digest_query q = {&p->e, p->a, p->o, &p->image, auth};
    set_timeout(p);
    return classify_failure(
        p, image_digest_ask_dockerd(&q, p->image.name, &(const char *){NULL}, err), err);
}

static int record_access(struct pull *p, const char *auth, struct err *err)
{
    int r = is_here(p, err);
    if (r == 1)
        r = image_access_check(&p->e, p->o->access_dir, p->found.id, nonull(p->o->owner), err);
    if (r != 0 || !p->found.id)
        return MIN(r, 0);
    if (strchr(p->image.name, '@') && !engine_is_podman(&p->e))
        r = confirm_access(p, auth, err);
    return r < 0 ? r : image_access_grant(p->o->access_dir, p->found.id, nonull(p->o->owner), err);
}

static int download(struct pull *p, const char *name, const char *auth, struct err *err)
{
    const struct engine_request q = {
        .method = "POST",
        .path = engine_is_podman(&p->e) ? podman_pull_path(p->o, &p->image, name, p->a)
                                        : arena_printf(p->a, "/images/create?fromImage=%s", name),
        .auth = auth};
    if (!q.path)
        return -ENOMEM;
    if (!registry_auth_is_set(p->o->auth))
        return follow(p, &q, err);
    cleanup_fd int announced = image_access_announce(&p->e, p->o->access_dir, name, err);
    return announced < 0 ? announced : follow(p, &q, err);
}

static int bind_image(struct pull *p, const char *pinned, struct err *err)
{
    const char *own = image_names_binding(&p->names, &p->image);
    if (!own)
        return -ENOMEM;
    image_downloaded(p->o->image_dir, own);
    const int r = add_tag(p, *p->status.image ? p->status.image : pinned, own, err);
    return r == -ENOENT ? err_wrap(err, -EIO, "the image was removed during its download") : r;
}

/* Docker Hub counts the question for a digest as a pull, but not the one of `docker pull`. */
static bool may_keep_image(struct pull *p, int r, const struct err *err)
{
    return r == -EIO && !p->o->force && strstr(err->text, "toomanyrequests") &&
           is_usable(p, NULL) == 1;
}

static int download_and_bind(struct pull *p, const char *auth, struct err *err)
{
    const struct digest_query q = {&p->e, p->a, p->o, &p->image, auth};
    const char *pinned = p->image.name;
    set_timeout(p);
    int r = image_ref_is_tag(pinned) ? image_digest_resolve(&q, &pinned, err) : 0;
    if (r < 0)
        return may_keep_image(p, r, err) ? 0 : classify_failure(p, r, err);
    /* The engine may finish the download after this process has died, and a long one may outlast
     * the first record. A digest that is here already has a record, or is the operator's. */
    const char *records = image_names_has_only_digest(&p->names, pinned) ? NULL : p->o->image_dir;
    image_downloaded(records, pinned);
    r = download(p, pinned, auth, err);
    image_downloaded(records, pinned);
    return r < 0 ? r : bind_image(p, pinned, err);
}

static int fetch(struct pull *p, struct err *err)
{
    cleanup_buf struct buf auth = {0};
    if (p->names.is_shared && streq(p->image.registry, "localhost"))
        return p->found.id ? 0
                           : err_set(err, -ENOENT,
                                     "the image is not on this node, where names below "
                                     "\"localhost/\" are never pulled");
    const bool is_bound = image_names_binds(&p->names, p->image.name);
    int r = auth_header(p, &auth, err);
    if (r == 0)
        r = is_bound ? download_and_bind(p, auth.p, err) : download(p, p->image.name, auth.p, err);
    p->has_arrived |= r == 0 && !is_bound;
    return r == 0 ? record_access(p, auth.p, err) : r;
}

/* dockerd; what it had downloaded is not lost. A registry that is silent is another matter. */
static bool went_away(int r)
{
    return engine_is_away(r) && r != -ETIMEDOUT;
}

/* The records and the lock of a name need its one full spelling. */
static int resolve_name(struct pull *p, struct err *err)
{
    const struct docker_pull *o = p->o;
    int r = image_ref_parse(p->a, o->image, &p->image, err);
    if (r == 0 && engine_is_podman(&p->e) && !o->has_short_names)
        r = image_ref_qualify(p->a, &p->image);
    p->image.is_short &= o->has_short_names;
    p->collected_name = p->image.name;
    if (r == 0 && p->names.is_shared)
        r = image_ref_check_unambiguous(&p->image, err);
    if (r < 0 || !image_names_binds(&p->names, p->image.name))
        return r;
    if (!p->image.is_short)
        return (p->image.name = image_ref_canonical(p->a, p->image.name)) ? 0 : -ENOMEM;
    r = is_here(p, err);
    return r == 1 ? image_ref_parse(p->a, p->found.name, &p->image, err) : r;
}

/* `previous` is the image that the name meant before. Its ID is NULL if there was none. */
static void record_download(struct pull *p, const struct found_image *previous)
{
    const char *dir = p->o->image_dir;
    if (p->found.is_own && !isempty(p->o->load))
        image_downloaded_with_id(dir, p->found.reference, p->found.id, NULL);
    else if (p->found.is_own)
        image_downloaded(dir, p->found.reference);
    else if (p->has_arrived)
        image_downloaded_with_id(dir, p->collected_name, p->found.id, previous->id);
}

/* A podman job's archive has a name of its own. */
static int pin_loaded_image(const struct pull *p, struct err *err)
{
    char path[PATH_MAX];
    if (isempty(p->o->load) || p->o->is_native || isempty(p->o->container) || !p->found.id)
        return 0;
    docker_link_path(p->o->lock_dir, DOCKER_LOADED, p->o->container, path);
    (void)unlink(path);
    return symlink(p->found.id, path) < 0 ? err_errno(err, -errno, "%s", path) : 0;
}

static int bring(struct pull *p, struct err *err)
{
    const struct docker_pull *o = p->o;
    int r = resolve_name(p, err);
    bool ask = o->force || (p->image.latest && !o->is_native);
    if (r == 0 && !ask)
        r = is_usable(p, err);
    /* After a failure, the node may emulate the architecture. */
    struct found_image previous = p->found;
    if (r == 1 && was_spoiled(p) && lock(p, err) == 0 && fetch(p, err) == 0)
        record_download(p, &previous);
    if (r != 0)
        return MIN(r, 0);
    say(p);
    r = lock(p, err);
    if (r == 0 && !ask)
        r = is_usable(p, err);
    if (r != 0)
        return MIN(r, 0);
    (void)is_here(p, err);
    previous = p->found;
    while (went_away(r = isempty(o->load) ? fetch(p, err) : load(p, err)) && now_mono() < p->end)
        poll(NULL, 0, RETRY_MS);
    if (r == 0 || p->has_arrived)
        record_download(p, &previous);
    return r == 0 && ask ? pin_loaded_image(p, err) : r;
}

/* podman has one manifest for all images with the same configuration, so a job's annotations would
 * reach other namespaces and the operator's own containers. After a failure, the start reports
 * them. */
static void drop_runtime_annotations(struct pull *p)
{
    struct val annotations;
    p->e.timeout = MAX(p->o->timeout, CLEANUP_TIMEOUT);
    if (engine_is_podman(&p->e) && !p->o->is_trusted && p->found.id &&
        podman_get_inherited_annotations(&p->e, p->found.id, p->a, &annotations, NULL) == 0 &&
        image_policy_find_runtime_annotation(annotations, false))
        (void)podman_drop_annotations(&p->e, p->found.id, p->a, &(struct err){0});
}

int pull_run(const void *order)
{
    const struct docker_pull *o = order;
    static struct pull p;
    struct err err = {0};
    p = (struct pull){
        .o = o, .a = arena_new(0), .e = {.socket = o->socket}, .end = now_mono() + o->timeout};
    p.names = (struct image_names){&p.e, p.a, o->is_shared_node, o->owner};
    set_timeout(&p);
    int r = p.a ? bring(&p, &err) : -ENOMEM;
    drop_runtime_annotations(&p);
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
