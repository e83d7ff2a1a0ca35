// SPDX-License-Identifier: Apache-2.0
/* A property of every paginated list: following the tokens ends, and yields exactly the rows of the
 * whole list in their order, whatever the names, the page size and the direction. */
#include <ctype.h>

#include "model/quota.h"
#include "server/endpoints.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

enum { SEEDS = 6, ENTRIES = 4, OBJECTS_PER_ENTRY = 5 };

/* Names that are prefixes of each other, followed by bytes that sort before and after a dot. */
static const char *const namespaces[] = {"a", "a-b", "a-", "ab", "A", "1", "default"};
static const char *const ids[] = {"a", "a-b", "a.b", "a/b", ".", "1.a", "b"};
/* A variable's namespace does not have to exist, so it can have any name. */
static const char *const odd_namespaces[] = {"a.b", "a.", ".a", " a", "a\nb", ".61.a", "a"};

struct sample {
    struct srv *x;
    struct arena *a;
    uint64_t seed[2];
    struct uuid owner; /* This is the ID of the evaluation and deployment of all allocations. */
};

#define PICK(s, names) ((names)[venv_roll(&(s)->x->v, ARRAY_LEN(names))])

/* All IDs begin with "ab", so that a prefix selects several. */
static struct uuid new_id(struct sample *s)
{
    struct uuid id;
    uuid_from_seed(s->seed, &id);
    id.b[0] = 0xab;
    return id;
}

static void add_job_and_parts(struct sample *s, const char *ns, const char *id)
{
    struct fx *f = s->x->f;
    struct job *j = fx_job(f, id, 1);
    struct evaluation *e = fx_eval(f, 1, id);
    struct allocation *x = fx_alloc(f, 1, id, 1, 0);
    struct deployment d = {.id = new_id(s), .ns = ns, .job_id = id};
    j->ns = e->ns = x->ns = ns;
    j->node_pool = "default";
    e->id = new_id(s);
    x->id = new_id(s);
    x->eval_id = x->deployment_id = s->owner;
    assert_int_equal(state_upsert_job(f->st, j, JOB_KEEP_VERSION), 0);
    assert_int_equal(state_upsert_eval(f->st, e), 0);
    assert_int_equal(state_upsert_alloc(f->st, x), 0);
    assert_int_equal(state_upsert_deployment(f->st, &d), 0);
    struct service_registration r = {
        .id = PICK(s, ids), .name = "web", .ns = ns, .job_id = id, .alloc_id = x->id};
    assert_int_equal(state_upsert_service(f->st, &r), 0);
}

static void add_one_of_each_kind(struct sample *s)
{
    struct state *st = s->x->f->st;
    const char *ns = PICK(s, namespaces), *name = PICK(s, namespaces);
    struct node *n = fx_node(s->x->f, 1);
    n->id = new_id(s);
    add_job_and_parts(s, ns, PICK(s, ids));
    add_job_and_parts(s, "a", "a");
    state_upsert_node(st, n);
    state_upsert_variable(st, &(struct variable){.ns = ns, .path = PICK(s, ids)});
    state_upsert_variable(st, &(struct variable){.ns = PICK(s, odd_namespaces), .path = name});
    state_upsert_volume(st, &(struct volume){.id = new_id(s), .ns = ns, .name = name});
    state_upsert_volume_claim(st, &(struct volume_claim){.id = new_id(s), .ns = ns, .job_id = "a"});
    state_upsert_object(st, TABLE_ACL_TOKENS,
                        &(struct acl_token){.accessor_id = new_id(s),
                                            .secret_id = new_id(s),
                                            .name = venv_roll(&s->x->v, 2) ? "same" : ""});
    state_upsert_object(st, TABLE_ACL_ROLES, &(struct acl_role){.id = new_id(s), .name = name});
    state_upsert_object(st, TABLE_AUTH_METHODS, &(struct auth_method){.name = name});
    state_upsert_object(st, TABLE_BINDING_RULES,
                        &(struct binding_rule){.id = new_id(s), .method = name});
    state_upsert_object(st, TABLE_NAMESPACES, &(struct namespace){.name = name});
    state_upsert_object(st, TABLE_NODE_POOLS, &(struct node_pool){.name = name});
    state_upsert_object(st, TABLE_ACL_POLICIES, &(struct acl_policy){.name = name});
    state_upsert_object(st, TABLE_QUOTAS, &(struct quota){.name = name});
}

static struct sample open_sample(uint64_t seed)
{
    struct srv *x = srv_open();
    struct sample s = {.x = x, .a = x->f->a, .seed = {seed, ~seed}};
#define REGISTER(subject) rpc_register_endpoint(x->rpc, &subject##_endpoint, &x->s)
    REGISTER(job), REGISTER(diagnosis), REGISTER(eval), REGISTER(alloc), REGISTER(node),
        REGISTER(object);
    REGISTER(deployment), REGISTER(variable), REGISTER(service), REGISTER(volume);
    REGISTER(volume_claim), REGISTER(token), REGISTER(role), REGISTER(auth), REGISTER(quota);
    OPTIONS(x->s)->acl = true;
    OPTIONS(x->s)->region = "global";
    for (uint64_t i = 0; i < seed * 1000; i++) /* Each sample draws different names. */
        venv_roll(&x->v, 2);
    s.owner = new_id(&s);
    for (int entry = 0; entry < ENTRIES; entry++) { /* Objects of one entry share their indexes. */
        state_begin(x->f->st, x->f->index += 4, CMD_NONE);
        for (int i = 0; i < OBJECTS_PER_ENTRY; i++)
            add_one_of_each_kind(&s);
        state_commit(x->f->st);
    }
    return s;
}

