// SPDX-License-Identifier: Apache-2.0
/* Declares what the `nomad volume` commands share. They manage dynamic host volumes, and pass CSI
 * volumes on to cli/csi.h. Results are allocated from the command's arena. Functions that return an
 * int return 0, or print an error and return the exit code. */
#pragma once
#include "cli/verbs.h"
#include "rpc/messages_csi.h"
#include "rpc/messages_volume.h"

enum volume_type { VOLUME_TYPE_ANY, VOLUME_TYPE_HOST, VOLUME_TYPE_CSI };

/* Exactly one member is set. */
struct any_volume {
    struct volume *host;
    struct csi_volume *csi;
};

#define VOLUME_TYPE_FLAG                                                                           \
    {                                                                                              \
        "type", FLAG_TEXT, "<type>", "Volume type: \"host\" or \"csi\""                            \
    }

/* An empty or NULL text is VOLUME_TYPE_ANY. */
int volume_parse_type(struct cli *c, const char *text, enum volume_type *ret);
/* Reads -type. Without it, a flag that applies only to CSI, such as -secret, selects that type. */
int volume_type_from_flags(struct cli *c, enum volume_type *ret);
/* Returns whether an HTTP status means that the agent has no such object for this token. */
static inline bool status_is_absent_or_denied(int status)
{
    return status == 403 || status == 404 || status == 501;
}

/* Finds a volume by its ID, a host volume's name or a unique prefix, and sets c->ns to its
 * namespace. An exact match takes precedence. If both types match equally well, that is an error
 * for a write, and a read gets the host volume. Of a CSI volume, only the ID may be known. */
int volume_find_any(struct cli *c, enum volume_type type, const char *prefix, bool is_write,
                    struct any_volume *ret);
/* Does the same for the command's first argument and volume_type_from_flags(). */
int volume_find_argument(struct cli *c, bool is_write, struct any_volume *ret);
/* Does the same among host volumes. */
int volume_find(struct cli *c, const char *prefix, struct volume **ret);
/* Decides whether `name` is the ID of a CSI plugin or stands for a host volume. */
int volume_type_of_snapshot_owner(struct cli *c, const char *name, enum volume_type *ret);

/* Returns the API path of a host volume, followed by `suffix`, such as "/usage" or "". */
const char *volume_path(struct cli *c, const struct uuid *id, const char *suffix);
/* Returns the API path of a CSI volume, followed by `suffix`, such as "/delete" or "". */
const char *csi_volume_path(struct cli *c, const char *id, const char *suffix);
/* Returns NULL after printing an error. */
struct csi_volume_view *csi_fetch_volume(struct cli *c, const char *id);
/* Returns a table with one row for each struct volume in the list. */
const char *volume_table(struct cli *c, const struct objs *l);
void volume_print_capabilities(struct cli *c, const struct objs *capabilities);
void volume_print_warnings(struct cli *c, const char *warnings); /* They may be empty. */
/* Returns the body of a request to create or register. `json` is the value of its member `key`. */
const char *volume_request_body(struct cli *c, const char *key, const char *json);
/* Reads a volume specification in HCL or JSON from a file, or from standard input for "-". */
int volume_read_spec(struct cli *c, const char *path, struct any_volume *ret);
extern const char volume_example_hcl[], volume_example_json[];
