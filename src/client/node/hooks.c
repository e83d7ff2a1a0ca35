// SPDX-License-Identifier: Apache-2.0
/* The hooks of allocations and tasks, in the order in which they run (client/task/hooks.h). */
#include "client/alloc/alloc_devices.h"
#include "client/alloc/alloc_holder.h"
#include "client/consul/task_consul.h"
#include "client/node/client_internal.h"
#include "client/session/exec_session.h"
#include "client/task/runtime_dir.h"
#include "client/task/systemd_credentials.h"
#include "client/task/task_address.h"
#include "client/task/task_csi.h"
#include "client/task/task_readiness.h"
#include "client/task/task_resize.h"
#include "client/task/task_sockets.h"
#include "client/task/task_usage.h"
#include "client/template/hook.h"
#include "client/template/secret_values.h"
#include "client/vault/task_vault.h"

const struct hook *const client_alloc_hooks[] = {
    &hook_alloc_record,  &hook_alloc_directory, &hook_alloc_memory,
    &hook_alloc_secrets, &hook_alloc_consul,    &hook_alloc_vault,
    &hook_alloc_user,    &hook_alloc_data,      &hook_alloc_owner,
    &hook_alloc_tasks,   &hook_alloc_ports,     &hook_alloc_slice,
    &hook_alloc_network, &hook_alloc_shares,    NULL,
};

const struct hook *const client_task_hooks[] = {
    &hook_allocation,
    &hook_user,
    &hook_validate,
    &hook_directory,
    &hook_secrets,
    &hook_identity,
    &hook_consul,
    &hook_vault,
    &hook_secret_values,
    &hook_api,
    &hook_payload,
    &hook_artifacts,
    &hook_templates,
    &hook_volumes,
    &hook_csi_volumes,
    &hook_csi_plugin,
    &hook_image,
    &hook_logs,
    &hook_weight,
    &hook_sessions,
    &hook_holder,
    &hook_address,
    &hook_sockets,
    &hook_runtime_dir,
    &hook_systemd_credentials,
    &hook_readiness,
    &hook_resize,
    &hook_replaced_token,
    &hook_usage,
    &hook_devices,
    NULL,
};
