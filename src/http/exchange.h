// SPDX-License-Identifier: Apache-2.0
/* One request and its answer, shared by a library thread and the loop. Everything marked (lock) is
 * under server->lock; the rest belongs to the library's thread until the connection is suspended
 * and to the loop until it is resumed. */
#pragma once
#include <microhttpd.h>

#include "base/list.h"
#include "http/response_cache.h"
#include "http/server.h"
#include "http/upload.h"
#include "net/net.h"

enum {
    STREAM_HIGH = 256 * 1024, /* bytes waiting for a slow reader at which the producer pauses */
    STREAM_LOW = 64 * 1024,
};

struct http_server {
    uv_loop_t *loop;
    struct http_api api;
    struct http_listener *listeners; /* a daemon of the library each */
    size_t n_listeners;
    struct MHD_Daemon *tasks; /* whose connections those of tasks are; NULL: none came yet */
    uv_timer_t *sweep;
    uv_idle_t *next_turn; /* runs while there is something in `woken` */
    struct http_watches *watches;
    struct net *net; /* Closes connections whose body was not read; used on the loop only. */
    size_t max_body;
    size_t task_bodies; /* The sum of `charged` in all exchanges. It is changed atomically. */
    const char *upload_dir;
    uint16_t port;
    bool names_callers;
    const struct http_auditor *auditor;
    unsigned idle_s, max_per_ip; /* of connections */
    int refs;                    /* atomic: the owner and every exchange */
    pthread_mutex_t lock;
    struct list waiting;    /* (lock) suspended exchanges */
    struct list woken;      /* (lock) those that are resumed in the loop's next turn */
    struct list websockets; /* (lock) */
    bool stopping;          /* (lock) */
    size_t ending;          /* (lock) resumed by the stop, answer not yet sent */
    struct arena *headers_arena;
    struct smap headers; /* (lock) of every answer */
    pthread_cond_t ended;
    struct response_cache answers;
};

struct http_listener {
    struct MHD_Daemon *mhd;
    const char *path;         /* of a Unix socket, removed at the end; else NULL */
    struct http_front *front; /* HTTPS: who accepts for it; else NULL */
};

/* A listening socket. `address` as in http_config. */
int http_listen(const struct http_config *c, const char *address, int *ret_fd, struct err *err);
uint16_t http_port_of(int fd); /* 0: no IP socket */
/* The file of a Unix socket's address; NULL: it is none. */
const char *http_socket_path(const char *address);

struct rpc_origin;
struct http_websocket;

struct http_exchange {
    struct http_server *server;
    struct MHD_Connection *conn;
    int refs; /* atomic: the library, the call, messages to the loop */
    nsec_t started;

    const char *raw_uri;
    const char *operation;    /* kept for an auditor, as is the event */
    struct http_event *event; /* NULL: there is none */
    size_t max_body, received;
    size_t charged; /* These bytes of `body` count towards the limit for all tasks. */
    bool crowded;   /* The body was dropped because of that limit. */
    bool seen, too_large, head_too_large;
    bool screened;           /* The body may be read, or the request is refused already. */
    bool body_unread;        /* The request is refused, and the caller may still be sending. */
    bool screen_finished;    /* (lock) */
    struct rpc_call *screen; /* The check before the body, until it is finished. */
    int linger_fd;           /* A duplicate of the connection, or -1: exchange_linger(). */
    enum http_coding coding; /* that the client reads */
    bool is_task;            /* it came by http_server_take() */
    struct buf body;
    struct http_upload upload; /* instead of `body` */
    int upload_error;
    struct http_request req;
    struct http_response resp;
    struct cached_response *kept; /* instead of its body; or NULL */
    const struct http_route *route;
    struct rpc_call *call;
    /* Of a shared answer; the handler's until it is finished. */
    const char *shared_uri, *list_uri;
    struct cached_response *known; /* instead of the reply, or of some of its rows */
    struct rows rows;

