// SPDX-License-Identifier: Apache-2.0
/* Defines the routes for service registrations, including those of a job or an allocation. */
#include "http/endpoints.h"
#include "rpc/messages_service.h"

/* /v1/service/<name>/<ID> is one instance: it can only be deleted. */
static int prepare_get(struct http_request *req, void *args, struct http_response *resp)
{
    const char **critical = &((struct service_name_args *)args)->critical;
    if (isempty(*critical))
        *critical = CRITICAL_DEFAULT;
    else if (!streq(*critical, CRITICAL_INCLUDE) && !streq(*critical, CRITICAL_OMIT))
        return http_error(resp, 400,
                          "critical must be \"" CRITICAL_INCLUDE "\" or \"" CRITICAL_OMIT "\"");
    return strchr(req->id, '/') ? http_error(resp, 405, "Invalid method") : 0;
}

static int prepare_delete(struct http_request *req, void *args, struct http_response *resp)
{
    const char *slash = strchr(req->id, '/');
    if (!slash)
        return http_error(resp, 405, "Invalid method");
    if (!slash[1])
        return http_error(resp, 400, "missing service id");
    ((struct service_id_args *)args)->id = slash + 1;
    return 0;
}

const struct http_route http_service_routes[] = {
    {HTTP_GET, "/v1/services", "ServiceRegistration.List", .show = "Services",
     .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/service/*", "ServiceRegistration.GetService", .id = "ServiceName",
     .params = "choose=Choose critical=Critical", .show = "Services", .prepare = prepare_get},
    {HTTP_DELETE, "/v1/service/*", "ServiceRegistration.DeleteByID", .flags = ROUTE_NO_ANSWER,
     .prepare = prepare_delete},
    {HTTP_GET, "/v1/allocation/*/services", "Alloc.GetServiceRegistrations", .id = "AllocID",
     .show = "Services"},
    {HTTP_GET, "/v1/job/*/services", "Job.GetServiceRegistrations", .id = "JobID",
     .show = "Services"},
    {0},
};
