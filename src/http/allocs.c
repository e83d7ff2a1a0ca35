// SPDX-License-Identifier: Apache-2.0
/* /v1/allocations, /v1/allocation/..., /v1/client/allocation/... */
#include <errno.h>

#include "http/endpoints.h"
#include "model/legacy_resources.h"
#include "rpc/messages.h"
#include "rpc/messages_client.h"
#include "rpc/messages_launch.h"

static int prepare_signal(struct http_request *req, void *args, struct http_response *resp)
{
    struct alloc_signal_args *a = args;
    return isempty(a->signal) ? http_error(resp, 400, "Signal must be specified") : 0;
}

/* People's words for it are not those of the wire. */
static int prepare_pause(struct http_request *req, void *args, struct http_response *resp)
{
    static const char *const words[] = {
        [PAUSE_FORCED] = "pause", [PAUSE_FORBIDDEN] = "run", [PAUSE_BY_SCHEDULE] = "scheduled"};
    struct pause_args *a = args;
    for (int32_t i = PAUSE_FORCED; i <= PAUSE_BY_SCHEDULE; i++)
        if (streq(a->state, words[i])) {
            a->state = enum_text(&task_pause_texts, i);
            return 0;
        }
    return http_error(resp, 400, "Not a valid task schedule state: pause, run or scheduled");
}

/* ?command=["sh","-c","ls"] */
static int prepare_exec(struct http_request *req, void *args, struct http_response *resp)
{
    struct alloc_exec_args *a = args;
    const char *text = uri_param(&req->uri, "command");
    struct val v = val_null();
    struct err err;
    if (!isempty(text) && val_from_json(req->arena, str_of(text), &v, &err) < 0)
        return http_error(resp, 400, "command: %s", err.text);
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n; i++)
        if (v.list.items[i].type != VAL_STR ||
            strs_add(req->arena, &a->cmd, v.list.items[i].s.p) < 0)
            return http_error(resp, 400, "command must be a list of strings in JSON");
    return 0;
}

const struct http_route http_alloc_routes[] = {
    {HTTP_GET, "/v1/allocations", "Alloc.List", .show = "Allocations",
     .params = "resources=Fields.Resources task_states=Fields.TaskStates", .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/allocation/*", "Alloc.GetAlloc", .id = "AllocID", .show = "Alloc",
     .missing = "alloc not found", .more = legacy_write_alloc},
    {HTTP_WRITE, "/v1/allocation/*/stop", "Alloc.Stop", .id = "AllocID",
     .params = "no_shutdown_delay=NoShutdownDelay reschedule=Reschedule"},
    {HTTP_GET | HTTP_WRITE, "/v1/client/allocation/*/restart", "Allocations.Restart",
     .id = "AllocID", .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_WRITE, "/v1/client/allocation/*/signal", "Allocations.Signal", .id = "AllocID",
     .flags = ROUTE_BODY, .prepare = prepare_signal},
    {HTTP_GET | HTTP_WRITE, "/v1/client/allocation/*/gc", "Allocations.GarbageCollect",
     .id = "AllocID", .flags = ROUTE_NO_ANSWER},
    {HTTP_GET, "/v1/client/allocation/*/exec", "Allocations.Exec", .id = "AllocID",
     .params = "task=Task tty=Tty", .flags = ROUTE_WEBSOCKET, .prepare = prepare_exec},
    {HTTP_GET, "/v1/client/allocation/*/pause", "Allocations.GetPauseState", .id = "AllocID",
     .params = "task=Task"},
    {HTTP_WRITE, "/v1/client/allocation/*/pause", "Allocations.SetPauseState", .id = "AllocID",
     .flags = ROUTE_BODY, .prepare = prepare_pause},
    {HTTP_GET, "/v1/allocation/*/checks", "Allocations.Checks", .id = "AllocID", .show = "Results"},
    {HTTP_GET, "/v1/client/allocation/*/checks", "Allocations.Checks", .id = "AllocID",
     .show = "Results"},
    {HTTP_GET, "/v1/client/allocation/*/stats", "Allocations.Stats", .id = "AllocID",
     .params = "task=Task history=History", .show = "Stats"},
    {0},
};
