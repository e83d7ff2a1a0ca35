// SPDX-License-Identifier: Apache-2.0
/* A container's output, copied to descriptors 1 and 2.
 *
 * The connection made before the start loses nothing, however much a task writes, and holds the
 * task up if nobody reads. When dockerd went away, its log has what was written since, which is
 * read by time from then on: a log that is rotated, so it would not do from the start.
 * podman's containers are read from conmon instead; see podman/conmon.h. */
#pragma once
#include "drivers/docker/engine.h"
#include "drivers/docker/log_frames.h"

#define OUTPUT_TAIL 256

struct output {
    struct engine *e;
    const char *id; /* of the container */
    bool tty;
    bool none;              /* nobody wants it, or it cannot be had */
    struct engine_stream s; /* fd -1: no connection */
    int conmon;             /* It is a pidfd, or -1 with dockerd. */
    nsec_t next;            /* when to try again to have one */
    bool attached;          /* it is that of the start: */
    struct frames frames;
    nsec_t heard; /* when it last said something */
    struct {
        char text[OUTPUT_TAIL];
        size_t n;
    } tail[2];             /* its last words */
    struct log_frames log; /* else it is the log's */
};

/* Before the container starts. */
int output_attach(struct output *o, struct err *err);
/* It had started already: the log has the beginning. */
void output_missed(struct output *o);
/* Copies what there is, after connecting again if need be. Returns how long to wait at most before
 * the next call, in ms, -1: until o->s.fd is readable. */
int output_copy(struct output *o);
/* The container has ended: what is still on its way. */
void output_finish(struct output *o);
/* Call this when the container's process has ended: conmon reports the exit only after its output
 * has been read. */
void output_drain(struct output *o);
