// SPDX-License-Identifier: Apache-2.0
/* The standard streams of an exec session's command as frames (rpc/messages.h: exec_frame) of a
 * stream. A slow reader pauses the command, a slow command pauses the reader's input. Loop only. */
#pragma once
#include <uv.h>

#include "rpc/messages.h"
#include "rpc/messages_client.h"

/* A stream's `write` returns this when it needs no more of the command's output, which is then read
 * and dropped without being encoded. */
#define EXEC_OUTPUT_ENOUGH 2

struct exec_streams;

/* Our ends of the streams come from the launcher (src/launcher/session.c) over a socket, whose
 * other end is the caller's. ended_cb: all the command had to say was sent, "close" frames
 * included; it may free. NULL: no memory. */
struct exec_streams *exec_streams_new(uv_loop_t *loop, struct rpc_stream *to,
                                      void (*ended_cb)(void *user), void *user,
                                      int *ret_launcher_end);
struct exec_streams *exec_streams_free(struct exec_streams *s);
int exec_streams_socket(const struct exec_streams *s);
/* Looks once more for what the launcher sent: it is gone. False if it never came so far. */
bool exec_streams_collect(struct exec_streams *s);
/* No output is left, or there never was any. */
bool exec_streams_at_end(const struct exec_streams *s);
/* As rpc_stream.input. */
int exec_streams_input(struct exec_streams *s, const void *p, size_t n);
void exec_streams_resume(struct exec_streams *s);
int exec_streams_send(struct rpc_stream *to, const struct exec_frame *f);
