// SPDX-License-Identifier: Apache-2.0
#include "consul/login.h"

#include <errno.h>

#include "consul/consul.h"
#include "model/json.h"

void consul_login_write(const struct consul_login *l, struct buf *ret)
{
    struct json_writer w = json_writer(ret, 0);
    jw_obj_begin(&w);
    jw_key(&w, "AuthMethod");
    jw_str(&w, l->method);
    jw_key(&w, "BearerToken");
    jw_str(&w, l->jwt);
    jw_key(&w, "Meta");
    jw_obj_begin(&w);
    jw_key(&w, "requested_by");
    cleanup_buf struct buf by = {0};
    buf_printf(&by, "nomad_task_%s", l->task);
    jw_str(&w, by.p);
    jw_key(&w, "node_id");
    jw_str(&w, l->node_id);
    jw_obj_end(&w);
    jw_obj_end(&w);
    ret->failed |= by.failed;
}

int consul_login_read(struct arena *a, int status, struct str body, const char **ret_token,
                      nsec_t *ret_until, struct err *err)
{
    struct val v;
    nsec_t until = 0;
    if (status != 200)
        return consul_failure(status, body, err);
    int r = val_from_json(a, body, &v, err);
    if (r == -ENOMEM)
        return r;
    const char *token = r == 0 ? val_text_or_null(v, "SecretID") : NULL;
    const char *end = r == 0 ? val_text_or_null(v, "ExpirationTime") : NULL;
    if (isempty(token) || (end && time_parse_rfc3339(str_of(end), &until) < 0))
        return err_set(err, -EACCES, "the answer has no token");
    *ret_token = token;
    *ret_until = MAX(until, 0);
    return 0;
}
