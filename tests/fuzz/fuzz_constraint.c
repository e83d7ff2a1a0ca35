// SPDX-License-Identifier: Apache-2.0
/* Lines of operator, value and a node's attribute: what validation lets through compiles and
 * answers, and what it refuses has a reason. */
#include "model/constraint.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char *line(struct arena *a, const uint8_t **at, size_t *left)
{
    const uint8_t *end = *left ? memchr(*at, '\n', *left) : NULL;
    size_t n = end ? (size_t)(end - *at) : *left;
    char *z = arena_strndup(a, (const char *)*at, n);
    *at += n + (end != NULL);
    *left -= n + (end != NULL);
    return z;
}

static bool holds(struct arena *a, const struct node *n, const char *op, const char *value)
{
    struct compiled c;
    if (constraint_compile(a, "${attr.x}", op, value, &c) < 0 || c.op == COP_INVALID)
        abort();
    bool yes = constraint_check(&c, n);
    constraint_clear(&c);
    return yes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct node *n = model_new(&node_schema, a);
    struct err err = {{0}};
    const char *op = line(a, &data, &size), *value = line(a, &data, &size);
    smap_set(a, &n->attributes, "x", line(a, &data, &size));
    if (constraint_validate("${attr.x}", op, value, NULL, &err) < 0) {
        if (!*err.text)
            abort();
        return 0;
    }
    bool yes = holds(a, n, op, value);
    if (streq(op, "=") && yes == holds(a, n, "!=", value))
        abort();
    if (streq(op, "<") && yes && holds(a, n, ">=", value))
        abort();
    return 0;
}
