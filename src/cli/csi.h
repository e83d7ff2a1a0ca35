// SPDX-License-Identifier: Apache-2.0
/* Declares the CSI parts of the commands for volumes, nodes and allocations. Results are allocated
 * from the command's arena. Functions that return an int return 0, or print an error and return the
 * exit code. A volume's ID is complete, and belongs to the namespace c->ns. */
#pragma once
#include "cli/spec.h"
#include "cli/volume.h"

#define CSI_TITLE "[bold]Container Storage Interface[reset]"
#define CSI_SECRET_FLAG                                                                            \
    {                                                                                              \
        "secret", FLAG_LIST, "<key=value>", "Secret for the CSI plugin; may be repeated"           \
    }

/* --- csi_spec.c --- */
extern const struct spec_format csi_spec_format; /* It decodes a struct csi_volume. */
extern const char csi_example_hcl[], csi_example_json[];

/* --- csi_verbs.c --- */
/* Adds the values of a repeated flag of the form key=value to the map. */
int csi_read_pairs(struct cli *c, const char *flag, struct smap *map);
/* Sends the values of -secret with all further requests. */
int csi_set_secrets_header(struct cli *c);
/* Creates or registers the volume. */
int csi_submit_volume(struct cli *c, struct csi_volume *v, bool creates);
int csi_delete_volume(struct cli *c, const char *id);

/* --- csi_snapshot.c --- */
int csi_create_snapshot(struct cli *c, const char *volume_id, const char *name);
int csi_delete_snapshot(struct cli *c, const char *plugin_id, const char *id);
int csi_list_snapshots(struct cli *c);

/* --- csi_status.c --- */
/* Each stub is a csi_volume_view. */
const char *csi_volume_table(struct cli *c, const struct objs *stubs, bool shows_provider);
void csi_add_count_rows(struct cli *c, struct table *t, const struct csi_counts *counts);
int csi_print_volume_list(struct cli *c, const struct objs *stubs);
int csi_print_volume(struct cli *c, const char *id);
/* Prints nothing if the task mounts no CSI volume. */
void csi_print_task_volumes(struct cli *c, const struct allocation *a, const char *task);

/* --- plugin_status.c --- */
/* Finds a plugin by its ID or a unique prefix. */
int csi_find_plugin(struct cli *c, const char *prefix, const char **ret_id);
const char *csi_plugin_path(struct cli *c, const char *id);
