// SPDX-License-Identifier: Apache-2.0
/* A download yields exactly one whole version of a file, or it fails. Each seed draws a server and
 * lets it break off, redirect, replace the file and answer ranges in many ways. If the server's
 * faults are few, the download must also succeed. A cut file is excused only if it has no strong
 * validator, or if the server has repeated or replaced it as often as the client asks. */
#include <errno.h>
#include <openssl/sha.h>
#include <stdio.h>

#include "base/hex.h"
#include "model/job.h"
#include "tests/support/random_stream.h"
#include "tests/unit/client/raw_server.h"
#include "tests/unit/cmocka_all.h"

enum { SEEDS = 400, VERSIONS = 4, TRIES = 3 };
enum validator {
    STRONG_ETAG,
    WEAK_ETAG,
    OLD_DATE,
    FRESH_DATE,
    BARE_ETAG,
    NO_VALIDATOR,
    VALIDATORS
};
enum framing { BY_LENGTH, BY_CHUNKS, BY_CLOSE, FRAMINGS };
enum redirect { DIRECT, PRESIGNED, PATH_PER_VERSION, QUERY_PER_VERSION, REDIRECTS };
enum range_style {
    EXACT,
    IGNORED,
    SHORTER,
    EARLIER,
    UNKNOWN_TOTAL,
    LATER,
    MULTIPART,
    UNSATISFIABLE,
    WITHOUT_CONTENT_RANGE,
    WITHOUT_VALIDATOR,
    WITH_STATUS_200,
    AS_PLAIN_200,
    RANGE_STYLES
};

/* What a server does after a whole first response. */
enum sequel { SERVES_ON, FORBIDS, VANISHES, CHANGES_FILE, GENERATES_FILE, SEQUELS };

struct world {
    struct random_stream random;
    struct buf plain[VERSIONS], sent[VERSIONS];
    size_t version;
    enum validator validator;
    enum redirect redirect;
    bool is_s3, is_gzipped, ignores_conditions, sends_digest;
    int faults;         /* The server breaks off or refuses this many times more. */
    bool always_breaks; /* Each response ends after a third of the file, so resuming is a must. */
    unsigned requests;
    enum sequel sequel;
    bool is_first_whole, has_responded;
    bool has_told_size;    /* The client has been told the size of the current version. */
    bool may_be_stale;     /* The version has changed, and the client may have no proof of it. */
    struct buf excused[8]; /* These bodies were cut when the client could not know. */
    size_t n_excused;
    size_t n_unframed; /* This many responses for the whole file have ended with the connection. */
};

static size_t draw(struct world *w, size_t n)
{
    return random_stream_below(&w->random, n);
}

static bool has_strong_validator(const struct world *w)
{
    return w->validator == STRONG_ETAG || w->validator == OLD_DATE || w->validator == BARE_ETAG;
}

/* Weak validators stay the same in all versions. So do those of different URLs, which may. */
static const char *add_validators(const struct world *w, struct buf *out, char strong[64])
{
    const size_t n =
        w->redirect >= PATH_PER_VERSION || w->sequel == GENERATES_FILE ? 0 : w->version;
    snprintf(strong, 64, "Mon, 01 Jan 2024 00:00:0%zu GMT", has_strong_validator(w) ? n : 0);
    buf_printf(out, "Date: %s\r\n",
               w->validator == FRESH_DATE ? strong : "Tue, 02 Jan 2024 00:00:00 GMT");
    if (w->validator != STRONG_ETAG && w->validator != NO_VALIDATOR)
        buf_printf(out, "Last-Modified: %s\r\n", strong);
    if (w->validator == STRONG_ETAG)
        snprintf(strong, 64, "\"v%zu\"", n);
    if (w->validator == STRONG_ETAG || w->validator == WEAK_ETAG)
        buf_printf(out, "ETag: %s\r\n", w->validator == WEAK_ETAG ? "W/\"same\"" : strong);
    if (w->validator == BARE_ETAG)
        buf_printf(out, "ETag: %zu\r\n", n);
    return strong;
}

