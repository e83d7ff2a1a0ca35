// SPDX-License-Identifier: Apache-2.0
#include "model/regexp.h"

#include <errno.h>

/* The 8-bit library holds only about 8 KB of pattern with callouts, which is too little for a list
 * of hosts. A match without callouts could not be interrupted. */
#define PCRE2_CODE_UNIT_WIDTH 32
#include <pcre2.h>

#include "base/regex_cost.h"
#include "base/regex_syntax.h"
#include "base/text.h"

#define OPTIONS (PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C | PCRE2_DOLLAR_ENDONLY)

enum {
    MATCH_SETUP_STEPS = 8,
    HEAP_LIMIT_KIB = 16 * 1024,
    COMPILED_MAX_KIB = 1536,
    COMPILED_WITH_REFERENCES_MAX_KIB = 96, /* Each reference costs a scan of the whole pattern. */
};

struct regexp {
    pcre2_code *code;
    size_t subject_max;
};

struct match {
    struct regex_meter meter;
    uint64_t max_steps;
};

/* Returns the allocated code points. As in Go, an invalid byte becomes U+FFFD. */
static PCRE2_UCHAR *decode_utf8(struct str text, size_t *ret_length)
{
    PCRE2_UCHAR *points = malloc((text.n + 1) * sizeof(*points));
    size_t n = 0;
    for (; points && n < text.n && !(text.p[n] & 0x80); n++)
        points[n] = (PCRE2_UCHAR)text.p[n];
    for (struct str rest = str_n(nonull(text.p) + n, text.n - n); points && rest.n;)
        points[n++] = utf8_next(&rest);
    *ret_length = n;
    return points;
}

/* PCRE2 computes the size before it expands a pattern, so this refuses a large one in time. Only
 * the compilation allocates with it, because a match has its own contexts. */
static void *allocate_limited(size_t size, void *max_kib)
{
    return size <= *(size_t *)max_kib * 1024 ? malloc(size) : NULL;
}

static void free_memory(void *memory, void *data unused_arg)
{
    free(memory);
}

static int compile_error(const char *text, int code, size_t at, size_t max_kib, struct err *err)
{
    PCRE2_UCHAR wide[128] = {0};
    char why[ARRAY_LEN(wide)];
    if (code == PCRE2_ERROR_HEAP_FAILED)
        return err_set(
            err, -EINVAL,
            "regular expression \"%.500s\" is too large when compiled (the limit is %zu KiB)", text,
            max_kib);
    pcre2_get_error_message(code, wide, ARRAY_LEN(wide));
    for (size_t i = 0; i < ARRAY_LEN(wide); i++)
        why[i] = (char)wide[i];
    return err_set(err, -EINVAL,
                   "regular expression \"%.500s\" does not parse: %s at character %zu", text, why,
                   at + 1);
}

static int compile_pcre2(struct str pattern, uint32_t options, pcre2_code **ret, struct err *err)
{
    int code = PCRE2_ERROR_NOMEMORY;
    size_t length, at = 0;
    if (utf8_bad(pattern) < pattern.n)
        return err_set(err, -EINVAL, "the regular expression is not valid UTF-8");
    cleanup_free PCRE2_UCHAR *points = decode_utf8(pattern, &length);
    const bool refers = regex_may_refer_to_groups(pattern);
    size_t max_kib = refers ? COMPILED_WITH_REFERENCES_MAX_KIB : COMPILED_MAX_KIB;
    pcre2_general_context *memory =
        pcre2_general_context_create(allocate_limited, free_memory, &max_kib);
    pcre2_compile_context *context = memory ? pcre2_compile_context_create(memory) : NULL;
    options |= OPTIONS | REGEX_METERED_OPTIONS(pattern);
    *ret = points && context ? pcre2_compile(points, length, options, &code, &at, context) : NULL;
    pcre2_compile_context_free(context);
    pcre2_general_context_free(memory);
    return *ret ? 0 : compile_error(nonull(pattern.p), code, at, max_kib, err);
}

static int compile_pattern(const char *text, pcre2_code **ret, struct err *err)
{
    cleanup_buf struct buf translated = {0}, names = {0};
    const char *why;
    if (regex_translate(str_of(text), &translated, &names, &why) &&
        compile_pcre2(buf_str(&translated), PCRE2_ALT_CIRCUMFLEX, ret, NULL) == 0)
        return 0;
    return compile_pcre2(str_of(text), 0, ret, err);
}

struct regexp *regexp_new(const char *text, struct budget *budget, struct err *err)
{
    const uint64_t steps = regex_compile_steps(str_of(text));
    size_t size = 0;
    struct regexp *re = calloc(1, sizeof(*re));
    if (!re) {
        err_set(err, -ENOMEM, "out of memory");
        return NULL;
    }
    budget_start_timing();
    if (budget_step(budget, steps) && compile_pattern(text, &re->code, err) == 0)
        pcre2_pattern_info(re->code, PCRE2_INFO_SIZE, &size);
    /* Each code unit costs at least one step, which limits the memory of many patterns. */
    const uint64_t units = size / sizeof(PCRE2_UCHAR);
    if (!budget_step(budget, units - MIN(units, steps)) || !budget_charge_time(budget))
        budget_error(budget, err, -EINVAL);
    if (!re->code || budget->state != BUDGET_OK)
        return regexp_free(re);
    re->subject_max = regex_subject_max(str_of(text), units);
    return re;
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
    const bool is_paid = regex_meter_charge(&m->meter, at->current_position, at->next_item_length);
    return is_paid && m->meter.steps <= m->max_steps ? 0 : PCRE2_ERROR_CALLOUT;
}

bool regexp_matches(const struct regexp *re, struct str subject, struct budget *budget,
                    uint64_t max_steps)
{
    struct match m = {.meter.budget = budget, .max_steps = max_steps};
    size_t length;
    if (subject.n > re->subject_max) {
        (void)budget_step(budget, max_steps);
        return false;
    }
    if (!budget_step(budget, MATCH_SETUP_STEPS + subject.n / BUDGET_STEP_BYTES))
        return false;
    budget_start_timing();
    cleanup_free PCRE2_UCHAR *points = decode_utf8(subject, &length);
    pcre2_match_data *data = pcre2_match_data_create(1, NULL);
    pcre2_match_context *limits = pcre2_match_context_create(NULL);
    int rc = PCRE2_ERROR_NOMEMORY;
    if (points && data && limits) {
        pcre2_set_callout(limits, charge_cb, &m);
        pcre2_set_heap_limit(limits, HEAP_LIMIT_KIB);
        rc = pcre2_match(re->code, points, length, 0, PCRE2_NO_UTF_CHECK, data, limits);
    }
    pcre2_match_data_free(data);
    pcre2_match_context_free(limits);
    if (rc < 0 && rc != PCRE2_ERROR_NOMATCH)
        (void)budget_step(budget, max_steps - MIN(max_steps, m.meter.steps));
    return budget_charge_time(budget) && rc >= 0;
}
