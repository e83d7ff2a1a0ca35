// SPDX-License-Identifier: Apache-2.0
#include "cli/var_renewal.h"

#include <curl/curl.h>
#include <errno.h>
#include <poll.h>

enum { RESPONSE_MAX = 1 << 20 };

struct renewal_request {
    struct cli c; /* This copy has an arena of its own, because a lock may be held for months. */
    const char *path;
    CURL *curl;
    struct curl_slist *headers;
    struct buf response;
    nsec_t sent_at;
    bool acquires;
};

static void cancel_request(struct renewal *r, size_t i)
{
    struct renewal_request *q = take_ptr(r->requests[i]);
    if (!q)
        return;
    if (q->curl)
        curl_multi_remove_handle(r->multi, q->curl);
    curl_easy_cleanup(q->curl);
    curl_slist_free_all(q->headers);
    buf_free(&q->response);
    arena_free(q->c.arena);
    free(q);
}

static size_t collect_response(char *p, size_t size, size_t n, void *user)
{
    struct buf *response = user;
    buf_add(response, p, size * n);
    return response->failed ? 0 : size * n;
}

/* Returns a free slot, or else that of the newest request. The older ones may be merely slow. */
static size_t choose_slot(const struct renewal *r)
{
    size_t newest = 0;
    for (size_t i = 0; i < RENEWALS_MAX; i++) {
        if (!r->requests[i])
            return i;
        if (r->requests[i]->sent_at > r->requests[newest]->sent_at)
            newest = i;
    }
    return newest;
}

static int start_request(struct renewal *r, struct renewal_request *q)
{
    cleanup_buf struct buf body = {0};
    *q = (struct renewal_request){
        .c = *r->c, .response.max = RESPONSE_MAX, .sent_at = r->sent_at, .acquires = r->has_lapsed};
    q->c.timeout_ms = (long)(r->v->lock->ttl / NSEC_MSEC + 1);
    if (!(q->c.arena = arena_new(0)))
        return -ENOMEM;
    q->path = var_url(&q->c, r->v->path, q->acquires ? "?lock-acquire" : "?lock-renew");
    model_json(&variable_schema, r->v, &body, 0);
    if (body.failed || !(q->curl = api_handle(&q->c, q->path, &q->headers)))
        return -ENOMEM;
    curl_easy_setopt(q->curl, CURLOPT_CUSTOMREQUEST, "PUT");
    curl_easy_setopt(q->curl, CURLOPT_COPYPOSTFIELDS, body.p);
    curl_easy_setopt(q->curl, CURLOPT_WRITEFUNCTION, collect_response);
    curl_easy_setopt(q->curl, CURLOPT_WRITEDATA, &q->response);
    return curl_multi_add_handle(r->multi, q->curl) == CURLM_OK ? 0 : -ENOMEM;
}

static void send_request(struct renewal *r)
{
    const size_t i = choose_slot(r);
    cancel_request(r, i);
    r->sent_at = lease_clock();
    r->requests[i] = calloc(1, sizeof(*r->requests[i]));
    if (!r->requests[i] || start_request(r, r->requests[i]) < 0) {
        err_set(&r->err, -ENOMEM, "out of memory");
        cancel_request(r, i);
    }
}

static bool confirms_lock(const struct renewal *r, struct renewal_request *q)
{
    struct variable *v = NULL;
    return model_from_json(&variable_schema, q->c.arena, buf_str(&q->response), "", 0, (void **)&v,
                           &q->c.err) >= 0 &&
           v && v->lock && streq(v->lock->id, r->v->lock->id);
}

/* Only the servers' own refusals end the lock early. Any other response, such as a proxy's 404 or
 * 403, is an outage, during which the lock is still ours. */
static void handle_response(struct renewal *r, struct renewal_request *q, long status)
{
    const char *text = nonull(q->response.p);
    if (status == 200 && confirms_lock(r, q)) {
        r->confirmed_at = MAX(r->confirmed_at, q->sent_at);
        r->has_lapsed = false;
        r->err.text[0] = '\0';
        return;
    }
    if (q->sent_at < r->confirmed_at)
        return;
    if (status == 409 && !q->acquires && lease_clock() >= r->confirmed_at + r->v->lock->ttl) {
        /* During the delay the servers refuse renewals, but let the holder acquire the lock. */
        r->has_lapsed = true;
        r->sent_at = 0;
        return;
    }
    r->is_lost = status == 409 || (status == 404 && has_prefix(text, "variable doesn't exist"));
    if (r->is_lost)
        err_set(&r->err, -EBUSY, "it has been released, or has another holder");
    else if (status == 200)
        err_set(&r->err, -EPROTO, "the response does not have the lock");
    else
        err_set(&r->err, -EIO, "Unexpected response code: %ld (%.200s)", status, text);
}

static void finish_request(struct renewal *r, size_t i, CURLcode code)
{
    struct renewal_request *q = r->requests[i];
    long status = 0;
    curl_easy_getinfo(q->curl, CURLINFO_RESPONSE_CODE, &status);
    if (code == CURLE_OK) {
        handle_response(r, q, status);
    } else if (q->sent_at >= r->confirmed_at) {
        api_no_answer(&q->c, q->curl, (int)code, "PUT", q->path);
        r->err = q->c.err;
    }
    cancel_request(r, i);
}

static void collect_responses(struct renewal *r)
{
    int count;
    curl_multi_perform(r->multi, &count);
    for (const CURLMsg *m; !r->is_lost && (m = curl_multi_info_read(r->multi, &count));)
        for (size_t i = 0; i < RENEWALS_MAX; i++)
            if (r->requests[i] && r->requests[i]->curl == m->easy_handle) {
                finish_request(r, i, m->data.result);
                break;
            }
}

static nsec_t time_until_due(const struct renewal *r)
{
    return MAX(r->confirmed_at + r->schedule.renew, r->sent_at + r->schedule.retry) - lease_clock();
}

void renewal_step(struct renewal *r, int fd)
{
    struct curl_waitfd other = {.fd = fd, .events = CURL_WAIT_POLLIN};
    /* The wait is short because its clock stops during a suspend. */
    const int timeout_ms = (int)(MIN(MAX(time_until_due(r), (nsec_t)0), NSEC_SEC) / NSEC_MSEC + 1);
    if (!r->multi && time_until_due(r) <= 0 && (r->multi = api_streams_new()))
        /* With HTTP/2, all requests would share a connection that may be dead. */
        curl_multi_setopt(r->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
    if (!r->multi) {
        (void)poll(&(struct pollfd){fd, POLLIN}, 1, timeout_ms);
        return;
    }
    /* After the deadline, an acquisition could succeed although another process has had its turn.
     */
    if (time_until_due(r) <= 0 && lease_clock() < r->confirmed_at + r->schedule.terminate)
        send_request(r);
    curl_multi_poll(r->multi, &other, 1, timeout_ms, NULL);
    collect_responses(r);
}

void renewal_clear(struct renewal *r)
{
    for (size_t i = 0; i < RENEWALS_MAX; i++)
        cancel_request(r, i);
    if (r->multi)
        curl_multi_cleanup(take_ptr(r->multi));
}
