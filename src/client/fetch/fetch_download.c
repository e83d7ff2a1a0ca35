// SPDX-License-Identifier: Apache-2.0
/* Downloads a file over HTTP, with redirects, retries and resumption. fetch_response.h decides what
 * each response means, and this file carries the decisions out. */
#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <time.h>

#include "base/retry.h"
#include "base/write.h"
#include "client/fetch/fetch_request.h"
#include "client/fetch/pack.h"

#define PROGRESS_STEP (INT64_C(1) << 20)
#define STREAM_PROGRESS_INTERVAL NSEC_SEC /* A slow stream does not wait for a whole step. */
#define STALL_SECONDS 60L
/* A stream's sender is silent while it reads again what it has sent. It is at least this fast. */
#define SKIPPED_PER_SECOND (INT64_C(1) << 20)
#define FIRST_TRIES 3
#define REDIRECTS_MAX 10
#define RESTARTS_MAX 10
#define RETRY_AFTER_MAX NSEC_HOUR
#define HEADERS_MAX_MIB 1 /* libcurl keeps all headers and trailers in memory. */
#define HEADER_OVERHEAD 100
#define ERROR_BODY_MAX (64 << 10)

/* An attempt returns 0 if the file is whole, a negative errno, or one of these. */
enum { AGAIN_AT_ONCE = 1, FOLLOW_REDIRECT };

/* The state of a whole download. */
struct transfer {
    const struct fetch_spec *spec;
    const char *url;
    const char *agent_login;
    int fd;
    bool streams; /* The descriptor is a pipe, so each byte is written once. */
    bool offers_http2;
    bool is_job_range; /* The body is the part that the job's own Range header asks for. */
    fetch_progress_cb progress;
    fetch_stall_cb stalled; /* Only a stream has it. */
    void *user;
    struct s3_session *s3; /* It is NULL for other sources. */
    int64_t listed_size;   /* An S3 listing has stated this size, unless it is 0. */
    struct err *err;
    CURL *curl;
    nsec_t deadline;     /* This is monotonic time, or 0 for no limit. */
    nsec_t last_byte_at; /* This is monotonic time, or 0 before the first byte. */
    bool is_last_try;    /* It waits for a slow server's response until the deadline. */
    nsec_t retry_after;  /* The last response has requested this pause. */
    struct partial_file file;
    char *resource;     /* The result of fetch_url_resource() for the source of `file`. */
    bool has_gzip_name; /* The name of `resource` is that of a gzip file. */
    int64_t reported, restarts, mismatches;
    nsec_t began_at, reported_at; /* These are the monotonic times of a stream. */
    bool is_stalled;              /* No byte has arrived since `stalled` was called. */
};

/* The state of one request and its response. */
struct exchange {
    struct transfer *t;
    struct request_facts facts;
    const char *resource;
    struct response_head *head;
    size_t header_bytes;
    bool is_judged, takes_body, has_stalled, differs;
    struct response_verdict verdict;
    int64_t position;      /* The offset in the file of the body's next byte. */
    struct buf error_body; /* The beginning of a body that is not a part of the file. */
    int failure;           /* A callback has ended the response with this error. */
};

int fetch_need_space(int fd, uint64_t bytes, struct err *err)
{
    struct statvfs v;
    char need[24], have[24];
    /* Some kinds have no size of their own. */
    if (fstatvfs(fd, &v) < 0 || v.f_blocks == 0 || bytes <= (uint64_t)v.f_bavail * v.f_frsize)
        return 0;
    return err_set(err, -ENOSPC, "no space: it needs %s, %s are free", size_text(bytes, need),
                   size_text((uint64_t)v.f_bavail * v.f_frsize, have));
}

/* ---- the progress of a stream ---- */

static void report_stream_data(struct transfer *t, int64_t position)
{
    if (!t->is_stalled && position - t->reported < PROGRESS_STEP &&
        t->last_byte_at - t->reported_at < STREAM_PROGRESS_INTERVAL)
        return;
    t->is_stalled = false;
    t->reported = position;
    t->reported_at = t->last_byte_at;
    t->progress(t->user, position, 0);
}

