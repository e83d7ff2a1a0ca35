// SPDX-License-Identifier: Apache-2.0
/* The fields of a job in which references are replaced, from the job file to the value that a node
 * uses. docs/job-files.md has the same list. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/service/instance.h"
#include "client/task/attempt.h"
#include "client/task/network_block.h"
#include "client/volume/volumes.h"
#include "client/volume_config.h"
#include "jobspec/jobspec.h"
#include "model/json.h"
#include "model/launch.h"
#include "tests/unit/cmocka_all.h"
#include "client/task/task_metrics.h"
#include "tests/unit/repeat.h"

static const struct client_settings settings;

/* Allocation 2 of job "shop", whose group "api" has the task "main". */
struct world {
    struct arena *a;
    struct client_env env;
    struct node node;
    struct allocation alloc;
    struct alloc_context home;
    struct task_runner tr;
};

static struct job *read_job(struct arena *a, const char *in_group, const char *in_task)
{
    struct job *j = NULL;
    struct err err;
    const char *text = arena_printf(a,
                                    "job \"shop\" {\n group \"api\" {\n%s\n task \"main\" {\n"
                                    "driver = \"exec\"\n%s\n}\n}\n}\n",
                                    in_group, in_task);
    if (jobspec_parse_hcl(a, "job", str_of(text), &(struct hcl_options){0}, &j, &err) < 0)
        fail_msg("%s", err.text);
    return j;
}

static struct job *submit(struct arena *a, const char *in_group, const char *in_task)
{
    struct job *j = read_job(a, in_group, in_task);
    struct strs errors;
    assert_int_equal(job_canonicalize(a, j), 0);
    assert_int_equal(job_validate(a, j, &errors), 0);
    assert_string_equal(nonull(job_errors_text(a, &errors)), "");
    return j;
}

static struct world *place(struct arena *a, struct job *j)
{
    static const struct user_ids root = {.name = "root", .home = "/root"};
    struct world *w = arena_new_of(a, struct world);
    struct task_group *g = j->task_groups.items[0];
    struct volume_config *volume = model_new(&volume_config_schema, a);
    *w = (struct world){.a = a, .env.node = &w->node, .env.config.settings = &settings};
    w->alloc = (struct allocation){.name = "shop.api[2]", .task_group = "api", .job = j};
    w->home = (struct alloc_context){
        .env = &w->env, .alloc = &w->alloc, .group = g, .dir.path = "/a", .user = "root"};
    w->tr = (struct task_runner){.ctx = &w->home, .task = g->tasks.items[0]};
    w->tr.user = &root;
    smap_set(a, &w->node.meta, "rack", "r1");
    smap_set(a, &w->node.meta, "list", "a;NOMAD_NAMESPACE=other");
    smap_set(a, &w->node.meta, "long", arena_printf(a, "%70000s", ""));
    smap_set(a, &w->node.attributes, "unique.ip", "192.0.2.1");
    smap_set(a, &w->tr.template_env.map, "K", "rendered");
    smap_set(a, &w->tr.secrets.map, "s.k", "hidden");
    volume->path = "/srv/v";
    omap_set(a, &w->env.config.volumes, "v", volume);
    assert_int_equal(volumes_add_configured(&w->env, a, &w->node), 0);
    return w;
}

static const char *json_of(struct world *w, const struct schema *s, const void *object)
{
    cleanup_buf struct buf b = {0};
    model_json(s, object, &b, 0);
    return arena_strdup(w->a, b.p);
}

/* ---- Each function returns one block as the node interpolates it. ---- */

static struct task_env env_of(struct world *w, struct task_runner *tr)
{
    struct task_env env;
    assert_int_equal(alloc_context_env(&w->home, tr, w->a, &env), 0);
    return env;
}

static const char *environment(struct world *w)
{
    const struct task_env env = env_of(w, &w->tr);
    const char *const *lines = task_env_list(&env, w->a);
    return strs_join(w->a, &(struct strs){(const char **)lines, env.env.n});
}

static const char *config(struct world *w)
{
    const struct task_env env = env_of(w, &w->tr);
    struct val v;
    assert_int_equal(task_env_replace_val(&env, w->a, w->tr.task->config, &v), 0);
    return val_get(v, str_of("command"))->s.p;
}

static const char *artifact(struct world *w)
{
    struct artifact x;
    assert_int_equal(task_runner_artifact(&w->tr, w->a, w->tr.task->artifacts.items[0], &x), 0);
    return json_of(w, &artifact_schema, &x);
}

