// SPDX-License-Identifier: Apache-2.0
#include "http/rows.h"
#include "model/cluster.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

enum { MOST = 300 };

/* A table, and the list that was made of it last. */
struct world {
    struct arena *arena;
    struct {
        struct namespace *object; /* NULL if this position is empty */
        struct row_key key;
    } places[MOST];
    uint64_t serial;
    struct rows rows;
    struct buf text;
};

static size_t below(size_t n)
{
    return (size_t)random() % n;
}

static void put(struct world *w, size_t i)
{
    struct namespace *n = model_new(&namespace_schema, w->arena);
    n->name = arena_printf(w->arena, "%zu", (size_t)++w->serial);
    n->description = arena_printf(w->arena, "%*s],", (int)below(below(4) ? 20 : 900), "");
    if (w->places[i].object && below(2))
        w->places[i].key.with = w->serial;
    else
        w->places[i].key = (struct row_key){w->serial};
    w->places[i].object = n;
}

/* Lists the given range of positions, and returns how many rows had to be encoded. */
static size_t list(struct world *w, size_t from, size_t to, bool in_place)
{
    struct objs all = {0}, fresh = {0};
    struct rows rows = {0};
    cleanup_buf struct buf other = {0}, wanted = {0};
    size_t written = 0;
    for (size_t i = from; i < to; i++) {
        if (!w->places[i].object)
            continue;
        bool known = rows_add(&rows, &w->rows, w->places[i].key);
        objs_add(w->arena, &all, w->places[i].object);
        objs_add(w->arena, &fresh, known ? NULL : w->places[i].object);
        written += !known;
    }
    if (!all.n)
        return 0;
    rows_write(&rows, &namespace_schema, &fresh, &w->text, in_place ? &w->text : &other);
    if (!in_place)
        buf_swap(&w->text, &other);
    rows_free(&w->rows);
    w->rows = rows;
    struct json_writer j = json_writer(&wanted, JSONF_AGENT);
    jw_objs(&j, &namespace_schema, &all);
    assert_string_equal(w->text.p, wanted.p);
    assert_int_equal(w->text.n, wanted.n);
    return written;
}

static int setup(void **state)
{
    struct world *w = *state = calloc(1, sizeof(*w));
    w->arena = arena_new(0);
    srandom(1);
    for (size_t i = 0; i < MOST; i++)
        put(w, i);
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    arena_free(w->arena);
    rows_free(&w->rows);
    buf_free(&w->text);
    free(w);
    return 0;
}

static void only_what_has_changed_is_written(void **state)
{
    struct world *w = *state;
    assert_int_equal(list(w, 0, MOST, true), MOST);
    assert_int_equal(list(w, 0, MOST, true), 0);
    for (size_t i = 0; i < MOST; i += 3)
        put(w, i);
    w->places[1].object = w->places[MOST - 1].object = NULL;
    assert_int_equal(list(w, 0, MOST, false), MOST / 3);
    assert_int_equal(list(w, 10, 100, true), 0);
    assert_int_equal(list(w, 5, 200, true), 105);
}

static void the_text_is_that_of_a_list_written_whole(void **state)
{
    struct world *w = *state;
    for (int round = 0; round < 2000; round++) {
        size_t size = round % 200 < 100 ? MOST : 4, from = below(4) ? 0 : below(size);
        for (size_t n = below(below(8) ? 4 : size); n > 0; n--)
            if (below(3))
                put(w, below(size));
            else
                w->places[below(size)].object = NULL;
        list(w, from, size, below(4));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_what_has_changed_is_written, setup, teardown),
        cmocka_unit_test_setup_teardown(the_text_is_that_of_a_list_written_whole, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
