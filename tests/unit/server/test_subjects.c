// SPDX-License-Identifier: Apache-2.0
/* Properties that hold for every row of the method table, so that a new method is covered without a
 * new test: its declaration, its capabilities, the fields that callers cannot set, and secrets. */
#include "rpc/messages_alloc.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "server/access/access.h"
#include "tests/unit/cmocka_all.h"

#include "agent/parts.h"
#include "client/client.h"
#include "model/csi.h"
#include "model/json.h"
#include "model/volume.h"
#include "rpc/table.h"
#include "rpc/wire_impl.h"
#include "tests/unit/model/filled.h"
#include "tests/unit/server/served.h"

static struct rpc_authorizer gate;
static struct agent agent;

static int open_srv(void **state)
{
    struct srv *x = srv_open();
    OPTIONS(x->s)->acl = true;
    fx_guard(&x->s, &gate);
    server_declare_methods(x->rpc);
    client_declare_methods(x->rpc);
    agent.rpc = x->rpc;
    agent_register_methods(&agent);
    fx_add_node(x->f, fx_node(x->f, 1));
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    struct command *plan = fx_plan(x->f, 1, "web");
    objs_add(x->f->a, &plan->plan.placed, fx_alloc(x->f, 1, "web", 1, 0));
    assert_int_equal(fx_apply(x->f, plan)->code, 0);
    *state = x;
    return 0;
}

static int close_srv(void **state)
{
    server_components_free(&((struct srv *)*state)->s);
    return srv_close(state);
}

static void *argument(struct rpc_call *call, const char *name, enum ftype type)
{
    const struct field *f = schema_field(call->method->args, str_of(name));
    return f && f->type == type ? field_ptr(f, call->args) : NULL;
}

/* ---- declarations ---- */

static void assert_declared(void *ctx unused_arg, const struct rpc_method *m)
{
    const struct field *subject;
    if (!rpc_subject_resolve(m, &subject))
        fail_msg("%s lacks a capability, or a subject that fits it", m->name);
}

static void every_method_declares_its_subject_and_capability(void **state)
{
    rpc_each(((struct srv *)*state)->rpc, assert_declared, NULL);
}

static void an_incomplete_row_is_refused_to_everybody(void **state)
{
    struct srv *x = *state;
    static const struct rpc_method rows[] = {
        {"T.NoSubject", &alloc_args_schema, .capability = CAP_READ_JOB},
        {"T.NoCapability", &alloc_args_schema, ON(CLUSTER)},
        {"T.NoSuchField", &alloc_args_schema, .capability = CAP_READ_JOB, ON(EVAL, "EvalID")},
        {"T.WrongType", &job_args_schema, .capability = CAP_READ_JOB, ON(ALLOC, "JobID")},
        {"T.NoNamespace", &alloc_args_schema, .capability = CAP_READ_JOB, ON(CLUSTER)},
        {"T.AnyNode", &node_args_schema, .capability = CAP_NODE_SELF, ON(NODE, "NodeID")},
    };
    rpc_register(x->rpc, rows, ARRAY_LEN(rows), NULL);
    OPTIONS(x->s)->acl = false;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct rpc_call *call = rpc_call_new(x->rpc, rows[i].name);
        assert_false(rpc_may(x->rpc, call));
        assert_non_null(strstr(call->err.text, "does not declare its subject and capability"));
        rpc_call_free(call);
    }
}

/* Cross-checks the row's declaration against the names of the method's arguments. */
static void assert_subject_fits_arguments(void *ctx, const struct rpc_method *m)
{
    static const struct {
        const char *name;
        enum ftype type;
        enum rpc_subject_kind kind;
    } hints[] = {{"AllocID", FT_UUID, SUBJECT_ALLOC},           {"EvalID", FT_UUID, SUBJECT_EVAL},
                 {"DeploymentID", FT_UUID, SUBJECT_DEPLOYMENT}, {"Job", FT_OBJ, SUBJECT_SUBMITTED},
                 {"Volume", FT_OBJ, SUBJECT_SUBMITTED},         {"Var", FT_OBJ, SUBJECT_SUBMITTED}};
    struct rpc_call *call = rpc_call_new(((struct srv *)ctx)->rpc, m->name);
    for (size_t i = 0; i < ARRAY_LEN(hints); i++)
        if (argument(call, hints[i].name, hints[i].type) && m->subject.kind != hints[i].kind)
            fail_msg("%s takes %s, but is checked for something else", m->name, hints[i].name);
    rpc_call_free(call);
}

