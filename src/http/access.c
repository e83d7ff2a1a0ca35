// SPDX-License-Identifier: Apache-2.0
/* The routes below /v1/acl that objects.c does not derive from model/kinds.def. */
#include "http/endpoints.h"
#include "rpc/messages_access.h"

static int prepare_bootstrap(struct http_request *req, void *args, struct http_response *resp)
{
    ((struct acl_bootstrap_args *)args)->c.auth_token = NULL; /* Any token is ignored. */
    return 0;
}

const struct http_route http_access_routes[] = {
    {HTTP_WRITE, "/v1/acl/bootstrap", "ACL.Bootstrap",
     .flags = ROUTE_BODY | ROUTE_OPTIONAL | ROUTE_FIRST, .prepare = prepare_bootstrap,
     .show = "Tokens"},
    {HTTP_GET, "/v1/acl/policy/self", "ACL.ListPolicies", .show = "Policies"},
    {HTTP_GET, "/v1/acl/token/self", "ACL.GetTokenSelf", .show = "Token",
     .missing = "ACL token not found"},
    {HTTP_WRITE, "/v1/acl/token/onetime", "ACL.UpsertOneTimeToken"},
    {HTTP_WRITE, "/v1/acl/token/onetime/exchange", "ACL.ExchangeOneTimeToken", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/acl/identity/client-introduction-token", "ACL.CreateClientIntroductionToken",
     .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_GET, "/v1/acl/role/name/*", "ACL.GetRoleByName", .id = "RoleName", .show = "ACLRole",
     .missing = "ACL role not found"},
    {HTTP_WRITE, "/v1/acl/login", "ACL.Login", .flags = ROUTE_BODY, .show = "ACLToken"},
    {HTTP_WRITE, "/v1/acl/oidc/auth-url", "ACL.OIDCAuthURL", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/acl/oidc/complete-auth", "ACL.OIDCCompleteAuth", .flags = ROUTE_BODY,
     .show = "ACLToken"},
    {0},
};
