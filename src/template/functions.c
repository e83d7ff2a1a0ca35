// SPDX-License-Identifier: Apache-2.0
/* Looks up template functions by name. */
#include <stdio.h>
#include <threads.h>

#include "template/tree.h"

enum { FUNCTIONS_MAX = 1024 };

#define TABLE(name) extern const struct function name[];
#define SPRIG(name) extern const struct function name[];
#include "template/functions/tables.h"
#undef TABLE
#undef SPRIG

static const struct {
    const struct function *functions;
    const char *prefix;
} tables[] = {
#define TABLE(name) {name, ""},
#define SPRIG(name) {name, "sprig_"},
#include "template/functions/tables.h"
};

struct entry {
    const char *prefix;
    const struct function *function;
};

/* Sorted by name, and built on first use. */
static struct entry entries[FUNCTIONS_MAX];
static size_t n_entries;
static once_flag filled = ONCE_FLAG_INIT;

/* Compares `name` with the concatenation of the entry's prefix and name. */
static int compare_name(struct str name, const struct entry *e)
{
    struct str prefix = str_of(e->prefix);
    int c = str_cmp(str_n(name.p, MIN(name.n, prefix.n)), prefix);
    return c ? c : str_cmp(str_n(name.p + prefix.n, name.n - prefix.n), str_of(e->function->name));
}

static int compare_entries(const void *x, const void *y)
{
    const struct entry *a = x, *b = y;
    char z[128];
    snprintf(z, sizeof(z), "%s%s", a->prefix, a->function->name);
    return compare_name(str_of(z), b);
}

static void build_index(void)
{
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        for (const struct function *f = tables[i].functions; f->name; f++) {
            assert(n_entries < FUNCTIONS_MAX);
            entries[n_entries++] = (struct entry){tables[i].prefix, f};
        }
    qsort(entries, n_entries, sizeof(*entries), compare_entries);
}

const struct function *function_named(struct str name)
{
    call_once(&filled, build_index);
    size_t from = 0, to = n_entries;
    while (from < to) {
        size_t mid = from + (to - from) / 2;
        int c = compare_name(name, &entries[mid]);
        if (c == 0)
            return entries[mid].function;
        *(c < 0 ? &to : &from) = c < 0 ? mid : mid + 1;
    }
    return NULL;
}
