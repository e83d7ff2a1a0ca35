// SPDX-License-Identifier: Apache-2.0
/* Reads a YAML document with libyaml, for HCL's yamldecode() and the template function parseYAML.
 * This module handles the structure: nesting, anchors and aliases. The caller's dialect builds the
 * values, decides what scalars mean, charges its budget and words the errors. Callbacks run on the
 * calling thread, and their arguments are valid only during the call. */
#pragma once
#include <yaml.h>

#include "base/arena.h"

/* Storage for one value of the dialect's own type. An alias copies these bytes. */
struct yaml_value {
    uint64_t opaque[3];
};
#define YAML_VALUE_AS(type, value) (*(type *)(value).opaque)

/* An element of a sequence, or a key or value of a mapping. */
struct yaml_item {
    struct yaml_value value;
    yaml_mark_t at;
    bool is_merge_key; /* The item is the plain scalar "<<". */
    bool has_tag;
};

/* The size of a value with all of its aliases expanded. */
struct yaml_size {
    size_t nodes, events;
};

/* Each callback returns 0, or a negative errno that ends the reading. */
struct yaml_dialect {
    unsigned depth_max;
    bool needs_one_document; /* Otherwise there may be none, and later ones are ignored. */
    const char *recursive_alias, *unknown_alias; /* These are error messages. */
    int (*fail)(const void *ctx, yaml_mark_t at, const char *why);
    int (*charge_event)(const void *ctx);
    /* Charges an alias for a value of `size`, found after comparing `n_compared` anchor names.
     * `total` is the size of the document so far, including the alias. */
    int (*charge_alias)(const void *ctx, yaml_mark_t at, size_t n_compared, struct yaml_size size,
                        struct yaml_size total);
    int (*scalar)(const void *ctx, const yaml_event_t *e, void *ret);
    int (*sequence)(const void *ctx, const struct yaml_item *items, size_t n, void *ret);
    /* The `n` items are alternately keys and values. */
    int (*mapping)(const void *ctx, const struct yaml_item *items, size_t n, void *ret);
};

/* Reads `text` into `*ret`, which stays unchanged if there is no
 * document. Anchor names are allocated in `a`. Returns 0, -ENOMEM or a callback's error. */
int yaml_read(const struct yaml_dialect *dialect, const void *ctx, struct arena *a, struct str text,
              struct yaml_value *ret);
