// SPDX-License-Identifier: Apache-2.0
/* Compares our methods, messages and objects with Nomad's. */
#include "rpc/messages_cluster.h"
#include "rpc/messages_operator.h"
#include "tests/unit/cmocka_all.h"

#include <stdio.h>

#include "client/client.h"
#include "model/msgpack.h"
#include "rpc/peer_check.h"
#include "rpc/messages.h"
#include "server/server.h"
#include "tests/unit/model/all_schemas.h"
#include "tests/unit/rpc/nomad_differences.h"
#include "tests/unit/rpc/nomad_kinds.h"
#include "tests/unit/rpc/nomad_methods.h"

enum { SCHEMAS_MAX = 500, SHARED_FROM = 101 /* what all messages have */ };

struct fixture {
    uv_loop_t loop;
    struct rpc_table *rpc;
    struct arena *arena;
    const struct schema *seen[SCHEMAS_MAX];
    size_t n;
    struct buf wrong; /* one line for each mismatch */
};

static void collect(struct fixture *x, const struct schema *s)
{
    for (size_t i = 0; i < x->n; i++)
        if (x->seen[i] == s)
            return;
    assert_true(x->n < SCHEMAS_MAX);
    x->seen[x->n++] = s;
    for (size_t i = 0; i < s->n_fields; i++)
        if (s->fields[i].sub)
            collect(x, s->fields[i].sub);
}

static int setup(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));
    uv_loop_init(&x->loop);
    x->rpc = rpc_table_new(&x->loop);
    x->arena = arena_new(0);
    server_declare_methods(x->rpc);
    client_declare_methods(x->rpc);
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++)
        collect(x, all_schemas[i]);
    for (size_t i = 0; i < ARRAY_LEN(nomad_methods); i++) {
        const struct rpc_method *m = rpc_find(x->rpc, nomad_methods[i].name);
        if (m)
            collect(x, m->args);
        if (m && m->reply)
            collect(x, m->reply);
    }
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    rpc_table_free(x->rpc);
    uv_run(&x->loop, UV_RUN_DEFAULT);
    uv_loop_close(&x->loop);
    arena_free(x->arena);
    buf_free(&x->wrong);
    free(x);
    return 0;
}

static void none_is_wrong(struct fixture *x)
{
    buf_addc(&x->wrong, '\0');
    fputs(x->wrong.p, stderr); /* cmocka cuts long messages */
    assert_int_equal(x->wrong.n, 1);
}

/* ---- the lists ---- */

static const char *fields_of(const char *type)
{
    for (size_t i = 0; i < ARRAY_LEN(nomad_kinds); i++)
        if (streq(nomad_kinds[i].type, type))
            return nomad_kinds[i].fields;
    return NULL;
}

/* Returns the kind of a field in the encoding "rpc:" or "http:", or NULL if Nomad lacks it
 * there. */
static const char *kind_of(struct arena *a, const char *fields, const char *field, const char *wire)
{
    const char *all = arena_printf(a, ", %s", fields), *key = arena_printf(a, ", %s ", field);
    for (const char *at = strstr(all, key); at; at = strstr(at + 1, key)) {
        const char *kind = at + strlen(key);
        size_t n = strcspn(kind, ",");
        const char *colon = memchr(kind, ':', n);
        if (!colon)
            return arena_strndup(a, kind, n);
        if (strncmp(kind, wire, strlen(wire)) == 0)
            return arena_strndup(a, colon + 1, n - (size_t)(colon + 1 - kind));
    }
    return NULL;
}

/* Returns whether the field is in the given list of nomad_differences.h. */
static bool differs(const struct difference *d, const char *type, const char *field)
{
    for (; d->type; d++)
        for (const char *p = streq(d->type, type) ? d->fields : ""; *p; p += strspn(p, " ")) {
            size_t n = strcspn(p, " ");
            if (strlen(field) == n && strncmp(p, field, n) == 0)
                return true;
            p += n;
        }
    return false;
}

static const char *our_kind(const struct field *f, bool rpc)
{
    static const char *const kinds[FT_MAX] = {
        [FT_BOOL] = "bool",        [FT_TRI] = "bool",      [FT_INT] = "number",
        [FT_UINT] = "number",      [FT_NUM] = "number",    [FT_DUR] = "number",
        [FT_TIME] = "time",        [FT_STR] = "text",      [FT_ENUM] = "text",
        [FT_UUID] = "text",        [FT_BYTES] = "bytes",   [FT_STRS] = "[]text",
        [FT_INTS] = "[]number",    [FT_UUIDS] = "[]text",  [FT_SMAP] = "{}text",
        [FT_IMAP] = "{}number",    [FT_BMAP] = "{}bool",   [FT_NMAP] = "{}number",
        [FT_OBJ] = "object",       [FT_OBJS] = "[]object", [FT_OMAP] = "{}object",
        [FT_OLMAP] = "{}[]object",
    };
    if (!(f->flags & FF_TEXT))
        return kinds[f->type];
    return !rpc ? "text" : f->type == FT_STR ? "bytes" : "number";
}

/* ---- the tests ---- */

static void check_kind(struct fixture *x, const struct schema *s, const struct field *f,
                       const char *theirs, bool rpc)
{
    const char *ours = our_kind(f, rpc);
    size_t n = theirs ? strcspn(theirs, "!") : 0;
    if (!theirs || f->type == FT_VAL) /* which holds whatever it was given */
        return;
    if (strlen(ours) != n || strncmp(ours, theirs, n) != 0)
        buf_printf(&x->wrong, "%s.%s is %s, Nomad's is %s %s\n", s->name, f->name, ours, theirs,
                   rpc ? "between agents" : "in JSON");
    if (!rpc && theirs[n] && !(f->flags & FF_THERE) && !differs(may_be_null, s->name, f->name))
        buf_printf(&x->wrong, "%s.%s may be null, Nomad's never is\n", s->name, f->name);
}