static void no_method_is_checked_in_the_namespace_that_the_caller_claims(void **state)
{
    rpc_each(((struct srv *)*state)->rpc, assert_subject_fits_arguments, *state);
}

static void a_submitted_object_is_applied_where_it_was_checked(void **state)
{
    struct srv *x = *state;
    static const char *const cases[][3] = {
        {"a", "", "a"}, {"a", "b", "b"}, {"", "b", "b"}, {"", "", "default"}};
    static const char *const methods[] = {"Job.Register", "Job.Plan", "Job.Validate",
                                          "HostVolume.Create", "Variables.Apply"};
    for (size_t i = 0; i < ARRAY_LEN(methods) * ARRAY_LEN(cases); i++) {
        const char *const *c = cases[i % ARRAY_LEN(cases)];
        struct rpc_call *call = rpc_call_new(x->rpc, methods[i / ARRAY_LEN(cases)]);
        const struct schema *s = call->subject->sub;
        void *object = *(void **)rpc_subject_of(call) = model_new(s, call->arena);
        const char **ns = field_ptr(schema_field(s, str_of("Namespace")), object);
        rpc_common_of(call)->ns = c[0];
        *ns = c[1];
        rpc_normalize(call, false);
        assert_string_equal(rpc_common_of(call)->ns, c[2]);
        assert_string_equal(*ns, c[2]);
        rpc_call_free(call);
    }
}

/* ---- capabilities ---- */

struct probe {
    struct srv *x;
    enum capability withheld;
    bool enforced;
};

/* Grants every capability but one, without those that a policy would add as implied. */
static struct acl *all_except(enum capability c)
{
    uint64_t caps[CAP_SCOPE_MAX];
    memset(caps, 0xff, sizeof(caps));
    caps[cap_scope(c)] &= ~cap_bit(c);
    if (c == CAP_MOUNT_READONLY) /* Write access to a volume implies read access. */
        caps[CAP_SCOPE_HOST_VOLUME] = 0;
    struct acl_rule items[] = {{CAP_SCOPE_NAMESPACE, "*", NULL, caps[CAP_SCOPE_NAMESPACE]},
                               {CAP_SCOPE_VARIABLE, "*", "*", caps[CAP_SCOPE_VARIABLE]},
                               {CAP_SCOPE_NODE_POOL, "*", NULL, caps[CAP_SCOPE_NODE_POOL]},
                               {CAP_SCOPE_HOST_VOLUME, "*", NULL, caps[CAP_SCOPE_HOST_VOLUME]}};
    const struct acl_rules rules = {caps[CAP_SCOPE_AREA], 0, items, ARRAY_LEN(items)},
                           *all = &rules;
    return acl_new(&all, 1, NULL, true);
}

enum variant { PLAIN, OPTIONS, READ_ONLY, CSI, VARIANTS };

static struct job *job_with_volume(struct fx *f, enum variant v)
{
    struct job *j = fx_job(f, "db", 1);
    struct volume_request *q = model_new(&volume_request_schema, f->a);
    q->type = v == CSI ? "csi" : "host";
    q->source = "data";
    q->read_only = v == READ_ONLY;
    struct task_group *g = j->task_groups.items[0];
    omap_set(f->a, &g->volumes, "data", q);
    if (v == CSI)
        ((struct task *)g->tasks.items[0])->csi_plugin = model_new(&csi_plugin_config_schema, f->a);
    return j;
}

static void fill_arguments(struct fx *f, struct rpc_call *call, enum variant v)
{
    void *p;
    if ((p = argument(call, "AllocID", FT_UUID)))
        *(struct uuid *)p = fx_id('a', 1);
    if ((p = argument(call, "Task", FT_STR)))
        *(const char **)p = "main";
    if ((p = argument(call, "Job", FT_OBJ)))
        *(struct job **)p = job_with_volume(f, v);
    if ((p = argument(call, "Op", FT_STR)))
        *(const char **)p = v == OPTIONS ? "delete" : "set";
    if ((p = argument(call, "Purge", FT_BOOL)) || (p = argument(call, "PolicyOverride", FT_BOOL)))
        *(bool *)p = v == OPTIONS;
}

