// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/output.h"

#include <errno.h>
#include <stdio.h>

#include "base/write.h"
#include "drivers/podman/conmon.h"

#define RETRY_MS 250
#define DRAIN_MS 60000
#define LAST_WORDS (2 * NSEC_SEC) /* silence of a connection whose container has ended */
#define OVERLAP (2 * NSEC_SEC)    /* of the log with what was heard */
#define CLOCKS (NSEC_SEC / 2)     /* that the log's time of a line may be after our hearing it */

/* ---- from the start ---- */

int output_attach(struct output *o, struct err *err)
{
    char path[512];
    const struct engine_request q = {.method = "POST", .path = path, .upgrade = true};
    engine_close(&o->s);
    if (o->none)
        return 0;
    snprintf(path, sizeof(path), "/containers/%s/attach?stream=1&stdout=1&stderr=1", o->id);
    int r = engine_open(o->e, &q, &o->s, err);
    o->attached = r == 101 || r == 200;
    o->heard = now_wall();
    return r < 0 ? r : o->attached ? 0 : -EIO;
}

void output_missed(struct output *o)
{
    engine_close(&o->s);
    o->attached = false;
    o->log = (struct log_frames){0};
}

static void say(struct output *o, int stream, struct str s)
{
    char *tail = o->tail[stream - 1].text;
    size_t *n = &o->tail[stream - 1].n, new = MIN(s.n, OUTPUT_TAIL);
    size_t keep = MIN(*n, OUTPUT_TAIL - new);
    write_all(stream, s);
    memmove(tail, tail + *n - keep, keep);
    memcpy(tail + keep, s.p + s.n - new, new);
    *n = keep + new;
}

static void on_live(struct output *o, struct str piece)
{
    struct str out;
    int stream;
    o->heard = now_wall();
    if (o->tty)
        say(o, 1, piece);
    while (!o->tty && frames_feed(&o->frames, &piece, &stream, &out) > 0)
        say(o, stream, out);
}

/* ---- from the log ---- */

static int open_log(struct output *o, bool follow)
{
    char since[40], path[512];
    o->log.tty = o->tty;
    log_frames_begin(&o->log);
    log_frames_since(&o->log, since);
    snprintf(path, sizeof(path),
             "/containers/%s/logs?stdout=1&stderr=1&timestamps=1&follow=%d&since=%s", o->id, follow,
             since);
    int r = engine_open(o->e, &(struct engine_request){.method = "GET", .path = path}, &o->s, NULL);
    if (r != 200)
        engine_close(&o->s);
    return r == 200 ? 0 : r < 0 ? r : -EOPNOTSUPP;
}

/* Times alone do not tell whether a line that was written when dockerd went away has come. */
static int catch_up(struct output *o)
{
    struct buf text[2] = {{0}};
    size_t near[2] = {0};
    struct str piece, out;
    int stream, r, bad = 0;
    log_frames_resume(&o->log, o->heard - OVERLAP);
    r = open_log(o, false);
    while (r >= 0 && bad == 0 && (r = engine_read(o->e, &o->s, &piece)) > 0)
        while ((bad = log_frames_feed(&o->log, &piece, &stream, &out)) > 0) {
            buf_add_str(&text[stream - 1], out);
            if (log_frames_time(&o->log) <= o->heard + CLOCKS)
                near[stream - 1] = text[stream - 1].n;
        }
    engine_close(&o->s);
    for (int i = 0; i < 2; i++) {
        struct str tail = {o->tail[i].text, o->tail[i].n};
        if (r >= 0 && text[i].n > 0)
            write_all(i + 1, log_after_tail(buf_str(&text[i]), near[i], tail));
        buf_free(&text[i]);
    }
    o->attached = r < 0 && r != -EOPNOTSUPP;
    return r;
}

static void on_log(struct output *o, struct str piece)
{
    struct str out;
    int stream, r;
    while ((r = log_frames_feed(&o->log, &piece, &stream, &out)) > 0)
        write_all(stream, out);
    if (r < 0)
        engine_close(&o->s);
}

/* ---- both ---- */

static void copy(struct output *o, nsec_t patience)
{
    struct engine e = *o->e;
    struct str piece;
    int r = 0;
    e.timeout = patience;
    while (o->s.fd >= 0 && (r = engine_read(&e, &o->s, &piece)) > 0)
        if (o->attached)
            on_live(o, piece);
        else
            on_log(o, piece);
    if (o->s.fd < 0 || (r == -ETIMEDOUT && patience == 1))
        return;
    engine_close(&o->s);
    o->next = now_mono() + RETRY_MS * NSEC_MSEC; /* most likely the container has ended */
}

static void reopen(struct output *o)
{
    int r = o->attached ? catch_up(o) : 0;
    if (r >= 0)
        r = open_log(o, true);
    o->none = r == -EOPNOTSUPP; /* it has a logging driver that cannot be read */
    o->next = now_mono() + RETRY_MS * NSEC_MSEC;
}

static void copy_from_conmon(struct output *o, int timeout_ms)
{
    if (o->s.fd >= 0 && !conmon_copy_output(o->s.fd, timeout_ms))
        engine_close(&o->s);
}

void output_drain(struct output *o)
{
    if (engine_is_podman(o->e))
        copy_from_conmon(o, DRAIN_MS);
}

int output_copy(struct output *o)
{
    if (engine_is_podman(o->e)) {
        copy_from_conmon(o, 0);
        return -1;
    }
    copy(o, 1);
    if (!o->none && o->s.fd < 0 && now_mono() >= o->next) {
        reopen(o);
        copy(o, 1); /* the beginning came with the answer's head */
    }
    return o->none || o->s.fd >= 0 ? -1 : RETRY_MS;
}

void output_finish(struct output *o)
{
    if (engine_is_podman(o->e)) {
        copy_from_conmon(o, 0);
        return;
    }
    bool broken = o->s.fd < 0 || !o->attached;
    copy(o, LAST_WORDS);
    if (o->none || !broken)
        return;
    if (o->attached)
        (void)catch_up(o);
    else if (open_log(o, false) == 0)
        copy(o, LAST_WORDS);
}
