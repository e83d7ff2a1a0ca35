// SPDX-License-Identifier: Apache-2.0
/* What agent and relay agree on. In the relay's directory (root's, 0700):
 *   <id>.stream   text lines "key=value": dir, prefix, max_files, max_file_size, journal options
 *   <id>.fifo     the stream; appears after its .stream, already open for writing
 *   <id>.dropped  decimal bytes lost to a full disk so far, if any
 *   <id>.listener describes a listening socket that the relay keeps open; only the agent reads it
 *   <id>.notify   the struct notify_report of a task's sd_notify socket (notify_state.h)
 *   socket        SOCK_SEQPACKET, held by PID 1: the agent sends each stream's id and read end, so
 *                 that what is in the FIFO outlives task, agent and relay
 * <id> is short ([0-9a-f]{8}): all of them travel in one environment variable over a relay restart.
 * Files are <dir>/<prefix>.<N>; the highest N is written, numbering never starts over. */
#pragma once
#include <stdio.h>

#define RELAY_DIR "/run/nomad/fifo"
#define RELAY_SOCKET "socket"
#define RELAY_UNIT "nomad-relay.service"
#define RELAY_SOCKET_UNIT "nomad-relay.socket"
/* The STATUS= of a relay that implements all of this. Earlier releases have none. */
#define RELAY_STATUS "Serving protocol 2"
#define RELAY_ID_LEN 8
#define RELAY_DESCRIPTOR_MAX 8192
#define RELAY_LISTENER "listener"
#define RELAY_NOTIFY "notify"

/* The agent sends a socket like a stream, as its ID with the descriptor. A request about it is one
 * of these characters and the ID, as the only message of a connection. The response repeats it. */
#define RELAY_GET '?'   /* The response carries the socket, if the relay has it. */
#define RELAY_CLOSE '-' /* The relay closes the socket. */

struct relay_file {
    char name[32];
};
/* Returns "<id>.<suffix>". `id` may be the name of another such file. */
static inline struct relay_file relay_file(const char *id, const char *suffix)
{
    struct relay_file f;
    snprintf(f.name, sizeof(f.name), "%.*s.%s", RELAY_ID_LEN, id, suffix);
    return f;
}
