// SPDX-License-Identifier: Apache-2.0
/* Looks up template functions by name. */
#include <threads.h>

#include "template/tree.h"

enum { FUNCTIONS_MAX = 1024 };

#define TABLE(name) extern const struct function name[];
#define SPRIG(name) extern const struct function name[];
#include "base/hash.h"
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

/* This hash table is built on first use, which is in each run of nomad-render. */
static struct entry entries[2 * FUNCTIONS_MAX];
static size_t n_entries;
static once_flag filled = ONCE_FLAG_INIT;

/* Compares `name` with the concatenation of the entry's prefix and name. */
static int compare_name(struct str name, const struct entry *e)
{
    struct str prefix = str_of(e->prefix);
    int c = str_cmp(str_n(name.p, MIN(name.n, prefix.n)), prefix);
    return c ? c : str_cmp(str_n(name.p + prefix.n, name.n - prefix.n), str_of(e->function->name));
}

/* Returns the entry with that name, or the empty one where it belongs. */
static struct entry *find_entry(struct str name)
{
    size_t i = hash_bytes(name.p, name.n, 0) % ARRAY_LEN(entries);
    while (entries[i].function && compare_name(name, &entries[i]) != 0)
        i = (i + 1) % ARRAY_LEN(entries);
    return &entries[i];
}

static void build_index(void)
{
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        for (const struct function *f = tables[i].functions; f->name; f++) {
            char name[128];
            n_entries++;
            assert(n_entries <= FUNCTIONS_MAX);
            assert(strlen(tables[i].prefix) + strlen(f->name) < sizeof(name));
            stpcpy(stpcpy(name, tables[i].prefix), f->name);
            struct entry *e = find_entry(str_of(name));
            assert(!e->function);
            *e = (struct entry){tables[i].prefix, f};
        }
}

const struct function *function_named(struct str name)
{
    call_once(&filled, build_index);
    return find_entry(name)->function;
}
