// SPDX-License-Identifier: Apache-2.0
/* Validates `volume` and `volume_mount` blocks. */
#include "jobspec/validate.h"
#include "model/volume.h"

static void validate_per_alloc(struct findings *f, const struct job *j, const struct task_group *g,
                               const struct volume_request *v)
{
    if (!v->per_alloc)
        return;
    if (job_runs_everywhere(j))
        find(f, "volume \"%s\": system jobs cannot have per_alloc volumes", v->name);
    if (g->update && g->update->canary > 0)
        find(f, "volume \"%s\": per_alloc and canaries exclude each other", v->name);
    if (v->sticky)
        find(f, "volume \"%s\": per_alloc and sticky exclude each other", v->name);
}

static void validate_modes(struct findings *f, const struct volume_request *v)
{
    static const char *const access[] = {VOLUME_READER, VOLUME_WRITER, VOLUME_SINGLE_WRITER,
                                         VOLUME_MULTI_WRITER};
    static const char *const attachment[] = {VOLUME_FILESYSTEM, VOLUME_BLOCK_DEVICE};
    if (!isempty(v->access_mode) && !text_in_array(v->access_mode, access, ARRAY_LEN(access)))
        find(f,
             "volume \"%s\": a host volume's access_mode is one of " VOLUME_READER
             ", " VOLUME_WRITER ", " VOLUME_SINGLE_WRITER ", " VOLUME_MULTI_WRITER "; got \"%s\"",
             v->name, v->access_mode);
    if (!isempty(v->attachment_mode) &&
        !text_in_array(v->attachment_mode, attachment, ARRAY_LEN(attachment)))
        find(f,
             "volume \"%s\": attachment_mode is " VOLUME_FILESYSTEM " or " VOLUME_BLOCK_DEVICE
             ", got \"%s\"",
             v->name, v->attachment_mode);
    if (streq(v->access_mode, VOLUME_READER) && !v->read_only)
        find(f, "volume \"%s\": access_mode \"%s\" wants read_only = true", v->name,
             v->access_mode);
}

void validate_volumes(struct findings *f, const struct job *j, const struct task_group *g)
{
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *v = g->volumes.items[i].value;
        if (volume_is_csi(v)) {
            validate_per_alloc(f, j, g, v);
            validate_csi_volume(f, g, v);
            continue;
        }
        if (!streq(v->type, "host"))
            find(f, "volume \"%s\": its type must be \"host\" or \"csi\", got \"%s\"",
                 nonull(v->name), nonull(v->type));
        if (isempty(v->source))
            find(f, "volume \"%s\" has no source: the name that nodes know it by", nonull(v->name));
        if (v->mount_options)
            find(f, "volume \"%s\": host volumes have no mount_options", nonull(v->name));
        validate_per_alloc(f, j, g, v);
        validate_modes(f, v);
    }
}

static void report_undefined(struct findings *f, const struct task_group *g, const char *name)
{
    enum { NAMES_SHOWN = 20 };
    cleanup_buf struct buf have = {0};
    if (findings_are_full(f))
        return;
    for (size_t i = 0; i < MIN(g->volumes.n, (size_t)NAMES_SHOWN); i++)
        buf_printf(&have, "%s\"%s\"", i ? ", " : "", g->volumes.items[i].key);
    if (g->volumes.n > NAMES_SHOWN)
        buf_printf(&have, " and %zu more", g->volumes.n - NAMES_SHOWN);
    find(f, "volume_mount: the group has no volume \"%s\"%s%s%s", name, have.n ? " (it has " : "",
         nonull(have.p), have.n ? ")" : "");
}

void validate_volume_mounts(struct findings *f, const struct task_group *g, const struct task *t)
{
    static const char *const propagation[] = {"private", "host-to-task", "bidirectional"};
    static const char *const labels[] = {"z", "Z"};
    OBJS_FOR (const struct volume_mount, m, t->volume_mounts) {
        if (isempty(m->volume))
            find(f, "volume_mount: volume is missing");
        else if (!omap_get(&g->volumes, m->volume))
            report_undefined(f, g, m->volume);
        if (isempty(m->destination))
            find(f, "volume_mount of \"%s\": destination is missing", nonull(m->volume));
        if (!isempty(m->propagation_mode) &&
            !text_in_array(m->propagation_mode, propagation, ARRAY_LEN(propagation)))
            find(f,
                 "volume_mount of \"%s\": propagation_mode is private, host-to-task or "
                 "bidirectional, got \"%s\"",
                 nonull(m->volume), m->propagation_mode);
        if (!isempty(m->selinux_label) &&
            !text_in_array(m->selinux_label, labels, ARRAY_LEN(labels)))
            find(f, "volume_mount of \"%s\": selinux_label is z or Z, got \"%s\"",
                 nonull(m->volume), m->selinux_label);
    }
}
