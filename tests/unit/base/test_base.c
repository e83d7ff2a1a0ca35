// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>

#include "base/address.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/hash.h"
#include "base/name.h"
#include "base/redact.h"
#include "base/text_file.h"
#include "base/clock.h"
#include "base/uuid.h"
#include "base/value.h"
#include "base/vec.h"

static void err_text_is_cut_not_overrun(void **state)
{
    struct err e = {{0}};
    char long_text[3000];
    memset(long_text, 'x', sizeof(long_text) - 1);
    long_text[sizeof(long_text) - 1] = '\0';
    assert_int_equal(err_set(&e, -EINVAL, "%s", long_text), -EINVAL);
    assert_int_equal(strlen(e.text), ERR_TEXT_MAX - 1);
    err_set(&e, -EINVAL, "bad \"x\"");
    assert_int_equal(err_wrap(&e, -EINVAL, "file %d", 3), -EINVAL);
    assert_string_equal(e.text, "file 3: bad \"x\"");
    assert_int_equal(err_set(NULL, -EIO, "nobody reads this"), -EIO);
}

static void durations_read_and_print_as_go_does(void **state)
{
    static const struct {
        const char *in;
        int64_t ns;
        const char *out;
    } table[] = {
        {"0", 0, "0s"},
        {"90s", 90 * NSEC_SEC, "1m30s"},
        {"1h30m", 90 * NSEC_MIN, "1h30m0s"},
        {"1.5s", 1500 * NSEC_MSEC, "1.5s"},
        {"300ms", 300 * NSEC_MSEC, "300ms"},
        {"-10us", -10 * NSEC_USEC, "-10µs"},
        {"2540400h10m10.000000000s", 9145440610 * NSEC_SEC, "2540400h10m10s"},
        {"1ns", 1, "1ns"},
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        int64_t ns = -1;
        struct buf b = {0};
        assert_int_equal(duration_parse(str_of(table[i].in), &ns), 0);
        assert_int_equal(ns, table[i].ns);
        duration_format(&b, ns);
        assert_string_equal(b.p, table[i].out);
        buf_free(&b);
    }
    int64_t ns;
    static const char *const bad[] = {"", "5", "s", "1x", "1h-5m", ".s", "99999999999h"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        assert_true(duration_parse(str_of(bad[i]), &ns) < 0);
}

static void rfc3339_round_trips(void **state)
{
    nsec_t t;
    struct buf b = {0};
    assert_int_equal(time_parse_rfc3339(str_of("2026-11-20T10:27:50.317197475Z"), &t), 0);
    time_format_rfc3339(&b, t);
    assert_string_equal(b.p, "2026-11-20T10:27:50.317197475Z");
    buf_reset(&b);
    assert_int_equal(time_parse_rfc3339(str_of("2026-11-20T10:27:50+02:30"), &t), 0);
    time_format_rfc3339(&b, t);
    assert_string_equal(b.p, "2026-11-20T07:57:50Z");
    buf_free(&b);
    assert_true(time_parse_rfc3339(str_of("2026-11-20 10:27:50Z"), &t) < 0);
}

static void map_survives_growth_and_deletion(void **state)
{
    struct map m = {0};
    static char keys[5000][8];
    for (size_t i = 0; i < 5000; i++) {
        snprintf(keys[i], sizeof(keys[i]), "k%zu", i);
        assert_int_equal(map_put(&m, str_of(keys[i]), keys[i], NULL), 0);
        if (i >= 100)
            assert_ptr_equal(map_del(&m, str_of(keys[i - 100])), keys[i - 100]);
    }
    assert_int_equal(m.n, 100);
    size_t seen = 0, it = 0;
    while (map_next(&m, &it))
        seen++;
    assert_int_equal(seen, 100);
    assert_ptr_equal(map_get(&m, str_of("k4999")), keys[4999]);
    assert_null(map_get(&m, str_of("k1")));
    map_free(&m);
}

static void crc32c_known_answer(void **state)
{
    assert_int_equal(crc32c(0, "123456789", 9), 0xe3069283);
    assert_int_equal(crc32c(crc32c(0, "1234", 4), "56789", 5), 0xe3069283);
}

static void uuid_text_round_trips(void **state)
{
    struct uuid u, v;
    uuid_random(&u);
    assert_int_equal(uuid_parse(str_of(UUID_Z(&u)), &v), 0);
    assert_true(uuid_eq(&u, &v));
    assert_int_equal(uuid_parse(str_of("8e662877-2633-dc54-e4d1-72de554b74e"), &v), -EINVAL);
    assert_int_equal(uuid_parse(str_of("8e662877-2633-dc54-e4d1_72de554b74e6"), &v), -EINVAL);
    assert_int_equal(uuid_parse(str_of(""), &v), 0);
    assert_string_equal(UUID_Z(&v), "");
}

static void reader_refuses_what_is_not_there(void **state)
{
    struct buf b = {0};
    uint64_t v;
    struct str s;
    buf_add_varint(&b, UINT64_MAX);
    buf_add_varint(&b, 300);
    struct reader r = reader_of(b.p, b.n);
    assert_int_equal(reader_varint(&r, &v), 0);
    assert_true(v == UINT64_MAX);
    assert_int_equal(reader_varint(&r, &v), 0);
    assert_int_equal(v, 300);
    assert_int_equal(reader_bytes(&r, 1, &s), -EBADMSG);
    assert_true(r.bad);
    static const uint8_t endless[11] = {255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1};
    r = reader_of(endless, sizeof(endless));
    assert_int_equal(reader_varint(&r, &v), -EBADMSG);
    buf_free(&b);
}

static void maps_sort_and_keep_the_last_of_equal_keys(void **state)
{
    struct arena *a = arena_new(0);
    for (size_t n = 2; n < 60; n += 19) {
        struct val_entry *e = arena_array(a, struct val_entry, n);
        for (size_t i = 0; i < n; i++) {
            e[i].key = str_of(arena_printf(a, "%zu", (n - i) / 2));
            e[i].value = val_int((int64_t)i);
        }
        struct val m = val_map_of(e, n);
        for (size_t i = 1; i < m.map.n; i++)
            assert_true(str_cmp(m.map.entries[i - 1].key, m.map.entries[i].key) < 0);
        assert_int_equal(val_get(m, str_of("0"))->i, (int64_t)n - 1);
        struct val copy;
        assert_int_equal(val_copy(a, m, &copy), 0);
        assert_true(val_eq(m, copy));
    }
    assert_true(val_eq(val_int(1), (struct val){.type = VAL_NUM, .d = 1.0}));
    arena_free(a);
}

static void a_list_of_words_has_whole_words(void **state)
{
    assert_true(list_has("exec, java", "java"));
    assert_true(list_has(" exec java", "exec"));
    assert_false(list_has("raw_exec,javac", "exec"));
    assert_false(list_has("raw_exec,javac", "java"));
    assert_false(list_has(NULL, "java"));
}

static void a_number_is_in_its_ranges(void **state)
{
    static const struct {
        const char *ranges;
        uint64_t number;
        int r;
    } rows[] = {
        {NULL, 0, 0},        {"", 0, 0},
        {"0", 0, 1},         {"0", 1, 0},
        {"1,5-7", 5, 1},     {"1,5-7", 7, 1},
        {"1,5-7", 8, 0},     {"5-7,9", 9, 1},
        {"x", 0, -EINVAL},   {"5-", 0, -EINVAL},
        {"7-5", 6, -EINVAL}, {"1,,2", 1, -EINVAL},
        {"-1", 1, -EINVAL},  {"1-2-3", 2, -EINVAL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_int_equal(ranges_have(rows[i].ranges, rows[i].number), rows[i].r);
}

static void nearest_name_suggests_typos_only(void **state)
{
    static const char *const names[] = {"count", "constraint", "restart"};
    assert_string_equal(nearest_name(str_of("coutn"), names, 3), "count");
    assert_string_equal(nearest_name(str_of("Restart"), names, 3), "restart");
    assert_null(nearest_name(str_of("banana"), names, 3));
}

static void booleans_are_gos(void **state)
{
    bool b = false;
    assert_int_equal(parse_bool(str_of("T"), &b), 0);
    assert_true(b);
    assert_int_equal(parse_bool(str_of("False"), &b), 0);
    assert_false(b);
    assert_int_equal(parse_bool(str_of("yes"), &b), -EINVAL);
    assert_int_equal(parse_bool(str_of(""), &b), -EINVAL);
}

static void urls_are_shown_without_their_secrets(void **state)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"no URL: a@b?c=d", "no URL: a@b?c=d"},
        {"http://h:80/a@b", "http://h:80/a@b"},
        {"http://token@h/x", "http://h/x"},
        {"https://token:x-oauth-basic@h/x", "https://h/x"},
        {"git::ssh://git@h/x", "git::ssh://git@h/x"},
        {"got \"ftp://me:pa:ss@word@h:80/x\": 404", "got \"ftp://me:@h:80/x\": 404"},
        {"s3::https://h/x?aws_access_key_secret=AB+C/D&archive=zip&z then",
         "s3::https://h/x?aws_access_key_secret=&archive=&z then"},
        {"http://a:b@c http://d:e@f?g=h", "http://c http://f?g="},
        {"://", "://"},
        {"x://:@", "x://:@"},
        {"x://a:b@?", "x://a:@?"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char text[200];
        snprintf(text, sizeof(text), "%s", cases[i][0]);
        redact_urls(text);
        assert_string_equal(text, cases[i][1]);
    }
}

static void sizes_are_read_and_written(void **state)
{
    static const struct {
        const char *text;
        int64_t n;
    } good[] = {{"0", 0},
                {"4096", 4096},
                {"17B", 17},
                {"100GB", 100000000000},
                {"1 kb", 1000},
                {"2MiB", 2 << 20},
                {"3g", 3000000000},
                {"1.5GiB", 3 << 29},
                {"10Gi", INT64_C(10) << 30},
                {".5k", 500},
                {"4.35 MB ", 4350000},
                {"1,024 KiB", 1 << 20},
                {"0.3Ki", 307},
                {"7.5EiB", INT64_C(15) << 59},
                {"9223372036854775807", INT64_MAX}};
    static const char *const bad[] = {"",      "GB", "1XB", "1GBs", "-1",    "1,5GB", "0,500GB",
                                      "1.2.3", ".",  "0.5", "8Ei",  "9.3EB", "1iB",   "9000000PB"};
    static const struct {
        uint64_t n;
        const char *text;
    } out[] = {{0, "0 B"},           {1023, "1023 B"},        {1536, "1.5 KiB"},
               {10 << 20, "10 MiB"}, {10741612872, "10 GiB"}, {UINT64_MAX, "16384 PiB"}};
    int64_t n;
    char z[24];
    for (size_t i = 0; i < ARRAY_LEN(good); i++) {
        assert_int_equal(parse_size(str_of(good[i].text), &n), 0);
        assert_int_equal(n, good[i].n);
    }
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        if (parse_size(str_of(bad[i]), &n) == 0)
            fail_msg("\"%s\" is %lld", bad[i], (long long)n);
    for (size_t i = 0; i < ARRAY_LEN(out); i++)
        assert_string_equal(size_text(out[i].n, z), out[i].text);
    assert_true(list_has("a, bc d", "bc") && list_has("d", "d") && !list_has("abc", "b"));
    assert_false(list_has(NULL, "x") || list_has("a,,b", ""));
}

static void text_files_are_named_as_what_editors_made_of_them(void **state)
{
    static const struct {
        struct str text;
        const char *want; /* what is left, or with '!' in front the error */
    } cases[] = {
        {{"job", 3}, "job"},
        {{"", 0}, ""},
        {{"\xef\xbb\xbfjob\r\n", 8}, "job\r\n"},
        {{"\xff\xfej\0o\0", 6}, "!x.hcl: the file is UTF-16 text; save it as UTF-8"},
        {{"\xfe\xff\0j\0o", 6}, "!UTF-16"},
        {{"j\0o\0b\0", 6}, "!UTF-16"},
        {{"\0j\0o\0b", 6}, "!UTF-16"},
        {{"\xff\xfe\0\0j\0\0\0", 8}, "!UTF-32"},
        {{"a = 1\rb = 2\r", 12}, "!old Macs"},
        {{"a = 1\n# \0\nb = 2\n", 16}, "!x.hcl holds a NUL byte in line 2"},
        {{"\r{}\r", 4}, "\r{}\r"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct str text = cases[i].text;
        struct err err = {{0}};
        int r = text_file_check("x.hcl", &text, &err);
        if (cases[i].want[0] == '!' ? r == 0 || !strstr(err.text, cases[i].want + 1)
                                    : r < 0 || !str_eqz(text, cases[i].want))
            fail_msg("case %zu: %d %s", i, r, err.text);
    }
}

static void a_long_array_grows_in_place_and_a_copy_of_it_stays(void **state)
{
    enum { N = 100000 };
    struct arena *a = arena_new(0);
    uint64_t *p = NULL, *seen = NULL;
    for (size_t i = 0; i < N; i++) {
        p = arena_extend(a, p, i * sizeof(*p), (i + 1) * sizeof(*p));
        assert_non_null(p);
        assert_int_equal(p[i], 0);
        p[i] = i;
        assert_non_null(arena_strdup(a, "something between"));
        if (i == N / 2)
            seen = p;
    }
    assert_true(arena_bytes(a) < N * sizeof(*p) * 8);
    /* Whoever knows it with its old length gets an array of his own. */
    uint64_t *other = arena_extend(a, seen, N / 2 * sizeof(*p), (N / 2 + 1) * sizeof(*p));
    other[N / 2] = 7;
    for (size_t i = 0; i < N; i++)
        assert_int_equal(p[i], i);
    arena_free(a);
}

static void addresses_have_a_host_and_perhaps_a_port(void **state)
{
    static const struct {
        const char *text, *host, *port;
    } cases[] = {
        {"10.0.0.1:4646", "10.0.0.1", "4646"},
        {"[::1]:4646", "::1", "4646"},
        {"[fe80::1%eth0]", "fe80::1%eth0", ""},
        {"fe80::1", "fe80::1", ""},
        {"example.org", "example.org", ""},
        {"example.org:http", "example.org", "http"},
        {":4649", "", "4649"},
        {"", "", ""},
        {NULL, "", ""},
        {"[", "[", ""},
        {"[]:1", "", "1"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct address a = address_split(cases[i].text);
        assert_true(str_eqz(a.host, cases[i].host));
        assert_string_equal(a.port.p, cases[i].port);
        assert_int_equal(a.port.n, strlen(cases[i].port));
    }
}

static void names_have_letters_digits_and_what_is_allowed(void **state)
{
    char longest[NAME_MAX_LENGTH + 1];
    memset(longest, 'x', sizeof(longest));
    assert_true(name_is_valid(str_n(longest, NAME_MAX_LENGTH), ""));
    assert_false(name_is_valid(str_n(longest, NAME_MAX_LENGTH + 1), ""));
    assert_true(name_is_valid(str_of("Web-09"), "-"));
    assert_false(name_is_valid(str_of("web_09"), "-"));
    assert_false(name_is_valid(str_of("w\303\274b"), "-"));
    assert_false(name_is_valid(str_n("web\0x", 5), "-*"));
    assert_false(name_is_valid(str_of(NULL), "-"));
}

static void many_arrays_that_grow_in_turns_take_linear_memory(void **state)
{
    enum { ARRAYS = 20, N = 1000 };
    cleanup_arena struct arena *a = arena_new(0);
    uint64_t *p[ARRAYS] = {0};
    for (size_t i = 0; i < N; i++)
        for (size_t k = 0; k < ARRAYS; k++) {
            p[k] = arena_extend(a, p[k], i * sizeof(**p), (i + 1) * sizeof(**p));
            p[k][i] = i + k;
        }
    assert_in_range(arena_bytes(a), 0, sizeof(**p) * ARRAYS * N * 8);
    for (size_t i = 0; i < (size_t)N * ARRAYS; i++)
        assert_int_equal(p[i % ARRAYS][i / ARRAYS], i / ARRAYS + i % ARRAYS);
}

static size_t longest_run_of_slots(const struct map *m)
{
    size_t longest = 0;
    for (size_t i = 0, run = 0; i < m->cap; i++) {
        run = m->slots[i].value ? run + 1 : 0;
        longest = MAX(longest, run);
    }
    return longest;
}

static void keys_that_were_chosen_to_collide_are_spread(void **state)
{
    enum { N = 800, SLOTS = 2048 };
    static uint64_t keys[N];
    cleanup_map struct map m = {0};
    for (uint64_t k = 0, n = 0; n < N; k++)
        if (hash_bytes(&k, sizeof(k), 0) % SLOTS == 0)
            keys[n++] = k;
    for (size_t i = 0; i < N; i++)
        assert_int_equal(map_put(&m, str_n((char *)&keys[i], sizeof(*keys)), &keys[i], NULL), 0);
    assert_in_range(longest_run_of_slots(&m), 1, N / 4);
    for (size_t i = 0; i < N; i++)
        assert_ptr_equal(map_del(&m, str_n((char *)&keys[i], sizeof(*keys))), &keys[i]);
}

static void words_are_found_sorted_and_unescaped(void **state unused_arg)
{
    const char *words[] = {"on", "off", NULL};
    char segment[] = "a~1b~01~";
    assert_true(str_in_list(str_n("offer", 3), words));
    assert_false(str_in_list(str_of("of"), words));
    assert_false(str_in_list(str_of(""), NULL));
    assert_false(text_in_array("off", words, 1));
    qsort(words, 2, sizeof(*words), compare_string_pointers);
    assert_true(text_in_array("off", words, 1));
    assert_string_equal(json_pointer_unescape(segment), "a/b~1~");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes_are_read_and_written),
        cmocka_unit_test(text_files_are_named_as_what_editors_made_of_them),
        cmocka_unit_test(a_long_array_grows_in_place_and_a_copy_of_it_stays),
        cmocka_unit_test(err_text_is_cut_not_overrun),
        cmocka_unit_test(durations_read_and_print_as_go_does),
        cmocka_unit_test(rfc3339_round_trips),
        cmocka_unit_test(map_survives_growth_and_deletion),
        cmocka_unit_test(crc32c_known_answer),
        cmocka_unit_test(uuid_text_round_trips),
        cmocka_unit_test(reader_refuses_what_is_not_there),
        cmocka_unit_test(maps_sort_and_keep_the_last_of_equal_keys),
        cmocka_unit_test(a_list_of_words_has_whole_words),
        cmocka_unit_test(a_number_is_in_its_ranges),
        cmocka_unit_test(nearest_name_suggests_typos_only),
        cmocka_unit_test(booleans_are_gos),
        cmocka_unit_test(names_have_letters_digits_and_what_is_allowed),
        cmocka_unit_test(addresses_have_a_host_and_perhaps_a_port),
        cmocka_unit_test(urls_are_shown_without_their_secrets),
        cmocka_unit_test(many_arrays_that_grow_in_turns_take_linear_memory),
        cmocka_unit_test(keys_that_were_chosen_to_collide_are_spread),
        cmocka_unit_test(words_are_found_sorted_and_unescaped),
    };
    return cmocka_run_group_tests_name("base", tests, NULL, NULL);
}
