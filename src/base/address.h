// SPDX-License-Identifier: Apache-2.0
/* Where something listens, as people and agents write it. */
#pragma once
#include "base/str.h"

struct address {
    struct str host; /* without its brackets */
    struct str port; /* as it stands there, up to the text's end; empty: none */
};
/* "10.0.0.1:80", "[::1]:80", "example.org", "::1". Borrowed from the text, which may be NULL. */
struct address address_of(const char *text);
