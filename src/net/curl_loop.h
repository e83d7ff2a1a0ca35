// SPDX-License-Identifier: Apache-2.0
/* Runs libcurl transfers on a libuv event loop without blocking. The caller creates and configures
 * an easy handle, including its timeout (CURLOPT_TIMEOUT_MS), passes it to curl_loop_start() and
 * gets it back in a callback. Call all functions on the event loop. */
#pragma once
#include <curl/curl.h>
#include <uv.h>

#include "net/system_ca.h"

struct curl_loop;

/* Called once when a transfer ends. The handle belongs to the caller again, and the callback may
 * start another transfer. */
typedef void (*curl_loop_done_cb)(void *user, CURL *h, CURLcode r);

/* Returns NULL if memory runs out. */
struct curl_loop *curl_loop_new(uv_loop_t *loop);
/* Frees `l`. All transfers must have ended or been cancelled. The event loop must then run until
 * its handles are closed. Accepts NULL and returns NULL. */
struct curl_loop *curl_loop_free(struct curl_loop *l);

/* Returns the cache of the system's CA certificates, for system_ca_use(). */
struct system_ca *curl_loop_system_ca(struct curl_loop *l);

struct curl_transfer;
/* Starts a transfer and overwrites the handle's CURLOPT_PRIVATE. No callback runs before this
 * returns. Returns 0 or -ENOMEM. */
int curl_loop_start(struct curl_loop *l, CURL *h, curl_loop_done_cb done, void *user,
                    struct curl_transfer **ret);
/* Cancels a transfer, after which no callback runs and the handle belongs to the caller again. Do
 * not call this from one of libcurl's own callbacks. Accepts NULL and returns NULL. */
struct curl_transfer *curl_transfer_cancel(struct curl_transfer *t);