static void every_field_is_the_kind_of_value_that_nomad_has_there(void **state)
{
    struct fixture *x = *state;
    for (size_t k = 0; k < x->n; k++) {
        const struct schema *s = x->seen[k];
        const char *theirs = fields_of(s->name);
        for (size_t i = 0; theirs && i < s->n_fields; i++) {
            const struct field *f = &s->fields[i];
            if (f->flags & FF_LOCAL || f->num >= SHARED_FROM)
                continue;
            const char *rpc = kind_of(x->arena, theirs, f->name, "rpc:"),
                       *http = kind_of(x->arena, theirs, f->name, "http:");
            check_kind(x, s, f, rpc, true);
            check_kind(x, s, f, http, false);
            if (!rpc && !http && !differs(ours_alone, s->name, f->name))
                buf_printf(&x->wrong, "%s.%s is not known to Nomad\n", s->name, f->name);
        }
    }
    none_is_wrong(x);
}

static void every_field_of_nomads_is_here_or_needs_what_is_missing(void **state)
{
    struct fixture *x = *state;
    for (size_t k = 0; k < x->n; k++) {
        const struct schema *s = x->seen[k];
        const char *p = fields_of(s->name);
        for (; p && *p; p += strspn(p, ", ")) {
            size_t n = strcspn(p, " ");
            const char *name = arena_strndup(x->arena, p, n);
            bool here = schema_field(s, str_of(name)), missing = differs(absent, s->name, name);
            if (here == missing)
                buf_printf(&x->wrong, "%s.%s is %s\n", s->name, name,
                           here ? "here, though it counts as missing" : "missing");
            p += strcspn(p, ",");
        }
    }
    none_is_wrong(x);
}

static void every_method_of_nomads_is_answered_or_refused_by_name(void **state)
{
    struct fixture *x = *state;
    for (size_t i = 0; i < ARRAY_LEN(nomad_methods); i++) {
        const char *name = nomad_methods[i].name;
        const struct rpc_method *m = rpc_find(x->rpc, name);
        bool stream = streq(nomad_methods[i].reply, "stream");
        bool answered = m && !(m->flags & RPC_AGENT) && !(m->flags & RPC_STREAM) == !stream;
        /* The agent registers the monitor methods itself. */
        if (!answered && !rpc_absent(name) && !has_prefix(name, "Agent.Monitor"))
            buf_printf(&x->wrong, "%s is neither answered nor refused by name\n", name);
    }
    none_is_wrong(x);
}

static void *there_and_back(struct arena *a, const struct schema *s, const void *obj,
                            const char *bytes, size_t n)
{
    cleanup_buf struct buf b = {0};
    struct err err;
    void *back;
    model_msgpack(s, obj, &b);
    assert_non_null(memmem(b.p, b.n, bytes, n));
    struct reader r = reader_of(b.p, b.n);
    assert_int_equal(model_from_msgpack(s, a, &r, &back, &err), 0);
    return back;
}

static void servers_are_described_as_in_serf(void **state)
{
    struct fixture *x = *state;
    static const char *const addresses[] = {"10.58.46.1", "2001:db8::3a2e"};
    const struct server_health h = {.serf_status = SERF_FAILED};
    for (size_t i = 0; i < ARRAY_LEN(addresses); i++) {
        const struct member m = {.addr = addresses[i]};
        const struct member *back =
            i ? there_and_back(x->arena, &member_schema, &m, "Addr\xb0\x20\x01\x0d\xb8", 9)
              : there_and_back(x->arena, &member_schema, &m, "Addr\xa4\x0a\x3a\x2e\x01", 9);
        assert_string_equal(back->addr, addresses[i]);
    }
    const struct server_health *back =
        there_and_back(x->arena, &server_health_schema, &h, "SerfStatus\x04", 11);
    assert_int_equal(back->serf_status, SERF_FAILED);
}

/* Untrusted local callers may use all other methods (rpc/peer_check.h). */
static void what_changes_something_is_known(void **state)
{
    static const char *const looks[] = {"Job.Plan", "Operator.ServerHealth"};
    static const char *const acts[] = {
        "Allocations.Exec",           "Allocations.Signal", "Allocations.Restart",
        "Allocations.GarbageCollect", "Node.EmitEvents",    "Node.GetClientAllocs",
        "Operator.SnapshotSave",
    };
    const struct fixture *x = *state;
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_LEN(looks); i++)
        assert_false(rpc_is_privileged(rpc_find(x->rpc, looks[i])));
    for (size_t i = 0; i < ARRAY_LEN(acts); i++)
        if (!rpc_find(x->rpc, acts[i]) || !rpc_is_privileged(rpc_find(x->rpc, acts[i])))
            fail_msg("%s", acts[i]);
    for (size_t i = 0; i < ARRAY_LEN(nomad_methods); i++) {
        const struct rpc_method *m = rpc_find(x->rpc, nomad_methods[i].name);
        if (!m || streq(m->name, looks[0]) || streq(m->name, looks[1]))
            continue;
        if (m->flags & RPC_WRITE && !rpc_is_privileged(m))
            fail_msg("%s", m->name);
        n += !rpc_is_privileged(m);
    }
    assert_true(n > 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_field_is_the_kind_of_value_that_nomad_has_there,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(every_field_of_nomads_is_here_or_needs_what_is_missing,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(every_method_of_nomads_is_answered_or_refused_by_name,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(what_changes_something_is_known, setup, teardown),
        cmocka_unit_test_setup_teardown(servers_are_described_as_in_serf, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
