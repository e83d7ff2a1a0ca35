// SPDX-License-Identifier: Apache-2.0
/* The hooks of allocations and tasks, in the order in which they run (client/task/hooks.h). */
#include "client/alloc/alloc_holder.h"
#include "client/consul/task_consul.h"
#include "client/node/client_internal.h"
#include "client/session/exec_session.h"
#include "client/task/task_address.h"
#include "client/template/secret_values.h"
#include "client/template/step.h"
#include "client/vault/task_vault.h"

const struct step *const client_alloc_steps[] = {
    &step_alloc_record,  &step_alloc_directory, &step_alloc_memory,
    &step_alloc_secrets, &step_alloc_consul,    &step_alloc_vault,
    &step_alloc_user,    &step_alloc_data,      &step_alloc_owner,
    &step_alloc_tasks,   &step_alloc_ports,     &step_alloc_slice,
    &step_alloc_network, &step_alloc_shares,    NULL,
};

const struct step *const client_task_steps[] = {
    &step_allocation, &step_user,    &step_check,
    &step_directory,  &step_secrets, &step_identity,
    &step_consul,     &step_vault,   &step_secret_values,
    &step_api,        &step_payload, &step_artifacts,
    &step_templates,  &step_volumes, &step_image,
    &step_logs,       &step_weight,  &step_sessions,
    &step_holder,     &step_address, NULL,
};
