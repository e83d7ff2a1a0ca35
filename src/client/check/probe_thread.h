// SPDX-License-Identifier: Apache-2.0
/* A thread that runs the probes (probe.h) of one namespace. Their peers are tasks, which can make a
 * TLS handshake or a response very expensive to process. On this thread that delays neither the
 * agent's event loop nor the checks of other namespaces.
 *
 * The functions must be called on the agent's event loop, and the callbacks run there. */
#pragma once
#include "client/check/probe.h"

struct probe_thread;
struct probe_request;

/* Returns NULL on failure. */
struct probe_thread *probe_thread_new(uv_loop_t *loop);
/* Joins the thread. Every request must have ended or been cancelled, and the event loop must run
 * once more afterwards. Accepts NULL and returns NULL. */
struct probe_thread *probe_thread_free(struct probe_thread *t);

/* Works like check_probe_start(), but copies the check and the target's address, port and reach.
 * Returns 0 or -ENOMEM. */
int probe_thread_submit(struct probe_thread *t, const struct service_check *c,
                        const struct check_target *to, check_done_cb done, void *user,
                        struct probe_request **ret);
/* No callback follows. Accepts NULL and returns NULL. */
struct probe_request *probe_request_cancel(struct probe_request *q);