static const char *mount(struct world *w)
{
    const struct task_env env = env_of(w, &w->tr);
    struct driver_task t = {0};
    assert_int_equal(task_resolve_mounts(&w->tr, &env, w->a, &t, true, NULL), 0);
    return t.mounts->target;
}

static const char *service(struct world *w)
{
    struct task_runner *tr = w->tr.task->services.n ? &w->tr : NULL;
    const struct task_env env = env_of(w, tr);
    const struct service_context home = {
        .alloc = &w->alloc, .node = &w->node, .task = tr ? tr->task : NULL, .env = &env};
    struct objs all = {0};
    assert_int_equal(service_instances(w->a, &home, &all), 0);
    return json_of(w, &service_schema, ((struct service_instance *)all.items[0])->service);
}

static const char *network_for(struct world *w, const struct task_env *task)
{
    struct network_block n;
    struct err err;
    return network_block_resolve(&w->home, task, w->a, &n, &err) < 0
               ? arena_strdup(w->a, err.text)
               : json_of(w, &network_resource_schema, &n.network);
}

static const char *group_network(struct world *w)
{
    return network_for(w, NULL);
}

static const char *task_network(struct world *w)
{
    const struct task_env env = env_of(w, &w->tr);
    return network_for(w, &env);
}

#define BLOCK(name, text) name " {\n" text "\n}\n"
#define SERVICE(text) BLOCK("service", text)
#define CHECK(type, text)                                                                          \
    SERVICE("provider = \"nomad\"\nport = \"80\"\n" BLOCK(                                         \
        "check", "type = \"" type "\"\ninterval = \"1s\"\ntimeout = \"1s\"\n" text))
#define HTTP(text) CHECK("http", "path = \"/\"\n" text)
#define ARTIFACT(text) BLOCK("artifact", "source = \"https://h/x\"\n" text)
#define NETWORK(text) BLOCK("network", "mode = \"cni/x\"\n" text)
#define VOLUME BLOCK("volume \"v\"", "type = \"host\"\nsource = \"v\"")

/* In a row, "@" stands for each of the references in turn, and in `want` for its value. */
enum { GROUP = 3, TASK = 5 }; /* A field knows that many of the references. */
static const char *const references[][2] = {
    {"${meta.rack}", "r1"}, {"${attr.unique.ip}", "192.0.2.1"}, {"${NOMAD_ALLOC_INDEX}", "2"},
    {"${K}", "rendered"},   {"${secret.s.k}", "hidden"},
};