static bool is_allowed(struct srv *x, const char *method, enum variant v, enum capability withheld)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    const struct variable row = {.ns = "default", .path = "p"};
    fill_arguments(x->f, call, v);
    call->acl = all_except(withheld);
    bool allowed = rpc_may(x->rpc, call) && (!streq(method, "Variables.List") ||
                                             server_may_see(call, &variable_schema, &row));
    rpc_call_free(call);
    return allowed;
}

static void try_method(void *ctx, const struct rpc_method *m)
{
    struct probe *p = ctx;
    for (enum variant v = PLAIN; !p->enforced && v < VARIANTS; v++)
        p->enforced = is_allowed(p->x, m->name, v, CAP_UNDECLARED) &&
                      !is_allowed(p->x, m->name, v, p->withheld);
}

/* Each of these guards a method of Nomad that does not exist here. */
static const struct {
    enum capability capability;
    const char *method;
} for_absent_methods[] = {
    {CAP_LICENSE_READ, "License.GetLicense"},
    {CAP_CANCEL_DEPLOYMENT, "Deployment.Cancel"},
    {CAP_SUBMIT_RECOMMENDATION, "Recommendation.UpsertRecommendation"},
};

static bool needs_no_check(struct srv *x, enum capability c)
{
    for (size_t i = 0; i < ARRAY_LEN(for_absent_methods); i++)
        if (for_absent_methods[i].capability == c)
            return !rpc_find(x->rpc, for_absent_methods[i].method);
    return c == CAP_SUBMIT_JOB || c == CAP_HOST_VOLUME_WRITE; /* These imply finer capabilities. */
}

static void every_capability_that_a_policy_grants_is_enforced(void **state)
{
    log_set_level(LOGL_WARN);
    for (enum capability c = CAP_AGENT_READ; c < CAP_MAX; c++) {
        struct probe p = {*state, c};
        if (!*cap_name(c))
            continue;
        rpc_each(p.x->rpc, try_method, &p);
        if (p.enforced == needs_no_check(p.x, c))
            fail_msg("%s%s is %s", cap_prefix(c), cap_name(c),
                     p.enforced ? "enforced, but listed as an exception" : "enforced nowhere");
    }
}

/* ---- fields ---- */

enum { SCHEMA_DEPTH = 12, RESET_DEPTH = 2, OWNED = FF_SERVER | FF_RELAYED | FF_ECHO };

static void check_request_fields(const char *method, const struct schema *s, int depth)
{
    for (const struct field *f = s->fields; f < s->fields + s->n_fields; f++) {
        if (f->flags & OWNED && depth >= RESET_DEPTH)
            fail_msg("%s: %s.%s lies too deep to be reset", method, s->name, f->name);
        if (streq(f->name, "CreateIndex") && depth < RESET_DEPTH && !(f->flags & OWNED))
            fail_msg("%s: a caller can set %s.%s", method, s->name, f->name);
        if (f->sub && !(f->flags & FF_SERVER) && depth < SCHEMA_DEPTH)
            check_request_fields(method, f->sub,
                                 f->type == FT_OBJ || f->type == FT_OBJS ? depth + 1
                                                                         : depth + RESET_DEPTH);
    }
}

static void check_request(void *ctx unused_arg, const struct rpc_method *m)
{
    /* Of a reported allocation, the state machine copies only the fields that the client owns. */
    if (m->args != &alloc_update_args_schema)
        check_request_fields(m->name, m->args, 0);
}

static void every_server_owned_field_is_within_reach_of_the_reset(void **state)
{
    rpc_each(((struct srv *)*state)->rpc, check_request, NULL);
}

/* A field of a job that no job file can set is the servers', unless it is listed here. */
static void a_caller_sets_only_what_a_job_file_can_set(void **state)
{
    struct srv *x = *state;
    struct rpc_call *call = rpc_call_new(x->rpc, "Job.Register");
    struct job_register_args *args = call->args = filled(call->method->args, call->arena, 0, 0);
    rpc_normalize(call, false);
    model_keep_echoes(&job_schema, args->job, NULL);
    for (const struct field *f = job_schema.fields; f < job_schema.fields + job_schema.n_fields;
         f++)
        if (field_is_empty(f, args->job) ==
            (f->hcl || list_has("Stop Payload VaultNamespace", f->name)))
            fail_msg("Job.%s is %s", f->name, f->hcl ? "lost" : "believed");
    assert_false(args->c.forwarded || args->this_region || args->joint);
    rpc_call_free(call);
}

