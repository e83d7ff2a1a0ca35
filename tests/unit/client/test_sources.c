// SPDX-License-Identifier: Apache-2.0
/* Tests the queries that templates send to the servers, and their results. */
#include <errno.h>

#include "client/template/nomad_query.h"
#include "client/template/source.h"
#include "model/json.h"
#include "rpc/messages.h"
#include "rpc/messages_service.h"
#include "rpc/messages_variable.h"
#include "tests/unit/cmocka_all.h"

static int read_query(struct arena *a, const char *const *w, struct nomad_query *q, struct err *err)
{
    struct strs words = {0};
    for (size_t i = 0; i < 4 && w[i]; i++)
        strs_add(a, &words, w[i]);
    return nomad_query_parse(a, &words, "own", q, err);
}

static void a_key_becomes_a_query(void **state)
{
    static const struct {
        const char *words[4], *field, *name, *ns, *region, *more;
    } all[] = {
        {{"nomadVar", "nomad/jobs/api"}, "Path", "nomad/jobs/api", "own"},
        {{"nomadVar", " /a.b/c/ "}, "Path", "a.b/c", "own"},
        {{"nomadVar", "a/b@team"}, "Path", "a/b", "team"},
        {{"nomadVar", "a/b@team.eu"}, "Path", "a/b", "team", "eu"},
        {{"nomadVarList"}, "Prefix", "", "own"},
        {{"nomadVarList", "//"}, "Prefix", "", "own"},
        {{"nomadVarList", "/a/@*.eu"}, "Prefix", "a/", "*", "eu"},
        {{"nomadService", "web"}, "ServiceName", "web", "own"},
        {{"nomadService", "v=1.2.web@eu"}, "ServiceName", "web", "own", "eu", "v=1.2"},
        {{"nomadService", "2", "a key", "web"}, "ServiceName", "web", "own", NULL, "20|a key"},
        {{"nomadServices"}, "Prefix", "", "own"},
        {{"nomadServices", "@eu"}, "Prefix", "", "own", "eu"},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct nomad_query q;
        struct err err = {0};
        if (read_query(a, all[i].words, &q, &err) < 0)
            fail_msg("%s", err.text);
        assert_string_equal(q.key.field, all[i].field);
        assert_string_equal(q.key.name, all[i].name);
        assert_string_equal(q.key.ns, all[i].ns);
        assert_string_equal(nonull(q.key.region), nonull(all[i].region));
        assert_string_equal(nonull(q.key.choose ? q.key.choose : q.tag), nonull(all[i].more));
        assert_int_equal(q.variables, has_prefix(all[i].words[0], "nomadVar"));
    }
}

static void an_invalid_query_is_named(void **state)
{
    static const char *const all[][4] = {
        {"nomadVar", ""},         {"nomadVar", "a@"},          {"nomadVar", "a@*"},
        {"nomadVar", "a@b.c.d"},  {"nomadVarList", "a@bad*"},  {"nomadService", ""},
        {"nomadService", "a b"},  {"nomadService", "web."},    {"nomadService", ".web"},
        {"nomadService", "web@"}, {"nomadService", "a", "b"},  {"nomadService", "x", "y", "web"},
        {"nomadServices", "eu"},  {"nomadVar", "a", "b", "c"}, {"service", "web"},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct nomad_query q;
        struct err err = {0};
        if (read_query(a, all[i], &q, &err) != -EINVAL)
            fail_msg("%s %s", all[i][0], all[i][1]);
        assert_string_not_equal(err.text, "");
    }
}

static void check_answer(const char *function, const char *arg, const void *reply, const char *want)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct nomad_query q;
    struct err err = {0};
    assert_int_equal(read_query(a, (const char *const[4]){function, arg}, &q, &err), 0);
    assert_int_equal(nomad_query_to_json(&q, reply, &b), 0);
    if (!strstr(b.p, want))
        fail_msg("%s", b.p);
}

