// SPDX-License-Identifier: Apache-2.0
/* Records call metrics under Nomad's names: Node.UpdateStatus is
 * nomad.nomad.client.update_status. */
#include <ctype.h>

#include "base/metric.h"
#include "rpc/table.h"

static const struct {
    const char *service, *name;
} renamed[] = {
    {"Node.", "client"},
    {"NodeMeta.", "client_meta"},
    {"Allocations.", "client_allocations"},
};

/* "GetClientAllocs" -> "get_client_allocs", up to the dot or the end. */
static size_t to_snake_case(char *to, size_t size, const char *from)
{
    size_t n = 0;
    for (const char *p = from; *p && *p != '.' && n + 2 < size; p++) {
        if (isupper((unsigned char)*p) && p > from)
            to[n++] = '_';
        to[n++] = (char)tolower((unsigned char)*p);
    }
    to[n] = '\0';
    return n;
}

static void format_metric_name(const struct rpc_method *m, char ret[128])
{
    const char *dot = strchr(m->name, '.');
    int n = (int)(stpcpy(ret, "nomad.nomad.") - ret);
    size_t i = 0;
    while (i < ARRAY_LEN(renamed) && !has_prefix(m->name, renamed[i].service))
        i++;
    n += i < ARRAY_LEN(renamed) ? (int)(stpcpy(ret + n, renamed[i].name) - (ret + n))
                                : (int)to_snake_case(ret + n, 64, m->name);
    ret[n++] = '.';
    to_snake_case(ret + n, 128 - (size_t)n, dot ? dot + 1 : "");
}

void rpc_measure(const struct rpc_call *call)
{
    char name[128];
    if (call->method->flags & RPC_AGENT)
        return;
    format_metric_name(call->method, name);
    metric_time(name, call->began);
    if (call->from)
        metric_count("nomad.nomad.rpc.request", 1);
    if (call->from && call->code)
        metric_count("nomad.nomad.rpc.request_error", 1);
}
