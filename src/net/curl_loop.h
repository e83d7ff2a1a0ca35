// SPDX-License-Identifier: Apache-2.0
/* libcurl's transfers on a libuv loop: none of them ever waits. Callers set the options of their
 * own handles; time limits are curl's (CURLOPT_TIMEOUT_MS). */
#pragma once
#include <curl/curl.h>
#include <uv.h>

#include "net/system_ca.h"

struct curl_loop;

/* `done` is the last call; the handle is its caller's again, who may start another transfer. */
typedef void (*curl_loop_done_cb)(void *user, CURL *h, CURLcode r);

/* NULL: memory. */
struct curl_loop *curl_loop_new(uv_loop_t *loop);
/* Every transfer has ended or was cancelled. Then run the loop until its handles are closed.
 * Accepts NULL; returns NULL. */
struct curl_loop *curl_loop_free(struct curl_loop *l);

/* Returns the loop's copy of the machine's certificate authorities, for system_ca_use(). */
struct system_ca *curl_loop_system_ca(struct curl_loop *l);

/* Takes the handle's CURLOPT_PRIVATE. Nothing is called before this returns. -ENOMEM. */
struct curl_transfer;
int curl_loop_start(struct curl_loop *l, CURL *h, curl_loop_done_cb done, void *user,
                    struct curl_transfer **ret);
/* Nothing is called any more; not from inside of curl's own callbacks. The handle is the caller's.
 * Accepts NULL; returns NULL. */
struct curl_transfer *curl_transfer_cancel(struct curl_transfer *t);
