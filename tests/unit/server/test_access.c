// SPDX-License-Identifier: Apache-2.0
/* Calls every RPC method as every kind of caller, and compares the authorization results with
 * access.txt, which also serves as documentation. */
#include "jwt/jwt.h"
#include "rpc/messages_keyring.h"
#include "rpc/messages_node.h"
#include "server/access/access.h"
#include "tests/unit/cmocka_all.h"

#include <stdio.h>

#include "client/client.h"
#include "http/router.h"
#include "rpc/authorize.h"
#include "rpc/messages_identity.h"
#include "rpc/table.h"
#include "server/keys/keyring.h"
#include "server/access/node_auth.h"
#include "server/keys/signing.h"
#include "state/write.h"
#include "tests/unit/server/fixture.h"

static const char *wanted_file;

static const struct caller {
    const char *name, *rules; /* NULL rules stand for a management token. */
    nsec_t expires;
} callers[] = {
    {"reads default",
     "namespace \"default\" { policy = \"read\" } node { policy = \"read\" }"
     " agent { policy = \"read\" } operator { policy = \"read\" } node_pool \"*\" { policy = "
     "\"read\" }",
     0},
    {"writes default",
     "namespace \"default\" { policy = \"write\" } node { policy = \"write\" }"
     " agent { policy = \"write\" } operator { policy = \"write\" }"
     " node_pool \"*\" { policy = \"write\" }",
     0},
    {"writes another namespace", "namespace \"other\" { policy = \"write\" }", 0},
    {"management", NULL, 0},
    {"management, expired", NULL, NOW - NSEC_SEC},
};

struct srv {
    struct fx *f;
    struct venv v;
    struct server s;
    uv_loop_t loop;
    struct rpc_table *rpc;
    struct strs lines;
};

static void add_caller(struct fx *f, unsigned i)
{
    const struct caller *c = &callers[i];
    struct acl_token *t = model_new(&acl_token_schema, f->a);
    struct command *cmd = fx_command(f, CMD_ACL_POLICIES);
    t->accessor_id = fx_id('t', i);
    t->secret_id = fx_id('s', i);
    t->name = c->name;
    t->type = c->rules ? "client" : "management";
    t->expiration_time = c->expires;
    if (c->rules) {
        struct acl_policy *p = model_new(&acl_policy_schema, f->a);
        p->name = arena_printf(f->a, "policy-%u", i);
        p->rules = c->rules;
        objs_add(f->a, &cmd->objects.stored, p);
        strs_add(f->a, &t->policies, p->name);
        assert_int_equal(fx_apply(f, cmd)->code, 0);
    }
    cmd = fx_command(f, CMD_ACCESS);
    objs_add(f->a, &cmd->access.tokens, t);
    assert_int_equal(fx_apply(f, cmd)->code, 0);
}

enum { OTHER_NODE = 7 };

/* The fixture's nodes have the same secrets as the tokens of this file. */
static struct node *node_with_own_secret(struct fx *f, unsigned n)
{
    struct node *node = fx_node(f, n);
    node->secret_id = fx_id('S', n);
    return node;
}

static int open_srv(void **state)
{
    struct srv *x = calloc(1, sizeof(*x));
    void *f;
    fx_setup(&f);
    x->f = f;
    uv_loop_init(&x->loop);
    x->rpc = rpc_table_new(&x->loop);
    venv_init(&x->v, 1, NOW, x->f->st, 0);
    x->s = (struct server){.env = &x->v.env, .state = x->f->st, .rpc = x->rpc, .leader = true};
    fx_server(x->f->a, &x->s);
    OPTIONS(x->s)->acl = true;
    server_declare_methods(x->rpc);
    client_declare_methods(x->rpc);
    fx_add_node(x->f, node_with_own_secret(x->f, 1));
    fx_add_node(x->f, node_with_own_secret(x->f, OTHER_NODE));
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    struct command *plan = fx_plan(x->f, 1, "web");
    objs_add(x->f->a, &plan->plan.placed, fx_alloc(x->f, 1, "web", 1, 0));
    assert_int_equal(fx_apply(x->f, plan)->code, 0);
    struct command *services = fx_command(x->f, CMD_SERVICES);
    struct service_registration web = {.id = "web-1", .name = "web", .alloc_id = fx_id('a', 1)};
    objs_add(x->f->a, &services->services.stored, &web);
    assert_int_equal(fx_apply(x->f, services)->code, 0);
    for (unsigned i = 0; i < ARRAY_LEN(callers); i++)
        add_caller(x->f, i);
    *state = x;
    return 0;
}

