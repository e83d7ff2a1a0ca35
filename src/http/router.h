// SPDX-License-Identifier: Apache-2.0
/* From a request to a call of the method table and from its reply to an answer: one table row an
 * endpoint. Pure but for the method table; the server does the waiting.
 * Paths, parameters, codes and texts are Nomad's (command/agent of 1.0.18). */
#pragma once
#include "http/uri.h"
#include "model/json.h"
#include "rpc/rpc.h"

enum http_methods {
    HTTP_GET = 1 << 0,
    HTTP_WRITE = 1 << 1, /* PUT and POST alike */
    HTTP_DELETE = 1 << 2,
    HTTP_OPTIONS = 1 << 3, /* No route has it: exchange.c answers preflight requests. */
};

struct http_request {
    unsigned method; /* one of http_methods; 0: any other */
    struct uri uri;
    struct str body;         /* NUL-terminated, but for ROUTE_UPLOAD */
    const char *token;       /* X-Nomad-Token */
    const char *csi_secrets; /* X-Nomad-CSI-Secrets */
    const char *id;          /* what the pattern's `*` stood for */
    struct strs unknown;     /* fields of the body that nobody knows */
    const char *warning;     /* The header X-Nomad-Warning names what has no effect; or NULL. */
    bool secrets;            /* The method's answer shows its FF_SECRET fields. */
    struct arena *arena;
    const struct http_api *api;
    const struct http_route *route; /* http_prepare() sets this. */
};

struct http_response {
    int status;
    const char *content_type; /* NULL: no body */
    struct buf body;
    uint64_t index;
    nsec_t last_contact;
    bool known_leader;
    const char *next_token;    /* X-Nomad-NextToken; NULL: none */
    const struct skv *headers; /* more, ended by a NULL key; or NULL */
    bool has_index, has_meta;  /* X-Nomad-Index alone, or all three */
};

enum http_route_flags {
    ROUTE_BODY = 1 << 0,      /* the body is the method's arguments in JSON */
    ROUTE_OPTIONAL = 1 << 1,  /* ... or empty */
    ROUTE_PLAIN = 1 << 2,     /* a stream of bytes: text/plain whatever is in it */
    ROUTE_NO_ANSWER = 1 << 3, /* nothing in the answer's body */
    ROUTE_TEXT = 1 << 4,      /* the reply's field Text, if there is any, instead of JSON */
    ROUTE_WEBSOCKET = 1 << 5, /* messages both ways */
    ROUTE_HEALTH = 1 << 6,    /* 429 when the reply's field Healthy is false */
    ROUTE_UPLOAD = 1 << 7,    /* The body may be as large as a snapshot. */
    ROUTE_DIGEST = 1 << 8,    /* a stream with its checksum in the header Digest */
    ROUTE_SHARED = 1 << 9,    /* JSON that follows from address, rights and state alone */
    ROUTE_ENDLESS = 1 << 10,  /* The stream is complete wherever it ends, so a stop is no error. */
    ROUTE_ANY_ID = 1 << 11,   /* An ID that is no UUID is not refused; nothing has it. */
    ROUTE_FIRST = 1 << 12,    /* The response is the first object of the list in `show`. */
    ROUTE_TIMED = 1 << 13,    /* With ROUTE_SHARED: the response also depends on the time. */
    ROUTE_SLOW = 1 << 14,     /* The method may take as long as a blocking query. */
    ROUTE_QUERY_META = 1 << 15, /* The response has the headers of a blocking query. */
};

struct http_route {
    unsigned methods;
    const char *pattern; /* one `*` stands for any text that is not empty, slashes too */
    const char *rpc;     /* method; NULL: `local` answers */
    const char *id;      /* argument that takes what `*` stood for */
    const char *params;  /* "purge=Purge all=All": query parameter to argument */
    const char *show;    /* field of the reply that is the answer; NULL: the whole reply */
    const char *when;    /* only with this query parameter, or "this=value": before the row
                            without it */
    const char *missing; /* 404 with this text when what would be shown is not there */
    unsigned flags;
    /* Checks and completes the arguments. -EINVAL after http_error(). */
    int (*prepare)(struct http_request *req, void *args, struct http_response *resp);
    void (*local)(struct http_request *req, struct http_response *resp);
    /* Writes the answer instead of showing the reply. */
    void (*print)(struct json_writer *w, const void *reply);
    /* Another status than 200; 204: without a body. */
    int (*status)(const void *reply);
    /* Writes further keys into the object shown, or into each of the list. */
    void (*more)(struct json_writer *w, const void *obj);
    const struct object_kind *kind; /* The row of model/kinds.def that the route comes from. */
};

/* What endpoints need of the agent. */
struct http_api {
    struct rpc_table *rpc;
    const char *region;
    bool ui;              /* the web interface is served */
    bool strange_servers; /* this agent has none: those that it asks may be Nomad's own */
    const struct http_route *const *routes; /* tables, each ended by a row without pattern */
};

/* Sets status and text; returns -EINVAL. */
int http_error(struct http_response *resp, int status, const char *fmt, ...) printf_like(3, 4);
/* The most specific row for path and method, of equal ones the first; NULL with 404 or 405 in resp.
 * Fills req->id. */
const struct http_route *http_route(struct http_request *req, struct http_response *resp);
/* Reads a parameter that is true if it has no value. Returns -EINVAL after http_error(). */
int http_switch(const struct http_request *req, const char *name, struct http_response *resp,
                bool *ret);
/* Sets the region, the namespace and the token of a call from the query and the headers. */
void http_place_call(const struct http_request *req, struct rpc_common *c);
/* The call with its arguments filled; NULL with an error in resp (400, 501). */
struct rpc_call *http_prepare(const struct http_route *route, struct http_request *req,
                              struct http_response *resp);
/* The answer of a finished call, or its error. */
void http_answer(const struct http_route *route, const struct http_request *req,
                 const struct rpc_call *call, struct http_response *resp);
void http_answer_head(const struct rpc_call *call, struct http_response *resp); /* its X-Nomad-* */
/* Answers with JSON as the request wants it (`?pretty`). */
void http_json(const struct http_request *req, struct http_response *resp, const struct schema *s,
               const void *obj);
unsigned http_json_flags(const struct http_request *req);
/* Every table of src/http, ended by NULL. */
extern const struct http_route *const http_routes[];