    struct list link; /* (lock) in server->waiting or woken */
    bool suspended;   /* (lock) */
    bool finished;    /* (lock) the call has its result */
    bool gone;        /* (lock) nobody reads the answer any more */
    bool ending;      /* (lock) counted in server->ending */
    bool late;        /* (lock) the deadline has passed */
    nsec_t deadline;  /* (lock) monotonic */
    int watched_fd;   /* (lock) the library's; -1: none */

    struct http_websocket *websocket;
    struct rpc_stream stream;
    bool is_stream;
    struct buf data;    /* (lock) bytes on their way out */
    size_t data_sent;   /* (lock) those of them that have left */
    bool ended, broken; /* (lock) the producer is done; with an error */
    bool paused;        /* (lock) the producer waits for resume */
};

struct http_exchange *exchange_new(struct http_server *s, struct MHD_Connection *conn,
                                   const char *raw_uri);
struct http_exchange *exchange_ref(struct http_exchange *x);
void exchange_unref(struct http_exchange *x);
struct http_server *server_unref(struct http_server *s);

/* Call with the lock held, on the library's thread: false when the server is stopping. */
bool exchange_suspend(struct http_exchange *x);
/* Call with the lock held; any thread. Nothing happens when it is not suspended. */
void exchange_resume(struct http_exchange *x);
/* http_api_response_headers into an answer. */
void exchange_add_headers(struct http_exchange *x, struct MHD_Response *m);

/* Before the call is invoked, and in the place of http_answer(). */
void share_prepare(struct http_exchange *x);
void share_answer(struct http_exchange *x);

/* For the auditor, if there is one (http/audit.h). Begin: false, the request may not go on. End:
 * what comes first counts. */
bool exchange_note_begin(struct http_exchange *x, const struct rpc_origin *from);
void exchange_note_end(struct http_exchange *x, int status, const char *error);

/* A message to the loop with a reference. */
void exchange_post(struct http_exchange *x, void (*fn)(void *x));

/* From the library: the whole request is there, or the connection was resumed. */
enum MHD_Result exchange_run(struct http_exchange *x);
enum MHD_Result exchange_refuse(struct http_exchange *x, int status, const char *text);
/* Answers with the error of a call that was not run, and takes over the call. */
enum MHD_Result exchange_refuse_call(struct http_exchange *x, struct rpc_call *call);
/* Applies rpc_check_peer() to the caller of this request. */
bool exchange_enter(struct http_exchange *x, struct rpc_call *call);
/* Keeps the next part of the body in memory, unless the bodies of tasks already take too much. */
void exchange_add_body(struct http_exchange *x, const char *data, size_t n);
/* preauthorize.c: called after the headers of a request with a body, and again if the connection is
 * resumed before x->screened is set. */
enum MHD_Result exchange_screen(struct http_exchange *x);
/* Keeps the connection open for a moment after the library has closed it. A caller that writes its
 * whole body before it reads would otherwise see a reset instead of the answer. */
void exchange_linger(struct http_exchange *x);
/* The library is done with it. */
void exchange_completed(struct http_exchange *x);

/* Loop only. Freed once the library has stopped; NULL: no memory or descriptor. */
struct http_watches *http_watches_new(struct http_server *s);
struct http_watches *http_watches_free(struct http_watches *w);
/* On the library's thread, once the call is on its way: the loop will notice if the reader goes. */
void exchange_watch(struct http_exchange *x);
/* With the lock held, before the library closes the connection. */
void exchange_unwatch(struct http_exchange *x);
/* Loop only: the reader is gone. */
void exchange_gone(struct http_exchange *x);
void exchange_gone_posted(void *x); /* the same as a message */

/* The prepared call becomes a WebSocket's, or the request is refused. */
enum MHD_Result websocket_answer(struct http_exchange *x);
/* Loop only: says goodbye to all of them. */
void websockets_stop(struct http_server *s);

/* Streams. */
void stream_prepare(struct http_exchange *x);
enum MHD_Result stream_answer(struct http_exchange *x);
/* The same for ROUTE_DIGEST; called again whenever the connection is resumed. */
enum MHD_Result digest_answer(struct http_exchange *x);
/* Loop only; tells the producer, once. */
void stream_cancel(struct http_exchange *x);
