// SPDX-License-Identifier: Apache-2.0
/* What Nomad's API has and this agent has not: a clear answer instead of "not found", or of an ID
 * that ends with the path's last word. */
#include "http/endpoints.h"

static void not_yet(struct http_request *req, struct http_response *resp)
{
    http_error(resp, 501, "not supported yet: %s", req->uri.path);
}

static void enterprise(struct http_request *req, struct http_response *resp)
{
    http_error(resp, 501, "Nomad Enterprise only endpoint");
}

/* Nomad's library recognizes the free edition by this status. */
static void no_license(struct http_request *req, struct http_response *resp)
{
    resp->status = 204;
}

static void no_acls(struct http_request *req, struct http_response *resp)
{
    http_error(resp, 400, "ACL support disabled");
}

#define ANY (HTTP_GET | HTTP_WRITE | HTTP_DELETE)
#define NOT_YET(METHODS, PATH)                                                                     \
    {                                                                                              \
        METHODS, PATH, .local = not_yet                                                            \
    }
#define ENTERPRISE(PATH)                                                                           \
    {                                                                                              \
        ANY, PATH, .local = enterprise                                                             \
    }

const struct http_route http_absent_routes[] = {
    {ANY, "/v1/acl/*", .local = no_acls},
    NOT_YET(HTTP_WRITE, "/v1/agent/schedulers/config"),
    NOT_YET(HTTP_GET, "/v1/agent/pprof/*"),
    NOT_YET(ANY, "/v1/operator/*"),
    {HTTP_GET, "/v1/operator/license", .local = no_license},
    ENTERPRISE("/v1/operator/license"),
    ENTERPRISE("/v1/operator/utilization"),
    ENTERPRISE("/v1/sentinel/*"),
    ENTERPRISE("/v1/recommendations"),
    ENTERPRISE("/v1/recommendations/*"),
    ENTERPRISE("/v1/recommendation"),
    ENTERPRISE("/v1/recommendation/*"),
    {0},
};
