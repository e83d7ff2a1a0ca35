// SPDX-License-Identifier: Apache-2.0
/* The tables of the endpoint families. */
#pragma once
#include "http/router.h"

extern struct http_route http_kind_routes[]; /* objects.c fills this before main() runs. */
extern const struct http_route http_job_routes[], http_node_routes[], http_alloc_routes[],
    http_eval_routes[], http_fs_routes[], http_access_routes[], http_agent_routes[],
    http_object_routes[], http_absent_routes[], http_deployment_routes[], http_keyring_routes[],
    http_service_routes[], http_variable_routes[], http_volume_routes[], http_csi_routes[],
    http_event_routes[], http_setup_routes[], http_ui_routes[];
