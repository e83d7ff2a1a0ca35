// SPDX-License-Identifier: Apache-2.0
/* What the verbs of volumes share. Each returns 0, or the exit code after saying why. */
#pragma once
#include "cli/verbs.h"
#include "rpc/messages_volume.h"

/* -type says another kind than volumes of nodes: there are no others. */
int volume_type(struct cli *c, const char *type);
const char *volume_path(struct cli *c, const struct uuid *id, const char *more);
/* The one of that ID or name, or the only one that begins so. c->ns becomes its namespace. */
int volume_find(struct cli *c, const char *prefix, struct volume **ret);
const char *volume_table(struct cli *c, const struct objs *l);
/* volume_spec.c: a specification file. -errno with c->err; or an exit code, as above. */
int volume_read_spec(struct cli *c, const char *path, struct volume **ret);
extern const char volume_example_hcl[], volume_example_json[];
