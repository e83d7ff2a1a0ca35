// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>

#include "model/checksum.h"
#include "model/json.h"
#include "model/msgpack.h"
#include "model/table.h"
#include "tests/unit/model/filled.h"

static const size_t type_sizes[FT_MAX] = {
    [FT_BOOL] = sizeof(bool),
    [FT_TRI] = sizeof(int8_t),
    [FT_INT] = 8,
    [FT_UINT] = 8,
    [FT_NUM] = 8,
    [FT_DUR] = 8,
    [FT_TIME] = 8,
    [FT_STR] = sizeof(char *),
    [FT_ENUM] = 4,
    [FT_UUID] = sizeof(struct uuid),
    [FT_BYTES] = sizeof(struct str),
    [FT_STRS] = sizeof(struct strs),
    [FT_INTS] = sizeof(struct ints),
    [FT_UUIDS] = sizeof(struct uuids),
    [FT_SMAP] = sizeof(struct smap),
    [FT_IMAP] = sizeof(struct imap),
    [FT_BMAP] = sizeof(struct imap),
    [FT_NMAP] = sizeof(struct nmap),
    [FT_VAL] = sizeof(struct val),
    [FT_OBJ] = sizeof(void *),
    [FT_OBJS] = sizeof(struct objs),
    [FT_OMAP] = sizeof(struct omap),
    [FT_OLMAP] = sizeof(struct omap),
};

/* A member that no table entry covers would be missing from every codec, from copy, equality, diff
 * and the in-place decision: sizes of the fields plus alignment must fill the struct. */
static void every_member_is_in_its_table(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++) {
        const struct schema *s = all_schemas[i];
        char *used = calloc(1, s->size);
        for (size_t k = 0; k < s->n_fields; k++) {
            const struct field *f = &s->fields[k];
            for (size_t o = f->offset; o < f->offset + f->size; o++) {
                if (used[o])
                    fail_msg("%s.%s overlaps another field", s->name, f->name);
                used[o] = 1;
            }
        }
        for (size_t o = 0, gap = 0; o <= s->size; o++) {
            if (o < s->size && !used[o]) {
                gap++;
                continue;
            }
            if (gap >= 8 || (gap && o % 4 && o < s->size))
                fail_msg("%s: %zu bytes before offset %zu belong to no field", s->name, gap, o);
            gap = 0;
        }
        free(used);
    }
}

static void tables_are_well_formed(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++) {
        const struct schema *s = all_schemas[i];
        for (size_t k = 0; k < s->n_fields; k++) {
            const struct field *f = &s->fields[k];
            if (f->size != type_sizes[f->type])
                fail_msg("%s.%s: %u bytes do not fit its type", s->name, f->name, f->size);
            if (f->change < CHG_NONE || f->change > CHG_DESTROY)
                fail_msg("%s.%s: nobody said what its change means", s->name, f->name);
            bool wants_sub = f->type == FT_OBJ || f->type == FT_OBJS || f->type == FT_OMAP ||
                             f->type == FT_OLMAP;
            if (wants_sub != !!f->sub || (f->type == FT_ENUM) != !!f->texts)
                fail_msg("%s.%s: sub-schema or texts missing", s->name, f->name);
            if (f->num == 0 || !f->name)
                fail_msg("%s field %zu has no number or name", s->name, k);
            for (size_t j = 0; j < k; j++)
                if (s->fields[j].num == f->num || streq(s->fields[j].name, f->name))
                    fail_msg("%s.%s: number or name used twice", s->name, f->name);
        }
    }
}

/* The binary form has no room for what is only on the wire. */
static void clear_derived(const struct field *f, void *obj)
{
    if (f->flags & FF_WIRE)
        field_set_default(f, obj);
}