/* --- reading --- */

struct query {
    const char *method;
    const char *field, *value; /* This argument is set, too. A NULL value is the sample's owner. */
    const char *ns, *prefix;
    int64_t per_page;
    bool reverse;
};

static void ignore(struct rpc_call *call)
{
}

static void set_argument(const struct sample *s, struct rpc_call *call, const struct query *q)
{
    const struct field *f = schema_field(call->method->args, str_of(q->field));
    assert_non_null(f);
    if (q->value)
        *(const char **)field_ptr(f, call->args) = q->value;
    else
        *(struct uuid *)field_ptr(f, call->args) = s->owner;
}

/* Appends the encoded rows of one page, counts them, and returns the next token. */
static const char *read_one_page(struct sample *s, const struct query *q, const char *token,
                                 struct buf *rows, size_t *count)
{
    struct rpc_call *call = rpc_call_new(s->x->rpc, q->method);
    struct rpc_common *c = rpc_common_of(call);
    c->ns = q->ns;
    c->prefix = q->prefix;
    c->per_page = q->per_page;
    c->reverse = q->reverse;
    c->next_token = token;
    if (q->field)
        set_argument(s, call, q);
    call->done = ignore;
    rpc_invoke(s->x->rpc, call);
    if (call->code)
        fail_msg("%s: %s", q->method, call->err.text);
    const struct field *f = call->method->reply->fields;
    while (f->type != FT_OBJS)
        f++;
    const struct objs *page = field_ptr(f, call->reply);
    assert_true(!q->per_page || page->n <= (size_t)q->per_page);
    for (size_t i = 0; i < page->n; i++)
        model_encode(f->sub, page->items[i], rows);
    *count += page->n;
    token = arena_strdup(s->a, nonull(rpc_meta_of(call)->next_token));
    rpc_call_free(call);
    return token;
}

static bool fits_in_a_header(const char *token)
{
    for (const char *p = token; *p; p++)
        if (!isgraph((unsigned char)*p))
            return false;
    return true;
}

/* Returns what is wrong with the pages, or NULL. */
static const char *check_pages(struct sample *s, struct query q, size_t *most_rows)
{
    static const int64_t sizes[] = {1, 2, 3, 7};
    cleanup_buf struct buf whole = {0};
    size_t total = 0;
    read_one_page(s, &q, NULL, &whole, &total);
    *most_rows = MAX(*most_rows, total);
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
        cleanup_buf struct buf paged = {0};
        const char *token = NULL;
        size_t count = 0;
        q.per_page = sizes[i];
        do {
            token = read_one_page(s, &q, token, &paged, &count);
            if (count > total)
                return "rows are repeated";
            if (!fits_in_a_header(token))
                return "a token does not fit in an HTTP header";
        } while (*token);
        if (paged.n != whole.n || (whole.n && memcmp(paged.p, whole.p, whole.n) != 0))
            return "the pages differ from the whole list";
    }
    return NULL;
}

/* Tries all combinations of namespace, prefix and direction. Returns whether all are right. */
static bool check_list(struct sample *s, struct query q)
{
    size_t most_rows = 0;
    for (unsigned variant = 0; variant < 8; variant++) {
        q.ns = variant & 1 || streq(q.field, "JobID") ? "a" : "*";
        q.prefix = variant & 2 ? "ab" : NULL;
        q.reverse = variant & 4;
        const char *wrong = check_pages(s, q, &most_rows);
        if (wrong) {
            print_error("%s, namespace %s, prefix \"%s\", reverse %d: %s\n", q.method, q.ns,
                        nonull(q.prefix), q.reverse, wrong);
            return false;
        }
    }
    if (most_rows < 3)
        print_error("%s has too few rows to show anything\n", q.method);
    return most_rows >= 3;
}

static void the_pages_of_every_list_add_up_to_the_list(void **state)
{
    static const struct query lists[] = {
        {"ACL.ListAuthMethods"},
        {"ACL.ListBindingRules"},
        {"ACL.ListPolicies"},
        {"ACL.ListRoles"},
        {"ACL.ListTokens"},
        {"Alloc.List"},
        {"Deployment.Allocations", "DeploymentID"},
        {"Deployment.List"},
        {"Eval.Allocations", "EvalID"},
        {"Eval.List"},
        {"HostVolume.List"},
        {"Job.Allocations", "JobID", "a"},
        {"Job.Diagnose"},
        {"Job.List"},
        {"Job.Statuses"},
        {"Namespace.ListNamespaces"},
        {"Node.List"},
        {"NodePool.List"},
        {"NodePool.ListJobs", "Name", "default"},
        {"NodePool.ListNodes", "Name", "default"},
        {"Quota.ListQuotaSpecs"},
        {"Quota.ListQuotaUsages"},
        {"ServiceRegistration.GetService", "ServiceName", "web"},
        {"TaskGroupHostVolumeClaim.List"},
        {"Variables.List"},
    };
    bool ok = true;
    for (uint64_t seed = 1; ok && seed <= SEEDS; seed++) {
        struct sample s = open_sample(seed);
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
            ok &= check_list(&s, lists[i]);
        srv_close((void **)&s.x);
    }
    assert_true(ok);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_pages_of_every_list_add_up_to_the_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
