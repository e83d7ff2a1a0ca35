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
