// SPDX-License-Identifier: Apache-2.0
/* The strings that nearly every allocation contains. Decoded objects and their copies point to
 * these constants, so a server does not store them a million times. A string that is missing here
 * only costs memory. */
#pragma once
#include "base/str.h"

enum { COMMON_STRING_SIZE = 24, COMMON_STRINGS_PER_LENGTH = 4 };

/* The first index is the length of the string. */
extern const char common_strings[COMMON_STRING_SIZE][COMMON_STRINGS_PER_LENGTH][COMMON_STRING_SIZE];

/* Returns the constant that equals `s`, or NULL. */
const char *common_string_find(struct str s);

static inline bool is_common_string(const char *z)
{
    return (uintptr_t)z - (uintptr_t)common_strings < sizeof(common_strings);
}
