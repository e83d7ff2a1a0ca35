// SPDX-License-Identifier: Apache-2.0
/* The I/O for a task's sd_notify socket: its file in the runtime directory (runtime_dir.h), its
 * copy in the relay, and the relay's report. Nothing here waits.
 *
 * A daemon may change its user before it reports, so everybody may write to the socket. Its name is
 * therefore secret: it consists of the relay's ID and random digits. */
#pragma once
#include "client/task/task_runner.h"
#include "relay/notify_state.h"
#include "systemd/relay_sockets.h"

struct notify_socket {
    struct relay_socket held;
    char name[RELAY_ID_LEN + 16 + 1]; /* It is empty if there is no socket. */
    struct report_watch *watch;
};

/* Initializes `s`, with the socket of the current attempt if there is one. */
void notify_socket_find(struct notify_socket *s, const struct task_runner *tr);
int notify_socket_create(struct notify_socket *s, const struct task_runner *tr, struct err *err);
/* Does nothing if there is no socket. */
void notify_socket_remove(struct notify_socket *s, const struct task_runner *tr);
/* Sends NOTIFY_END_MARK, unless the queue is full. */
void notify_socket_send_end(const struct notify_socket *s, const struct task_runner *tr);
/* Returns the report, which is all zero if it cannot be read. */
struct notify_report notify_socket_read(const struct notify_socket *s);
/* Calls `cb` with `tr` whenever the report has changed. On failure, `watch` stays NULL. */
void notify_socket_watch(struct notify_socket *s, struct task_runner *tr, void (*cb)(void *tr));
void notify_socket_unwatch(struct notify_socket *s);

/* Adds NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID if the task needs them. Returns 0 or -ENOMEM.
 */
int notify_socket_add_vars(const struct task_runner *tr, struct arena *a, struct smap *vars);
