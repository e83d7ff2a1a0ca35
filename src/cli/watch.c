// SPDX-License-Identifier: Apache-2.0
/* Implements -watch, which reprints a command's output whenever the event stream reports a
 * change. */
#include <curl/curl.h>
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/internal.h"

struct watch {
    struct cli *c;
    int (*show)(struct cli *c);
    struct buf shown;
    bool listening;
    int code;
};

/* Runs the `show` function and collects its standard output in `to`. */
static int capture_output(struct watch *w, struct buf *to)
{
    struct cli c = *w->c; /* The original is in use by the streaming request. */
    cleanup_fd int file = memfd_create("output", MFD_CLOEXEC), out = dup(1);
    if (file < 0 || out < 0 || dup2(file, 1) < 0)
        return fail(w->c, "-watch: %s", strerror(errno));
    int code = w->show(&c);
    fflush(stdout);
    dup2(out, 1);
    if (code && c.unavailable && w->shown.n) { /* For example, during a leader election. */
        w->listening = false;
        w->c->err = c.err;
        return 0;
    }
    size_t size = (size_t)MAX(lseek(file, 0, SEEK_END), (off_t)0);
    char *p = buf_reserve(to, size);
    to->n = p && pread(file, p, size, 0) == (ssize_t)size ? size : 0;
    return code;
}

static void show_if_changed(struct watch *w)
{
    struct buf text = {0};
    w->code = capture_output(w, &text);
    if (!w->listening)
        return;
    if (text.n && !str_eq(buf_str(&text), buf_str(&w->shown)))
        printf("%s%.*s", isatty(1) ? "\033[H\033[J" : w->shown.n ? "\n" : "", (int)text.n, text.p);
    fflush(stdout);
    buf_free(&w->shown);
    w->shown = text;
}

/* Prints the output once the stream is open, so that no change is missed. The first event closes
 * the stream, because thousands may follow and their content is not needed. */
static bool stream_data_cb(void *ctx, const char *p, size_t n)
{
    struct watch *w = ctx;
    if (!w->listening) {
        w->listening = true;
        show_if_changed(w);
    }
    return w->listening && w->code == 0 && !memchr(p, '"', n);
}

int watch_events(struct cli *c, const char *query, int (*show)(struct cli *c))
{
    const char *path =
        arena_printf(c->arena, "/v1/event/stream?index=%lld&%s", (long long)INT64_MAX, query);
    struct watch w = {.show = show};
    bool offline = false;
    while (w.code == 0) {
        cleanup_arena struct arena *a = arena_new(0);
        struct cli round = *c;
        round.arena = a ? a : c->arena;
        round.connect_to = NULL;
        w.c = &round;
        w.listening = false;
        int r = api_stream(&round, path, stream_data_cb, &w);
        w.c = NULL;
        curl_slist_free_all(round.connect_to);
        if (!w.listening && (!w.shown.n || r == 403))
            w.code = fail_api(&round, "following events");
        else if (!w.listening && !offline)
            fprintf(stderr, "Connection lost, retrying: %s\n", round.err.text);
        offline = !w.listening;
        if (offline)
            w.shown.n = MIN(w.shown.n, (size_t)1); /* Forces a redraw after reconnecting. */
        usleep(offline && !w.code ? 1000000 : 200000);
    }
    buf_free(&w.shown);
    return w.code;
}
