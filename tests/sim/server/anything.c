// SPDX-License-Identifier: Apache-2.0
/* Whatever may be missing is missing: objects without their optional parts, and without the job,
 * node or evaluation they belong to, go through every method, every route of the HTTP API, both
 * codecs and the scheduler. All of it has to end, and every method and route to succeed now and
 * then; what the answers say is for other tests.
 *   server_anything [--seed FIRST] [--seeds N] [--failures N] [--coverage] */
#include <stdio.h>

#include "base/log.h"
#include "http/router.h"
#include "jobspec/jobspec.h"
#include "model/msgpack.h"
#include "server/endpoints.h"
#include "server/query.h"
#include "rpc/messages_resize.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/sparse.h"
#include "tests/sim/server/world.h"
#include "rpc/messages_instance.h"
#include "state/instances.h"

#define START (INT64_C(1700000000) * NSEC_SEC)

static const char *const words[] = {
    "web", "web-1", "default",  "team",     "g",        "main",  "raw_exec", "dc1",
    "*",   "all",   "eligible", "web.g[0]", "web.g[",   "=",     "ready",    "${node.class}",
    ":",   "0-3",   "9,,-",     "unique.x", "${attr.x", "Group", "2.x"};

/* Everything a job may say today; what is taken out of it may be missing. */
static const char full_job[] = "job \"web\" {\n"
                               "  datacenters = [\"dc1\"]\n"
                               "  meta { a = \"b\" }\n"
                               "  constraint {\n"
                               "    attribute = \"${attr.kernel.name}\"\n"
                               "    value     = \"linux\"\n"
                               "  }\n"
                               "  affinity {\n"
                               "    attribute = \"${node.class}\"\n"
                               "    value     = \"odd\"\n"
                               "  }\n"
                               "  spread {\n"
                               "    attribute = \"${node.datacenter}\"\n"
                               "    target \"dc1\" { percent = 50 }\n"
                               "  }\n"
                               "  update { max_parallel = 1 }\n"
                               "  ui { description = \"d\" }\n"
                               "  group \"g\" {\n"
                               "    count = 3\n"
                               "    constraint {\n"
                               "      operator  = \"distinct_property\"\n"
                               "      attribute = \"${meta.rack}\"\n"
                               "    }\n"
                               "    ephemeral_disk {\n"
                               "      size   = 300\n"
                               "      sticky = true\n"
                               "    }\n"
                               "    network {\n"
                               "      port \"http\" { static = 8080 }\n"
                               "      port \"admin\" { to = 80 }\n"
                               "    }\n"
                               "    reschedule {\n"
                               "      delay_function = \"constant\"\n"
                               "      unlimited      = true\n"
                               "    }\n"
                               "    restart { attempts = 1 }\n"
                               "    scaling {\n"
                               "      min = 0\n"
                               "      max = 9\n"
                               "    }\n"
                               "    service {\n"
                               "      name = \"s\"\n"
                               "      port = \"http\"\n"
                               "      check { type = \"tcp\" }\n"
                               "    }\n"
                               "    task \"init\" {\n"
                               "      driver = \"raw_exec\"\n"
                               "      lifecycle { hook = \"prestart\" }\n"
                               "      config { command = \"/bin/true\" }\n"
                               "    }\n"
                               "    task \"main\" {\n"
                               "      driver       = \"raw_exec\"\n"
                               "      kill_timeout = \"3s\"\n"
                               "      config {\n"
                               "        command = \"/bin/true\"\n"
                               "        args    = [\"a\"]\n"
                               "      }\n"
                               "      env { A = \"b\" }\n"
                               "      artifact { source = \"http://127.0.0.1/x\" }\n"
                               "      logs { max_files = 1 }\n"
                               "      resources {\n"
                               "        cpu        = 100\n"
                               "        memory     = 50\n"
                               "        memory_max = 60\n"
                               "      }\n"
                               "    }\n"
                               "  }\n"
                               "}\n";

/* Without these a job is refused, and nothing behind the door would see it. */
#define NEEDED                                                                                     \
    "ID TaskGroups Tasks Name Driver LTarget RTarget Operand Attribute Hook DelayFunction Label "  \
    "GetterSource MemoryMB"

