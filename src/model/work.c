// SPDX-License-Identifier: Apache-2.0
#include "model/work.h"

#include "model/group_change.h"
#include "model/instance.h"

#define THIS_VERSION UINT64_MAX

void job_compare_work(struct job *j, const struct job *old, uint64_t format)
{
    OBJS_FOR (struct task_group, g, j->task_groups) {
        g->work_index = g->tasks_index = 0;
        if (j->type != JOB_SYSBATCH || format < INSTANCE_FORMAT)
            continue;
        const struct task_group *was = old ? job_find_group(old, g->name) : NULL;
        const bool has_changed = !was || group_change(old, j, g) == CHG_DESTROY;
        const bool is_resized = was && j->resized_from_index;
        g->work_index = has_changed && !is_resized ? THIS_VERSION : was->work_index;
        g->tasks_index = has_changed ? THIS_VERSION : was->tasks_index;
    }
}

void job_number_work(struct job *j)
{
    OBJS_FOR (struct task_group, g, j->task_groups) {
        if (g->work_index == THIS_VERSION)
            g->work_index = j->job_modify_index;
        if (g->tasks_index == THIS_VERSION)
            g->tasks_index = j->job_modify_index;
    }
}

uint64_t job_work_index(const struct job *j, const char *group)
{
    const struct task_group *g = j->type == JOB_SYSBATCH ? job_find_group(j, group) : NULL;
    return g && g->work_index ? g->work_index : j->resized_from_index ?: j->job_modify_index;
}
