// SPDX-License-Identifier: Apache-2.0
/* How a task gets a token of Consul's for its identity: POST /v1/acl/login. Pure. */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "model/schema.h"

struct consul_login {
    const char *method; /* Consul's name of the auth method */
    const char *jwt;
    const char *task, *node_id; /* Consul shows them with the token */
};
void consul_login_write(const struct consul_login *l, struct buf *ret);
/* until 0: it does not end. Texts are of `a`. -EAGAIN: nobody answered, or not now. -EACCES: it is
 * refused. Both with text. -ENOMEM. */
int consul_login_read(struct arena *a, int status, struct str body, const char **ret_token,
                      nsec_t *ret_until, struct err *err);
