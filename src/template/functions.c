// SPDX-License-Identifier: Apache-2.0
/* Looks up template functions by name. */
#include <threads.h>

#include "base/hash.h"
#include "template/tree.h"

#define TABLE(name) extern const struct function name[];
#define SPRIG(name) extern const struct function name[];
#include "template/functions/tables.h"
#undef TABLE
#undef SPRIG

/* The maps are built on first use, which is in each run of nomad-render. Few templates use Sprig,
 * so its functions have their own map, where their names lack the prefix. */
static struct map own_functions, sprig_functions;

static const struct {
    const struct function *functions;
    struct map *index;
} tables[] = {
#define TABLE(name) {name, &own_functions},
#define SPRIG(name) {name, &sprig_functions},
#include "template/functions/tables.h"
};

static void build_index(struct map *index)
{
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        for (const struct function *f = tables[i].functions; tables[i].index == index && f->name;
             f++) {
            void *duplicate;
            if (map_put(index, str_of(f->name), (void *)(uintptr_t)f, &duplicate) < 0)
                abort();
            assert(!duplicate);
        }
}

static void index_own_functions(void)
{
    build_index(&own_functions);
}

static void index_sprig_functions(void)
{
    build_index(&sprig_functions);
}

const struct function *function_named(struct str name)
{
    static once_flag own_once = ONCE_FLAG_INIT, sprig_once = ONCE_FLAG_INIT;
    const struct str prefix = str_of("sprig_");
    if (str_has_prefix(name, prefix.p)) {
        call_once(&sprig_once, index_sprig_functions);
        return map_get(&sprig_functions, str_n(name.p + prefix.n, name.n - prefix.n));
    }
    call_once(&own_once, index_own_functions);
    return map_get(&own_functions, name);
}