/* --- what there is --- */

/* Any object of the table, or NULL. */
static const void *some(struct world *w, const struct snap *snap, enum state_table table)
{
    struct state_iter it;
    const void *o, *found = NULL;
    uint64_t n = 0;
    state_iter_all(&it, snap, table);
    while ((o = state_next(&it)))
        if (!venv_roll(&w->v, ++n))
            found = o;
    return found;
}

static bool has_uuid(enum state_table t)
{
    return t == TABLE_NODES || t == TABLE_ALLOCS || t == TABLE_EVALS || t == TABLE_DEPLOYMENTS;
}

/* What has a name or an id begins with it. */
static const char *name_in(struct world *w, struct arena *a, enum state_table table)
{
    struct snap *snap = state_pin(w->v.state);
    const void *o = some(w, snap, table);
    const char *z = !o                ? words[venv_roll(&w->v, ARRAY_LEN(words))]
                    : has_uuid(table) ? UUID_Z((const struct uuid *)o)
                                      : *(const char *const *)o;
    z = arena_strdup(a, z);
    state_unpin(snap);
    return z;
}

/* Of a host, for what only nodes may call. */
static const struct uuid *some_secret(struct world *w)
{
    return &w->hosts[venv_roll(&w->v, w->n_hosts)].secret;
}

static struct uuid some_id(struct sparse *s, const struct field *f)
{
    static const struct {
        const char *name;
        enum state_table table;
    } kinds[] = {{"Node", TABLE_NODES}, {"Alloc", TABLE_ALLOCS}, {"Eval", TABLE_EVALS}};
    struct world *w = s->ctx;
    size_t k = 0;
    if (streq(f->name, "SecretID"))
        return *some_secret(w);
    while (k < ARRAY_LEN(kinds) && !strstr(f->name, kinds[k].name))
        k++;
    struct snap *snap = state_pin(w->v.state);
    const struct uuid *o = some(w, snap, k < ARRAY_LEN(kinds) ? kinds[k].table : TABLE_DEPLOYMENTS);
    struct uuid id = o && venv_roll(s->v, 8) ? *o : (struct uuid){{(uint8_t)venv_roll(s->v, 6)}};
    state_unpin(snap);
    return id;
}

static const char *some_text(struct sparse *s, const struct field *f)
{
    static const struct {
        const char *name, *text;
    } texts[] = {
        {"Namespace", "default"}, {"Status", "ready"},     {"Eligibility", "eligible"},
        {"Context", "all"},       {"NodePool", "default"}, {"Names", "team"},
    };
    if (f == schema_field(&namespace_schema, str_of("Name")))
        return "team";
    if (streq(f->name, "AuthToken"))
        return arena_strdup(s->a, UUID_Z(some_secret(s->ctx)));
    if (streq(f->name, "JobID"))
        return words[venv_roll(s->v, 2)];
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (streq(f->name, texts[i].name))
            return texts[i].text;
    return NULL;
}

static struct sparse generator(struct world *w, struct arena *a)
{
    return (struct sparse){.v = &w->v,
                           .a = a,
                           .missing = (unsigned)venv_roll(&w->v, 80),
                           .words = words,
                           .n_words = ARRAY_LEN(words),
                           .some_id = some_id,
                           .some_text = some_text,
                           .ctx = w};
}

/* --- jobs --- */

/* What only some types of jobs may have. */
static void set_type(struct job *j, int32_t type)
{
    struct task_group *g = j->task_groups.items[0];
    j->type = type;
    if (type != JOB_SERVICE)
        j->update = NULL;
    if (!job_runs_everywhere(j))
        return;
    j->affinities = j->spreads = (struct objs){0};
    g->reschedule = NULL;
    g->scaling = NULL;
    g->count = 1;
}

static struct job *thinned_job(struct world *w, struct arena *a, const char *id)
{
    struct sparse s = generator(w, a);
    struct job *j = NULL;
    struct err err = {{0}};
    if (jobspec_parse_hcl(a, "full", str_of(full_job), &(struct hcl_options){0}, &j, &err) < 0) {
        printf("%s\n", err.text);
        abort();
    }
    s.missing /= 3;
    sparse_thin(&s, &job_schema, j, NEEDED);
    j->id = id;
    set_type(j, (int32_t)venv_roll(&w->v, JOB_CORE));
    return j;
}

