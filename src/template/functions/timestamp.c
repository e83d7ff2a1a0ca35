// SPDX-License-Identifier: Apache-2.0
/* The template function timestamp. */
#include <inttypes.h>

#include "template/functions/time.h"

static int fn_timestamp(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    nsec_t now = call_now(c);
    struct any_time t = {.s = now / NSEC_SEC, .ns = (int32_t)(now % NSEC_SEC), .zone = "UTC"};
    if (c->n > 1)
        return call_fail(c, "timestamp: wrong number of arguments, expected 0 or 1, but got %zu",
                         c->n);
    if (c->n && str_eqz(c->args[0].s, "unix"))
        buf_printf(&b, "%" PRId64, t.s);
    else
        time_format_layout(&b, t, c->n ? c->args[0].s : str_of(TIME_RFC3339));
    return call_text(c, &b, ret);
}

const struct function fn_time[] = {{"timestamp", "s*", fn_timestamp}, {0}};
