// SPDX-License-Identifier: Apache-2.0
/* Measures template rendering: render-templates TABLE TIMES. Each iteration parses and renders the
 * table's next template, as a node would. Prints the mean time in nanoseconds. */
#include "base/clock.h"
#include "template/template.h"
#include "tests/unit/template/json_file.h"

static int render_once(const struct template_inputs *w, struct str text, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf out = {0};
    struct strs missing = {0};
    struct template *t;
    int r = template_parse(a, text, &t, err);
    if (r == 0)
        r = template_fill(a, t, w, &out, &missing, err);
    return r > 0 ? err_set(err, -ENOENT, "it asks for %s", missing.items[0]) : r;
}

int main(int argc, char **argv)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val rows, world;
    struct err err = {{0}};
    long times = argc == 3 ? atol(argv[2]) : 0;
    if (times <= 0)
        return 2;
    int r = json_file_read(a, argv[1], true, &rows, &err);
    if (r == 0)
        r = json_file_read(a, WORLD, false, &world, &err);
    if (r == 0) {
        const struct template_inputs w = {.env = *val_get(world, str_of("env")),
                                          .responses = *val_get(world, str_of("answers"))};
        nsec_t started = now_mono();
        for (long i = 0; i < times && r == 0; i++)
            r = render_once(&w, rows.list.items[(size_t)i % rows.list.n].list.items[0].s, &err);
        printf("%lld\n", (long long)((now_mono() - started) / times));
    }
    if (r < 0)
        fprintf(stderr, "%s\n", err.text);
    return r < 0;
}
