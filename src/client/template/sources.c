// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_runner.h"
#include "client/template/source.h"

struct template_asker template_asker_of(struct task_runner *tr)
{
    return (struct template_asker){.alloc = tr->home->alloc,
                                   .task = tr->task,
                                   .region = tr->home->env->config.region,
                                   .tokens = &tr->tokens.all,
                                   .tr = tr};
}

const struct template_source *const template_sources[] = {
    &template_source_nomad,
    &template_source_consul,
    &template_source_vault,
    &template_source_plugin,
    &template_source_sockaddr,
    &template_source_env,
    NULL,
};
