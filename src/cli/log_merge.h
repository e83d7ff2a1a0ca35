// SPDX-License-Identifier: Apache-2.0
/* Prints the logs of many tasks to stdout, line by line. Without `follows`, each log is read once,
 * in the order of addition. With it, logs are read concurrently until their tasks have ended, and
 * broken requests are resumed. An agent limits the connections from one address, so only the first
 * logs get a connection of their own, and the others are polled. */
#pragma once
#include "base/list.h"
#include "cli/internal.h"

struct merged_log;

struct log_merge {
    struct cli *c;
    bool follows;
    void *multi;
    struct list logs;        /* The logs that have not been read to their end. */
    unsigned streams, polls; /* The requests in flight, with and without `follow`. */
    bool has_failed;         /* A log could not be read, which has been reported. */
    bool has_missed_log;     /* A log no longer exists, which has been reported. */
    bool must_stop;          /* Access is denied, or stdout is closed. */
};

void log_merge_init(struct log_merge *m, struct cli *c, bool follows);
void log_merge_clear(struct log_merge *m);
/* `path` is the log's URL with its task and type. For `label` and `tail`, see log_cursor.h. The
 * texts are copied, and the result lives as long as the command. */
struct merged_log *log_merge_add(struct log_merge *m, const char *path, const char *label,
                                 int64_t tail);
/* Records whether the log can still grow. If it cannot, it is read to its end and then left alone.
 */
void log_merge_set_live(struct log_merge *m, struct merged_log *l, bool is_live);
/* Starts the requests that are due, and waits briefly for their data. */
void log_merge_step(struct log_merge *m);
