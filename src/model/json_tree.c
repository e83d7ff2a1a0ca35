// SPDX-License-Identifier: Apache-2.0
#include "model/json_tree.h"

#include <threads.h>

/* jansson has one allocator for the process. It is malloc() unless the thread has set this. */
static thread_local struct arena *current_arena;

static void *allocate(size_t size)
{
    return current_arena ? arena_alloc(current_arena, size) : malloc(size);
}

static void release(void *p)
{
    if (!current_arena)
        free(p);
}

static void install_allocator(void)
{
    json_set_alloc_funcs(allocate, release);
}

struct json_tree json_tree_parse(struct str text, size_t flags, json_error_t *error)
{
    enum { USUAL_EXPANSION = 16, FIRST_BLOCK_MAX = 12 << 10 };
    static once_flag installed = ONCE_FLAG_INIT;
    struct json_tree tree = {0};
    call_once(&installed, install_allocator);
    if (text.n <= JSON_TREE_SHORT_TEXT)
        tree.arena = arena_new(MIN(text.n * USUAL_EXPANSION, (size_t)FIRST_BLOCK_MAX));
    current_arena = tree.arena;
    tree.root = json_loadb(text.n ? text.p : "", text.n, flags, error);
    current_arena = NULL;
    return tree;
}

void json_tree_free(struct json_tree *tree)
{
    if (tree->arena)
        arena_free(tree->arena);
    else
        json_decref(tree->root);
    *tree = (struct json_tree){0};
}
