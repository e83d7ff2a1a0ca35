// SPDX-License-Identifier: Apache-2.0
/* Parses JSON into a read-only jansson tree. The tree of a short text is built in an arena, because
 * allocating and freeing its nodes one by one is slow. */
#pragma once
#include <jansson.h>

#include "base/arena.h"

/* The tree of a text up to this size cannot take more than 4 MiB. */
enum { JSON_TREE_SHORT_TEXT = 16 << 10 };

struct json_tree {
    json_t *root; /* Nobody may change a node or keep a reference to one. */
    struct arena *arena;
};

/* Takes the flags of json_loadb(). After an error, `root` is NULL. Always free the tree. */
struct json_tree json_tree_parse(struct str text, size_t flags, json_error_t *error);
void json_tree_free(struct json_tree *tree);
#define cleanup_json_tree __attribute__((cleanup(json_tree_free)))
