// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parser of join tokens. An accepted token must be formatted as it was written. */
#include "cli/setup/token_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *text = arena_str(a, str_n((const char *)data, size));
    struct token_text token;
    if (text && token_text_parse(a, text, &token, NULL) == 0 &&
        !strstr(text, token_text_format(a, &token)))
        abort();
    return 0;
}
