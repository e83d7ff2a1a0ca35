// SPDX-License-Identifier: Apache-2.0
/* Tests which directory a task gets for a volume that its group requests. */
#include <errno.h>

#include "client/task/attempt.h"
#include "client/volume/volumes.h"
#include "client/volume_config.h"
#include "tests/unit/cmocka_all.h"

struct world {
    struct arena *a;
    struct client_env env;
    struct node node;
    struct job job;
    struct task_group group;
    struct task task;
    struct allocation alloc;
    struct alloc_context home;
    struct task_runner tr;
};

static void add_volume(struct world *w, const char *name, const char *path, bool read_only)
{
    struct volume_config *v = model_new(&volume_config_schema, w->a);
    v->path = path;
    v->read_only = read_only;
    assert_int_equal(omap_set(w->a, &w->env.config.volumes, name, v), 0);
}

static void add_mount(struct world *w, const char *name, const char *source, const char *to)
{
    struct volume_request *q = model_new(&volume_request_schema, w->a);
    struct volume_mount *m = model_new(&volume_mount_schema, w->a);
    q->source = source;
    q->per_alloc = streq(name, "own");
    m->volume = name;
    m->destination = to;
    assert_int_equal(omap_set(w->a, &w->group.volumes, name, q), 0);
    assert_int_equal(objs_add(w->a, &w->task.volume_mounts, m), 0);
}

static struct world *world_new(void)
{
    struct arena *a = arena_new(0);
    struct world *w = arena_new_of(a, struct world);
    *w = (struct world){.a = a};
    w->env.node = &w->node;
    w->alloc.name = "j.g[2]";
    w->home = (struct alloc_context){.env = &w->env, .alloc = &w->alloc, .group = &w->group};
    w->tr = (struct task_runner){.ctx = &w->home, .task = &w->task};
    add_volume(w, "db", "/srv//db/", false);
    add_volume(w, "db-log", "/srv/db/log", true);
    add_volume(w, "data[2]", "/srv/db2", false);
    add_volume(w, "lost", "/mnt/lost", false);
    ((struct volume_config *)omap_get(&w->env.config.volumes, "lost"))->missing = true;
    assert_int_equal(volumes_add_configured(&w->env, a, &w->node), 0);
    return w;
}

/* Returns "source target" for the task's only mount, or the error. */
static const char *mount_of(const char *name, const char *source, const char *to, bool own_root)
{
    static char text[200];
    struct world *w = world_new();
    struct driver_task t = {.task_dir = "/a/t"};
    const struct task_env env = {0};
    struct err err = {0};
    add_mount(w, name, source, to);
    if (task_resolve_mounts(&w->tr, &env, w->a, &t, own_root, &err) < 0)
        snprintf(text, sizeof(text), "%s", err.text);
    else
        snprintf(text, sizeof(text), "%s %s%s", t.mounts->source, t.mounts->target,
                 t.mounts->read_only ? " ro" : "");
    arena_free(w->a);
    return text;
}

static void a_mount_says_where_from_and_where_to(void **state)
{
    assert_string_equal(mount_of("v", "db", "/data", true), "/srv/db /data");
    assert_string_equal(mount_of("v", "db", "local/../../x/", true), "/srv/db /x");
    assert_string_equal(mount_of("v", "db", "data", false), "/srv/db /a/t/data");
    assert_string_equal(mount_of("v", "db", "/data", false), "/srv/db /data");
    assert_string_equal(mount_of("own", "data", "/d", true), "/srv/db2 /d");
}

/* Tasks can write to the outer volume, so they can put links in the path to the inner one. */
static void a_volume_in_another_is_marked(void **state)
{
    assert_string_equal(mount_of("v", "db-log", "/log", true), "/srv/db/./log /log ro");
}

static void what_the_node_lacks_is_named(void **state)
{
    assert_string_equal(mount_of("v", "none", "/d", true), "this node has no volume \"none\"");
    assert_string_equal(mount_of("v", "lost", "/d", true),
                        "volume \"lost\": /mnt/lost is missing on this node");
    assert_string_equal(mount_of("v", "db", "/", true),
                        "volume \"v\" cannot be the task's whole root");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mount_says_where_from_and_where_to),
        cmocka_unit_test(a_volume_in_another_is_marked),
        cmocka_unit_test(what_the_node_lacks_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
