// SPDX-License-Identifier: Apache-2.0
/* A line-by-line parser for the output of iptables-save(8). Set `rest` to the whole text and call
 * saved_rule_next() in a loop. All strings point into that text. Pure. */
#pragma once
#include "base/str.h"

struct saved_rule {
    /* The unread text, the current table's line (such as "*filter"), and the current line. */
    struct str rest, table, line;
    struct str chain;  /* The line declares this chain, or appends to it. */
    struct str target; /* The value of -j; empty in a declaration. */
    bool is_declaration;
};

/* Moves to the next declaration or rule. Returns false at the end. */
bool saved_rule_next(struct saved_rule *r);
/* Returns the word that follows `mark` in a line, or an empty one. */
struct str saved_word_after(struct str line, const char *mark);
/* Returns what follows the name of the chain. */
struct str saved_rule_body(const struct saved_rule *r);
/* Returns the value of an option such as " -i ", or an empty one if it is missing or negated. */
struct str saved_rule_option(const struct saved_rule *r, const char *option);
/* Returns whether the rule matches every new connection, apart from `option`, which may be NULL. */
bool saved_rule_is_unconditional(const struct saved_rule *r, const char *option);
/* Removes a prefix and the value after it, which may be quoted, and returns that value. */
struct str saved_take_value(struct str *text, const char *prefix);