static void every_field_survives_copy_and_binary_form(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++) {
        const struct schema *s = all_schemas[i];
        struct arena *a = arena_new(0), *b = arena_new(0);
        void *obj = filled(s, a, 0, 0), *back = NULL;
        struct buf bytes = {0};
        each_field(s, obj, clear_derived);
        void *copy = model_copy(s, b, obj);
        model_encode(s, obj, &bytes);
        assert_false(bytes.failed);
        struct reader r = reader_of(bytes.p, bytes.n);
        assert_int_equal(model_decode(s, b, &r, &back), 0);
        arena_free(a); /* what the copies share with the original would be found by ASan */
        if (!model_equal(s, copy, back, true))
            fail_msg("%s: copy and binary form differ", s->name);
        for (size_t cut = 0; cut < bytes.n; cut += 1 + bytes.n / 200) {
            r = reader_of(bytes.p, cut);
            (void)model_decode(s, b, &r, &back);
        }
        buf_free(&bytes);
        arena_free(b);
    }
}

/* For each field of each type: change it alone and see equality and the change decision notice. */
static void no_field_is_missing_from_equality_or_the_change_decision(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(all_schemas); i++) {
        const struct schema *s = all_schemas[i];
        for (size_t k = 0; k < s->n_fields; k++) {
            const struct field *f = &s->fields[k];
            struct arena *a = arena_new(0);
            void *one = filled(s, a, 0, 0), *two = model_copy(s, a, one);
            if (f->flags & FF_REF) {
                arena_free(a);
                continue;
            }
            memset(field_ptr(f, two), 0, f->size);
            field_set_default(f, two);
            if (model_equal(s, one, two, true))
                fail_msg("%s.%s: equality does not see it", s->name, f->name);
            enum change c = model_change(s, one, two);
            enum change want = f->change == CHG_NONE ? 0 : f->change;
            if (f->change == CHG_NESTED ? (c != CHG_INPLACE && c != CHG_DESTROY) : c != want)
                fail_msg("%s.%s: change class %d, want %d", s->name, f->name, (int)c, (int)want);
            assert_int_equal(model_equal(s, one, two, false), f->change == CHG_NONE);
            arena_free(a);
        }
    }
}

static void defaults_need_no_bytes_and_come_back(void **state)
{
    struct arena *a = arena_new(0);
    struct buf bytes = {0};
    struct job *j = model_new(&job_schema, a), *back;
    assert_int_equal(j->priority, 50);
    assert_string_equal(j->region, "global");
    model_encode(&job_schema, j, &bytes);
    assert_int_equal(bytes.n, 0);
    j->priority = 0;
    j->region = "";
    model_encode(&job_schema, j, &bytes);
    struct reader r = reader_of(bytes.p, bytes.n);
    assert_int_equal(model_decode(&job_schema, a, &r, (void **)&back), 0);
    assert_int_equal(back->priority, 0);
    assert_string_equal(back->region, "");
    buf_free(&bytes);
    arena_free(a);
}

static void unknown_field_numbers_are_skipped(void **state)
{
    struct arena *a = arena_new(0);
    struct buf b = {0};
    struct port *p;
    buf_add_varint(&b, 999 << 3 | 2);
    buf_add_varint(&b, 3);
    buf_addz(&b, "new");
    buf_add_varint(&b, 998 << 3 | 0);
    buf_add_varint(&b, 12345);
    buf_add_varint(&b, 2 << 3 | 0);
    buf_add_varint(&b, 2 * 8080);
    struct reader r = reader_of(b.p, b.n);
    assert_int_equal(model_decode(&port_schema, a, &r, (void **)&p), 0);
    assert_int_equal(p->value, 8080);
    buf_free(&b);
    arena_free(a);
}

static void a_task_count_or_driver_change_is_destructive_a_count_change_is_not(void **state)
{
    struct arena *a = arena_new(0);
    struct task_group *one = filled(&task_group_schema, a, 0, 0), *two;
    two = model_copy(&task_group_schema, a, one);
    assert_int_equal(model_change(&task_group_schema, one, two), 0);
    two->count = 3;
    assert_int_equal(model_change(&task_group_schema, one, two), CHG_INPLACE);
    ((struct task *)two->tasks.items[0])->driver = "docker";
    assert_int_equal(model_change(&task_group_schema, one, two), CHG_DESTROY);
    two = model_copy(&task_group_schema, a, one);
    objs_add(a, &two->tasks, model_new(&task_schema, a));
    assert_int_equal(model_change(&task_group_schema, one, two), CHG_DESTROY);
    arena_free(a);
}

