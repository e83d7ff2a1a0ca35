// SPDX-License-Identifier: Apache-2.0
#include "model/regexp.h"

#include <errno.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define MATCH_LIMIT 100000
#define DEPTH_LIMIT 1000
#define HEAP_LIMIT_KIB 1024

static pcre2_code *code_of(const struct regexp *re)
{
    return (pcre2_code *)(void *)re;
}

struct regexp *regexp_new(const char *text, struct err *err)
{
    int code;
    PCRE2_SIZE at;
    PCRE2_UCHAR why[128] = "";
    pcre2_code *re = pcre2_compile((PCRE2_SPTR)text, PCRE2_ZERO_TERMINATED,
                                   PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_NEVER_BACKSLASH_C |
                                       PCRE2_DOLLAR_ENDONLY,
                                   &code, &at, NULL);
    if (!re) {
        pcre2_get_error_message(code, why, sizeof(why));
        err_set(err, -EINVAL, "regular expression \"%s\" does not parse: %s at character %zu", text,
                (const char *)why, at + 1);
    }
    return (struct regexp *)(void *)re;
}

struct regexp *regexp_free(struct regexp *re)
{
    pcre2_code_free(code_of(re));
    return NULL;
}

bool regexp_matches(const struct regexp *re, struct str subject)
{
    pcre2_match_data *data = pcre2_match_data_create(1, NULL);
    pcre2_match_context *limits = pcre2_match_context_create(NULL);
    int rc = -1;
    if (data && limits) {
        pcre2_set_match_limit(limits, MATCH_LIMIT);
        pcre2_set_depth_limit(limits, DEPTH_LIMIT);
        pcre2_set_heap_limit(limits, HEAP_LIMIT_KIB);
        rc = pcre2_match(code_of(re), (PCRE2_SPTR)nonull(subject.p), subject.n, 0, 0, data, limits);
    }
    pcre2_match_data_free(data);
    pcre2_match_context_free(limits);
    return rc >= 0;
}