static void add_digest(const struct world *w, struct buf *out)
{
    unsigned char sum[SHA256_DIGEST_LENGTH];
    if (!w->sends_digest)
        return;
    SHA256((const unsigned char *)nonull(w->plain[w->version].p), w->plain[w->version].n, sum);
    buf_addz(out, "X-Checksum-Sha256: ");
    hex_encode(out, sum, sizeof(sum));
    buf_addz(out, "\r\n");
}

static void change_version(struct world *w)
{
    if (w->version + 1 == VERSIONS)
        return;
    w->version++;
    w->has_told_size = false;
    w->may_be_stale = true;
}

/* `is_whole` says that the response claims to be the whole file, and `is_plain` that no range was
 * requested. A client without proof of a new version is right to doubt a body without framing. */
static void add_body(struct world *w, struct buf *out, struct str body, bool is_whole,
                     bool is_plain)
{
    enum framing framing = w->always_breaks ? BY_LENGTH : (enum framing)draw(w, FRAMINGS);
    const bool breaks = w->faults > 0 && draw(w, 4);
    if (framing == BY_CLOSE && w->may_be_stale && !w->is_first_whole)
        framing = BY_CHUNKS;
    if (!w->has_responded)
        w->is_first_whole = !breaks && !w->always_breaks;
    w->has_responded = true;
    /* A proxy ends its chunks properly, although its own source has broken off. */
    const bool hides_break =
        breaks && framing == BY_CHUNKS && is_whole && w->has_told_size && body.n && draw(w, 2);
    if (hides_break)
        body.n = draw(w, body.n);
    if (framing == BY_LENGTH)
        buf_printf(out, "Content-Length: %zu\r\n", body.n);
    buf_addz(out, framing == BY_CHUNKS ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n");
    const size_t head = out->n;
    for (size_t at = 0, n; at < body.n; at += n) {
        n = 1 + draw(w, body.n - at);
        if (framing == BY_CHUNKS)
            buf_printf(out, "%zx\r\n", n);
        buf_add(out, body.p + at, n);
        buf_addz(out, framing == BY_CHUNKS ? "\r\n" : "");
    }
    buf_addz(out, framing == BY_CHUNKS ? "0\r\nETag: \"trailer\"\r\n\r\n" : "");
    if (w->always_breaks)
        out->n = MIN(out->n, head + 1 + w->sent[w->version].n / 3);
    w->faults -= breaks;
    if (breaks && !hides_break)
        out->n = draw(w, 8) ? head + draw(w, out->n - head) : draw(w, head);
    w->n_unframed += is_whole && framing == BY_CLOSE;
    w->has_told_size |= is_plain && framing == BY_LENGTH && out->n >= head;
    if (breaks && is_whole && framing == BY_CLOSE && out->n >= head && !w->has_told_size)
        buf_add(&w->excused[w->n_excused++], out->p + head, out->n - head);
    if (w->is_first_whole ? w->sequel >= CHANGES_FILE : breaks && draw(w, 2))
        change_version(w);
}

static void send_file(struct world *w, const char *request, struct buf *out)
{
    cleanup_buf struct buf fields = {0}, parts = {0};
    char buffer[64];
    const char *strong = add_validators(w, &fields, buffer);
    const struct str file = str_n(nonull(w->sent[w->version].p), w->sent[w->version].n);
    const struct str range = raw_header(request, "Range");
    const struct str condition = raw_header(request, !w->is_s3        ? "If-Range"
                                                     : *strong == '"' ? "If-Match"
                                                                      : "If-Unmodified-Since");
    const bool differs = range.p && !w->ignores_conditions && !str_eqz(condition, strong);
    enum range_style style = w->always_breaks ? EXACT : (enum range_style)draw(w, RANGE_STYLES);
    size_t first = range.p ? strtoul(range.p + strlen("bytes="), NULL, 10) : 0, end = file.n;
    /* The tail of another version looks just like a whole file, and S3's preconditions are
     * trusted. */
    const bool is_undetectable = (style == AS_PLAIN_200 && w->version > 0) ||
                                 (style == WITHOUT_VALIDATOR && w->ignores_conditions && w->is_s3);
    if (!range.p || (differs && !w->is_s3) || (first < file.n && w->sequel == GENERATES_FILE))
        style = IGNORED;
    else if (first >= file.n)
        style = UNSATISFIABLE;
    else if (is_undetectable)
        style = EXACT;
    if ((differs && w->is_s3) || style == UNSATISFIABLE) {
        buf_printf(out, "HTTP/1.1 %d No\r\nContent-Range: bytes */%zu\r\nContent-Length: 0\r\n\r\n",
                   differs ? 412 : 416, file.n);
        return;
    }
    if (style == IGNORED)
        first = 0;
    else if (style == EARLIER)
        first = draw(w, first + 1);
    else if (style == LATER)
        first += draw(w, end - first);
    else if (style == SHORTER)
        end -= draw(w, end - first);
    buf_printf(out, "HTTP/1.1 %d OK\r\nConnection: close\r\n%s%s",
               style == IGNORED || style >= WITH_STATUS_200 ? 200 : 206,
               style == WITHOUT_VALIDATOR ? "" : fields.p,
               w->is_gzipped ? "Content-Encoding: gzip\r\n" : "");
    if (w->redirect == DIRECT)
        add_digest(w, out);
    if (style == MULTIPART) {
        buf_addz(out, "Content-Type: multipart/byteranges; boundary=b\r\n");
        buf_addz(&parts, "--b\r\n");
    }
    if (style == UNKNOWN_TOTAL)
        buf_printf(out, "Content-Range: bytes %zu-%zu/*\r\n", first, end - 1);
    else if (style != IGNORED && style != WITHOUT_CONTENT_RANGE && style != AS_PLAIN_200)
        buf_printf(style == MULTIPART ? &parts : out, "Content-Range: bytes %zu-%zu/%zu\r\n", first,
                   end - 1, file.n);
    buf_add(&parts, file.p + first, end - first);
    add_body(w, out, buf_str(&parts), style == IGNORED, !range.p);
}

static void respond(void *user, const char *request, struct buf *out)
{
    struct world *w = user;
    w->requests++;
    if (!draw(w, 8))
        buf_addz(out, "HTTP/1.1 103 Early Hints\r\nETag: \"hint\"\r\n\r\n");
    if (w->is_first_whole && w->sequel == VANISHES)
        return;
    if (w->is_first_whole && w->sequel == FORBIDS) {
        buf_addz(out, "HTTP/1.1 403 Used\r\nContent-Length: 0\r\n\r\n");
    } else if (w->faults > 0 && !draw(w, 10)) {
        w->faults--;
        buf_addz(out, "HTTP/1.1 503 Busy\r\nRetry-After: 0\r\nContent-Length: 4\r\n\r\nbusy");
    } else if (w->redirect != DIRECT && !has_prefix(request, "GET /blob")) {
        buf_printf(out, "HTTP/1.1 302 Found\r\nLocation: /blob%s%zu\r\nConnection: close\r\n",
                   w->redirect == PRESIGNED          ? "?X-Amz-Signature="
                   : w->redirect == PATH_PER_VERSION ? "/"
                                                     : "?id=",
                   w->redirect == PRESIGNED ? w->requests : w->version);
        add_digest(w, out);
        buf_addz(out, "ETag: \"redirect\"\r\nContent-Length: 5\r\n\r\nmoved");
    } else {
        send_file(w, request, out);
    }
}

static void draw_world(struct world *w, uint64_t seed)
{
    *w = (struct world){.random = random_stream_named(seed, "server", 0)};
    w->always_breaks = !draw(w, 10);
    w->validator = (enum validator)draw(w, VALIDATORS);
    if (!has_strong_validator(w) && (w->always_breaks || draw(w, 2)))
        w->validator = STRONG_ETAG;
    w->is_s3 = !draw(w, 5);
    w->redirect = (enum redirect)draw(w, REDIRECTS);
    w->is_gzipped = !draw(w, 5) && !w->is_s3;
    w->ignores_conditions = draw(w, 2);
    w->sends_digest = !draw(w, 5);
    w->faults = w->always_breaks ? 0 : (int)draw(w, 6);
    w->sequel = w->faults == 0 && !w->always_breaks ? (enum sequel)draw(w, SEQUELS) : SERVES_ON;
    size_t size = draw(w, 30) ? 1 + draw(w, 3000) : 0;
    for (size_t v = 0; v < VERSIONS; v++) {
        for (size_t i = 0; i < size; i++)
            buf_addc(&w->plain[v], (char)draw(w, 256));
        if (w->is_gzipped)
            raw_gzip(&w->sent[v], buf_str(&w->plain[v]));
        else
            buf_add_str(&w->sent[v], buf_str(&w->plain[v]));
        if (draw(w, 2))
            size = draw(w, 3000);
    }
}

static void a_download_is_one_whole_version_or_fails(void **state)
{
    static struct world w;
    static struct raw_server server = {respond, &w};
    raw_server_start(&server);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        cleanup_arena struct arena *a = arena_new(0);
        cleanup_buf struct buf got = {0};
        struct fetch_spec s;
        draw_world(&w, seed);
        const bool must_succeed = w.faults < TRIES;
        const struct artifact x = {
            .source = arena_printf(a, "%s%s/bucket/app", w.is_s3 ? "s3::" : "", server.origin),
            .mode = "file"};
        assert_int_equal(fetch_spec_of(a, &x, &s, NULL), 0);
        s.tries = TRIES;
        const int r = raw_fetch(s, &got);
        bool is_whole = false;
        for (size_t v = 0; v < VERSIONS; v++) {
            is_whole |= v <= w.version && str_eq(buf_str(&got), buf_str(&w.plain[v]));
            buf_free(&w.plain[v]);
            buf_free(&w.sent[v]);
        }
        size_t equal_cuts = 0;
        for (size_t i = 0; i < w.n_excused; i++) {
            equal_cuts += str_eq(buf_str(&got), buf_str(&w.excused[i]));
            buf_free(&w.excused[i]);
        }
        const bool is_excused = equal_cuts && !w.sends_digest &&
                                (!has_strong_validator(&w) || equal_cuts > 1 || w.n_unframed > 3);
        if (r == 0 && !is_whole && !is_excused)
            fail_msg("seed %d: the %zu bytes are no version of the file", (int)seed, got.n);
        /* The digest or the content coding may be all that reveals a cut. */
        if (r == -EBADMSG && w.n_excused)
            continue;
        /* Without proof of a new version, another size cannot be told from a hidden break. */
        const bool has_hidden_change =
            w.version > 0 && !w.sends_digest &&
            (!has_strong_validator(&w) || w.redirect >= PATH_PER_VERSION);
        if (r == -EHOSTUNREACH && has_hidden_change && strstr(got.p, "restarts"))
            continue;
        const bool needs_confirmation = w.n_unframed && has_strong_validator(&w);
        const bool may_fail =
            needs_confirmation ? !must_succeed || w.sequel == VANISHES || w.sequel == GENERATES_FILE
                               : !must_succeed && !w.is_first_whole;
        if (r < 0 && (!may_fail || !fetch_may_go_away(r)))
            fail_msg("seed %d: %s", (int)seed, got.p);
    }
    raw_server_stop(&server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_download_is_one_whole_version_or_fails)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
