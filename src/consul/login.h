// SPDX-License-Identifier: Apache-2.0
/* Builds the request and parses the response of POST /v1/acl/login, with which a task exchanges its
 * workload identity for a Consul token. Both functions are pure; the caller sends the request. */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "model/schema.h"

struct consul_login {
    const char *method; /* The name of the auth method in Consul. */
    const char *jwt;
    const char *task, *node_id; /* Metadata that Consul shows with the token. */
};
/* Appends the request's JSON body. */
void consul_login_write(const struct consul_login *l, struct buf *ret);
/* Gets the token, allocated in `a`, and its expiry time, which is 0 if it never expires. Returns 0,
 * -ENOMEM, -EAGAIN if Consul did not respond or failed temporarily, or -EACCES if it refused the
 * login. The last two set `err`. */
int consul_login_read(struct arena *a, int status, struct str body, const char **ret_token,
                      nsec_t *ret_until, struct err *err);
