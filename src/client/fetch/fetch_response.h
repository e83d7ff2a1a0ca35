// SPDX-License-Identifier: Apache-2.0
/* Decides what an HTTP response contributes to a download, by the rules of RFC 9110. Bytes of two
 * responses are combined only if a strong validator shows that they belong to the same version of
 * the same resource. All functions are pure.
 *
 * What the responses say about the file is evidence, and it accumulates over all attempts. A body
 * is rejected only by evidence against it, and evidence is dropped only on proof of another
 * version.
 *
 * A body that ends with its connection or its HTTP/2 stream may have been cut. If it has a strong
 * validator, it is only a candidate until a second response ends at the same byte. Any other
 * response with the file extends or replaces the candidate.
 *
 * For each response, pass its header lines to response_add_line(), and then call response_judge()
 * and partial_apply_head(). If the body is wanted, call partial_end_body() after it. */
#pragma once
#include "base/clock.h"

enum { RESPONSE_FIELD_MAX = 256, RESPONSE_LOCATION_MAX = 32 << 10, RESPONSE_DIGEST_MAX = 129 };

enum content_coding {
    CODING_IDENTITY,
    CODING_GZIP, /* This also stands for "deflate". */
    CODING_UNSUPPORTED,
};

/* The digest of the whole file, from a header such as X-Checksum-Sha256. */
struct server_digest {
    const char *type; /* This is a static string, or NULL if there is no digest. */
    char hex[RESPONSE_DIGEST_MAX];
};

/* The fields that identify a version of a file. Texts are empty if the field is absent. */
struct file_version {
    char etag[RESPONSE_FIELD_MAX], last_modified[RESPONSE_FIELD_MAX];
    enum content_coding coding;
    struct server_digest digest;
};

/* The header section of a response. Numbers are -1 if they are unknown. Zero the struct before the
 * first request. When it is reused for the target of a redirect, it keeps the redirect's digest. */
struct response_head {
    int status;
    bool is_complete; /* The empty line after the headers of a final response has arrived. */
    bool is_chunked, is_multipart;
    bool has_redirect_digest;
    const char *defect; /* This static text says why the response is invalid, or is NULL. */
    int64_t length;
    bool has_range; /* There is a Content-Range. If it is invalid, `first` is -1. */
    int64_t first, last, total;
    struct file_version version;
    char date[RESPONSE_FIELD_MAX], retry_after[RESPONSE_FIELD_MAX];
    char location[RESPONSE_LOCATION_MAX];
};

/* What all responses together have said about the current version of the file. */
struct file_evidence {
    int64_t total;    /* The size of the whole file, or -1. */
    int64_t min_size; /* A response has delivered this many bytes. */
    /* The sizes came with an ETag or a strong date, so only a new one can change them. Otherwise a
     * response that states another size does. */
    bool has_validator;
    struct file_version version;
};
#define FILE_EVIDENCE_NONE ((struct file_evidence){.total = -1})

/* What the server has done so far, with any version of the file. */
struct source_history {
    int candidates;      /* The number of bodies that have needed a confirmation. */
    bool has_cut_body;   /* One of them has proved to be short. */
    bool refuses_ranges; /* A request for a range was answered as invalid. */
};

/* The part of a file that has been received so far. */
struct partial_file {
    int64_t size;
    struct file_version version; /* The validators are those that came with these bytes. */
    enum { VALIDATOR_NONE, VALIDATOR_ETAG, VALIDATOR_DATE } validator; /* Only strong ones count. */
    bool is_unconfirmed; /* The bytes are a candidate for the whole file. */
    struct source_history source;
    struct file_evidence known;
};
#define PARTIAL_FILE_EMPTY ((struct partial_file){.known.total = -1})

/* The facts about a request that its response depends on. */
struct request_facts {
    bool same_resource;    /* The partial file came from the resource that was requested. */
    bool resumes;          /* The request has the range from partial_resume_offset(). */
    bool has_precondition; /* It has If-Match or If-Unmodified-Since instead of If-Range. */
    bool has_job_range;    /* The job has its own Range header, and wants only that part. */
    nsec_t now;            /* The wall clock replaces a missing Date header. */
};

enum response_action {
    RESPONSE_REPLACE, /* The body is the beginning of the file. */
    RESPONSE_APPEND,  /* The body belongs at `offset`, and must equal the bytes that it overlaps. */
    RESPONSE_KEEP,    /* The URL was good for only one request, so the candidate has to do. */
    RESPONSE_REDIRECT, /* Request head.location. */
    RESPONSE_RESTART,  /* Discard the partial file, and request the whole file. */
    RESPONSE_RETRY,    /* The server has a temporary problem. */
    RESPONSE_REFUSE,   /* The download has failed. */
};

struct response_verdict {
    enum response_action action;
    int64_t offset, end; /* The body's place in the file. `end` is exclusive, or -1 if unknown. */
    bool is_range;       /* The body need not reach the end of the file. */
    nsec_t retry_after;  /* The server requests this pause before the next request. */
    const char *reason;  /* A static text, or NULL if the status code says it all. */
};

enum body_outcome {
    BODY_COMPLETES, /* The file is whole. */
    BODY_CONTINUES, /* The response was whole, but another request is necessary. */
    BODY_BROKEN,    /* The response broke off. */
    BODY_INVALID,   /* The body contradicts the evidence. Call partial_discard(). */
};

struct body_facts {
    int64_t position;    /* The offset after the last byte that arrived. */
    bool ended_cleanly;  /* The transport has reported no error. */
    bool differs;        /* The body was abandoned because it differs from the bytes it overlaps. */
    bool matches_digest; /* The file has the job's or the server's digest. */
};

/* Takes one line as libcurl delivers it. It skips interim (1xx) responses and trailers. */
void response_add_line(struct response_head *head, struct str line);
struct response_verdict response_judge(const struct partial_file *have,
                                       const struct request_facts *request,
                                       const struct response_head *head);

/* Returns the first byte to request, or -1 if the whole file must be requested. */
int64_t partial_resume_offset(const struct partial_file *have);
/* Returns the value for If-Range. It is meaningful only if there is an offset to resume at. */
const char *partial_validator(const struct partial_file *have);
/* Records the response's evidence, and discards the bytes if the verdict says so. */
void partial_apply_head(struct partial_file *have, const struct request_facts *request,
                        const struct response_head *head, const struct response_verdict *verdict);
enum body_outcome partial_end_body(struct partial_file *have, const struct response_head *head,
                                   const struct response_verdict *verdict,
                                   const struct body_facts *body);
/* Forgets the bytes, and keeps the evidence. */
void partial_discard(struct partial_file *have);
/* Returns whether a body that is cut short can be told from a whole one. */
bool response_is_framed(const struct response_head *head);