static int close_srv(void **state)
{
    struct srv *x = *state;
    void *f = x->f;
    server_components_free(&x->s);
    venv_free(&x->v);
    rpc_table_free(x->rpc);
    uv_run(&x->loop, UV_RUN_DEFAULT);
    uv_loop_close(&x->loop);
    fx_teardown(&f);
    free(x);
    return 0;
}

static void set_id(struct rpc_call *call, const char *name, struct uuid id)
{
    const struct field *f = schema_field(call->method->args, str_of(name));
    if (f && f->type == FT_UUID)
        *(struct uuid *)field_ptr(f, call->args) = id;
}

/* The arguments of the methods that nodes call about their allocations and themselves. */
static void fill_subject(struct rpc_call *call)
{
    const struct rpc_subject *s = &call->method->subject;
    const struct uuid alloc = fx_id('a', 1), node = fx_id('n', 1);
    if (s->kind == SUBJECT_OWN_ALLOCS && s->item) {
        void *item = model_new(call->subject->sub, call->arena);
        *(struct uuid *)field_ptr(schema_field(call->subject->sub, str_of(s->item)), item) = alloc;
        objs_add(call->arena, rpc_subject_of(call), item);
    } else if (s->kind == SUBJECT_OWN_ALLOCS) {
        uuids_add(call->arena, rpc_subject_of(call), &alloc);
    } else if (s->kind == SUBJECT_OWN_NODE) {
        omap_set(call->arena, rpc_subject_of(call), arena_strdup(call->arena, UUID_Z(&node)), NULL);
    } else if (s->kind == SUBJECT_SERVICE) {
        *(const char **)rpc_subject_of(call) = "web-1";
    } else if (call->method->args == &node_drain_args_schema) {
        ((struct node_drain_args *)call->args)->strategy =
            model_new(&drain_strategy_schema, call->arena);
    }
}

/* Calls the method on objects in the namespace "default". */
static int call_method_as(struct srv *x, const char *method, const char *secret,
                          const struct acl_task *task)
{
    struct node_pool pool = {.name = "default"};
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    const struct field *name = schema_field(call->method->args, str_of("Name"));
    rpc_common_of(call)->ns = "default";
    rpc_common_of(call)->auth_token = secret;
    set_id(call, "AllocID", fx_id('a', 1));
    set_id(call, "EvalID", fx_id('e', 1));
    set_id(call, "NodeID", fx_id('n', 1));
    fill_subject(call);
    if (name && name->type == FT_STR)
        *(const char **)field_ptr(name, call->args) = "default";
    const struct field *pools = schema_field(call->method->args, str_of("NodePools")),
                       *names = schema_field(call->method->args, str_of("Names"));
    if (pools)
        objs_add(call->arena, field_ptr(pools, call->args), &pool);
    if (names)
        strs_add(call->arena, field_ptr(names, call->args), "default");
    if (task)
        call->acl = acl_new(NULL, 0, task, true);
    int r = server_admit(&x->s, call);
    assert_true(r == 0 || r == 403);
    assert_int_equal(r != 0, call->err.text[0] != '\0'); /* Every refusal has a message. */
    rpc_call_free(call);
    return r;
}

static int call_method(struct srv *x, const char *method, const char *secret)
{
    return call_method_as(x, method, secret, NULL);
}

static const char *const subjects[SUBJECT_KIND_MAX] = {
    [SUBJECT_CLUSTER] = "cluster",
    [SUBJECT_NAMESPACE] = "namespace",
    [SUBJECT_ROWS] = "each-row",
    [SUBJECT_SUBMITTED] = "submitted",
    [SUBJECT_NAMED] = "named",
    [SUBJECT_VARIABLE] = "variable",
    [SUBJECT_SERVICE] = "service",
    [SUBJECT_ALLOC] = "allocation",
    [SUBJECT_EVAL] = "evaluation",
    [SUBJECT_DEPLOYMENT] = "deployment",
    [SUBJECT_NODE] = "node",
    [SUBJECT_NODE_SESSION] = "own-node",
    [SUBJECT_OWN_ALLOCS] = "own-allocs",
    [SUBJECT_OWN_NODE] = "own-node",
};

