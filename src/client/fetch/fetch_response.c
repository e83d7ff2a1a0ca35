// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/fetch_response.h"

#include <curl/curl.h>
#include <strings.h>

#define RETRY_AFTER_MAX_SECONDS (INT64_C(365) * 24 * 3600)
/* Without a Date header, this much is allowed for the difference between the clocks. */
#define CLOCK_SKEW_SECONDS 60

/* ---- dates and validators ---- */

/* Returns seconds since 1970, or -1. */
static int64_t parse_date(const char *text)
{
    return *text ? (int64_t)curl_getdate(text, NULL) : -1;
}

/* A date is compared with the server's own clock if possible (RFC 9110, 10.2.3). */
static nsec_t requested_pause(const struct response_head *head, nsec_t now)
{
    const char *text = head->retry_after;
    int64_t seconds = RETRY_AFTER_MAX_SECONDS; /* It stays if the number overflows. */
    if (*text && !text[strspn(text, "0123456789")]) {
        (void)parse_i64(str_of(text), &seconds);
    } else {
        const int64_t until = parse_date(text), date = parse_date(head->date);
        seconds = until < 0 ? 0 : until - (date >= 0 ? date : now / NSEC_SEC);
    }
    return MIN(MAX(seconds, (int64_t)0), RETRY_AFTER_MAX_SECONDS) * NSEC_SEC;
}

/* A date is a strong validator only if the file cannot change again within the same second
 * (8.8.2.2), and it may not stand in for a weak entity tag (13.1.5). An ETag without quotes, as
 * Artifactory sends it, is no entity tag. */
static void choose_validator(struct partial_file *have, const struct response_head *head,
                             nsec_t now)
{
    const char *etag = head->version.etag;
    const int64_t modified = parse_date(head->version.last_modified), date = parse_date(head->date);
    const int64_t sent = date >= 0 ? date : now / NSEC_SEC - CLOCK_SKEW_SECONDS;
    if (*etag == '"' && strlen(etag) > 2 && has_suffix(etag, "\""))
        have->validator = VALIDATOR_ETAG;
    else if (!has_prefix(etag, "W/") && modified > 0 && modified < sent)
        have->validator = VALIDATOR_DATE;
    else
        have->validator = VALIDATOR_NONE;
}

static const char *validator_in(const struct partial_file *have, const struct file_version *version)
{
    return have->validator == VALIDATOR_ETAG ? version->etag : version->last_modified;
}

const char *partial_validator(const struct partial_file *have)
{
    return validator_in(have, &have->version);
}

static bool fields_conflict(const char *a, const char *b)
{
    return *a && *b && !streq(a, b);
}

static bool versions_conflict(const struct file_version *a, const struct file_version *b)
{
    return fields_conflict(a->etag, b->etag) ||
           fields_conflict(a->last_modified, b->last_modified) ||
           (streq(a->digest.type, b->digest.type) && strcasecmp(a->digest.hex, b->digest.hex) != 0);
}

/* Servers are known to ignore If-Range, so the response itself must show the validator. Only S3's
 * preconditions are trusted without it. */
static bool is_same_version(const struct partial_file *have, const struct request_facts *request,
                            const struct response_head *head)
{
    const bool has_proof = *validator_in(have, &head->version) ||
                           (request->resumes && request->has_precondition && head->status == 206);
    return request->same_resource && have->validator != VALIDATOR_NONE && has_proof &&
           !versions_conflict(&have->version, &head->version);
}

/* If the size is unknown, the last byte is requested again. The response is then a 206 with a
 * validator and the size, and not a 416 that need have neither. */
int64_t partial_resume_offset(const struct partial_file *have)
{
    if (have->size == 0 || have->validator == VALIDATOR_NONE)
        return -1;
    return have->total < 0 ? have->size - 1 : have->size;
}

/* ---- the verdict ---- */

static struct response_verdict reject(enum response_action action, const char *reason)
{
    return (struct response_verdict){.action = action, .reason = reason};
}

static bool has_usable_range(const struct response_head *head)
{
    return head->first >= 0 && !head->is_multipart &&
           (head->length < 0 || head->length == head->last + 1 - head->first);
}

/* A 206 may omit Content-Encoding (15.3.7). Equal sizes then show that the coding is the same. */
static bool is_same_encoding(const struct partial_file *have, const struct response_head *head)
{
    if (have->total >= 0 &&
        (head->total >= 0 ? head->total != have->total : head->last >= have->total))
        return false;
    return head->version.coding == have->version.coding ||
           (head->version.coding == CODING_IDENTITY && have->total >= 0 && head->total >= 0);
}

