// SPDX-License-Identifier: Apache-2.0
/* Defines the routes below /v1/setup, which the commands of `nomad setup` use. */
#include "http/endpoints.h"

const struct http_route http_setup_routes[] = {
    {HTTP_GET, "/v1/setup/info", "Setup.Info", .params = "key=ID"},
    {HTTP_WRITE, "/v1/setup/ca", "Setup.Configure", .flags = ROUTE_BODY | ROUTE_NO_ANSWER},
    {HTTP_WRITE, "/v1/setup/token", "Setup.CreateToken", .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_WRITE, "/v1/setup/join", "Setup.Join", .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/setup/credentials", "Setup.List"},
    {HTTP_DELETE, "/v1/setup/credential/*", "Setup.Revoke", .id = "ID", .flags = ROUTE_NO_ANSWER},
    {0},
};