/* A node whose client says what it must, and of the rest anything or nothing. */
static struct node *some_node(struct sparse *s)
{
    struct node *n = sparse_new(s, &node_schema);
    n->id = n->secret_id = (struct uuid){{(uint8_t)(100 + venv_roll(s->v, 3))}};
    n->name = n->datacenter = "dc1";
    n->node_pool = "default";
    smap_set(s->a, &n->attributes, "kernel.name", "linux");
    return n;
}

/* Random names and numbers hardly ever select one task and give it a valid size. */
static void aim_resize(struct world *w, struct arena *a, struct job_resize_args *args)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct job *j = some(w, snap, TABLE_JOBS);
    const struct task_group *g = j && j->task_groups.n ? j->task_groups.items[0] : NULL;
    const struct task *t = g && g->tasks.n ? g->tasks.items[0] : NULL;
    if (t)
        *args = (struct job_resize_args){.c.ns = arena_strdup(a, j->ns),
                                         .job_id = arena_strdup(a, j->id),
                                         .group = arena_strdup(a, nonull(g->name)),
                                         .task = arena_strdup(a, nonull(t->name)),
                                         .cpu = INT_UNSET,
                                         .memory_mb = 32};
}

/* These are the IDs of the disks that store_instance() invents. */
static struct uuid some_disk(struct world *w)
{
    return (struct uuid){{(uint8_t)(1 + venv_roll(&w->v, 2))}};
}

/* Mostly what is taken: what only the generator made would be refused at the door. */
static void complete(struct sparse *s, const struct schema *schema, void *obj, const char *id)
{
    if (schema == &job_resize_args_schema && venv_roll(s->v, 2))
        aim_resize(container_of(s->v, struct world, v), s->a, obj);
    if (schema == &disk_args_schema)
        ((struct disk_args *)obj)->disk_id = some_disk(container_of(s->v, struct world, v));
    const struct field *job = schema_field(schema, str_of("Job")),
                       *node = schema_field(schema, str_of("Node")),
                       *target = schema_field(schema, str_of("Target")),
                       *spaces = schema_field(schema, str_of("Namespaces")),
                       *quotas = schema_field(schema, str_of("QuotaSpecs"));
    if (!venv_roll(s->v, 8))
        return;
    if (job && job->type == FT_OBJ)
        *(struct job **)field_ptr(job, obj) = thinned_job(s->ctx, s->a, id);
    if (spaces && spaces->type == FT_OBJS)
        OBJS_FOR (struct namespace, n, *(struct objs *)field_ptr(spaces, obj))
            *n = (struct namespace){.name = n->name}; /* there are no quotas */
    if (quotas && quotas->type == FT_OBJS)
        OBJS_FOR (struct quota, q, *(struct objs *)field_ptr(quotas, obj))
            *q = (struct quota){.name = "team"}; /* Deletions ask for this name. */
    if (node)
        *(struct node **)field_ptr(node, obj) = some_node(s);
    if (target)
        smap_set(s->a, field_ptr(target, obj), "Group", "g");
}

/* --- methods --- */

static const struct rpc_endpoint *const tables[] = {
    &job_endpoint,      &job_change_endpoint, &launch_endpoint, &rebalance_endpoint,
    &instance_endpoint, &eval_endpoint,       &alloc_endpoint,  &node_endpoint,
    &move_endpoint,     &operator_endpoint,   &object_endpoint, &search_endpoint,
    &system_endpoint,
};

struct tried {
    const struct rpc_method *method;
    const struct http_route *route; /* NULL: called directly */
    uint64_t done;                  /* Successful calls in all seeds. */
    uint64_t
        done_in_seed; /* Only this count steers a run, so that a seed does not depend on others. */
};
static VEC(struct tried) all;

/* This world's log has no members, and no words of it make a policy. */
static bool is_out(const char *method)
{
    return streq(method, "Operator.RaftGetConfiguration") || has_prefix(method, "ACL.");
}

