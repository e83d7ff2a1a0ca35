// SPDX-License-Identifier: Apache-2.0
/* /v1/nodes, /v1/node/... */
#include <errno.h>

#include "http/endpoints.h"
#include "model/legacy_resources.h"
#include "rpc/messages.h"
#include "rpc/messages_node.h"

static int prepare_eligibility(struct http_request *req, void *args, struct http_response *resp)
{
    struct node_eligibility_args *a = args;
    int32_t e;
    if (enum_parse(&node_eligibility_texts, str_of(nonull(a->eligibility)), &e) < 0)
        return http_error(resp, 400, "invalid scheduling eligibility \"%s\"",
                          nonull(a->eligibility));
    return 0;
}

/* What the API calls the specification is the strategy between agents. */
static int prepare_drain(struct http_request *req, void *args, struct http_response *resp)
{
    struct node_drain_args *a = args;
    if (!a->strategy)
        a->strategy = a->spec;
    a->spec = NULL;
    return 0;
}

const struct http_route http_node_routes[] = {
    {HTTP_GET, "/v1/nodes", "Node.List", .show = "Nodes",
     .params = "resources=Fields.Resources os=Fields.OS", .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/nodes/diagnosis", "Node.Diagnose", .params = "node=NodeID", .show = "Diagnoses",
     .flags = ROUTE_SHARED | ROUTE_TIMED},
    {HTTP_GET, "/v1/node/*", "Node.GetNode", .id = "NodeID", .show = "Node",
     .missing = "node not found", .more = legacy_write_node},
    {HTTP_GET, "/v1/node/*/allocations", "Node.GetAllocs", .id = "NodeID", .show = "Allocs",
     .more = legacy_write_alloc, .flags = ROUTE_SHARED | ROUTE_ANY_ID},
    {HTTP_GET, "/v1/node/*/moves", "Node.Moves", .id = "NodeID", .show = "Moves"},
    {HTTP_WRITE, "/v1/node/*/purge", "Node.Deregister", .id = "NodeID"},
    {HTTP_WRITE, "/v1/node/*/evaluate", "Node.Evaluate", .id = "NodeID"},
    {HTTP_WRITE, "/v1/node/*/eligibility", "Node.UpdateEligibility", .id = "NodeID",
     .flags = ROUTE_BODY, .prepare = prepare_eligibility},
    {HTTP_WRITE, "/v1/node/*/drain", "Node.UpdateDrain", .id = "NodeID", .flags = ROUTE_BODY,
     .prepare = prepare_drain},
    {HTTP_WRITE, "/v1/node/*/drain/plan", "Node.PlanDrain", .id = "NodeID", .flags = ROUTE_BODY,
     .prepare = prepare_drain},
    {0},
};