static void usage_counts_lifecycle_tasks_once(void **state)
{
    struct arena *a = arena_new(0);
    struct allocated_resources *r = model_new(&allocated_resources_schema, a);
    static const struct {
        const char *name, *hook;
        bool sidecar;
        int64_t cpu;
    } tasks[] = {
        {"main1", NULL, false, 100},       {"main2", NULL, false, 200},
        {"init", "prestart", false, 400},  {"side", "prestart", true, 50},
        {"helper", "poststart", true, 60}, {"after", "poststop", false, 10},
    };
    for (size_t i = 0; i < ARRAY_LEN(tasks); i++) {
        struct allocated_task *t = model_new(&allocated_task_schema, a);
        t->cpu = model_new(&allocated_cpu_schema, a);
        t->cpu->shares = tasks[i].cpu;
        omap_set(a, &r->tasks, tasks[i].name, t);
        if (tasks[i].hook) {
            struct lifecycle *lc = model_new(&lifecycle_schema, a);
            lc->hook = tasks[i].hook;
            lc->sidecar = tasks[i].sidecar;
            omap_set(a, &r->task_lifecycles, tasks[i].name, lc);
        }
    }
    assert_int_equal(alloc_usage(r).cpu, 450);
    int64_t core = 3; /* a reserved one is held before and after its task, too */
    ((struct allocated_task *)omap_get(&r->tasks, "after"))->cpu->reserved_cores =
        (struct ints){&core, 1};
    assert_int_equal(alloc_usage(r).cpu, 460);
    assert_int_equal(alloc_name_index("example.cache[12]"), 12);
    assert_int_equal(alloc_name_index("example.cache"), -1);
    arena_free(a);
}

static void computed_class_ignores_unique_keys(void **state)
{
    struct arena *a = arena_new(0);
    struct node *n = model_new(&node_schema, a);
    n->datacenter = "dc1";
    smap_set(a, &n->attributes, "kernel.name", "linux");
    const char *before = node_computed_class(a, n);
    smap_set(a, &n->attributes, "unique.hostname", "h1");
    assert_string_equal(node_computed_class(a, n), before);
    smap_set(a, &n->attributes, "cpu.arch", "amd64");
    assert_string_not_equal(node_computed_class(a, n), before);
    arena_free(a);
}

static void long_lists_and_maps_take_memory_in_proportion(void **state)
{
    enum { N = 20000 };
    struct arena *a = arena_new(0);
    char(*keys)[16] = arena_alloc(a, N * sizeof(*keys));
    struct smap in_order = {0}, any_order = {0};
    struct strs texts = {0};
    for (int i = 0; i < N; i++)
        snprintf(keys[i], sizeof(keys[i]), "key%07d", i);
    size_t before = arena_used(a);
    for (int i = 0; i < N; i++) {
        assert_int_equal(strs_add(a, &texts, keys[i]), 0);
        assert_int_equal(smap_set(a, &in_order, keys[i], "v"), 0);
        assert_int_equal(smap_push(a, &any_order, keys[i * 7 % N], keys[i]), 0);
    }
    assert_int_equal(map_sort(a, &any_order), 0);
    assert_true(arena_used(a) - before < N * 16 * 8);
    assert_int_equal(texts.n, N);
    assert_int_equal(any_order.n, N);
    for (int i = 0; i < N; i++) {
        assert_string_equal(smap_get(&in_order, keys[i]), "v");
        assert_string_equal(smap_get(&any_order, keys[i * 7 % N]), keys[i]);
    }
    arena_free(a);
}