static const struct rpc_method *find_method(const char *name)
{
    for (size_t t = 0; t < ARRAY_LEN(tables); t++)
        for (size_t i = 0; i < tables[t]->n; i++)
            if (streq(tables[t]->methods[i].name, name) && !is_out(name))
                return &tables[t]->methods[i];
    return NULL;
}

static void find_all(void)
{
    for (size_t t = 0; t < ARRAY_LEN(tables); t++)
        for (size_t i = 0; i < tables[t]->n; i++)
            if (!is_out(tables[t]->methods[i].name))
                vec_push(&all, ((struct tried){.method = &tables[t]->methods[i]}));
    for (size_t t = 0; http_routes[t]; t++)
        for (const struct http_route *r = http_routes[t]; r->pattern; r++)
            if (r->rpc && find_method(r->rpc))
                vec_push(&all, ((struct tried){find_method(r->rpc), r}));
}

static struct tried *find_tried(const char *method)
{
    struct tried *t = all.items;
    while (!streq(t->method->name, method))
        t++;
    return t;
}

static void answered(struct rpc_call *call)
{
    struct tried *t = call->ctx;
    struct buf b = {0};
    t->done += call->code == 0;
    t->done_in_seed += call->code == 0;
    if (call->code == 0 && call->reply) {
        model_json(call->method->reply, call->reply, &b, 0);
        model_msgpack(call->method->reply, call->reply, &b);
    }
    buf_free(&b);
    rpc_call_free(call);
}

static void call_method(struct world *w, struct tried *t)
{
    struct rpc_call *call = world_call(t->method->name);
    struct sparse s = generator(w, call->arena);
    call->args = sparse_new(&s, t->method->args);
    complete(&s, t->method->args, call->args, words[venv_roll(&w->v, 2)]);
    call->done = answered;
    call->ctx = t;
    world_send(w, call);
}

/* --- routes --- */

struct request {
    struct tried *tried;
    struct http_request req;
    struct http_response resp;
};

static void request_free(struct request *r)
{
    buf_free(&r->resp.body);
    arena_free(r->req.arena);
    free(r);
}

static void shown(struct rpc_call *call)
{
    struct request *r = call->ctx;
    http_answer(r->tried->route, &r->req, call, &r->resp);
    r->tried->done += r->resp.status == 200;
    r->tried->done_in_seed += r->resp.status == 200;
    rpc_call_free(call);
    request_free(r);
}

static const char *id_for(struct world *w, struct arena *a, const char *pattern)
{
    static const struct {
        const char *start;
        enum state_table table;
    } kinds[] = {
        {"/v1/job/", TABLE_JOBS},         {"/v1/node/pool/", TABLE_NODE_POOLS},
        {"/v1/node/", TABLE_NODES},       {"/v1/allocation/", TABLE_ALLOCS},
        {"/v1/evaluation/", TABLE_EVALS}, {"/v1/namespace/", TABLE_NAMESPACES},
    };
    for (size_t i = 0; i < ARRAY_LEN(kinds) && venv_roll(&w->v, 8); i++)
        if (has_prefix(pattern, kinds[i].start))
            return name_in(w, a, kinds[i].table);
    return words[venv_roll(&w->v, ARRAY_LEN(words))];
}

/* The method's arguments, or the object itself where the route wants that. */
static struct str body_for(struct world *w, struct sparse *s, const struct tried *t, const char *id)
{
    bool whole = t->route->flags & ROUTE_BODY;
    const struct schema *schema = whole                                       ? t->method->args
                                  : has_prefix(t->method->name, "Namespace.") ? &namespace_schema
                                  : has_prefix(t->method->name, "NodePool.")  ? &node_pool_schema
                                  : has_prefix(t->method->name, "Quota.")     ? &quota_schema
                                  : has_prefix(t->method->name, "Operator.Autopilot")
                                      ? &autopilot_config_schema
                                      : &scheduler_config_schema;
    struct buf b = {0};
    void *obj = sparse_new(s, schema);
    if (schema == &quota_schema)
        *(struct quota *)obj = (struct quota){0}; /* most that it may say is refused */
    if (schema == &namespace_schema || schema == &node_pool_schema || schema == &quota_schema)
        *(const char **)obj = id;
    complete(s, schema, obj, id);
    model_json(schema, obj, &b, 0);
    const char *text = arena_strndup(s->a, b.p, b.n);
    buf_free(&b);
    return str_of(text);
}

