// SPDX-License-Identifier: Apache-2.0
/* A cursor over the output of iptables-save. It starts with the whole text in `rest`. */
#pragma once
#include "base/str.h"

struct saved_rule {
    struct str rest, table, line;
    struct str chain;  /* The line declares this chain, or appends to it. */
    struct str target; /* It is empty in a declaration. */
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
