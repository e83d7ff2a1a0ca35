// SPDX-License-Identifier: Apache-2.0
/* Helpers shared by the `nomad volume` commands, which manage dynamic host volumes. Results are
 * allocated from the command's arena. Functions that return an int return 0, or print an error and
 * return the exit code. */
#pragma once
#include "cli/verbs.h"
#include "rpc/messages_volume.h"

/* Checks that `type` is empty or "host", the only supported volume type. */
int volume_check_type(struct cli *c, const char *type);
/* Returns the API path of a volume, followed by `suffix`, such as "/usage" or "". */
const char *volume_path(struct cli *c, const struct uuid *id, const char *suffix);
/* Finds a volume by its ID, its name or a unique prefix, and sets c->ns to its namespace. */
int volume_find(struct cli *c, const char *prefix, struct volume **ret);
/* Returns a table with one row for each struct volume in the list. */
const char *volume_table(struct cli *c, const struct objs *l);
/* Reads a volume specification in HCL or JSON from a file, or from standard input for "-". */
int volume_read_spec(struct cli *c, const char *path, struct volume **ret);
extern const char volume_example_hcl[], volume_example_json[];
