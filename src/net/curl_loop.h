// SPDX-License-Identifier: Apache-2.0
/* Runs libcurl transfers on a libuv event loop without blocking. The caller creates and configures
 * an easy handle, passes it to curl_loop_start() and gets it back in a callback. Call all functions
 * on the event loop.
 *
 * Before version 7.87, libcurl blocks until its resolver thread returns if a transfer ends during a
 * lookup. There, such a transfer is abandoned: it ends for the caller, and this module keeps its
 * handle until the lookup is over. */
#pragma once
#include <curl/curl.h>
#include <uv.h>

#include "net/system_ca.h"
#include "base/clock.h"

struct curl_loop;

/* Called once when a transfer ends. The callback may start another transfer, with the same handle
 * only after CURLE_OK. Otherwise it must free the handle. */
typedef void (*curl_loop_done_cb)(void *user, CURL *h, CURLcode r);

/* Returns NULL if memory runs out. */
struct curl_loop *curl_loop_new(uv_loop_t *loop);
/* Frees `l`. All transfers must have ended or been cancelled. The event loop must then run until
 * its handles are closed. Accepts NULL and returns NULL. */
struct curl_loop *curl_loop_free(struct curl_loop *l);

/* Returns the cache of the system's CA certificates, for system_ca_use(). */
struct system_ca *curl_loop_system_ca(struct curl_loop *l);

/* These replace the handle's corresponding options. */
struct curl_transfer_options {
    nsec_t timeout;
    nsec_t connect_timeout;                    /* 0 is libcurl's default. */
    curl_resolver_start_callback begin_lookup; /* It may be NULL. */
    curl_opensocket_callback open_socket;      /* It may be NULL. */
    curl_loop_done_cb done;
    void *user;
};

struct curl_transfer;
/* Starts a transfer and overwrites the handle's CURLOPT_PRIVATE. No callback runs before this
 * returns. Returns 0 or -ENOMEM. */
int curl_loop_start(struct curl_loop *l, CURL *h, const struct curl_transfer_options *options,
                    struct curl_transfer **ret);
/* Cancels a transfer, after which no callback runs and the caller must free the handle at once. Do
 * not call this from one of libcurl's own callbacks. Accepts NULL and returns NULL. */
struct curl_transfer *curl_transfer_cancel(struct curl_transfer *t);
/* Replaces curl_easy_cleanup() for a handle that may have been started. Accepts NULL. */
void curl_loop_free_handle(CURL *h);
