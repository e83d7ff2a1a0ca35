// SPDX-License-Identifier: Apache-2.0
/* Over HTTP. A connection that breaks is taken up again where it was, if the server says that the
 * content is still the same. */
#include <curl/curl.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>
#include <sys/statvfs.h>
#include <time.h>

#include "base/retry.h"
#include "base/write.h"
#include "client/fetch/pack.h"
#include "client/fetch/s3.h"
#include "net/curl_protocols.h"
#include "net/system_ca.h"

#define PROGRESS_STEP (INT64_C(1) << 20)
#define STALL_SECONDS 60L
/* A stream's sender is silent while it reads again what it has sent. It is at least this fast. */
#define SKIPPED_PER_SECOND (INT64_C(1) << 20)
#define FIRST_TRIES 3
#define HEADERS_MAX_MIB 1 /* libcurl keeps all headers and trailers in memory. */
#define HEADER_OVERHEAD 100
#define S3_ERROR_MAX (64 << 10)

struct transfer {
    const struct fetch_spec *spec;
    const char *url;
    int fd;
    bool streams; /* into a pipe: nothing comes twice */
    fetch_progress_cb progress;
    void *user;
    CURL *curl;
    size_t header_bytes;
    int64_t done, told;
    nsec_t last_byte_at; /* This is monotonic time, or 0 before the first byte. */
    int64_t from;        /* where this answer began */
    char version[256];   /* ETag or date of what `done` bytes are there of; "": cannot be resumed */
    char fresh[256];     /* the same of the answer that is coming in */
    bool begun;          /* its body */
    bool has_stalled;    /* on_progress() has ended the response. */
    char reason[ERR_TEXT_MAX / 2]; /* The beginning of a stream's error response. */
    int failure;                   /* ours, beside curl's */
    struct err *err;
    struct s3_session *s3; /* It is NULL for other sources. */
    struct buf *s3_error;  /* The body of the store's error response. */
    bool is_signed;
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

/* ---- what comes in ---- */

static size_t on_header(char *p, size_t size, size_t n, void *user)
{
    struct transfer *t = user;
    struct str line = str_n(p, size * n);
    /* A weak ETag promises the same meaning, not the same bytes. */
    static const struct {
        const char *name;
        size_t len;
    } validators[] = {{"etag: \"", 6}, {"last-modified: ", 15}};
    t->header_bytes += line.n + HEADER_OVERHEAD;
    if (t->header_bytes > HEADERS_MAX_MIB << 20) {
        t->failure =
            err_set(t->err, -EREMOTEIO, "the response headers are too large (the limit is %d MiB)",
                    HEADERS_MAX_MIB);
        return 0;
    }
    if (line.n > 5 && strncasecmp(p, "HTTP/", 5) == 0)
        t->fresh[0] = 0; /* of the next answer, after a redirection */
    for (size_t i = 0; i < ARRAY_LEN(validators); i++) {
        const char *name = validators[i].name;
        if (line.n <= strlen(name) || strncasecmp(p, name, strlen(name)) != 0)
            continue;
        if (i == 1 && t->fresh[0] == '"')
            continue;
        struct str value = str_n(p + validators[i].len, line.n - validators[i].len);
        snprintf(t->fresh, sizeof(t->fresh), "%.*s", (int)value.n, value.p);
        t->fresh[strcspn(t->fresh, "\r\n")] = 0;
    }
    return line.n;
}

static int fail(struct transfer *t, int code)
{
    t->failure = code;
    return code;
}

/* The first bytes of a body: from the start, or the rest of what is there? */
static int begin_body(struct transfer *t)
{
    long status = 0;
    curl_off_t length = -1;
    curl_easy_getinfo(t->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(t->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    t->begun = true;
    if (t->streams) {
        t->from = t->done;
        return 0;
    }
    if (status != 206)
        t->done = t->told = 0;
    t->from = t->done;
    snprintf(t->version, sizeof(t->version), "%s", t->fresh);
    if (ftruncate(t->fd, t->done) < 0 || lseek(t->fd, t->done, SEEK_SET) < 0)
        return fail(t, -errno);
    if (length > 0 && t->spec->max_download > 0 && t->done + length > t->spec->max_download)
        return fail(t, -EFBIG);
    return length > 0 ? fail(t, fetch_need_space(t->fd, (uint64_t)length, t->err)) : 0;
}

/* Returns true for an error response whose body is read for the reason. */
static bool is_refusal(const struct transfer *t)
{
    long status = 0;
    curl_easy_getinfo(t->curl, CURLINFO_RESPONSE_CODE, &status);
    return t->s3 ? status >= 300 : t->streams && status >= 400;
}

/* Returns less than `n` once the buffer is full, which ends the response. */
static size_t add_to_reason(struct transfer *t, const char *p, size_t n)
{
    if (t->s3) {
        buf_add(t->s3_error, p, n);
        return t->s3_error->failed ? 0 : n;
    }
    const size_t used = strlen(t->reason);
    snprintf(t->reason + used, sizeof(t->reason) - used, "%.*s", (int)n, p);
    return strlen(t->reason) - used;
}

static size_t on_data(char *p, size_t size, size_t n, void *user)
{
    struct transfer *t = user;
    size_t left = size * n;
    if (is_refusal(t))
        return add_to_reason(t, p, left);
    if (!t->begun && begin_body(t) < 0)
        return 0;
    if (t->spec->max_download > 0 && t->done + (int64_t)left > t->spec->max_download) {
        t->failure = -EFBIG;
        return 0;
    }
    const int r = write_all(t->fd, str_n(p, left));
    if (r < 0) {
        t->failure = r;
        return 0;
    }
    t->done += (int64_t)left;
    t->last_byte_at = now_mono();
    return left;
}

static int on_progress(void *user, curl_off_t total, curl_off_t now unused_arg,
                       curl_off_t ul unused_arg, curl_off_t ut unused_arg)
{
    struct transfer *t = user;
    /* libcurl's own limit includes the time that the sender may need before its first byte. */
    if (t->streams && t->begun && now_mono() - t->last_byte_at > STALL_SECONDS * NSEC_SEC) {
        t->has_stalled = true;
        return 1;
    }
    if (t->progress && t->done - t->told >= PROGRESS_STEP) {
        t->told = t->done;
        t->progress(t->user, t->done, total > 0 ? t->from + total : 0);
    }
    return 0;
}

/* ---- the request ---- */

static struct curl_slist *add_header(struct curl_slist *list, const char *key, const char *value)
{
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "%s: %s", key, nonull(value));
    /* A line break would smuggle in a header of its own. */
    return b.failed || strpbrk(b.p, "\r\n") ? list : curl_slist_append(list, b.p);
}

/* PEM of this agent. */
static void identify(CURL *c, const struct fetch_spec *s)
{
    struct curl_blob cert = {(void *)nonull(s->cert), strlen(nonull(s->cert)), CURL_BLOB_COPY},
                     key = {(void *)nonull(s->key), strlen(nonull(s->key)), CURL_BLOB_COPY};
    if (cert.len && key.len) {
        curl_easy_setopt(c, CURLOPT_SSLCERT_BLOB, &cert);
        curl_easy_setopt(c, CURLOPT_SSLKEY_BLOB, &key);
    }
}

static int sign_request(struct transfer *t, struct curl_slist **headers)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct smap added = {0};
    int r = a ? s3_sign(t->s3, a, t->url, &added) : -ENOMEM;
    if (r < 0)
        return err_errno(t->err, r, "cannot sign the request");
    for (size_t i = 0; i < added.n; i++)
        *headers = add_header(*headers, added.items[i].key, added.items[i].value);
    return 0;
}

/* S3 stores may ignore If-Range, and would then send the rest of a newer object. */
static const char *resume_condition(const struct transfer *t)
{
    return !t->s3 ? "If-Range" : t->version[0] == '"' ? "If-Match" : "If-Unmodified-Since";
}

static void configure(CURL *c, struct transfer *t, struct curl_slist *headers)
{
    curl_easy_setopt(c, CURLOPT_URL, t->url);
    identify(c, t->spec);
    curl_protocols_http_only(c);
    /* libcurl would send the header with the session token to any host. */
    curl_easy_setopt(c, CURLOPT_FOLLOWLOCATION, t->is_signed ? 0L : 1L);
    curl_easy_setopt(c, CURLOPT_MAXREDIRS, t->spec->moved.n ? 0L : 10L); /* No agent redirects. */
    curl_easy_setopt(c, CURLOPT_FAILONERROR, t->streams || t->s3 ? 0L : 1L);
    curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT, 30L);
    curl_easy_setopt(c, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME,
                     STALL_SECONDS + (t->streams ? (long)(t->done / SKIPPED_PER_SECOND) : 0));
    curl_easy_setopt(c, CURLOPT_USERAGENT, "nomad-artifact-fetch");
    curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(c, CURLOPT_HEADERDATA, t);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, t);
    curl_easy_setopt(c, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(c, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(c, CURLOPT_XFERINFODATA, t);
    if (t->spec->insecure) {
        curl_easy_setopt(c, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(c, CURLOPT_SSL_VERIFYHOST, 0L);
    }
}

/* Worth another try: nobody answered, or the server says it is its fault. */
static bool is_passing(CURLcode code, long status)
{
    switch (code) {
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
        return true;
    case CURLE_HTTP_RETURNED_ERROR:
        return status >= 500 || status == 408 || status == 429;
    default:
        return false;
    }
}

static int explain_s3(const struct transfer *t, int error, long status)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *text = a ? s3_error_text(a, buf_str(t->s3_error), &t->s3->credentials) : NULL;
    return err_set(t->err, error, "bad response code: %ld%s%s%s%s", status, text ? " (" : "",
                   nonull(text), text ? ")" : "",
                   status == 403 && !t->is_signed ? " for a request without credentials" : "");
}

static int explain(CURLcode code, const struct transfer *t)
{
    long status = 0;
    char most[24];
    curl_easy_getinfo(t->curl, CURLINFO_RESPONSE_CODE, &status);
    if (t->failure == -EFBIG)
        return err_set(t->err, -EFBIG, "it is larger than %s",
                       size_text((uint64_t)t->spec->max_download, most));
    if (t->failure < 0)
        return isempty(t->err->text) ? err_errno(t->err, t->failure, "cannot store it")
                                     : t->failure;
    /* The other node chooses the address, so no other response is shown. */
    if (has_prefix(t->reason, PACK_FAILURE))
        return err_set(t->err, -EREMOTEIO, "%s", t->reason);
    int r = is_passing(code, status) ? -EHOSTUNREACH : -EREMOTEIO;
    if (code == CURLE_HTTP_RETURNED_ERROR)
        return t->s3 ? explain_s3(t, r, status)
                     : err_set(t->err, r, "bad response code: %ld", status);
    return err_set(t->err, r, "%s", curl_easy_strerror(code));
}

/* The download starts again if no byte was missing, or if the S3 object has been replaced. */
static bool cannot_resume(const struct transfer *t)
{
    long status = 0;
    curl_easy_getinfo(t->curl, CURLINFO_RESPONSE_CODE, &status);
    return (status == 416 || (t->s3 && status == 412)) && t->done > 0;
}

static int try_once(struct transfer *t, nsec_t left)
{
    struct curl_slist *headers = NULL, *to = NULL;
    char range[32], url[4096];
    if (t->s3) {
        curl_easy_reset(t->s3->curl);
        buf_reset(t->s3_error);
    }
    t->curl = t->s3 ? t->s3->curl : curl_easy_init();
    if (!t->curl)
        return -ENOMEM;
    t->begun = t->has_stalled = false;
    t->header_bytes = 0;
    t->err->text[0] = t->reason[0] = 0;
    for (size_t i = 0; i < t->spec->headers.n; i++)
        headers =
            add_header(headers, t->spec->headers.items[i].key, t->spec->headers.items[i].value);
    if (t->done > 0 && t->version[0] && !t->streams) {
        snprintf(range, sizeof(range), "%lld-", (long long)t->done);
        curl_easy_setopt(t->curl, CURLOPT_RANGE, range);
        headers = add_header(headers, resume_condition(t), t->version);
    }
    if (t->is_signed)
        t->failure = sign_request(t, &headers);
    configure(t->curl, t, headers);
    if (t->failure == 0 && !isempty(t->spec->ca))
        t->failure = ca_pem_use(t->spec->ca, t->curl);
    if (!isempty(t->spec->connect_to)) {
        to = curl_slist_append(NULL, t->spec->connect_to);
        curl_easy_setopt(t->curl, CURLOPT_CONNECT_TO, to);
    }
    if (t->streams && t->done > 0) {
        snprintf(url, sizeof(url), "%s%coffset=%lld", t->url, strchr(t->url, '?') ? '&' : '?',
                 (long long)t->done);
        curl_easy_setopt(t->curl, CURLOPT_URL, url);
    }
    if (left > 0)
        curl_easy_setopt(t->curl, CURLOPT_TIMEOUT_MS, (long)(left / NSEC_MSEC + 1));
    CURLcode code = t->failure < 0 ? CURLE_FAILED_INIT : curl_easy_perform(t->curl);
    if (t->has_stalled)
        code = CURLE_OPERATION_TIMEDOUT;
    if (is_refusal(t))
        code = CURLE_HTTP_RETURNED_ERROR;
    if (code == CURLE_OK && !t->begun) /* an empty one */
        code = begin_body(t) < 0 ? CURLE_WRITE_ERROR : CURLE_OK;
    int r = code == CURLE_OK ? 0 : explain(code, t);
    if (r == -EREMOTEIO && cannot_resume(t)) {
        t->done = 0;
        r = -EHOSTUNREACH;
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION && !isempty(t->spec->other_name_url) &&
        t->url != t->spec->other_name_url) {
        t->url = t->spec->other_name_url;
        r = -EHOSTUNREACH;
    }
    curl_slist_free_all(headers);
    curl_slist_free_all(to);
    if (!t->s3)
        curl_easy_cleanup(t->curl);
    return r;
}

static int transfer(struct transfer t)
{
    const struct fetch_spec *s = t.spec;
    nsec_t end = s->timeout > 0 ? now_mono() + s->timeout : 0;
    const struct retry_policy policy = {s->backoff, 5 * NSEC_MIN};
    unsigned failures = 0;
    for (int64_t i = 1;; i++) {
        int64_t before = t.done;
        int r = try_once(&t, end ? MAX(end - now_mono(), NSEC_MSEC) : 0);
        if (t.done > before) {
            i = 1;
            failures = 0;
        }
        const nsec_t wait = retry_delay(&policy, &failures);
        /* Who asks for a stream knows better what to do while nothing has come. */
        int64_t most = t.streams && !t.done ? MIN(s->tries, FIRST_TRIES) : s->tries;
        if (r != -EHOSTUNREACH || i >= most || (end && now_mono() + wait >= end))
            return r;
        if (s->max_silence && t.last_byte_at &&
            now_mono() + wait - t.last_byte_at >= s->max_silence)
            return r;
        struct timespec ts = {wait / NSEC_SEC, wait % NSEC_SEC};
        nanosleep(&ts, NULL);
    }
}

int fetch_download(const struct fetch_spec *s, const char *url, int fd, fetch_progress_cb progress,
                   void *user, struct err *err)
{
    struct err own = {0};
    return transfer((struct transfer){.spec = s,
                                      .url = url,
                                      .fd = fd,
                                      .progress = progress,
                                      .user = user,
                                      .err = err ? err : &own});
}

static int transfer_s3(struct transfer t, int64_t max_bytes)
{
    cleanup_buf struct buf error = {.max = S3_ERROR_MAX};
    const nsec_t deadline = t.s3->deadline;
    struct fetch_spec spec = *t.s3->spec;
    spec.headers = (struct smap){0}; /* They would be signed, perhaps with the agent's key. */
    spec.max_download = max_bytes;
    spec.timeout = deadline ? deadline - now_mono() : 0;
    t.spec = &spec;
    t.s3_error = &error;
    int r = deadline && spec.timeout <= 0 ? -EHOSTUNREACH : transfer(t);
    curl_easy_getinfo(t.s3->curl, CURLINFO_RESPONSE_CODE, &t.s3->status);
    if (r == -EHOSTUNREACH && deadline && now_mono() + NSEC_MSEC >= deadline)
        return err_set(t.err, r, "the download takes longer than client.artifact.s3_timeout");
    return r;
}

int fetch_download_s3(struct s3_session *session, const char *url, int fd, int64_t max_bytes,
                      fetch_progress_cb progress, void *user, struct err *err)
{
    struct transfer t = {.url = url,
                         .fd = fd,
                         .progress = progress,
                         .user = user,
                         .err = err,
                         .s3 = session,
                         .is_signed = !isempty(session->credentials.key_id)};
    char *location = NULL;
    int r = transfer_s3(t, max_bytes);
    if (r == -EREMOTEIO && t.is_signed)
        curl_easy_getinfo(session->curl, CURLINFO_REDIRECT_URL, &location);
    if (!location)
        return r;
    cleanup_free char *target = strdup(location);
    t.url = target;
    t.is_signed = false;
    r = target ? transfer_s3(t, max_bytes) : -ENOMEM;
    return r < 0 ? err_wrap(err, r, "after a redirect") : 0;
}

int fetch_stream(const struct fetch_spec *s, int fd, fetch_progress_cb progress, void *user,
                 struct err *err)
{
    return transfer((struct transfer){.spec = s,
                                      .url = s->url,
                                      .fd = fd,
                                      .streams = true,
                                      .progress = progress,
                                      .user = user,
                                      .err = err});
}