static struct response_verdict judge_range(const struct partial_file *have,
                                           const struct request_facts *request,
                                           const struct response_head *head)
{
    struct response_verdict verdict = {
        .offset = head->first, .end = head->last + 1, .total = head->total};
    const enum response_action failure = request->resumes ? RESPONSE_RESTART : RESPONSE_REFUSE;
    if (!has_usable_range(head))
        return reject(failure, "the server sent a part of the file without a valid Content-Range");
    if (!request->resumes) {
        verdict.action = RESPONSE_REPLACE;
        return head->first == 0 ? verdict : reject(failure, "the server sent only a part");
    }
    if (!is_same_version(have, request, head) || !is_same_encoding(have, head) ||
        (head->total >= 0 && head->total < have->size))
        return reject(failure, "the file changed during the download");
    if (head->first > have->size || (verdict.end <= have->size && head->total != have->size))
        return reject(failure, "the server did not send the requested range");
    verdict.action = RESPONSE_APPEND;
    verdict.total = head->total >= 0 ? head->total : have->total;
    return verdict;
}

static struct response_verdict judge_whole(const struct partial_file *have,
                                           const struct request_facts *request,
                                           const struct response_head *head)
{
    int64_t total = head->length;
    /* Some servers send a range with status 200. */
    if (head->has_range && !request->has_job_range && (request->resumes || head->first >= 0) &&
        (head->first != 0 || head->total != head->last + 1))
        return reject(request->resumes ? RESPONSE_RESTART : RESPONSE_REFUSE,
                      "the server sent only a part");
    if (is_same_version(have, request, head) && have->total >= 0 &&
        head->version.coding == have->version.coding) {
        if (total >= 0 && total != have->total)
            return reject(RESPONSE_RESTART, "the size of the file changed during the download");
        total = have->total;
    }
    return (struct response_verdict){.action = RESPONSE_REPLACE, .end = total, .total = total};
}

struct response_verdict response_judge(const struct partial_file *have,
                                       const struct request_facts *request,
                                       const struct response_head *head)
{
    const int status = head->status;
    if (!head->is_complete)
        return reject(RESPONSE_RETRY, "the connection was closed within the response headers");
    if (status == 301 || status == 302 || status == 303 || status == 307 || status == 308)
        return reject(*head->location ? RESPONSE_REDIRECT : RESPONSE_REFUSE, NULL);
    if (status >= 500 || status == 408 || status == 429)
        return (struct response_verdict){.action = RESPONSE_RETRY,
                                         .retry_after = requested_pause(head, request->now)};
    if (request->resumes && (status == 412 || status == 416))
        return reject(RESPONSE_RESTART, "the file changed during the download");
    if (status != 200 && status != 206)
        return reject(RESPONSE_REFUSE, NULL);
    if (head->defect)
        return reject(RESPONSE_REFUSE, head->defect);
    return status == 206 && !request->has_job_range ? judge_range(have, request, head)
                                                    : judge_whole(have, request, head);
}

/* ---- the body ---- */

void partial_begin_body(struct partial_file *have, const struct request_facts *request,
                        const struct response_head *head, const struct response_verdict *verdict)
{
    if (verdict->action == RESPONSE_REPLACE) {
        const int64_t closed_size =
            versions_conflict(&have->version, &head->version) ? -1 : have->closed_size;
        *have = (struct partial_file){.closed_size = closed_size, .version = head->version};
        if (!request->has_job_range)
            choose_validator(have, head, request->now);
    } else if (!have->version.digest.type) {
        have->version.digest = head->version.digest;
    }
    have->total = verdict->total;
}

/* A body without framing ends when the connection does, also if the server has crashed. If the file
 * has a validator, another request shows whether something is missing: either its range has the
 * size, or the server sends the whole file again and ends at the same byte. */
static enum body_outcome end_unframed_body(struct partial_file *have)
{
    if (have->validator == VALIDATOR_NONE || have->closed_size == have->size)
        return BODY_COMPLETES;
    have->closed_size = have->size;
    return BODY_CONTINUES;
}

enum body_outcome partial_end_body(struct partial_file *have, const struct response_head *head,
                                   const struct response_verdict *verdict, int64_t position,
                                   bool ended_cleanly)
{
    const bool is_framed = !head->is_http1 || head->is_chunked || head->length >= 0;
    have->size = MAX(have->size, position);
    if (verdict->end < 0 && !ended_cleanly)
        return BODY_BROKEN;
    if (verdict->end < 0)
        return is_framed ? BODY_COMPLETES : end_unframed_body(have);
    if (position > verdict->end || (position < verdict->end && ended_cleanly && is_framed))
        return BODY_INVALID;
    if (have->size == have->total)
        return BODY_COMPLETES;
    return position == verdict->end && partial_resume_offset(have) >= 0 ? BODY_CONTINUES
                                                                        : BODY_BROKEN;
}
