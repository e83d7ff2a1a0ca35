// SPDX-License-Identifier: Apache-2.0
/* A small document from somebody else's web server, or a form sent there. It is bounded in size and
 * time, and certificates are checked. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "net/curl_loop.h"

struct web;

struct web_request {
    const char *url;    /* http or https */
    const char *ca;     /* PEM: who may vouch for the server; NULL or "": the system's CAs */
    const char *form;   /* sent with POST; NULL: a GET */
    const char *header; /* one more line; or NULL */
};

/* r: 0, or a negative errno with a text: no answer, none in time (10 s), or one that is too long
 * (1 MiB). Any status but 200 is -EPROTO, with the body still there. `body` lasts until this
 * returns. */
typedef void (*web_done_cb)(void *ctx, int r, struct str body, const struct err *err);

/* Nothing is called before this returns. NULL: memory. */
struct web *web_start(struct curl_loop *l, const struct web_request *q, web_done_cb done,
                      void *ctx);
/* Nothing is called any more. Accepts NULL; returns NULL. */
struct web *web_cancel(struct web *w);