static const struct row {
    const char *in_group, *in_task;
    const char *(*result)(struct world *w);
    const char *want;
    size_t n_references;
} fields[] = {
    {"", "env { A = \"@\" }", environment, "A=@", GROUP},
    {"", "env { A = \"${secret.s.k}\" }", environment, "A=hidden", 1},
    {"", "meta { a = \"@\" }", environment, "NOMAD_META_a=@", GROUP},
    {"meta = { \"a@\" = \"b\" }", "", environment, "NOMAD_META_a@=b", GROUP},
    {"", "config { command = \"@\" }", config, "@", TASK},
    {"", "config { command = \"${env.K} ${env[\"K\"]}\" }", config, "rendered rendered", 1},
    {"", "artifact { source = \"https://h/@\" }", artifact, "\"https://h/@\"", TASK},
    {"", ARTIFACT("destination = \"local/@\""), artifact, "\"local/@\"", TASK},
    {"", ARTIFACT("options { ref = \"@\" }"), artifact, "\"ref\":\"@\"", TASK},
    {"", ARTIFACT("headers { A = \"@\" }"), artifact, "\"A\":\"@\"", TASK},
    {VOLUME, BLOCK("volume_mount", "volume = \"v\"\ndestination = \"/@\""), mount, "/@", TASK},

    {"", SERVICE("name = \"@\""), service, "\"Name\":\"@\"", TASK},
    {"", SERVICE("port = \"@\""), service, "\"PortLabel\":\"@\"", TASK},
    {"", SERVICE("address = \"@\""), service, "\"Address\":\"@\"", TASK},
    {"", SERVICE("tags = [\"@\"]"), service, "\"Tags\":[\"@\"]", TASK},
    {"", SERVICE("canary_tags = [\"@\"]"), service, "\"CanaryTags\":[\"@\"]", TASK},
    {"", SERVICE("meta = { \"k@\" = \"@\" }"), service, "\"Meta\":{\"k@\":\"@\"}", TASK},
    {"", SERVICE("canary_meta = { \"k@\" = \"@\" }"), service, "Meta\":{\"k@\":\"@\"}", TASK},
    {"", SERVICE("tagged_addresses = { \"k@\" = \"@\" }"), service, "{\"k@\":\"@\"}", TASK},
    {"", HTTP("name = \"@\""), service, "\"Name\":\"@\"", TASK},
    {"", HTTP("port = \"@\""), service, "\"PortLabel\":\"@\"", TASK},
    {"", HTTP("protocol = \"@\""), service, "\"Protocol\":\"@\"", TASK},
    {"", HTTP("method = \"@\""), service, "\"Method\":\"@\"", TASK},
    {"", HTTP("notes = \"@\""), service, "\"Notes\":\"@\"", TASK},
    {"", HTTP("header = { \"k@\" = [\"@\"] }"), service, "{\"k@\":[\"@\"]}", TASK},
    {"", CHECK("http", "path = \"/@\""), service, "\"Path\":\"/@\"", TASK},
    {"", CHECK("grpc", "grpc_service = \"@\""), service, "\"GRPCService\":\"@\"", TASK},
    {"", CHECK("script", "command = \"@\""), service, "\"Command\":\"@\"", TASK},
    {"", CHECK("script", "command = \"x\"\nargs = [\"@\"]"), service, "\"Args\":[\"@\"]", TASK},
    {SERVICE("tags = [\"@\"]"), "", service, "\"Tags\":[\"@\"]", GROUP},

    {"", SERVICE("name = \"${TASK}-${TASKGROUP}-${JOB}-@\""), service, "\"main-api-shop-@\"", TASK},
    {"", SERVICE("name = \"${BASE}-db\""), service, "\"shop-api-main-db\"", 1},
    {"", SERVICE(""), service, "\"shop-api-main\"", 1},
    {SERVICE("name = \"${TASK}-${BASE}\""), "", service, "\"group-shop-api-group\"", 1},
    {SERVICE(""), "", service, "\"shop-api\"", 1},
    {"", SERVICE("tags = [\"${JOB}\"]"), service, "[\"${JOB}\"]", 1},

    {NETWORK("hostname = \"h@\""), "", group_network, "\"Hostname\":\"h@\"", GROUP},
    {NETWORK("hostname = \"h${K}\""), "", task_network, "\"Hostname\":\"h${K}\"", 1},
    {NETWORK("cni { args = { IP = \"@\" } }"), "", group_network, "{\"IP\":\"@\"}", GROUP},
    {NETWORK("dns { servers = [\"@\"] }"), "", group_network, "\"Servers\":[\"@\"]", GROUP},
    {NETWORK("dns { servers = [\"@\"] }"), "", task_network, "\"Servers\":[\"@\"]", TASK},
    {NETWORK("dns { searches = [\"@\"] }"), "", task_network, "\"Searches\":[\"@\"]", TASK},
    {NETWORK("dns { options = [\"@\"] }"), "", task_network, "\"Options\":[\"@\"]", TASK},
    {NETWORK("dns { servers = [\"${K}\", \"::1\"] }"), "", group_network, ":[\"::1\"]", 1},
    /* A namespace limits the modes, and a job's limits hold after the replacement too. */
    {"network { mode = \"cni/${meta.rack}\" }", "", group_network, "\"cni/${meta.rack}\"", 1},
    {NETWORK("cni { args = { A = \"${meta.list}\" } }"), "", group_network, "may have no \";\"", 1},
    {NETWORK("cni { args = { A = \"${meta.long}\" } }"), "", group_network, "too large", 1},
    {NETWORK("dns { options = [\"${meta.long}\"] }"), "", task_network, "too large", 1},
    {NETWORK("hostname = \"${meta.long}\""), "", group_network, "too long", 1},
};

static const char *fill(struct arena *a, const char *text, const char *value)
{
    cleanup_buf struct buf b = {0};
    for (; *text; text++)
        buf_add(&b, *text == '@' ? value : text, *text == '@' ? strlen(value) : 1);
    return arena_strdup(a, nonull(b.p));
}

