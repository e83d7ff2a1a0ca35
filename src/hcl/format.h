// SPDX-License-Identifier: Apache-2.0
/* The part of the HCL formatter (`nomad fmt`) that normalizes the spacing within one line. It is
 * private to src/hcl, and all functions are pure. */
#pragma once
#include "base/buf.h"

/* Returns the position after the quoted string that starts at `p`. A ${…} in it may contain further
 * strings. */
const char *format_skip_quoted(const char *p, const char *end);
/* Returns whether a heredoc marker, `<<WORD` or `<<-WORD`, starts at `p`, and gets its word. */
bool format_heredoc(const char *p, const char *end, struct str *ret_word);
/* Appends a line of code, or a part of one, with one space or none between its tokens. */
void format_code(struct str code, struct buf *out);
/* Appends a template string. The code in its ${…} and %{…} is formatted, and the rest is copied. */
void format_template(struct str text, struct buf *out);