static void a_copy_of_a_map_does_not_see_what_the_other_is_given(void **state)
{
    struct arena *a = arena_new(0);
    struct smap first = {0}, second;
    for (int i = 0; i < 100; i++)
        smap_set(a, &first, arena_printf(a, "b%03d", i), "1");
    second = first;
    assert_int_equal(smap_set(a, &first, "c", "first"), 0);
    assert_int_equal(smap_set(a, &second, "c", "second"), 0);
    assert_int_equal(smap_push(a, &second, "a", "x"), 0);
    assert_int_equal(smap_push(a, &second, "a", "last"), 0);
    assert_int_equal(map_sort(a, &second), 0);
    assert_string_equal(smap_get(&first, "c"), "first");
    assert_string_equal(smap_get(&first, "b000"), "1");
    assert_null(smap_get(&first, "a"));
    assert_string_equal(smap_get(&second, "c"), "second");
    assert_string_equal(smap_get(&second, "a"), "last");
    assert_int_equal(first.n, 101);
    assert_int_equal(second.n, 102);
    arena_free(a);
}

struct old_check {
    const char *expose;
};

/* Stored by 0.1.0, and sent by its agents. */
static void a_boolean_that_was_text_is_read_as_what_it_meant(void **state)
{
#define S struct old_check
    static const struct field fields[] = {F(8, expose, "Expose", NULL, FT_STR, CHG_INPLACE)};
    SCHEMA(old_schema, "ServiceCheck", fields);
#undef S
    static const char *const texts[] = {"true", "false", ""};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct arena *a = arena_new(0);
        struct buf b = {0}, m = {0}, j = {0};
        struct old_check old = {texts[i]};
        struct service_check *c;
        model_encode(&old_schema, &old, &b);
        struct reader r = reader_of(b.p, b.n);
        assert_int_equal(model_decode(&service_check_schema, a, &r, (void **)&c), 0);
        assert_int_equal(c->expose, i == 0);
        model_msgpack(&old_schema, &old, &m);
        r = reader_of(m.p, m.n);
        assert_int_equal(model_from_msgpack(&service_check_schema, a, &r, (void **)&c, NULL), 0);
        assert_int_equal(c->expose, i == 0);
        model_json(&old_schema, &old, &j, 0);
        assert_int_equal(
            model_from_json(&service_check_schema, a, buf_str(&j), "", 0, (void **)&c, NULL), 0);
        assert_int_equal(c->expose, i == 0);
        /* The other way round, an agent of that time takes a check that exposes nothing. */
        struct old_check *back;
        buf_free(&m);
        c->expose = false;
        model_msgpack(&service_check_schema, c, &m);
        r = reader_of(m.p, m.n);
        assert_int_equal(model_from_msgpack(&old_schema, a, &r, (void **)&back, NULL), 0);
        buf_free(&b);
        buf_free(&m);
        buf_free(&j);
        arena_free(a);
    }
}

/* While servers are upgraded, both versions apply what either has written. */
static void a_boolean_that_was_text_is_stored_as_servers_of_that_time_read_it(void **state)
{
#define S struct old_check
    static const struct field fields[] = {F(8, expose, "Expose", NULL, FT_STR, CHG_INPLACE)};
    SCHEMA(old_schema, "ServiceCheck", fields);
#undef S
    struct arena *a = arena_new(0);
    struct service_check *c = model_new(&service_check_schema, a);
    struct old_check *old;
    struct buf b = {0};
    c->expose = true;
    model_encode(&service_check_schema, c, &b);
    struct reader r = reader_of(b.p, b.n);
    assert_int_equal(model_decode(&old_schema, a, &r, (void **)&old), 0);
    assert_string_equal(old->expose, "true");
    r = reader_of(b.p, b.n);
    assert_int_equal(model_decode(&service_check_schema, a, &r, (void **)&c), 0);
    assert_true(c->expose);
    buf_free(&b);
    arena_free(a);
}

