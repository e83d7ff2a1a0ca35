// SPDX-License-Identifier: Apache-2.0
/* Defines the routes for deployments. */
#include "http/endpoints.h"

const struct http_route http_deployment_routes[] = {
    {HTTP_GET, "/v1/deployments", "Deployment.List", .show = "Deployments", .flags = ROUTE_SHARED},
    {HTTP_GET, "/v1/deployment/*", "Deployment.GetDeployment", .id = "DeploymentID",
     .show = "Deployment", .missing = "deployment not found"},
    {HTTP_GET, "/v1/deployment/allocations/*", "Deployment.Allocations", .id = "DeploymentID",
     .show = "Allocations"},
    {HTTP_WRITE, "/v1/deployment/promote/*", "Deployment.Promote", .id = "DeploymentID",
     .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/deployment/pause/*", "Deployment.Pause", .id = "DeploymentID",
     .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/deployment/fail/*", "Deployment.Fail", .id = "DeploymentID",
     .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_WRITE, "/v1/deployment/unblock/*", "Deployment.Unblock", .id = "DeploymentID",
     .flags = ROUTE_BODY | ROUTE_OPTIONAL},
    {HTTP_WRITE, "/v1/deployment/allocation-health/*", "Deployment.SetAllocHealth",
     .id = "DeploymentID", .flags = ROUTE_BODY},
    {0},
};
