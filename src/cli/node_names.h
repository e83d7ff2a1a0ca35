// SPDX-License-Identifier: Apache-2.0
/* Translates between the names and the IDs of nodes. Commands resolve an argument with find_node()
 * (internal.h), and tables look up names with node_name_of(). All results live in the command's
 * arena. */
#pragma once
#include "cli/internal.h"
#include "rpc/messages_stub.h"

/* Returns whether `text` is the node's name or a prefix of its ID. */
bool node_matches(const struct node_stub *n, const char *text);
/* Returns the node among `stubs` that an argument selects, or NULL if there is none or the argument
 * is ambiguous. An ID as tables print it takes precedence over a name, so that no node can take
 * over another's requests by its choice of a name. */
const struct node_stub *node_select(const struct objs *stubs, const char *text);
/* Prints why node_select() has returned NULL, and returns the exit code. */
int node_fail_selection(struct cli *c, const struct objs *stubs, const char *text);

/* A zeroed struct is ready for use. The first lookup lists the nodes. If that fails, as it does
 * without node:read, no name is known and no error is printed. */
struct node_names {
    struct objs stubs;
    bool is_loaded;
};
/* Returns NULL for the zero ID, and "<unknown>" if the name is not known. */
const char *node_name_of(struct cli *c, struct node_names *names, const struct uuid *id);
/* Appends the name in parentheses to `text`, unless it is not known. */
const char *node_label_of(struct cli *c, struct node_names *names, const char *text,
                          const struct uuid *id);
/* Appends the name in parentheses to `text`, unless it is empty. */
const char *node_label(struct cli *c, const char *text, const char *name);
/* Returns whether the node with the full ID `id` has this name. A NULL ID stands for any node. */
bool node_has_name(struct cli *c, const char *id, const char *name);
