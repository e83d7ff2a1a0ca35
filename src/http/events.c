// SPDX-License-Identifier: Apache-2.0
/* Defines the route /v1/event/stream. */
#include <errno.h>

#include "http/endpoints.h"
#include "rpc/messages_monitor.h"

/* Adds a filter such as "Job:web"; "Job" means "Job:*". Each topic gets space for `max_keys`
 * keys. */
static int add_topic(struct arena *a, struct val_entry *topics, size_t *n, size_t max_keys,
                     const char *text)
{
    struct str name = str_n(text, strcspn(text, ":"));
    size_t i = 0;
    while (i < *n && !str_eq(topics[i].key, name))
        i++;
    if (i == *n)
        topics[(*n)++] = (struct val_entry){
            name, {.type = VAL_LIST, .list = {arena_array(a, struct val, max_keys), 0}}};
    struct val *keys = &topics[i].value;
    if (!keys->list.items)
        return -ENOMEM;
    keys->list.items[keys->list.n++] = val_str(str_of(text[name.n] ? text + name.n + 1 : "*"));
    return 0;
}

static int prepare_stream(struct http_request *req, void *args, struct http_response *resp)
{
    enum { TOPICS_MAX = 32 };
    struct event_stream_args *a = args;
    struct val_entry *topics = arena_array(req->arena, struct val_entry, TOPICS_MAX);
    size_t n = 0, max_keys = req->uri.n_params + 1;
    int r = topics ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < req->uri.n_params; i++) {
        if (n == TOPICS_MAX)
            return http_error(resp, 400, "Invalid topic query: there are not so many topics");
        const char *topic = req->uri.params[i].value;
        if (!streq(req->uri.params[i].key, "topic"))
            continue;
        if (strchr(topic, ':') != strrchr(topic, ':'))
            return http_error(resp, 400,
                              "Invalid topic query: Invalid key value pair for topic, topic: %s",
                              topic);
        r = add_topic(req->arena, topics, &n, max_keys, topic);
    }
    if (r < 0 ||
        (!uri_has(&req->uri, "topic") && add_topic(req->arena, topics, &n, max_keys, "*") < 0))
        return http_error(resp, 503, "out of memory");
    a->topics = val_map_of(topics, n);
    a->index = MIN(a->c.min_query_index, (uint64_t)INT64_MAX); /* Nomad's is signed. */
    a->c.min_query_index = 0;
    return 0;
}

const struct http_route http_event_routes[] = {
    {HTTP_GET, "/v1/event/stream", "Event.Stream", .flags = ROUTE_ENDLESS,
     .prepare = prepare_stream},
    {0},
};
