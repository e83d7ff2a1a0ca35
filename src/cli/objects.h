// SPDX-License-Identifier: Apache-2.0
/* The commands that all kinds of stored objects (model/kinds.h) have in common. To give a kind its
 * list, info and delete commands, define a struct object_view, and name it in the `view` of
 * commands that run object_list(), object_info() and object_delete().
 *
 * Each function that returns an int returns 0, or prints an error and returns the exit code. */
#pragma once
#include "cli/verbs.h"

/* Describes how the CLI prints a kind. A label without its spaces is the name of the field that it
 * shows, so "Create Index" shows CreateIndex. */
struct object_view {
    const struct object_kind *kind;
    const char *columns; /* The labels of a list, such as "ID|Name". */
    const char *details; /* The labels of a single object. */
    /* Optional. Returns the text for a label, or NULL to show the field of that name. */
    const char *(*cell)(struct cli *c, const char *label, const void *object);
    /* Optional. Prints further sections below the details. */
    void (*print_more)(struct cli *c, const void *object);
    bool matches_prefix; /* object_info() accepts the beginning of a name. */
    /* These optional texts replace the default messages where Nomad's differ. The first three
     * follow "Error". `deleted` is a format with one %s, and `empty` replaces an empty list. */
    const char *listing, *reading, *deleting, *deleted, *empty;
};
extern const struct object_view quota_view, token_view;

/* These are `run` functions. The command's argument is the object's key. */
int object_list(struct cli *c);
int object_info(struct cli *c);
int object_delete(struct cli *c);

const char *object_path(struct cli *c, const struct object_kind *kind, const char *key);
/* Prints the object's details, or JSON if the command has -json. Returns 0. */
int object_print(struct cli *c, const struct object_view *view, const void *object);
/* Fetches the object that has this name, or else the only one whose name begins with it. */
int object_find(struct cli *c, const struct object_view *view, const char *prefix, void **ret);
/* Writes an object under its name, and prints a confirmation. */
int object_apply(struct cli *c, const struct object_kind *kind, const void *object);
/* Writes an object and prints the stored version. If `key` is NULL, a new one is created. `action`
 * follows "Error" in a message. */
int object_put(struct cli *c, const struct object_view *view, const char *key, const void *object,
               const char *action);

/* Prints the limits of a quota and their usage. */
int quota_show_limits(struct cli *c, const char *name);
/* Creates the file of an `init` command. It fails if the file exists. */
int write_example_file(struct cli *c, const char *path, const char *text, mode_t mode);
/* Formats a duration as Go does, such as "1h0m0s". */
const char *go_duration_text(struct cli *c, nsec_t duration);