/* Returns whether a stream that gets no byte until that monotonic time counts as stalled. */
static bool is_stalled_at(const struct transfer *t, nsec_t time)
{
    return t->stalled && t->spec->stall_time &&
           time - (t->last_byte_at ?: t->began_at) >= t->spec->stall_time;
}

static void report_stall(struct transfer *t, const char *why)
{
    t->is_stalled = true;
    t->stalled(t->user, why);
}

/* A sender that has the request may be reading again what it has sent, which is no fault. */
static void check_stream_silence(struct transfer *t, bool has_body)
{
    long request_size = 0;
    if (t->is_stalled || !is_stalled_at(t, now_mono()))
        return;
    curl_easy_getinfo(t->curl, CURLINFO_REQUEST_SIZE, &request_size);
    if (has_body || !request_size)
        report_stall(t, has_body ? "no data arrive" : "it does not accept the connection");
}

/* ---- receiving a response ---- */

static int check_size(const struct transfer *t, int64_t size)
{
    char most[24];
    return t->spec->max_download > 0 && size > t->spec->max_download
               ? err_set(t->err, -EFBIG, "it is larger than %s",
                         size_text((uint64_t)t->spec->max_download, most))
               : 0;
}

static int begin_body(struct exchange *x)
{
    struct transfer *t = x->t;
    if (x->verdict.action == RESPONSE_REPLACE) {
        t->reported = 0;
        t->is_job_range = x->facts.has_job_range && x->head->status == 206;
        t->has_gzip_name = fetch_has_gzip_name(x->resource);
        free(t->resource);
        if (!(t->resource = strdup(x->resource)))
            return -ENOMEM;
    }
    x->position = x->verdict.offset;
    if (ftruncate(t->fd, t->file.size) < 0 || lseek(t->fd, t->file.size, SEEK_SET) < 0)
        return err_errno(t->err, -errno, "cannot store it");
    const int64_t total = t->file.known.total;
    const int r = check_size(t, total);
    return r == 0 && total > t->file.size
               ? fetch_need_space(t->fd, (uint64_t)(total - t->file.size), t->err)
               : r;
}

/* Each response of a stream continues the previous one, because its URL has the offset. */
static void judge_head(struct exchange *x)
{
    struct transfer *t = x->t;
    x->facts.now = now_wall();
    x->verdict = response_judge(&t->file, &x->facts, x->head);
    x->is_judged = true;
    x->takes_body = x->verdict.action == RESPONSE_REPLACE || x->verdict.action == RESPONSE_APPEND;
    if (t->streams) {
        x->position = x->takes_body ? t->file.size : 0;
        return;
    }
    t->restarts += x->verdict.action == RESPONSE_REPLACE && t->file.size > 0;
    partial_apply_head(&t->file, &x->facts, x->head, &x->verdict);
    if (x->takes_body)
        x->failure = begin_body(x);
}

static size_t on_header(char *p, size_t size, size_t n, void *user)
{
    struct exchange *x = user;
    x->header_bytes += size * n + HEADER_OVERHEAD;
    if (x->header_bytes > HEADERS_MAX_MIB << 20)
        x->failure =
            err_set(x->t->err, -EREMOTEIO,
                    "the response headers are too large (the limit is %d MiB)", HEADERS_MAX_MIB);
    response_add_line(x->head, str_n(p, size * n));
    if (x->failure == 0 && x->head->is_complete && !x->is_judged)
        judge_head(x);
    return x->failure < 0 ? 0 : size * n;
}

static bool equals_stored(int fd, int64_t offset, struct str data)
{
    char stored[4096];
    for (size_t at = 0, n; at < data.n; at += n) {
        n = MIN(sizeof(stored), data.n - at);
        if (pread(fd, stored, n, offset + (int64_t)at) != (ssize_t)n ||
            memcmp(stored, data.p + at, n) != 0)
            return false;
    }
    return true;
}

