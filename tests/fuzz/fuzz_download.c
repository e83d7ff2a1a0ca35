// SPDX-License-Identifier: Apache-2.0
/* Any text as a response's headers, a URL, a netrc file or a list of checksums is understood or
 * refused, and no response leaves a gap in a partial file. */
#include "client/fetch/fetch_url.h"
#include "client/fetch/netrc.h"
#include "client/fetch/parts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void judge_responses(struct str text)
{
    static struct response_head head;
    struct partial_file have = PARTIAL_FILE_EMPTY;
    head = (struct response_head){0};
    while (text.n) {
        const char *start = text.p;
        (void)str_take_line(&text);
        response_add_line(&head, str_n(start, (size_t)(text.p - start)));
        if (!head.is_complete)
            continue;
        const struct request_facts request = {.same_resource = true,
                                              .resumes = partial_resume_offset(&have) >= 0};
        const struct response_verdict v = response_judge(&have, &request, &head);
        partial_apply_head(&have, &request, &head, &v);
        if (v.action == RESPONSE_REPLACE || v.action == RESPONSE_APPEND) {
            const struct body_facts body = {v.offset + 2, .ended_cleanly = text.n % 2};
            if (v.offset < 0 || v.offset > have.size)
                abort();
            if (partial_end_body(&have, &head, &v, &body) == BODY_INVALID)
                partial_discard(&have);
        }
        head = (struct response_head){0};
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct str bytes = str_n((const char *)data, size);
    const char *text = arena_str(a, bytes), *login;
    struct fetch_url url;
    judge_responses(bytes);
    if (fetch_url_parse(a, text, &url, NULL) == 0 &&
        (strchr(url.authority, '@') || !fetch_url_resource(a, &url)))
        abort();
    (void)netrc_find_login(a, bytes, "host", &login);
    (void)fetch_digest_find(a, text, "/a/b", &(struct fetch_spec){.digest_url = "http://h/S"},
                            NULL);
    return 0;
}
