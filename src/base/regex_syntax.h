// SPDX-License-Identifier: Apache-2.0
/* Translates regular expressions from Go's syntax (RE2), which Nomad uses everywhere, to PCRE2's.
 * Most callers want base/regex.h or model/regexp.h, which also compile and run the result. The
 * translation is pure. */
#pragma once
#include "base/buf.h"

/* Appends the translation to `out`, and the name of each group to `names`, NUL-terminated and in
 * order. Compile it with PCRE2_UTF, PCRE2_DOLLAR_ENDONLY and PCRE2_ALT_CIRCUMFLEX. Returns false
 * and points `*why` to a static text if the pattern is not valid in Go or memory runs out. */
bool regex_translate(struct str pattern, struct buf *out, struct buf *names, const char **why);