static bool looks_secret(const struct field *f)
{
    return f->type != FT_OBJ && f->type != FT_OBJS && f->type != FT_INT &&
           (strstr(f->name, "Secret") || streq(f->name, "JWT") ||
            has_prefix(f->name, "SignedIdent") || streq(f->name, "MigrateTokens"));
}

static void plant_secrets(const struct schema *s, void *obj, size_t *count)
{
    for (const struct field *f = s->fields; obj && f < s->fields + s->n_fields; f++) {
        void *p = field_ptr(f, obj);
        if (looks_secret(f) && !(f->flags & FF_SECRET))
            fail_msg("%s.%s is not marked as a secret", s->name, f->name);
        if (f->flags & FF_SECRET && f->type == FT_STR)
            *(const char **)p = "5ec5ec5e";
        else if (f->flags & FF_SECRET && f->type == FT_UUID)
            *(struct uuid *)p = (struct uuid){{0x5e, 0xc5, 0xec, 0x5e}};
        else if (f->flags & FF_SECRET && f->type == FT_SMAP)
            ((struct smap *)p)->items[0].value = "5ec5ec5e";
        else if (f->type == FT_OBJ)
            plant_secrets(f->sub, *(void **)p, count);
        else if (f->type == FT_OBJS && ((struct objs *)p)->n)
            plant_secrets(f->sub, ((struct objs *)p)->items[0], count);
        else if (f->type == FT_OMAP && ((struct omap *)p)->n)
            plant_secrets(f->sub, ((struct omap *)p)->items[0].value, count);
        *count += f->flags & FF_SECRET && f->type != FT_BYTES && f->type != FT_IMAP;
    }
}

static void check_reply(void *ctx, const struct rpc_method *m)
{
    cleanup_buf struct buf wire = {0}, json = {0};
    size_t planted = 0;
    if (!m->reply)
        return;
    struct rpc_call *call = rpc_call_new(((struct srv *)ctx)->rpc, m->name);
    call->reply = filled(m->reply, call->arena, 0, 0);
    plant_secrets(m->reply, call->reply, &planted);
    rpc_reply_out(call, &wire);
    model_json(m->reply, call->reply, &json, 0);
    if (!!memmem(wire.p, wire.n, "5ec5ec5e", 8) != (planted && m->flags & RPC_SECRETS))
        fail_msg("%s %s its secrets", m->name, m->flags & RPC_SECRETS ? "loses" : "shows");
    assert_null(strstr(json.p, "5ec5ec5e"));
    rpc_call_free(call);
}

static void a_reply_has_secrets_only_if_its_method_says_so(void **state)
{
    rpc_each(((struct srv *)*state)->rpc, check_reply, *state);
}

static void assert_room_for_meta(void *ctx, const struct rpc_method *m)
{
    enum { FIRST_META_FIELD = 101 };
    if (!m->reply)
        return;
    bool fits = m->reply->size >= sizeof(struct rpc_meta);
    for (const struct field *f = m->reply->fields; f < m->reply->fields + m->reply->n_fields; f++)
        fits &= f->num >= FIRST_META_FIELD || f->offset >= sizeof(struct rpc_meta);
    if (!fits)
        print_error("the reply of %s does not begin with rpc_meta\n", m->name);
    *(bool *)ctx &= fits;
}

/* The HTTP layer reads its headers from there, including a pointer. */
static void every_reply_begins_with_its_metadata(void **state)
{
    bool all_fit = true;
    rpc_each(((struct srv *)*state)->rpc, assert_room_for_meta, &all_fit);
    assert_true(all_fit);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, open_srv, close_srv)
    const struct CMUnitTest tests[] = {
        T(every_reply_begins_with_its_metadata),
        T(every_method_declares_its_subject_and_capability),
        T(an_incomplete_row_is_refused_to_everybody),
        T(no_method_is_checked_in_the_namespace_that_the_caller_claims),
        T(a_submitted_object_is_applied_where_it_was_checked),
        T(every_capability_that_a_policy_grants_is_enforced),
        T(every_server_owned_field_is_within_reach_of_the_reset),
        T(a_caller_sets_only_what_a_job_file_can_set),
        T(a_reply_has_secrets_only_if_its_method_says_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