static void ask_route(struct world *w, struct tried *t, const struct http_api *api)
{
    struct request *r = calloc(1, sizeof(*r));
    r->tried = t;
    r->req = (struct http_request){.arena = arena_new(0), .api = api, .method = t->route->methods};
    struct sparse s = generator(w, r->req.arena);
    const char *star = strchr(t->route->pattern, '*');
    r->req.id = star ? id_for(w, s.a, t->route->pattern) : NULL;
    r->req.uri.path = t->route->pattern;
    if (r->req.method != HTTP_GET)
        r->req.body = body_for(w, &s, t, star ? r->req.id : words[venv_roll(&w->v, 2)]);
    struct rpc_call *call = http_prepare(t->route, &r->req, &r->resp);
    if (!call) {
        request_free(r);
        return;
    }
    call->done = shown;
    call->ctx = r;
    world_send(w, call);
}

static void ask_routes_of(struct world *w, const char *method, const struct http_api *api)
{
    for (size_t i = 0; i < all.n; i++)
        if (all.items[i].route && streq(all.items[i].method->name, method))
            ask_route(w, &all.items[i], api);
}

/* --- the state itself --- */

/* Neither its allocations nor its nodes exist. */
static void store_instance(struct world *w, struct arena *a)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct job *j = some(w, snap, TABLE_JOBS);
    struct disk current = {{{1}}, {{1}}}, kept = {{{2}}, {{2}}, .loss = "unknown"};
    if (!j)
        return;
    struct instance i = {j->create_index, j->ns, j->id, "g", "invented.g[0]", .disk = &current};
    objs_add(a, &i.kept, &kept);
    state_upsert_instance(w->v.state, &i);
}

/* Objects whose parents never were. */
static void store_something(struct world *w, struct arena *a)
{
    struct sparse s = generator(w, a);
    struct evaluation *e = sparse_new(&s, &evaluation_schema);
    struct deployment *d = sparse_new(&s, &deployment_schema);
    struct allocation *x = sparse_new(&s, &allocation_schema);
    store_instance(w, a);
    switch (venv_roll(&w->v, 3)) {
    case 0:
        state_upsert_eval(w->v.state, e);
        break;
    case 1:
        state_upsert_deployment(w->v.state, d);
        break;
    default:
        state_upsert_alloc(w->v.state, x);
    }
}

/* Before what belongs to it. */
static void delete_something(struct world *w, const struct snap *snap)
{
    static int (*const delete[])(struct state *, const struct uuid *) = {
        [TABLE_NODES] = state_delete_node,
        [TABLE_ALLOCS] = state_delete_alloc,
        [TABLE_EVALS] = state_delete_eval,
        [TABLE_DEPLOYMENTS] = state_delete_deployment,
    };
    enum state_table table = venv_roll(&w->v, ARRAY_LEN(delete));
    const void *o = some(w, snap, table);
    const struct job *j = o;
    if (o && delete[table])
        delete[table](w->v.state, &(struct uuid[]){*(const struct uuid *)o}[0]);
    else if (o && table == TABLE_JOBS)
        state_delete_job(w->v.state, j->ns, j->id);
}

static void change_state(struct world *w)
{
    struct arena *a = arena_new(0);
    struct snap *snap = state_pin(w->v.state);
    state_begin(w->v.state, ++w->v.index, CMD_EVAL_UPDATE);
    if (venv_roll(&w->v, 2))
        store_something(w, a);
    else
        delete_something(w, snap);
    state_commit(w->v.state);
    state_unpin(snap);
    arena_free(a);
}

/* Chance does not write these requests: a version whose job file was kept or that has a tag, and
 * evaluations that left no allocations. Their methods are answered; tests/cluster asks their
 * routes. */