static void add_line(void *ctx, const struct rpc_method *m)
{
    static const struct acl_task task = {"default", "web", "g", "main"};
    struct srv *x = ctx;
    char marks[64] = "", need[64];
    strcat(marks, call_method(x, m->name, NULL) ? " -" : " +");
    for (unsigned i = 0; i < ARRAY_LEN(callers); i++) {
        struct uuid secret = fx_id('s', i);
        strcat(marks, call_method(x, m->name, UUID_Z(&secret)) ? " -" : " +");
    }
    strcat(marks, call_method_as(x, m->name, NULL, &task) ? " -" : " +");
    for (unsigned n = 1; n <= OTHER_NODE; n += OTHER_NODE - 1) {
        struct uuid secret = fx_id('S', n);
        strcat(marks, call_method(x, m->name, UUID_Z(&secret)) ? " -" : " +");
    }
    snprintf(need, sizeof(need), "%s%s", cap_prefix(m->capability),
             m->capability == CAP_NONE       ? "(everybody)"
             : m->capability == CAP_FILTERED ? "(everybody sees their own)"
                                             : cap_name(m->capability));
    if (m->subject.kind == SUBJECT_NODE_SESSION)
        strcpy(marks, " (the method checks the secret)");
    strs_add(x->f->a, &x->lines,
             arena_printf(x->f->a, "%-40s %-28s %-11s%s%s\n", m->name, need,
                          subjects[m->subject.kind], marks,
                          m->flags & RPC_SECRETS ? "  replies with secrets" : ""));
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Every route of the HTTP API is one of these calls. */
static void add_routes(struct srv *x, struct buf *all)
{
    static const char *const words[] = {
        [HTTP_GET] = "GET", [HTTP_WRITE] = "PUT", [HTTP_DELETE] = "DELETE"};
    x->lines = (struct strs){0};
    for (size_t t = 0; http_routes[t]; t++)
        for (const struct http_route *r = http_routes[t]; r->pattern; r++)
            if (r->rpc)
                strs_add(x->f->a, &x->lines,
                         arena_printf(x->f->a, "%-50s %-7s %s\n", r->pattern,
                                      r->methods > HTTP_DELETE || !words[r->methods]
                                          ? "GET PUT"
                                          : words[r->methods],
                                      r->rpc));
            else
                assert_non_null(r->local); /* The route rejects an unsupported feature. */
    qsort(x->lines.items, x->lines.n, sizeof(*x->lines.items), by_text);
    buf_addz(all, "\nThe routes of the HTTP API, and the calls that they are.\n\n");
    for (size_t i = 0; i < x->lines.n; i++)
        buf_addz(all, x->lines.items[i]);
}

static void each_caller_may_what_the_table_says(void **state)
{
    struct srv *x = *state;
    struct buf all = {0};
    buf_addz(&all, "Who may call what is in the namespace \"default\": without a token");
    for (size_t i = 0; i < ARRAY_LEN(callers); i++)
        buf_printf(&all, "; %s", callers[i].name);
    buf_addz(
        &all,
        "; a task of it; the node that runs the task; another node.\n"
        "The columns before the marks are the RPC method, its capability and its subject.\n\n");
    rpc_each(x->rpc, add_line, x);
    qsort(x->lines.items, x->lines.n, sizeof(*x->lines.items), by_text);
    for (size_t i = 0; i < x->lines.n; i++)
        buf_addz(&all, x->lines.items[i]);
    add_routes(x, &all);
    FILE *f = fopen(wanted_file, "r");
    char *wanted = NULL;
    size_t room = 0;
    ssize_t n = f ? getdelim(&wanted, &room, '\0', f) : 0;
    if (f)
        fclose(f);
    bool same = (size_t)n == all.n && memcmp(wanted, all.p, all.n) == 0;
    if (!same)
        fprintf(stderr, "%s should be, if this is meant:\n%.*s", wanted_file, (int)all.n, all.p);
    free(wanted);
    buf_free(&all);
    assert_true(same);
}

static void take_out(void *ctx, const struct rpc_method *m)
{
    struct srv *x = ctx;
    bool of_node = m->subject.kind > SUBJECT_NODE_SESSION;
    assert_int_equal(call_method(x, m->name, NULL), of_node ? 403 : 0);
}

static void without_access_control_only_nodes_prove_themselves(void **state)
{
    struct srv *x = *state;
    OPTIONS(x->s)->acl = false;
    rpc_each(x->rpc, take_out, x);
}

static void a_changed_policy_counts_at_once(void **state)
{
    struct srv *x = *state;
    struct uuid secret = fx_id('s', 0);
    assert_int_equal(call_method(x, "Job.Plan", UUID_Z(&secret)), 403);
    struct command *c = fx_command(x->f, CMD_ACL_POLICIES);
    struct acl_policy *p = model_new(&acl_policy_schema, x->f->a);
    p->name = "policy-0";
    p->rules = callers[1].rules;
    objs_add(x->f->a, &c->objects.stored, p);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_int_equal(call_method(x, "Job.Plan", UUID_Z(&secret)), 0);
    c = fx_command(x->f, CMD_ACCESS);
    struct uuid accessor = fx_id('t', 0);
    uuids_add(x->f->a, &c->access.dead_tokens, &accessor);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_int_equal(call_method(x, "Job.Plan", UUID_Z(&secret)), 403);
}

static void there_is_one_first_token(void **state)
{
    struct srv *x = *state;
    struct command *c = fx_command(x->f, CMD_ACCESS);
    struct acl_token *t = model_new(&acl_token_schema, x->f->a);
    t->accessor_id = fx_id('b', 1);
    t->secret_id = fx_id('b', 2);
    t->type = "management";
    objs_add(x->f->a, &c->access.tokens, t);
    c->access.bootstrap = true;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    uint64_t index = x->f->index;
    t->accessor_id = fx_id('b', 3);
    t->secret_id = fx_id('b', 4);
    assert_int_equal(fx_apply(x->f, c)->code, 400);
    char reset[40];
    snprintf(reset, sizeof(reset), "(reset index: %llu)", (unsigned long long)index);
    assert_non_null(strstr(x->f->r->err.text, reset));
    c->access.reset_index = index + 1;
    assert_int_equal(fx_apply(x->f, c)->code, 400);
    c->access.reset_index = index;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_int_equal(fx_apply(x->f, c)->code, 400); /* The index is valid only once. */
}

static void on_done(struct rpc_call *call)
{
    (*(int *)call->ctx)++;
}

static struct rpc_call *who_am_i(struct srv *x, const char *token)
{
    int done = 0;
    struct rpc_call *call = rpc_call_new(x->rpc, "ACL.WhoAmI");
    rpc_common_of(call)->auth_token = token;
    rpc_common_of(call)->min_query_index = UINT64_MAX; /* The call must not block. */
    call->done = on_done;
    call->ctx = &done;
    call->method->handle(&x->s, call);
    assert_int_equal(done, 1);
    return call;
}

/* Nomad's clients call ACL.WhoAmI for each request with a token. */
static void a_token_says_at_once_whose_it_is(void **state)
{
    struct srv *x = *state;
    struct uuid secret = fx_id('s', 1), other = fx_id('s', 99);
    struct rpc_call *call = who_am_i(x, UUID_Z(&secret));
    assert_int_equal(call->code, 0);
    const struct whoami_reply *r = call->reply;
    assert_string_equal(r->identity->token->name, callers[1].name);
    rpc_call_free(call);
    call = who_am_i(x, "");
    r = call->reply;
    assert_string_equal(r->identity->token->policies.items[0], "anonymous");
    rpc_call_free(call);
    call = who_am_i(x, UUID_Z(&other));
    assert_int_equal(call->code, 403);
    assert_string_equal(call->err.text, "Permission denied"); /* Clients match this text. */
    rpc_call_free(call);
    OPTIONS(x->s)->acl = false;
    call = who_am_i(x, UUID_Z(&other));
    r = call->reply;
    assert_non_null(r->identity->token);
    rpc_call_free(call);
}

static int one_time(struct srv *x, unsigned token, unsigned secret, bool used, nsec_t now)
{
    struct command *c = fx_command(x->f, CMD_ONE_TIME_TOKEN);
    c->now = now;
    c->one_time.token = (struct one_time_token){.accessor_id = fx_id('t', token),
                                                .secret_id = fx_id('o', secret),
                                                .expires_at = NOW + 10 * NSEC_MIN};
    c->one_time.used = used;
    return fx_apply(x->f, c)->code;
}

static void a_one_time_token_counts_once_and_in_time(void **state)
{
    struct srv *x = *state;
    const nsec_t over = NOW + 10 * NSEC_MIN;
    assert_int_equal(one_time(x, 0, 1, true, NOW), 403); /* there is none */
    assert_int_equal(one_time(x, 0, 1, false, NOW), 0);
    assert_int_equal(one_time(x, 0, 2, true, NOW), 403); /* another secret */
    assert_int_equal(one_time(x, 0, 1, true, over), 403);
    assert_int_equal(one_time(x, 0, 1, true, over - 1), 0);
    assert_int_equal(one_time(x, 0, 1, true, NOW), 403);
    assert_int_equal(one_time(x, 0, 1, false, NOW), 0);
    assert_int_equal(one_time(x, 0, 2, false, NOW), 0); /* replaces the previous one */
    assert_int_equal(one_time(x, 0, 1, true, NOW), 403);
    assert_int_equal(one_time(x, 4, 3, false, NOW), 403); /* The token has expired. */
    assert_int_equal(one_time(x, 9, 3, false, NOW), 403); /* there is no such token */
}

static void a_one_time_token_goes_with_its_token(void **state)
{
    struct srv *x = *state;
    struct uuid accessor = fx_id('t', 0), secret = fx_id('o', 1);
    assert_int_equal(one_time(x, 0, 1, false, NOW), 0);
    assert_non_null(state_get_one_time_token_by_secret(fx_snap(x->f), &secret));
    struct command *c = fx_command(x->f, CMD_ACCESS);
    uuids_add(x->f->a, &c->access.dead_tokens, &accessor);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_null(state_get_one_time_token_by_secret(fx_snap(x->f), &secret));
}

/* --- nodes --- */

static const uint8_t outer[KEY_SIZE] = {1};

static void add_root_key(struct srv *x)
{
    struct command *c = fx_command(x->f, CMD_ROOT_KEYS);
    struct root_key *k = model_new(&root_key_schema, x->f->a);
    struct uuid id = fx_id('k', 1), outer_id = kek_id_of(outer);
    struct err err;
    OPTIONS(x->s)->region = "eu";
    assert_int_equal(keyring_add_kek(x->s.keys, outer), 0);
    assert_int_equal(keyring_generate(x->s.keys, x->f->a, &id, &outer_id, k, &err), 0);
    k->state = ROOT_KEY_ACTIVE;
    objs_add(x->f->a, &c->root_keys.stored, k);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
}

static struct region_keys *add_keys(struct srv *x)
{
    x->s.keys = keyring_new(false);
    add_root_key(x);
    return x->s.keys;
}

static void a_node_proves_itself_by_what_the_region_has_signed(void **state)
{
    struct srv *x = *state;
    struct region_keys *keys = add_keys(x);
    const struct node *other = fx_node(x->f, 2);
    const struct snap *snap = fx_snap(x->f);
    struct uuid id = fx_id('n', 1);
    const struct node *n = state_get_node(snap, &id);
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.UpdateStatus");
    struct rpc_common *common = rpc_common_of(call);
    common->auth_token = arena_strdup(call->arena, UUID_Z(&n->secret_id));
    assert_true(server_is_node(&x->s, call, n));
    common->auth_token = server_node_identity(&x->s, call, snap, n);
    assert_true(node_sends_identity(call));
    for (int again = 0; again < 2; again++) {
        assert_true(server_is_node(&x->s, call, n));
        assert_false(server_is_node(&x->s, call, other));
    }
    assert_false(node_needs_credential(&x->s, call, snap, n)); /* No renewal is due. */
    assert_non_null(server_node_identity(&x->s, call, snap, n));
    x->v.now += 17 * NSEC_HOUR;
    assert_true(server_is_node(&x->s, call, n));
    assert_true(node_needs_credential(&x->s, call, snap, n));
    x->v.now += 8 * NSEC_HOUR;
    assert_false(server_is_node(&x->s, call, n));
    rpc_call_free(call);
    keyring_free(keys);
}

static void answered(struct rpc_call *call)
{
}

static void who_lets_new_nodes_in_is_a_setting(void **state)
{
    struct srv *x = *state;
    struct region_keys *keys = add_keys(x);
    struct node *n = fx_node(x->f, 3);
    const char *introduction, *secret = arena_strdup(x->f->a, UUID_Z(&n->secret_id));
    struct err err;
    n->name = "n3";
    n->node_pool = "default";
    assert_int_equal(server_sign_introduction(&x->s, fx_snap(x->f), x->f->a, "", "default",
                                              NSEC_MIN, &introduction, &err),
                     0);
    const struct {
        int32_t rule;
        const char *token;
        bool welcome;
    } cases[] = {
        {INTRODUCTION_NONE, "", true},         {INTRODUCTION_WARN, "", true},
        {INTRODUCTION_STRICT, "", false},      {INTRODUCTION_STRICT, introduction, true},
        {INTRODUCTION_STRICT, "a.b.c", false}, {INTRODUCTION_STRICT, secret, false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rpc_call *call = rpc_call_new(x->rpc, "Node.Register");
        rpc_common_of(call)->auth_token = cases[i].token;
        call->done = answered;
        OPTIONS(x->s)->introduction = cases[i].rule;
        assert_int_equal(server_accepts_node(&x->s, call, fx_snap(x->f), n), cases[i].welcome);
        if (!cases[i].welcome)
            assert_non_null(strstr(call->err.text, "nomad node intro create"));
        rpc_call_free(call);
    }
    keyring_free(keys);
}

static int welcomes(struct srv *x, const struct node *n, const char *token)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.Register");
    rpc_common_of(call)->auth_token = token;
    call->done = answered;
    bool welcome = server_accepts_node(&x->s, call, fx_snap(x->f), n);
    rpc_call_free(call);
    return welcome;
}

static void an_introduction_binds_later_registrations_too(void **state)
{
    struct srv *x = *state;
    struct region_keys *keys = add_keys(x);
    struct node *n = fx_node(x->f, 1), *purged = fx_node(x->f, 3);
    const char *identity, *old_identity, *for_prod;
    struct err err;
    OPTIONS(x->s)->introduction = INTRODUCTION_STRICT;
    assert_int_equal(server_sign_node(&x->s, fx_snap(x->f), x->f->a, n, NSEC_MIN, &identity, &err),
                     0);
    assert_int_equal(
        server_sign_node(&x->s, fx_snap(x->f), x->f->a, purged, NSEC_MIN, &old_identity, &err), 0);
    assert_int_equal(server_sign_introduction(&x->s, fx_snap(x->f), x->f->a, "", "prod", NSEC_MIN,
                                              &for_prod, &err),
                     0);
    assert_true(welcomes(x, n, ""));
    assert_true(welcomes(x, purged, old_identity));
    n->name = "other";
    assert_false(welcomes(x, n, identity));
    n->name = "node-1";
    n->node_pool = purged->node_pool = "prod";
    assert_false(welcomes(x, n, ""));
    assert_false(welcomes(x, n, identity));
    assert_false(welcomes(x, purged, old_identity));
    assert_true(welcomes(x, n, for_prod));
    keyring_free(keys);
}

static void a_node_reads_what_its_allocations_migrate_from(void **state)
{
    struct srv *x = *state;
    const struct uuid other = fx_id('S', OTHER_NODE);
    const char *secret = arena_strdup(x->f->a, UUID_Z(&other));
    assert_int_equal(call_method(x, "Node.GetNode", secret), 403);
    fx_add_job(x->f, fx_job(x->f, "web", 2), 2);
    struct command *plan = fx_plan(x->f, 2, "web");
    struct allocation *next = fx_alloc(x->f, 2, "web", OTHER_NODE, 1);
    next->previous_allocation = fx_id('a', 1);
    objs_add(x->f->a, &plan->plan.placed, next);
    assert_int_equal(fx_apply(x->f, plan)->code, 0);
    assert_int_equal(call_method(x, "Node.GetNode", secret), 0);
    assert_int_equal(call_method(x, "Alloc.GetAlloc", secret), 0);
    assert_int_equal(call_method(x, "Node.UpdateDrain", secret), 403);
    assert_int_equal(call_method(x, "Alloc.SignIdentities", secret), 403);
}

/* The servers of earlier releases sign with the root key's ID, and accept no other. */
static void the_ed25519_key_has_its_own_id_and_old_tokens_stay_valid(void **state)
{
    struct srv *x = *state;
    const struct uuid root = fx_id('k', 1);
    const struct node *n = fx_node(x->f, 1);
    struct node_claims claims;
    struct err err;
    x->s.keys = keyring_new(true);
    add_root_key(x);
    for (int upgraded = 0; upgraded < 2; upgraded++) {
        const char *token;
        signer_share_key_id(x->s.signer, !upgraded);
        assert_int_equal(server_sign_node(&x->s, fx_snap(x->f), x->f->a, n, NSEC_MIN, &token, &err),
                         0);
        assert_int_equal(streq(jwt_peek_key_id(x->f->a, str_of(token)), UUID_Z(&root)), !upgraded);
        signer_share_key_id(x->s.signer, false);
        assert_int_equal(
            server_find_node_claims(&x->s, fx_snap(x->f), x->f->a, str_of(token), &claims, &err),
            0);
    }
    struct rpc_call *call = rpc_call_new(x->rpc, "Keyring.ListPublic");
    call->done = answered;
    call->method->handle(&x->s, call);
    const struct objs *published = &((struct public_keys_reply *)call->reply)->keys;
    assert_int_equal(published->n, 2);
    OBJS_FOR (const struct public_key, key, *published)
        assert_int_equal(uuid_eq(&key->id, &root), streq(key->algorithm, "RS256"));
    rpc_call_free(call);
    keyring_free(x->s.keys);
}

static void deleted_tokens_and_nodes_leave_the_cache(void **state)
{
    enum { FIRST = 100, COUNT = 20 };
    struct srv *x = *state;
    struct fx *f = x->f;
    for (unsigned i = FIRST; i < FIRST + COUNT; i++) {
        struct node *n = node_with_own_secret(f, i);
        struct rpc_call *call = rpc_call_new(x->rpc, "Job.List");
        struct token_name name;
        fx_add_node(f, n);
        rpc_common_of(call)->auth_token = arena_strdup(f->a, UUID_Z(&n->secret_id));
        server_describe_token(&x->s, call, &name);
        assert_true(name.node);
        rpc_call_free(call);
        const struct acl_token deleted = {.accessor_id = fx_id('t', i), .type = "client"};
        acl_unref(server_acl_of(&x->s, fx_snap(f), &deleted));
    }
    assert_int_equal(access_cache_prune(x->s.access, f->st), COUNT);
    state_begin(f->st, ++f->index, 0);
    for (unsigned i = FIRST + 1; i < FIRST + COUNT; i++)
        assert_int_equal(state_delete_node(f->st, &fx_node(f, i)->id), 0);
    state_commit(f->st);
    assert_int_equal(access_cache_prune(x->s.access, f->st), 1);
}

int main(int argc, char **argv)
{
    wanted_file = argc > 1 ? argv[1] : "access.txt";
#define T(f) cmocka_unit_test_setup_teardown(f, open_srv, close_srv)
    const struct CMUnitTest tests[] = {
        T(each_caller_may_what_the_table_says),
        T(without_access_control_only_nodes_prove_themselves),
        T(a_changed_policy_counts_at_once),
        T(there_is_one_first_token),
        T(a_token_says_at_once_whose_it_is),
        T(a_one_time_token_counts_once_and_in_time),
        T(a_one_time_token_goes_with_its_token),
        T(a_node_proves_itself_by_what_the_region_has_signed),
        T(who_lets_new_nodes_in_is_a_setting),
        T(an_introduction_binds_later_registrations_too),
        T(a_node_reads_what_its_allocations_migrate_from),
        T(the_ed25519_key_has_its_own_id_and_old_tokens_stay_valid),
        T(deleted_tokens_and_nodes_leave_the_cache),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
