// SPDX-License-Identifier: Apache-2.0
#include "../cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>

#include "model/json.h"
#include "template/template.h"

static const char data[] =
    "{\"ID\":\"8b2f-7\",\"Count\":3,\"Load\":0.5,\"Stop\":false,\"None\":null,"
    "\"Names\":[\"a\",\"b\",\"c\"],\"Meta\":{\"k.1\":\"v\",\"z\":\"w\"},"
    "\"Groups\":[{\"Name\":\"front\",\"Count\":2},{\"Name\":\"back\",\"Count\":0}]}";

static int render(const char *text, char *out, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct err err = {{0}};
    struct template *t;
    struct val v;
    assert_int_equal(val_from_json(a, str_of(data), &v, &err), 0);
    int r = template_parse(a, str_of(text), &t, &err);
    if (r == 0)
        r = template_render(a, t, v, &b, &err);
    snprintf(out, size, "%s", r < 0 ? err.text : nonull(b.p));
    return r;
}

static const struct {
    const char *text, *want;
} good[] = {
    {"plain", "plain"},
    {"{{.ID}} {{.Count}} {{.Load}} {{.Stop}} {{.None}}", "8b2f-7 3 0.5 false <nil>"},
    {"{{.Nothing}}", "<no value>"},
    {"{{len .None}} [{{index .None \"key\"}}]", "0 []"},
    {"{{range .Groups}}{{.Name}}={{.Count}}{{\"\\n\"}}{{end}}", "front=2\nback=0\n"},
    {"{{range $i, $g := .Groups}}{{$i}}{{$g.Name}}{{$.Count}} {{end}}", "0front3 1back3 "},
    {"{{range $k, $v := .Meta}}{{$k}}:{{$v}};{{end}}", "k.1:v;z:w;"},
    {"{{range .None}}x{{else}}none{{end}}", "none"},
    {"{{range .Names}}{{if eq . \"b\"}}{{continue}}{{end}}{{.}}{{end}}", "ac"},
    {"{{range .Names}}{{if eq . \"b\"}}{{break}}{{end}}{{.}}{{end}}", "a"},
    {"{{if .Stop}}a{{else if gt .Count 2}}b{{else}}c{{end}}", "b"},
    {"{{if and .Count (not .Stop)}}yes{{end}}", "yes"},
    {"{{or .None .Stop \"x\"}}", "x"},
    {"{{with index .Groups 1}}{{.Name}}{{else}}none{{end}}", "back"},
    {"{{index .Meta \"k.1\"}} {{(index .Groups 0).Name}}", "v front"},
    {"{{slice .ID 0 4}} {{len .Names}} {{.Names | len}} {{slice .Names 1}}", "8b2f 3 3 [b c]"},
    {"{{printf \"%-4s|%3d|%.1f|%q|%v|%%|%t\" \"ab\" .Count .Load \"x\\\"\" .Names .Stop}}",
     "ab  |  3|0.5|\"x\\\"\"|[a b c]|%|false"},
    {"{{.ID | printf \"%s %s\" `\\a`}}", "\\a 8b2f-7"},
    {"{{$x := 1}}{{range .Names}}{{$x = .}}{{end}}{{$x}}", "c"},
    {"{{$x := 1}}{{if true}}{{$x := 2}}{{$x}}{{end}}{{$x}}", "21"},
    {"a  {{- 1 -}}  b {{/* c */ -}} d", "a1b d"},
    {"{{eq .Count 1 3}} {{ne .ID \"x\"}} {{le 1 1.5}} {{eq .None nil}}", "true true true true"},
    {"{{println .Count .ID}}{{print 1 2 \"x\"}}", "3 8b2f-7\n1 2x"},
    {"{{.Meta}}", "map[k.1:v z:w]"},
    {"{{printf \"%d\" (sprig_toDate \"2006\" \"2020\")}}", "2020-01-01 00:00:00 +0000 UTC"},
};

/* TZ=Europe/Vienna */
static const struct {
    const char *text, *want;
} zones[] = {
    {"{{sprig_date \"2006-01-02 15:04 MST\" 1700000000}}", "2023-11-14 23:13 CET"},
    {"{{sprig_date \"15:04 -0700\" 1690000000}}", "06:26 +0200"},
    {"{{sprig_dateInZone \"15:04 -0700 MST\" 1700000000 \"America/New_York\"}}", "17:13 -0500 EST"},
    {"{{sprig_dateInZone \"15:04 MST\" 1700000000 \"Asia/Nowhere\"}}", "22:13 UTC"},
    {"{{sprig_dateInZone \"15:04 MST\" 1700000000 \"../../etc/localtime\"}}", "22:13 UTC"},
    {"{{sprig_dateInZone \"15:04 MST\" 1700000000 \"UTC\"}}", "22:13 UTC"},
    {"{{sprig_dateInZone \"15:04 MST\" 1700000000 \"Local\"}}", "23:13 CET"},
    {"{{sprig_htmlDateInZone 1700000000 \"Asia/Tokyo\"}}", "2023-11-15"},
    {"{{sprig_toDate \"2006-01-02 15:04\" \"2023-07-01 12:00\"}}",
     "2023-07-01 12:00:00 +0200 CEST"},
};

static void clocks_show_what_they_show_there(void **state)
{
    char out[200];
    setenv("TZ", "Europe/Vienna", 1);
    for (size_t i = 0; i < ARRAY_LEN(zones); i++) {
        assert_int_equal(render(zones[i].text, out, sizeof(out)), 0);
        assert_string_equal(out, zones[i].want);
    }
    assert_string_equal(getenv("TZ"), "Europe/Vienna");
    unsetenv("TZ");
}

static void values_are_put_into_the_text(void **state)
{
    char out[500];
    for (size_t i = 0; i < ARRAY_LEN(good); i++)
        if (render(good[i].text, out, sizeof(out)) < 0 || strcmp(out, good[i].want) != 0)
            fail_msg("%s: \"%s\" instead of \"%s\"", good[i].text, out, good[i].want);
}

static const struct {
    const char *text, *why;
} bad[] = {
    {"a{{", "1:4: unclosed action"},
    {"a{{}}", "1:4: missing value for command"},
    {"{{.ID", "unclosed action"},
    {"{{if .ID}}", "1:11: unexpected end of the text: {{end}} is missing for {{if}}"},
    {"x\n{{end}}", "2:3: unexpected {{end}}"},
    {"{{break}}", "there is no range"},
    {"{{nobody .ID}}", "1:3: function \"nobody\" not defined"},
    {"{{template \"x\"}}", "1:3: at <template \"x\">: template \"x\" not defined"},
    {"{{.ID 1}}", "ID is not a method but has arguments"},
    {"{{$y}}", "undefined variable \"$y\""},
    {"{{index .Names 7}}", "1:3: at <index .Names 7>: error calling index: index out of range"},
    {"{{lt .ID 1}}", "incompatible types"},
    {"{{len}}", "wrong number of args for len: want 1 got 0"},
    {"{{range .ID}}{{end}}", "range can't iterate over a string"},
    {"{{(((}}", "missing value"},
};

static void mistakes_say_where_or_why(void **state)
{
    char out[500];
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        if (render(bad[i].text, out, sizeof(out)) == 0 || !strstr(out, bad[i].why))
            fail_msg("%s: \"%s\" instead of \"%s\"", bad[i].text, out, bad[i].why);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_put_into_the_text),
        cmocka_unit_test(clocks_show_what_they_show_there),
        cmocka_unit_test(mistakes_say_where_or_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