static bool wants_more(const struct tried *t)
{
    return t->route &&
           (streq(t->method->name, "Job.GetJobSubmission") ||
            streq(t->method->name, "Job.TagVersion") || streq(t->method->name, "Eval.Delete"));
}

/* Chance rarely pauses the broker and sends a valid deletion while the pause lasts. */
static void delete_complete_evaluations(struct world *w)
{
    struct rpc_call *call = world_call("Eval.Delete");
    people_pause_scheduling(w, true);
    world_run(w, NSEC_SEC);
    rpc_common_of(call)->filter = "Status == \"complete\"";
    call->done = answered;
    call->ctx = find_tried("Eval.Delete");
    world_send(w, call);
    world_run(w, NSEC_SEC);
}

static bool live(struct seed seeds, void *ctx)
{
    const uint64_t seed = seeds.scenario;
    struct http_api *api = ctx;
    static struct world w;
    world_init(&w, seeds.timing, START, NULL, 0);
    w.v.choices = random_stream_named(seed, "requests", 0);
    api->rpc = world_server()->rpc;
    w.v.before = NULL; /* the rules of honest histories do not hold here */
    w.v.after = NULL;
    w.quiet = true;
    for (size_t i = 0; i < all.n; i++)
        all.items[i].done_in_seed = 0;
    hosts_start(&w, 7);
    world_lead(&w);
    if (seed % 3 == 2) { /* the job that most calls are about launches others */
        const struct periodic_config often = {.enabled = true, .spec = "* * * * *"};
        const char *launch = seed % 2 ? "Periodic.Force" : "Job.Dispatch";
        world_send(&w, launcher_call("web", seed % 2 ? &often : NULL, 1));
        for (int i = 0; i < 300; i++) {
            world_run(&w, 50 * NSEC_MSEC);
            call_method(&w, find_tried(launch));
            if (i % 4 == 0)
                ask_routes_of(&w, launch, api);
        }
    }
    for (int i = 0; i < 900 && !w.failure[0]; i++) {
        struct tried *t = &all.items[venv_roll(&w.v, all.n)];
        for (int k = 0; k < 20 && (t->done_in_seed || wants_more(t));
             k++) /* rather what never worked */
            t = &all.items[venv_roll(&w.v, all.n)];
        if (!venv_roll(&w.v, 3))
            t = find_tried(venv_roll(&w.v, 4) ? "Job.Register" : "Node.Register");
        if (!venv_roll(&w.v, 8))
            change_state(&w);
        if (!venv_roll(&w.v, 20))
            people_rest(&w); /* somebody may have paused everything */
        if (t->route)
            ask_route(&w, t, api);
        else
            call_method(&w, t);
        world_run(&w, (nsec_t)venv_roll(&w.v, 400) * NSEC_MSEC);
    }
    if (!w.failure[0])
        delete_complete_evaluations(&w);
    if (w.failure[0])
        printf("seed %llu: %s\n", (unsigned long long)seed, w.failure);
    bool ok = !w.failure[0];
    for (size_t i = 0; i < w.v.log.n; i++)
        world_digest_entry(w.v.log.items[i].at, w.v.log.items[i].p, w.v.log.items[i].n);
    server_cancel_queries(world_server());
    world_free(&w);
    return ok;
}

static bool all_answered(void)
{
    bool yes = true;
    for (size_t i = 0; i < all.n; i++) {
        const struct tried *t = &all.items[i];
        bool done = t->done || wants_more(t);
        yes = yes && done;
        if (!done)
            printf("never answered: %s %s\n", t->method->name, t->route ? t->route->pattern : "");
    }
    return yes;
}

int main(int argc, char **argv)
{
    bool coverage = false;
    const struct seed_flag flags[] = {{"--coverage", &coverage}, {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct http_api api = {.region = "global", .routes = http_routes};
    log_set_level(LOGL_ERROR + 1);
    find_all();
    seed_range_run(&range, live, &api);
    seed_range_summary(&range, venv_count_steps(), "%zu methods and routes", all.n);
    bool ok = seed_range_report("whatever_is_missing_nothing_crashes", !range.failed);
    if (coverage)
        ok &= seed_range_report("every_method_and_every_route_is_answered", all_answered());
    vec_free(&all);
    return !ok;
}