static void answers_are_those_of_the_http_api(void **state)
{
    struct skv item = {"user", "öl"};
    struct variable v = {.path = "a/b", .ns = "own", .items = {&item, 1}};
    void *variables[] = {&v};
    const char *tags[] = {"a"};
    struct service_registration one = {.id = "1", .name = "web", .tags = {tags, 1}},
                                two = {.id = "2", .name = "web"};
    void *services[] = {&one, &two};
    const struct variable_reply found = {.data = &v}, none = {0};
    const struct variables_reply list = {.data = {variables, 1}}, empty = {0};
    const struct services_reply all = {.services = {services, 2}};
    check_answer("nomadVar", "a/b", &found, "\"Items\":{\"user\":\"öl\"}");
    check_answer("nomadVar", "a/b", &none, "null");
    check_answer("nomadVarList", "a", &list, "[{\"Namespace\":\"own\",\"Path\":\"a/b\"");
    check_answer("nomadVarList", "a", &empty, "[]");
    check_answer("nomadService", "a.web", &all, "\"ID\":\"1\"");
    check_answer("nomadService", "web", &all, "\"ID\":\"2\"");
    check_answer("nomadService", "b.web", &all, "[]");
    check_answer("nomadServices", NULL, &(struct services_reply){0}, "[]");
}

/* Returns the IDs of the instances that a template of the job "own" sees. */
static const char *listed(struct arena *a, const char *const words[4], const struct objs *services)
{
    cleanup_buf struct buf json = {0}, ids = {0};
    struct nomad_query q;
    struct val list;
    assert_int_equal(read_query(a, words, &q, NULL), 0);
    q.job = "own";
    assert_int_equal(
        nomad_query_to_json(&q, &(struct services_reply){.services = *services}, &json), 0);
    assert_int_equal(val_from_json(a, buf_str(&json), &list, NULL), 0);
    for (size_t i = 0; i < list.list.n; i++)
        buf_addz(&ids, val_text_at(list.list.items[i], "ID"));
    return arena_strdup(a, nonull(ids.p));
}

static void instances_whose_checks_fail_are_left_out(void **state)
{
    static struct service_registration all[] = {
        {.id = "a", .job_id = "own", .status = "critical"},
        {.id = "b", .job_id = "other", .status = "critical", .phase = "starting"},
        {.id = "c", .job_id = "own", .status = "critical", .phase = "starting"},
        {.id = "d", .job_id = "other", .status = "critical", .phase = "restarting"},
        {.id = "e", .job_id = "other", .status = "passing"},
        {.id = "f", .job_id = "other"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct objs services = {0};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        objs_add(a, &services, &all[i]);
    assert_string_equal(listed(a, (const char *const[4]){"nomadService", "web"}, &services),
                        "cdef");
    assert_string_equal(
        listed(a, (const char *const[4]){"nomadService", "2", "k", "web"}, &services), "cd");
}

static const char *consul_scope(struct arena *a, const char *consul_ns, const char *partition,
                                bool has_identity)
{
    struct consul_access access = {.cluster = "default", .ns = consul_ns, .partition = partition};
    struct identity identity = {.name = "consul_default"};
    struct task task = {.name = "t", .consul = &access};
    struct task_group group = {.name = "g"};
    struct job job = {0};
    const struct allocation alloc = {.ns = "b", .job_id = "bank", .task_group = "g", .job = &job};
    cleanup_buf struct buf scope = {0};
    objs_add(a, &job.task_groups, &group);
    if (has_identity)
        objs_add(a, &task.identities, &identity);
    template_source_consul.scope(&(struct template_reader){.alloc = &alloc, .task = &task}, "key k",
                                 &scope);
    return arena_strdup(a, scope.p);
}

/* Tasks with the same scope share responses, which were read with the token of the first. */
static void no_consul_block_spells_the_scope_of_another_tasks_token(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *victim = consul_scope(a, "", "", true);
    for (size_t cut = 0; victim[cut]; cut++) {
        const char *before = arena_strndup(a, victim, cut), *after = victim + cut + 1;
        assert_string_not_equal(consul_scope(a, before, after, false), victim);
        assert_string_not_equal(consul_scope(a, "", after, false), victim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_becomes_a_query),
        cmocka_unit_test(an_invalid_query_is_named),
        cmocka_unit_test(no_consul_block_spells_the_scope_of_another_tasks_token),
        cmocka_unit_test(answers_are_those_of_the_http_api),
        cmocka_unit_test(instances_whose_checks_fail_are_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
