// SPDX-License-Identifier: Apache-2.0
/* Any text as an artifact's source or as an S3 store's response is understood or refused. */
#include "client/fetch/s3.h"
#include "model/job.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct artifact art = {.source = arena_strndup(a, (const char *)data, size)};
    struct fetch_spec s;
    struct err err = {0};
    if (fetch_spec_of(a, &art, &s, &err) < 0) {
        if (!*err.text)
            abort();
    } else if (strchr(s.file_name, '/')) {
        abort();
    }
    const struct str xml = str_n((const char *)data, size);
    struct s3_page page;
    if (s3_parse_page(a, xml, &page, &err) == 0 && page.next_token && !*page.next_token)
        abort();
    (void)s3_error_text(a, xml, &(struct s3_credentials){.token = "token"});
    return 0;
}
