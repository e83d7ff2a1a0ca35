// SPDX-License-Identifier: Apache-2.0
#include "cli/stream_follow.h"

#include <curl/curl.h>

enum { STEP_MS = 1000 };
/* A stream that ends sooner has not recovered, so it does not get a new timeout. */
#define STABLE_AFTER (5 * NSEC_SEC)

struct follower {
    const struct followed_stream *stream;
    struct api_source source;
    struct streaming *request;
    nsec_t started_at, deadline; /* The deadline is 0 until the stream has broken off. */
    bool has_ended;
};

static void start_request(struct cli *c, void *multi, struct follower *f)
{
    const struct followed_stream *s = f->stream;
    f->source = (struct api_source){s->next_path(c, s->ctx), s->on_data, s->ctx};
    f->request = api_stream_start(c, multi, &f->source);
    f->started_at = now_mono();
}

/* Returns 0 if the stream has ended or is to be requested again, and otherwise its error. */
static int finish_request(struct cli *c, void *multi, struct follower *f)
{
    const bool has_begun = api_stream_has_begun(f->request);
    const int r = api_stream_finish(c, multi, take_ptr(f->request));
    const nsec_t now = now_mono();
    f->has_ended = r == 0;
    /* No server is known as "leader" during an election, and a restarted server may not have
     * applied its whole log yet. */
    const char *text = c->err.text;
    const bool is_agent_away =
        api_node_is_unreachable(r, &c->err) || strstr(text, "unknown Nomad server") ||
        (f->deadline && (strstr(text, "Unknown allocation") || strstr(text, "Unknown node")));
    if (r == 0 || (r > 0 && r < 500 && !is_agent_away))
        return r;
    if (has_begun && (!f->deadline || now - f->started_at >= STABLE_AFTER)) {
        f->deadline = now + FOLLOW_TIMEOUT;
        (void)fail(c, "Connection lost, retrying: %s", c->err.text);
    }
    return now < f->deadline ? 0 : r;
}

int streams_follow(struct cli *c, const struct followed_stream *streams, size_t n)
{
    struct follower *all = arena_array(c->arena, struct follower, n);
    void *multi = api_streams_new();
    int r = 0;
    for (size_t i = 0; i < n; i++) {
        all[i] = (struct follower){.stream = &streams[i]};
        start_request(c, multi, &all[i]);
    }
    for (size_t left = n; r == 0 && left;) {
        (void)api_streams_step(multi, STEP_MS);
        for (struct follower *f = all; r == 0 && f < all + n; f++) {
            if (f->request && api_stream_is_done(f->request)) {
                r = finish_request(c, multi, f);
                left -= f->has_ended;
            } else if (!f->request && !f->has_ended && now_mono() - f->started_at >= NSEC_SEC) {
                start_request(c, multi, f);
            }
        }
    }
    const struct err err = c->err;
    for (size_t i = 0; i < n; i++)
        if (all[i].request)
            (void)api_stream_finish(c, multi, all[i].request);
    c->err = err;
    curl_multi_cleanup(multi);
    return r;
}
