// SPDX-License-Identifier: Apache-2.0
#include "model/regexp.h"

#include <errno.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/regex_cost.h"

#define MATCH_LIMIT 100000
#define DEPTH_LIMIT 1000
#define HEAP_LIMIT_KIB 1024
#define OPTIONS                                                                                    \
    (PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_NEVER_BACKSLASH_C | PCRE2_DOLLAR_ENDONLY)

enum { MATCH_SETUP_STEPS = 8 };

struct regexp {
    pcre2_code *code;
    bool has_callouts;
    struct regex_meter meter; /* Each match begins with a copy. */
    size_t length;
    char text[];
};

struct match {
    struct regex_meter meter;
    struct budget *budget;
};

static int compile(struct regexp *re, struct err *err)
{
    int code;
    PCRE2_SIZE at;
    PCRE2_UCHAR why[128] = "";
    PCRE2_SPTR text = (PCRE2_SPTR)re->text;
    const uint32_t options =
        OPTIONS | (regex_may_auto_possess(str_of(re->text)) ? 0 : PCRE2_NO_AUTO_POSSESS);
    re->code = pcre2_compile(text, re->length, options | PCRE2_AUTO_CALLOUT, &code, &at, NULL);
    re->has_callouts = re->code;
    /* Callouts take space, so a pattern of more than about 8 KB only compiles without them. */
    if (!re->code && code == PCRE2_ERROR_PATTERN_TOO_LARGE)
        re->code = pcre2_compile(text, re->length, options, &code, &at, NULL);
    if (!re->code) {
        pcre2_get_error_message(code, why, sizeof(why));
        return err_set(err, -EINVAL,
                       "regular expression \"%.500s\" does not parse: %s at character %zu",
                       re->text, (const char *)why, at + 1);
    }
    uint32_t backreferences = 0;
    pcre2_pattern_info(re->code, PCRE2_INFO_BACKREFMAX, &backreferences);
    re->meter = regex_meter_make(str_n(re->text, re->length), backreferences);
    return 0;
}

struct regexp *regexp_new(const char *text, struct budget *budget, struct err *err)
{
    struct str pattern = str_of(text);
    if (!budget_step(budget, regex_compile_steps(pattern))) {
        budget_error(budget, err, -EINVAL);
        return NULL;
    }
    struct regexp *re = calloc(1, sizeof(*re) + pattern.n + 1);
    if (!re) {
        err_set(err, -ENOMEM, "out of memory");
        return NULL;
    }
    re->length = pattern.n;
    memcpy(re->text, text, pattern.n);
    return compile(re, err) < 0 ? regexp_free(re) : re;
}

struct regexp *regexp_free(struct regexp *re)
{
    if (re)
        pcre2_code_free(re->code);
    free(re);
    return NULL;
}

static int charge_cb(pcre2_callout_block *at, void *data)
{
    struct match *m = data;
    uint64_t steps = regex_meter_steps(&m->meter, at->current_position, at->pattern_position,
                                       at->next_item_length);
    return budget_step(m->budget, steps) ? 0 : PCRE2_ERROR_CALLOUT;
}

bool regexp_matches(const struct regexp *re, struct str subject, struct budget *budget)
{
    struct match m = {.meter = re->meter, .budget = budget};
    m.meter.subject_length = subject.n;
    const uint64_t unmetered = re->has_callouts ? 0 : regex_unmetered_steps(&m.meter);
    if (!budget_step(budget, MATCH_SETUP_STEPS + subject.n / BUDGET_STEP_BYTES + unmetered))
        return false;
    pcre2_match_data *data = pcre2_match_data_create(1, NULL);
    pcre2_match_context *limits = pcre2_match_context_create(NULL);
    int rc = -1;
    if (data && limits) {
        pcre2_set_callout(limits, charge_cb, &m);
        pcre2_set_match_limit(limits, re->has_callouts ? MATCH_LIMIT : (uint32_t)re->length);
        pcre2_set_depth_limit(limits, DEPTH_LIMIT);
        pcre2_set_heap_limit(limits, HEAP_LIMIT_KIB);
        rc = pcre2_match(re->code, (PCRE2_SPTR)nonull(subject.p), subject.n, 0, 0, data, limits);
    }
    pcre2_match_data_free(data);
    pcre2_match_context_free(limits);
    return rc >= 0;
}
