// SPDX-License-Identifier: Apache-2.0
/* Builds the request that creates the pause container, which holds an allocation's network. The
 * tasks' containers join that network and inherit its host name, because dockerd does not let them
 * have their own. */
#include <errno.h>

#include "drivers/docker/container.h"
#include "drivers/docker/order.h"
#include "drivers/docker/pause.h"
#include "drivers/docker/request.h"
#include "model/json.h"
#include "systemd/unit_name.h"

static int put_labels(struct json_writer *w, const struct driver_host *h,
                      const struct driver_task *t, struct arena *a)
{
    struct smap labels = {0};
    int r = smap_set(a, &labels, LABEL_ALLOC, arena_strdup(a, UUID_Z(&t->alloc->id)));
    if (r == 0)
        r = smap_set(a, &labels, LABEL_UNIT, nonull(t->unit));
    if (r == 0)
        r = smap_set(a, &labels, LABEL_NODE, nonull(h->node_id));
    request_put_smap(w, "Labels", &labels);
    return r;
}

/* The values of templates and secrets are not known before the network exists. */
static const char *hostname_of(const struct driver_task *t, const struct docker_config *c)
{
    return !isempty(t->hostname)               ? t->hostname
           : strstr(nonull(c->hostname), "${") ? NULL
                                               : c->hostname;
}

static int put_namespace(struct json_writer *w, const char *path, struct arena *a)
{
    static const char *needed[] = {"SYS_ADMIN"};
    const char *bind = path ? arena_printf(a, "%s:" PAUSE_NAMESPACE ":ro", path) : NULL;
    request_put_strs(w, "CapAdd", &(struct strs){needed, 1});
    request_put_strs(w, "Binds", &(struct strs){&bind, bind != NULL});
    return bind ? 0 : -ENOMEM;
}

const char *docker_holder_request(const struct driver_host *h, const struct driver_task *t,
                                  const struct docker_config *c, struct arena *a,
                                  struct strs *own_paths)
{
    const struct request_env e = {
        .o = h->own.settings, .host = h, .t = t, .a = a, .own_paths = own_paths};
    static const char *paths[] = {"/pause"}, *all[] = {"ALL"};
    const struct strs entry = {paths, 1}, caps = {all, 1};
    struct unit_name slice = unit_name_slice(&t->alloc->id);
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    request_put_strs(&w, "Entrypoint", &entry);
    request_put_str(&w, "Hostname", hostname_of(t, c));
    int r = put_labels(&w, h, t, a);
    jw_key(&w, "HostConfig");
    jw_obj_begin(&w);
    request_put_str(&w, "NetworkMode", "none");
    request_put_str(&w, "CgroupParent", slice.z);
    request_put_strs(&w, "CapDrop", &caps);
    request_put_true(&w, "ReadonlyRootfs", true);
    if (r == 0 && t->namespace_path)
        r = put_namespace(&w, request_expose_path(&e, t->namespace_path), a);
    jw_key(&w, "LogConfig");
    jw_obj_begin(&w);
    request_put_str(&w, "Type", "none");
    jw_obj_end(&w);
    jw_obj_end(&w);
    jw_obj_end(&w);
    return r < 0 || b.failed ? NULL : arena_strndup(a, b.p, b.n);
}