static void checksums_read_with_type_and_length(void **state)
{
    static const struct {
        const char *text, *type, *error;
    } cases[] = {
        {"md5:b8a4f3f72ecab0510a6a31e997461c5f", "md5", NULL},
        {"md5:B8A4F3F72ECAB0510A6A31E997461C5F", "md5", NULL},
        {"b8a4f3f72ecab0510a6a31e997461c5f", "md5", NULL},
        {"sha1:aaf4c61ddcc5e8a2dabede0f3b482cd9aea9434d", "sha1", NULL},
        {"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824", "sha256", NULL},
        {"b8a4f3f72ecab0510a6a31e997461c", NULL, "must be given as \"type:value\""},
        {"", NULL, "must be given as \"type:value\""},
        {"md5:", NULL, "has 0 hex digits, a md5 digest has 32"},
        {"sha512:00", NULL, "has 2 hex digits, a sha512 digest has 128"},
        {"md5:g8a4f3f72ecab0510a6a31e997461c5f", NULL, "no hex digit"},
        {"crc32:00000000", NULL, "checksum type \"crc32\" is not known"},
        {"MD5:b8a4f3f72ecab0510a6a31e997461c5f", NULL, "checksum type \"MD5\" is not known"},
        {"file:SHA256SUMS", NULL, "must be followed by a URL"},
    };
    struct checksum c;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {{0}};
        int r = checksum_parse(str_of(cases[i].text), &c, &err);
        assert_int_equal(r < 0, cases[i].type == NULL);
        if (cases[i].type)
            assert_string_equal(c.type, cases[i].type);
        else if (!strstr(err.text, cases[i].error))
            fail_msg("%s: %s", cases[i].text, err.text);
    }
    assert_int_equal(checksum_parse(str_of("file:https://x/SUMS"), &c, NULL), 0);
    assert_true(!c.type && str_eqz(c.url, "https://x/SUMS"));
}

/* As a list of a state's objects is made: other things are allocated in between. */
static void long_lists_take_little_more_than_they_hold(void **state)
{
    enum { N = 100000, BETWEEN = 208 };
    cleanup_arena struct arena *a = arena_new(0);
    struct objs objs = {0};
    struct uuids ids = {0};
    for (size_t i = 0; i < N; i++) {
        struct uuid id = {{(uint8_t)i, (uint8_t)(i >> 8), (uint8_t)(i >> 16)}};
        char *between = arena_alloc(a, BETWEEN);
        assert_int_equal(objs_add(a, &objs, between), 0);
        assert_int_equal(uuids_add(a, &ids, &id), 0);
        memset(between, 0xff, BETWEEN);
    }
    assert_true(arena_bytes(a) < N * (BETWEEN + 8 * (sizeof(void *) + sizeof(struct uuid))));
    for (size_t i = 0; i < N; i++)
        assert_true(ids.items[i].b[0] == (uint8_t)i && ids.items[i].b[2] == (uint8_t)(i >> 16) &&
                    *(uint8_t *)objs.items[i] == 0xff);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_lists_take_little_more_than_they_hold),
        cmocka_unit_test(tables_are_well_formed),
        cmocka_unit_test(every_member_is_in_its_table),
        cmocka_unit_test(every_field_survives_copy_and_binary_form),
        cmocka_unit_test(no_field_is_missing_from_equality_or_the_change_decision),
        cmocka_unit_test(defaults_need_no_bytes_and_come_back),
        cmocka_unit_test(unknown_field_numbers_are_skipped),
        cmocka_unit_test(a_task_count_or_driver_change_is_destructive_a_count_change_is_not),
        cmocka_unit_test(usage_counts_lifecycle_tasks_once),
        cmocka_unit_test(computed_class_ignores_unique_keys),
        cmocka_unit_test(long_lists_and_maps_take_memory_in_proportion),
        cmocka_unit_test(a_copy_of_a_map_does_not_see_what_the_other_is_given),
        cmocka_unit_test(a_boolean_that_was_text_is_read_as_what_it_meant),
        cmocka_unit_test(a_boolean_that_was_text_is_stored_as_servers_of_that_time_read_it),
        cmocka_unit_test(checksums_read_with_type_and_length),
    };
    return cmocka_run_group_tests_name("model", tests, NULL, NULL);
}