static size_t on_data(char *p, size_t size, size_t n, void *user)
{
    struct exchange *x = user;
    struct transfer *t = x->t;
    const struct str data = str_n(p, size * n);
    if (!x->takes_body) {
        buf_add_str(&x->error_body, data);
        return x->error_body.failed ? 0 : data.n;
    }
    const size_t overlap = MIN(data.n, (size_t)MAX(t->file.size - x->position, (int64_t)0));
    x->differs = !equals_stored(t->fd, x->position, str_n(data.p, overlap));
    if (x->differs)
        return 0;
    x->position += (int64_t)data.n;
    if (!t->streams && x->verdict.end >= 0 && x->position > x->verdict.end)
        return 0;
    x->failure = check_size(t, x->position);
    if (x->failure == 0 &&
        (x->failure = write_all(t->fd, str_n(data.p + overlap, data.n - overlap))) < 0)
        err_errno(t->err, x->failure, "cannot store it");
    t->last_byte_at = now_mono();
    if (t->streams && x->failure == 0)
        report_stream_data(t, x->position);
    return x->failure < 0 ? 0 : data.n;
}

static int on_progress(void *user, curl_off_t total unused_arg, curl_off_t now,
                       curl_off_t ul unused_arg, curl_off_t ut unused_arg)
{
    struct exchange *x = user;
    struct transfer *t = x->t;
    /* libcurl's own limit includes the time that the sender may need before its first byte. */
    if ((t->streams || t->is_last_try) && x->takes_body && now > 0 &&
        now_mono() - t->last_byte_at > STALL_SECONDS * NSEC_SEC) {
        x->has_stalled = true;
        return 1;
    }
    if (t->streams) {
        check_stream_silence(t, x->takes_body && now > 0);
    } else if (t->progress && x->position - t->reported >= PROGRESS_STEP) {
        t->reported = x->position;
        t->progress(t->user, x->position, MAX(t->file.known.total, (int64_t)0));
    }
    return 0;
}

