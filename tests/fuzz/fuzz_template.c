// SPDX-License-Identifier: Apache-2.0
/* Fuzzes templates. One that parses must quickly render, report missing keys, or fail with a
 * message. */
#include "template/template.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct val object(struct val_entry *entries, size_t n)
{
    return val_map_of(entries, n);
}

static void fuzz_render(struct arena *a, const struct template *t, struct err *err)
{
    cleanup_buf struct buf out = {0};
    struct val items[] = {val_int(7), val_bool(true), val_null()};
    struct val list = {.type = VAL_LIST};
    list.list.items = items;
    list.list.n = ARRAY_LEN(items);
    struct val_entry entries[] = {{str_of("ID"), val_str(str_of("web"))}, {str_of("L"), list}};
    *err->text = '\0';
    if (template_render(a, t, object(entries, 2), &out, err) < 0 && !*err->text)
        abort();
}

/* Returns false if the template did not finish, possibly because it hit a limit. */
static bool fuzz_fill(struct arena *a, const struct template *t, struct err *err)
{
    cleanup_buf struct buf out = {0};
    struct val_entry items[] = {{str_of("k"), val_str(str_of("v"))}};
    struct val_entry variable[] = {{str_of("Path"), val_str(str_of("a"))},
                                   {str_of("Items"), object(items, 1)}};
    struct val_entry answers[] = {{str_of("nomadVar a"), object(variable, 2)},
                                  {str_of("secret a"), object(items, 1)},
                                  {str_of("key a"), val_str(str_of("1"))}};
    struct template_inputs w = {.env = object(items, 1), .responses = object(answers, 3)};
    w.steps = 10000;
    struct strs missing;
    *err->text = '\0';
    int r = template_fill(a, t, &w, &out, &missing, err);
    if ((r < 0 && !*err->text) || (r == 1) != (missing.n > 0))
        abort();
    return r == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    struct template *t;
    if (template_parse(a, str_n((const char *)data, size), &t, &err) < 0) {
        if (!*err.text)
            abort();
        return 0;
    }
    if (fuzz_fill(a, t, &err))
        fuzz_render(a, t, &err);
    return 0;
}
