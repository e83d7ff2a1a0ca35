// SPDX-License-Identifier: Apache-2.0
/* Parses HTTP/1.1 responses incrementally, as far as dockerd's API needs it. The parser is pure.
 *
 * The driver does not use libcurl, because one nomad-docker runs for each container. Loading and
 * initializing libcurl 7.88 and its 30 libraries raises the shim's private memory from 0.12 to
 * 1.35 MiB, and the CPU time of its start from 0.9 to 5.9 ms. These figures are from Debian 12:
 * the mean of smaps_rollup over 100 idle processes, and the median of 300 starts. For the same
 * reason TLS is in a separate program, tls_main.c. */
#pragma once
#include "base/err.h"
#include "base/str.h"

enum http_state {
    HTTP_STATUS,
    HTTP_HEADER,
    HTTP_BODY,       /* `left` more bytes */
    HTTP_UNTIL_END,  /* until the other side closes */
    HTTP_CHUNK_SIZE, /* a line with the size of the next chunk */
    HTTP_CHUNK,
    HTTP_CHUNK_END, /* the line break behind it */
    HTTP_TRAILER,
    HTTP_DONE,
};

/* All zero at first. */
struct http_answer {
    enum http_state state;
    int status; /* 200, ...; 0 until it is known */
    bool chunked, sized;
    uint64_t left;
    char api_version[16]; /* "1.41" */
    char podman_version[16];
    char path_stat[1024]; /* The header X-Docker-Container-Path-Stat. */
    char line[1056];      /* of the head; what is longer is cut */
    size_t n_line;
};

/* Takes bytes off `in`. 1: *ret_body is a piece of the body, within them, perhaps with more behind
 * it; 0: all are taken, or the answer is complete (http_is_done). -EBADMSG: no such answer. */
int http_feed(struct http_answer *a, struct str *in, struct str *ret_body);
static inline bool http_is_done(const struct http_answer *a)
{
    return a->state == HTTP_DONE;
}
/* The head is complete. After 101 what follows is no HTTP any more. */
static inline bool http_has_head(const struct http_answer *a)
{
    return a->state > HTTP_HEADER;
}