static CURLcode perform_request(struct exchange *x)
{
    const struct transfer *t = x->t;
    CURL *c = t->curl;
    /* libcurl 7.88 takes the reset of an HTTP/2 stream without an error code for its end. */
    if (!t->offers_http2)
        curl_easy_setopt(c, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, t->is_last_try ? 0L : 1L);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME,
                     STALL_SECONDS + (t->streams ? (long)(t->file.size / SKIPPED_PER_SECOND) : 0));
    curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(c, CURLOPT_HEADERDATA, x);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, x);
    curl_easy_setopt(c, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(c, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(c, CURLOPT_XFERINFODATA, x);
    if (t->deadline)
        curl_easy_setopt(c, CURLOPT_TIMEOUT_MS,
                         (long)(MAX(t->deadline - now_mono(), NSEC_MSEC) / NSEC_MSEC + 1));
    const CURLcode code = curl_easy_perform(c);
    curl_easy_setopt(c, CURLOPT_NOPROGRESS, 1L); /* The handle outlives the exchange. */
    return x->has_stalled ? CURLE_OPERATION_TIMEDOUT : code;
}

/* ---- the result of a response ---- */

static int explain_transport(const struct transfer *t, CURLcode code)
{
    long proxy_status = 0;
    curl_easy_getinfo(t->curl, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
    if (proxy_status >= 300)
        return err_set(t->err, -EHOSTUNREACH, "bad response code: %ld from the proxy",
                       proxy_status);
    switch (code) {
    case CURLE_OK:
        return err_set(t->err, -EHOSTUNREACH, "the response is incomplete");
    case CURLE_SSL_CONNECT_ERROR: /* The connection may have broken during the handshake. */
        return err_set(t->err, t->streams ? -EREMOTEIO : -EHOSTUNREACH, "%s",
                       curl_easy_strerror(code));
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_CONNECT:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_PARTIAL_FILE:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
        return err_set(t->err, -EHOSTUNREACH, "%s", curl_easy_strerror(code));
    default:
        return err_set(t->err, -EREMOTEIO, "%s", curl_easy_strerror(code));
    }
}

static int explain_verdict(const struct exchange *x, struct arena *a, bool is_signed)
{
    const struct transfer *t = x->t;
    const int status = x->head->status;
    const int r = x->verdict.action == RESPONSE_RETRY ? -EHOSTUNREACH : -EREMOTEIO;
    if (x->verdict.reason)
        return err_set(t->err, r, "%s", x->verdict.reason);
    /* The other node chooses the address, so no other response is shown. */
    if (t->streams && has_prefix(x->error_body.p, PACK_FAILURE))
        return err_set(t->err, -EREMOTEIO, "%.*s", ERR_TEXT_MAX / 2, x->error_body.p);
    const char *text =
        t->s3 ? s3_error_text(a, buf_str(&x->error_body), &t->s3->credentials) : NULL;
    return err_set(t->err, r, "bad response code: %d%s%s%s%s", status, text ? " (" : "",
                   nonull(text), text ? ")" : "",
                   t->s3 && status == 403 && !is_signed ? " for a request without credentials"
                                                        : "");
}

static int restart_download(struct transfer *t, const char *reason)
{
    partial_discard(&t->file);
    t->restarts++;
    return err_set(t->err, AGAIN_AT_ONCE, "%s", reason);
}

/* The job's own checksum overrules the server's. The digest of an encoded body may be that of its
 * decoded content, and is then left to fetch_decode_body(). */
static int verify_server_digest(struct transfer *t)
{
    struct server_digest *digest = &t->file.version.digest;
    int r = 0;
    t->file.is_unconfirmed = false;
    if (digest->type && !fetch_has_checksum(t->spec) && !t->is_job_range)
        r = fetch_check_server_digest(t->fd, digest, t->err);
    if (r == 0)
        *digest = (struct server_digest){0};
    if (r != -EBADMSG)
        return r;
    if (t->file.version.coding != CODING_IDENTITY && !t->s3)
        return 0;
    partial_discard(&t->file);
    return ++t->mismatches < t->spec->tries ? -EHOSTUNREACH : r;
}

static bool matches_digest(const struct transfer *t)
{
    const struct server_digest *digest = &t->file.version.digest;
    if (!isempty(t->spec->digest_type))
        return fetch_digest_check(t->fd, t->spec->digest_type, t->spec->digest, NULL) == 0;
    return digest->type && fetch_digest_check(t->fd, digest->type, digest->hex, NULL) == 0;
}

static int finish_body(struct exchange *x, CURLcode code)
{
    struct transfer *t = x->t;
    if (t->streams) {
        t->file.size = x->position;
        return code == CURLE_OK ? 0 : explain_transport(t, code);
    }
    const struct body_facts body = {
        .position = x->position,
        .ended_cleanly = code == CURLE_OK,
        .differs = x->differs,
        .matches_digest = code == CURLE_OK && !response_is_framed(x->head) && matches_digest(t)};
    switch (partial_end_body(&t->file, x->head, &x->verdict, &body)) {
    case BODY_COMPLETES:
        return verify_server_digest(t);
    case BODY_CONTINUES:
        return err_set(t->err, AGAIN_AT_ONCE, "the server does not send the whole file");
    case BODY_INVALID:
        return restart_download(t, "the body contradicts its headers or an earlier response");
    default:
        return explain_transport(t, code);
    }
}

/* A server that has only HTTP/2 refuses the handshake, sends its frames anyway, or responds with
 * 505 (HTTP Version Not Supported). */
static bool may_need_http2(const struct exchange *x, CURLcode code)
{
    return !x->t->offers_http2 && !x->t->streams && has_prefix(x->resource, "https:") &&
           (x->is_judged ? x->head->status == 505
                         : code == CURLE_SSL_CONNECT_ERROR || code == CURLE_UNSUPPORTED_PROTOCOL);
}

static int finish_exchange(struct exchange *x, struct arena *a, CURLcode code, bool is_signed)
{
    struct transfer *t = x->t;
    const int status = x->is_judged ? x->head->status : 0;
    if (t->s3)
        t->s3->status = status;
    if (x->failure < 0)
        return x->failure;
    if (code == CURLE_PEER_FAILED_VERIFICATION && !isempty(t->spec->other_name_url) &&
        t->url != t->spec->other_name_url) {
        t->url = t->spec->other_name_url;
        return err_set(t->err, -EHOSTUNREACH, "%s", curl_easy_strerror(code));
    }
    if (may_need_http2(x, code)) {
        t->offers_http2 = true;
        return err_set(t->err, AGAIN_AT_ONCE, "the server does not respond in HTTP/1.1");
    }
    if (!x->is_judged)
        return explain_transport(t, code);
    if (x->takes_body)
        return finish_body(x, code);
    if (x->verdict.action == RESPONSE_REDIRECT && !t->streams) /* No agent redirects. */
        return FOLLOW_REDIRECT;
    if (x->verdict.action == RESPONSE_KEEP)
        return verify_server_digest(t);
    if (x->verdict.action == RESPONSE_RESTART)
        return restart_download(t, x->verdict.reason);
    t->retry_after = x->verdict.retry_after;
    const int r = explain_verdict(x, a, is_signed);
    /* The job has not asked for the agent's login, so a wrong one must not block a public file. */
    return (status == 401 || status == 403) && take_ptr(t->agent_login) ? AGAIN_AT_ONCE : r;
}

/* ---- attempts ---- */

/* S3 stores may ignore If-Range, but their API defines these preconditions. */
static const char *resume_condition(const struct transfer *t)
{
    return !t->s3                                ? "If-Range"
           : t->file.validator == VALIDATOR_ETAG ? "If-Match"
                                                 : "If-Unmodified-Since";
}

static int run_exchange(struct transfer *t, struct arena *a, struct fetch_request request,
                        struct response_head *head)
{
    struct exchange x = {.t = t, .head = head, .error_body.max = ERROR_BODY_MAX};
    if (!(x.resource = fetch_url_resource(a, request.url)))
        return -ENOMEM;
    x.facts.same_resource = streq(x.resource, t->resource);
    request.range_from = x.facts.same_resource ? partial_resume_offset(&t->file) : -1;
    request.condition = resume_condition(t);
    request.validator = partial_validator(&t->file);
    x.facts.resumes = request.range_from >= 0;
    x.facts.has_precondition = t->s3 && request.url == request.source;
    x.facts.has_job_range = fetch_header(t->spec, "Range");
    head->is_complete = false;
    head->status = 0;
    int r = fetch_request_prepare(&request, a, t->curl, t->err);
    if (r == 0)
        r = finish_exchange(&x, a, perform_request(&x), request.signer);
    fetch_request_clear(&request);
    buf_free(&x.error_body);
    return r;
}

/* Each attempt begins at the source, because the target of a redirect may have expired. */
static int attempt_download(struct transfer *t)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_free struct response_head *head = calloc(1, sizeof(*head));
    struct fetch_url source, target;
    struct fetch_request request = {.spec = t->spec,
                                    .source = &source,
                                    .url = &source,
                                    .agent_login = t->agent_login,
                                    .signer = t->s3 && !isempty(t->s3->credentials.key_id) ? t->s3
                                                                                           : NULL};
    const char *url = t->url;
    if (a && t->streams && t->file.size > 0)
        url = arena_printf(a, "%s%coffset=%lld", url, strchr(url, '?') ? '&' : '?',
                           (long long)t->file.size);
    t->err->text[0] = '\0';
    t->retry_after = 0;
    int r = a && head && url ? fetch_url_parse(a, url, &source, t->err) : -ENOMEM;
    for (int redirects = 0; r == 0; redirects++) {
        r = run_exchange(t, a, request, head);
        if (r != FOLLOW_REDIRECT)
            return r < 0 && redirects && t->s3 ? err_wrap(t->err, r, "after a redirect") : r;
        if (redirects == REDIRECTS_MAX)
            return err_set(t->err, -EREMOTEIO, "stopped after %d redirects", REDIRECTS_MAX);
        r = fetch_url_resolve(a, request.url, head->location, &target, t->err);
        request.url = &target;
        request.signer = NULL;
    }
    return r;
}

static bool may_wait(const struct transfer *t, nsec_t wait)
{
    const nsec_t until = now_mono() + wait, silence = t->spec->max_silence;
    return t->retry_after <= RETRY_AFTER_MAX && (!t->deadline || until < t->deadline) &&
           (!silence || !t->last_byte_at || until - t->last_byte_at < silence);
}

static int give_up(const struct transfer *t, int error)
{
    const struct err cause = *t->err;
    return t->retry_after ? err_set(t->err, error, "%s (the server asks to retry after %lld s)",
                                    cause.text, (long long)(t->retry_after / NSEC_SEC))
                          : error;
}

static int retry_download(struct transfer *t)
{
    const struct fetch_spec *s = t->spec;
    const struct retry_policy policy = {s->backoff, 5 * NSEC_MIN};
    unsigned failures = 0;
    for (int64_t tries = 0;;) {
        const int64_t before = t->file.size;
        t->is_last_try = !t->streams && t->deadline && tries + 1 >= s->tries;
        const int r = attempt_download(t);
        if (r != AGAIN_AT_ONCE && r != -EHOSTUNREACH)
            return r;
        if (t->restarts > RESTARTS_MAX)
            return err_wrap(t->err, -EHOSTUNREACH, "gave up after %d restarts", RESTARTS_MAX);
        if (t->file.size > before)
            tries = failures = 0;
        if (r == AGAIN_AT_ONCE && may_wait(t, 0))
            continue;
        /* The jitter spreads the nodes that have all been told the same time. */
        const nsec_t backoff = retry_delay(&policy, &failures);
        const nsec_t wait = MAX(backoff, t->retry_after + jitter(t->retry_after / 10));
        /* The caller of a stream knows better what to do while nothing has arrived. */
        const int64_t most = t->streams && !t->file.size ? MIN(s->tries, FIRST_TRIES) : s->tries;
        if (++tries >= most || !may_wait(t, wait))
            return give_up(t, -EHOSTUNREACH);
        if (is_stalled_at(t, now_mono() + wait))
            report_stall(t, t->err->text);
        const struct timespec pause = {wait / NSEC_SEC, wait % NSEC_SEC};
        nanosleep(&pause, NULL);
    }
}

static int run_transfer(struct transfer *t)
{
    t->file = PARTIAL_FILE_EMPTY;
    t->file.known.total = t->listed_size ?: -1;
    t->deadline = t->s3                  ? t->s3->deadline
                  : t->spec->timeout > 0 ? now_mono() + t->spec->timeout
                                         : 0;
    t->curl = t->s3 ? t->s3->curl : curl_easy_init();
    int r = t->curl ? retry_download(t) : -ENOMEM;
    if (r < 0 && t->file.is_unconfirmed)
        err_wrap(t->err, r,
                 "the response has no length, and the server does not confirm where the file ends");
    if (!t->s3)
        curl_easy_cleanup(t->curl);
    free(t->resource);
    if (r == 0)
        t->err->text[0] = '\0';
    return r;
}

int fetch_download(const struct fetch_spec *s, int fd, fetch_progress_cb progress, void *user,
                   struct fetch_encoding *ret, struct err *err)
{
    struct transfer t = {.spec = s,
                         .url = s->url,
                         .agent_login = isempty(s->login) ? NULL : s->login,
                         .fd = fd,
                         .progress = progress,
                         .user = user,
                         .err = err};
    const int r = run_transfer(&t);
    if (r == 0)
        *ret =
            (struct fetch_encoding){t.file.version.coding, t.file.version.digest, t.has_gzip_name};
    return r;
}

int fetch_download_s3(struct s3_session *session, const char *url, int fd, int64_t max_bytes,
                      int64_t listed_size, fetch_progress_cb progress, void *user, struct err *err)
{
    const nsec_t deadline = session->deadline;
    struct fetch_spec spec = *session->spec;
    spec.headers = (struct smap){0}; /* They would be signed, perhaps with the agent's key. */
    spec.max_download = max_bytes;
    struct transfer t = {.spec = &spec,
                         .url = url,
                         .fd = fd,
                         .progress = progress,
                         .user = user,
                         .err = err,
                         .s3 = session,
                         .listed_size = listed_size};
    const int r = deadline && now_mono() >= deadline ? -EHOSTUNREACH : run_transfer(&t);
    if (r == -EHOSTUNREACH && deadline && now_mono() + NSEC_MSEC >= deadline)
        return err_set(err, r, "the download takes longer than client.artifact.s3_timeout");
    return r;
}

int fetch_stream(const struct fetch_spec *s, int fd, fetch_progress_cb progress,
                 fetch_stall_cb stalled, void *user, struct err *err)
{
    const nsec_t now = now_mono();
    return run_transfer(&(struct transfer){.spec = s,
                                           .url = s->url,
                                           .fd = fd,
                                           .streams = true,
                                           .began_at = now,
                                           .reported_at = now,
                                           .progress = progress,
                                           .stalled = stalled,
                                           .user = user,
                                           .err = err});
}