static void references_are_replaced_in_each_field(void **state)
{
    unsigned wrong = 0;
    for (const struct row *r = fields; r < fields + ARRAY_LEN(fields); r++)
        for (size_t i = 0; i < r->n_references; i++) {
            cleanup_arena struct arena *a = arena_new(0);
            const char *in_group = fill(a, r->in_group, references[i][0]),
                       *in_task = fill(a, r->in_task, references[i][0]),
                       *want = fill(a, r->want, references[i][1]);
            const char *found = r->result(place(a, submit(a, in_group, in_task)));
            if (!strstr(found, want) && ++wrong)
                print_error("%s%s\nwanted: %s\nfound: %.500s\n", in_group, in_task, want, found);
        }
    assert_int_equal(wrong, 0);
}

static struct service *first_service(const struct job *j)
{
    const struct task_group *g = j->task_groups.items[0];
    return ((struct task *)g->tasks.items[0])->services.items[0];
}

static void assert_names(const struct job *j, const char *name, const char *check)
{
    assert_string_equal(first_service(j)->name, name);
    assert_string_equal(((struct service_check *)first_service(j)->checks.items[0])->name, check);
}

#define NAMED(name)                                                                                \
    SERVICE("name = \"" name "\"\nport = \"80\"\n" BLOCK(                                          \
        "check", "type = \"tcp\"\ninterval = \"1s\"\ntimeout = \"1s\""))

static void checks_and_child_jobs_get_the_replaced_name_of_a_service(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct job *j = submit(a, "", NAMED("${JOB}-db"));
    assert_names(j, "shop-db", "service: \"shop-db\" check");
    assert_names(job_child(a, j, "shop/periodic-1", NULL), "shop-db", "service: \"shop-db\" check");
}

/* Returns the job as a server of version 0.2.0 has stored it. */
static struct job *stored_earlier(struct arena *a, const char *in_task)
{
    struct job *j = submit(a, "", arena_printf(a, "%s%s", NAMED("x"), in_task));
    first_service(j)->name = "${JOB}-db";
    ((struct service_check *)first_service(j)->checks.items[0])->name =
        "service: \"${JOB}-db\" check";
    return j;
}

static void a_node_replaces_the_names_in_a_job_that_was_stored_with_them(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct allocs all = {0};
    list_init(&all.jobs);
    const struct job *child = job_child(a, stored_earlier(a, ""), "shop/periodic-1", NULL);
    struct alloc_job *first = alloc_job_get(&all, child), *second = alloc_job_get(&all, child);
    assert_names(first->job, "shop-db", "service: \"shop-db\" check");
    assert_ptr_equal(first, second);
    alloc_job_put(first);
    alloc_job_put(second);
    /* This service has been registered under a useful name, which an upgrade must not change. */
    first = alloc_job_get(&all, stored_earlier(a, "env { JOB = \"own\" }"));
    assert_non_null(strstr(service(place(a, first->job)), "\"Name\":\"own-db\""));
    alloc_job_put(first);
}

static void the_name_of_a_service_cannot_multiply_the_size_of_a_job(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct job *j = read_job(a, "", NAMED("${JOB}${JOB}${JOB}${JOB}${JOB}${JOB}"));
    j->name = arena_printf(a, "%500s", "");
    assert_int_equal(job_canonicalize(a, j), 0);
    assert_true(strlen(first_service(j)->name) < 1000);
}

static void find_parent_label_cb(void *ctx, const struct metric *m)
{
    for (size_t i = 0; i < m->n_labels; i++)
        *(bool *)ctx |= streq(m->labels[i].key, "parent_id");
}

static void meta_does_not_displace_the_parent_label_of_metrics(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct job *j = submit(a, "", arena_printf(a, "meta {\n%s}", repeated(a, "k# = 1\n", 70)));
    struct world *w = place(a, j);
    bool found = false;
    j->parent_id = "parent";
    w->env.config.metric_labels.meta = true;
    metric_set_sink(find_parent_label_cb, &found);
    task_metrics_count(
        &w->tr, &(struct task_fsm_effects){.what = TFX_RUN_STATE, .run_state = TASK_RUNNING});
    metric_set_sink(NULL, NULL);
    assert_true(found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(references_are_replaced_in_each_field),
        cmocka_unit_test(checks_and_child_jobs_get_the_replaced_name_of_a_service),
        cmocka_unit_test(a_node_replaces_the_names_in_a_job_that_was_stored_with_them),
        cmocka_unit_test(the_name_of_a_service_cannot_multiply_the_size_of_a_job),
        cmocka_unit_test(meta_does_not_displace_the_parent_label_of_metrics),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
