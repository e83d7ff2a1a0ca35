// SPDX-License-Identifier: Apache-2.0
/* dockerd's API, with calls that block; each has a time to end by, because a
 * daemon may hang. A connection serves one request. podman offers the same API, and its own under
 * paths that begin with "/libpod/", or with ENGINE_LIBPOD_V3. */
#pragma once
#include <sys/types.h>

#include "base/buf.h"
#include "base/clock.h"
#include "drivers/docker/http.h"
#include "base/value.h"

/* The oldest version that knows all we ask for, and the newest we were made for. */
#define ENGINE_API_MIN 41
#define ENGINE_API_MAX 51
#define ENGINE_LIBPOD_V3 "/v3.0.0/libpod"

struct engine {
    const char *socket; /* dial_address() */
    int api;            /* 41: version 1.41; 0: not asked yet */
    nsec_t timeout;     /* of a call, and of each wait for the next piece of a stream; 0: none */
    int stop_fd;        /* readable once nobody waits for an answer any more; 0: never */
    uid_t user; /* A request sets it to the user that podman runs as. It is 0 for dockerd. */
};

struct engine_request {
    const char *method, *path;
    const char *type; /* of the body; NULL: "application/json" */
    const char *auth; /* X-Registry-Auth; NULL: none */
    struct str body;
    int body_fd; /* instead of `body` when has_fd: a file or a pipe, sent to its end */
    bool has_fd;
    bool upgrade; /* what follows the answer is a stream both ways */
};

struct engine_stream {
    int fd; /* -1: none */
    struct http_answer answer;
    struct str left; /* in `in` */
    char in[8192];
};

/* Sends it and waits for the answer's head, whose status is returned. An answer of 400 and more is
 * read and its message put into err. -ECONNREFUSED: nobody listens there; -ETIMEDOUT;
 * -ECONNRESET: it went away; -EPROTONOSUPPORT: too old; -ECANCELED: by stop_fd. */
int engine_open(struct engine *e, const struct engine_request *q, struct engine_stream *ret,
                struct err *err);
/* 1: a piece of the body, until the next call; 0: the end; -ECONNRESET: cut off before it. */
int engine_read(struct engine *e, struct engine_stream *s, struct str *ret);
void engine_close(struct engine_stream *s);

/* The whole of it: status, or an error as above. answer may be NULL. */
int engine_send(struct engine *e, const struct engine_request *q, struct buf *answer,
                struct err *err);
int engine_call(struct engine *e, const char *method, const char *path, struct str body,
                struct buf *answer, struct err *err);
/* Is it worth asking again later? */
bool engine_is_away(int r);
/* Gets a JSON object. Returns -ENOENT for the status 404, and -EIO for other refusals. */
int engine_get_json(struct engine *e, const char *path, struct arena *a, struct val *ret,
                    struct err *err);
/* Does the same for any request. Its path is NULL if memory was short. */
int engine_request_json(struct engine *e, const struct engine_request *q, struct arena *a,
                        struct val *ret, struct err *err);

bool engine_is_podman(const struct engine *e);
/* Returns "dockerd" or "podman", for messages. */
const char *engine_name(const struct engine *e);
/* Agrees on the version of the API and sets `user`, as the first request does otherwise. */
int engine_greet(struct engine *e, struct err *err);
