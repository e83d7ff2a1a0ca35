// SPDX-License-Identifier: Apache-2.0
/* The agent's side of the log relay: see that it runs, and give it streams. */
#pragma once
#include <sys/types.h>

#include "relay/descriptor.h"
#include "relay/format.h"
#include "systemd/units.h"

struct relay_config {
    const char *dir;    /* NULL: RELAY_DIR */
    const char *binary; /* absolute path of nomad-relay, for a host without the unit file */
};
/* Starts nomad-relay.socket, which starts the relay when there is something for it: the installed
 * units if there are any, else transient ones. Running already is success. A relay of an earlier
 * release is restarted. */
int relay_ensure(struct units *u, const struct relay_config *c, units_done_cb cb, void *user,
                 struct err *err);

struct relay_stream_spec {
    const char *dir;        /* NULL: RELAY_DIR; made with mode 0700 if missing */
    const char *target_dir; /* absolute, exists: <alloc>/alloc/logs */
    const char *prefix;     /* "<task>.stdout" */
    unsigned max_files;     /* at least 1 */
    uint64_t max_file_size; /* bytes, at least 1 */
    uid_t uid; /* the FIFO's owner, so that the task can re-open /dev/stdout; 0: root */
    gid_t gid;
    struct journal_options journal;
};

struct relay_stream {
    char id[RELAY_ID_LEN + 1];
    int write_fd; /* both ends (O_RDWR) for the unit; close it once units_start() has it */
};

/* Works while the relay is down, and from then on needs neither it nor us: systemd keeps the read
 * end. -ENOTCONN: nomad-relay.socket is not there, or full of streams that no relay takes. Makes
 * system calls only, none that waits. */
int relay_stream_register(const struct relay_stream_spec *s, struct err *err,
                          struct relay_stream *ret);
/* True while output of that prefix is still on its way to its files, or may yet come: some FIFO has
 * a writer or something in it. prefix NULL: of any in that directory; target_dir NULL, too: of
 * anybody. */
bool relay_is_writing(const char *dir, const char *target_dir, const char *prefix);
uint64_t relay_stream_dropped(const char *dir, const char *id);
