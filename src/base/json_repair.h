// SPDX-License-Identifier: Apache-2.0
/* Prepares JSON from other programs for jansson, which refuses a whole text for one value that
 * Go's decoder accepts. */
#pragma once
#include "base/buf.h"

enum json_repair_flags {
    JSON_REPAIR_KEEP_NUL = 1 << 0, /* Keeps \u0000 in strings other than keys. */
    /* Replaces each number other than a 64-bit integer by its offset in the text, written as a
     * real number. The caller can then read the original with json_number_length(). */
    JSON_REPAIR_NUMBER_OFFSETS = 1 << 1,
};

/* Replaces invalid UTF-8, unpaired surrogates and \u0000 by U+FFFD, and turns integers beyond 64
 * bits into real numbers. Syntax errors are not repaired. Returns `text` if nothing had to change,
 * and otherwise the content of `scratch`, which must be empty at the call. Sets scratch->failed if
 * memory runs out. */
struct str json_repair(struct str text, unsigned flags, struct buf *scratch);

/* Returns the length of the JSON number at the start of `text`, or 0 if there is none. */
size_t json_number_length(struct str text);
