// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/fetch_response.h"

#include <curl/curl.h>
#include <strings.h>

#define RETRY_AFTER_MAX_SECONDS (INT64_C(365) * 24 * 3600)
/* Without a Date header, this much is allowed for the difference between the clocks. */
#define CLOCK_SKEW_SECONDS 60
/* A generated file differs in each response, and is accepted after this many candidates. */
#define CANDIDATES_OF_GENERATED_FILE 3
#define CANDIDATES_MAX 10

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

static bool is_strong_etag(const char *etag)
{
    return *etag == '"' && strlen(etag) > 2 && has_suffix(etag, "\"");
}

/* A date is a strong validator only if the file cannot change again within the same second
 * (8.8.2.2). */
static bool has_strong_date(const struct response_head *head, nsec_t now)
{
    const int64_t modified = parse_date(head->version.last_modified), date = parse_date(head->date);
    const int64_t sent = date >= 0 ? date : now / NSEC_SEC - CLOCK_SKEW_SECONDS;
    return modified > 0 && modified < sent;
}

/* A date may not stand in for a weak entity tag (13.1.5). An ETag without quotes, as Artifactory
 * sends it, is no entity tag. */
static void choose_validator(struct partial_file *have, const struct response_head *head,
                             nsec_t now)
{
    const char *etag = head->version.etag;
    if (is_strong_etag(etag))
        have->validator = VALIDATOR_ETAG;
    else if (!has_prefix(etag, "W/") && has_strong_date(head, now))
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
 * validator and the size, and not a 416 that need have neither. If that has not confirmed the first
 * candidate, later ones are compared with the whole file. */
int64_t partial_resume_offset(const struct partial_file *have)
{
    if (have->size == 0 || have->validator == VALIDATOR_NONE || have->source.refuses_ranges ||
        (have->is_unconfirmed && have->source.candidates > 1))
        return -1;
    return have->size < have->known.total ? have->size : have->size - 1;
}

/* ---- evidence ---- */

/* A proxy may weaken an entity tag, although the file is the same. */
static const char *opaque_tag(const char *etag)
{
    return has_prefix(etag, "W/") ? etag + strlen("W/") : etag;
}

static bool proves_change(const struct file_version *known, const struct file_version *seen)
{
    if (known->digest.type && streq(known->digest.type, seen->digest.type))
        return strcasecmp(known->digest.hex, seen->digest.hex) != 0;
    return fields_conflict(opaque_tag(known->etag), opaque_tag(seen->etag)) ||
           fields_conflict(known->last_modified, seen->last_modified);
}

static bool is_range_response(const struct request_facts *request, const struct response_head *head)
{
    return head->status == 206 && !request->has_job_range;
}

/* Returns the size of the file, or of the job's range, according to this response, or -1. Some
 * servers send a range as a plain 200, so its length counts only if the request's condition
 * explains the status. */
static int64_t stated_total(const struct partial_file *have, const struct request_facts *request,
                            const struct response_head *head)
{
    if (head->first >= 0)
        return request->has_job_range ? head->last + 1 - head->first : head->total;
    const bool may_be_range = request->resumes && !proves_change(&have->version, &head->version);
    return may_be_range || is_range_response(request, head) ? -1 : head->length;
}

/* Returns the evidence after a response that has the file or a part of it. */
static struct file_evidence add_evidence(const struct partial_file *have,
                                         const struct request_facts *request,
                                         const struct response_head *head)
{
    const struct file_version *seen = &head->version;
    const int64_t total = stated_total(have, request, head);
    struct file_evidence known =
        proves_change(&have->known.version, seen) ? FILE_EVIDENCE_NONE : have->known;
    if (*seen->etag)
        memcpy(known.version.etag, seen->etag, sizeof(seen->etag));
    if (*seen->last_modified)
        memcpy(known.version.last_modified, seen->last_modified, sizeof(seen->last_modified));
    if (!known.version.digest.type)
        known.version.digest = seen->digest;
    /* Sizes count encoded bytes. The rest of a file need not name its coding. */
    if (seen->coding != known.version.coding) {
        if (request->resumes && head->status == 206)
            return known;
        known = (struct file_evidence){.total = -1, .version = known.version};
        known.version.coding = seen->coding;
    }
    /* A validator says nothing about the file of another resource. */
    known.has_validator &= request->same_resource || (!*seen->etag && !*seen->last_modified);
    if (total >= 0 && !known.has_validator)
        known = (struct file_evidence){.total = total, .version = known.version};
    else if (known.total < 0)
        known.total = total;
    known.has_validator |= *seen->etag || has_strong_date(head, request->now);
    return known;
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
    const int64_t total = have->known.total;
    if (total >= 0 && (head->total >= 0 ? head->total != total : head->last >= total))
        return false;
    return head->version.coding == have->version.coding ||
           (head->version.coding == CODING_IDENTITY && total >= 0 && head->total >= 0);
}

static struct response_verdict judge_range(const struct partial_file *have,
                                           const struct request_facts *request,
                                           const struct response_head *head)
{
    struct response_verdict verdict = {
        .offset = head->first, .end = head->last + 1, .is_range = true};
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
    return verdict;
}

/* If a range is answered with a 200 of the same version, the body may be the file or the range. It
 * is therefore compared with the bytes that are there, and must have the known size. */
static struct response_verdict judge_whole(const struct partial_file *have,
                                           const struct request_facts *request,
                                           const struct response_head *head)
{
    const int64_t total = add_evidence(have, request, head).total;
    const bool repeats = (have->is_unconfirmed || request->resumes) &&
                         head->version.coding == have->version.coding &&
                         !proves_change(&have->version, &head->version);
    if (head->has_range && !request->has_job_range && (request->resumes || head->first >= 0) &&
        (head->first != 0 || head->total != head->last + 1))
        return reject(request->resumes ? RESPONSE_RESTART : RESPONSE_REFUSE,
                      "the server sent only a part");
    if (total >= 0 ? head->length >= 0 && head->length != total : repeats && !have->is_unconfirmed)
        return reject(RESPONSE_RESTART, "the response does not have the size of the file");
    return (struct response_verdict){.action = repeats ? RESPONSE_APPEND : RESPONSE_REPLACE,
                                     .end = head->length};
}

/* A 203 is a whole representation that has passed a transforming proxy. */
static bool has_file_content(const struct response_head *head)
{
    return head->is_complete && (head->status == 200 || head->status == 203 || head->status == 206);
}

static bool refuses_range(const struct request_facts *request, const struct response_head *head)
{
    return request->resumes && (head->status == 400 || head->status == 405 || head->status == 501);
}

static struct response_verdict judge_status(const struct partial_file *have,
                                            const struct request_facts *request,
                                            const struct response_head *head)
{
    const int status = head->status;
    if (!head->is_complete)
        return reject(RESPONSE_RETRY, "the connection was closed within the response headers");
    if (status == 301 || status == 302 || status == 303 || status == 307 || status == 308)
        return reject(*head->location ? RESPONSE_REDIRECT : RESPONSE_REFUSE, NULL);
    if (status >= 500 || status == 408 || status == 429 || refuses_range(request, head))
        return (struct response_verdict){.action = RESPONSE_RETRY,
                                         .retry_after = requested_pause(head, request->now)};
    if (request->resumes && (status == 412 || status == 416))
        return reject(RESPONSE_RESTART, "the file changed during the download");
    if (!has_file_content(head))
        return reject(RESPONSE_REFUSE, NULL);
    if (head->defect)
        return reject(RESPONSE_REFUSE, head->defect);
    return is_range_response(request, head) ? judge_range(have, request, head)
                                            : judge_whole(have, request, head);
}

struct response_verdict response_judge(const struct partial_file *have,
                                       const struct request_facts *request,
                                       const struct response_head *head)
{
    const struct response_verdict verdict = judge_status(have, request, head);
    if (!have->is_unconfirmed)
        return verdict;
    /* Without any validator, it may be a page that says that the link has expired. */
    if (has_file_content(head) && !is_range_response(request, head) && !*head->version.etag &&
        !*head->version.last_modified)
        return reject(RESPONSE_RETRY, "the second response has no validator");
    return verdict.action == RESPONSE_REFUSE && head->status >= 400 && !have->source.has_cut_body
               ? reject(RESPONSE_KEEP, NULL)
               : verdict;
}

/* ---- the partial file ---- */

void partial_discard(struct partial_file *have)
{
    *have = (struct partial_file){.source = have->source, .known = have->known};
}

void partial_apply_head(struct partial_file *have, const struct request_facts *request,
                        const struct response_head *head, const struct response_verdict *verdict)
{
    have->source.refuses_ranges |= refuses_range(request, head);
    if (verdict->action == RESPONSE_KEEP || verdict->action == RESPONSE_RETRY)
        return;
    if (has_file_content(head))
        have->known = add_evidence(have, request, head);
    else if (head->status == 412)
        have->known = FILE_EVIDENCE_NONE;
    if (verdict->action == RESPONSE_REPLACE || verdict->action == RESPONSE_RESTART)
        partial_discard(have);
    if (verdict->action == RESPONSE_REPLACE) {
        have->version = head->version;
        if (!request->has_job_range)
            choose_validator(have, head, request->now);
    } else if (verdict->action == RESPONSE_APPEND && !is_same_version(have, request, head)) {
        have->validator = VALIDATOR_NONE;
    }
    have->version.digest = have->known.version.digest;
    have->is_unconfirmed &= have->known.total <= have->size;
}

bool response_is_framed(const struct response_head *head)
{
    return head->is_chunked || head->length >= 0;
}

/* Judges a body that has ended without an error and claims to reach the end of the file. */
static enum body_outcome end_whole_body(struct partial_file *have, const struct response_head *head)
{
    const struct file_evidence *known = &have->known;
    /* A proxy may send a last chunk although its own source has broken off. */
    if (response_is_framed(head))
        return have->size >= MAX(known->total, known->has_validator ? known->min_size : 0)
                   ? BODY_COMPLETES
                   : BODY_INVALID;
    if (have->size < MAX(known->total, known->min_size))
        return BODY_BROKEN;
    struct source_history *source = &have->source;
    const bool is_doubted =
        source->has_cut_body ||
        (have->validator != VALIDATOR_NONE && source->candidates < CANDIDATES_OF_GENERATED_FILE);
    if (known->total >= 0 || !is_doubted)
        return BODY_COMPLETES;
    have->is_unconfirmed = ++source->candidates <= CANDIDATES_MAX;
    return have->is_unconfirmed ? BODY_CONTINUES : BODY_INVALID;
}

enum body_outcome partial_end_body(struct partial_file *have, const struct response_head *head,
                                   const struct response_verdict *verdict,
                                   const struct body_facts *body)
{
    struct file_evidence *known = &have->known;
    const int64_t position = body->position;
    const bool is_framed_end = body->ended_cleanly && response_is_framed(head);
    if (body->differs && have->is_unconfirmed)
        *known = FILE_EVIDENCE_NONE; /* The file is generated anew, whatever its validator says. */
    if (body->differs)
        return BODY_INVALID;
    if (have->is_unconfirmed) {
        const bool is_longer = MAX(position, verdict->end) > have->size;
        if (!is_longer && position == have->size && body->ended_cleanly)
            return BODY_COMPLETES;
        have->source.has_cut_body |= is_longer;
        if (!is_longer && !is_framed_end)
            return BODY_BROKEN;
    }
    have->is_unconfirmed = false;
    if (verdict->end >= 0 &&
        (position > verdict->end || (position < verdict->end && is_framed_end)))
        return BODY_INVALID;
    if (position < have->size && !verdict->is_range)
        return is_framed_end ? BODY_INVALID : BODY_BROKEN;
    have->size = MAX(have->size, position);
    if (body->matches_digest)
        return BODY_COMPLETES;
    if (known->total >= 0 && have->size > known->total) {
        if (known->has_validator)
            return BODY_INVALID;
        known->total = -1; /* A longer body proves that the file has changed. */
    }
    known->min_size = MAX(known->min_size, MAX(have->size, verdict->end));
    if (verdict->end >= 0 && have->size == known->total)
        return known->has_validator && have->size < known->min_size ? BODY_INVALID : BODY_COMPLETES;
    if (verdict->is_range)
        return position == verdict->end && partial_resume_offset(have) >= 0 ? BODY_CONTINUES
                                                                            : BODY_BROKEN;
    return body->ended_cleanly ? end_whole_body(have, head) : BODY_BROKEN;
}
