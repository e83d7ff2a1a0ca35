// SPDX-License-Identifier: Apache-2.0
/* The settings of a static host volume: a `host_volume "name" { ... }` block in the client's
 * configuration. The agent validates them with these functions, which are pure. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

struct volume_config {
    const char *path;
    bool read_only;
    /* The next three settings are extensions that Nomad does not have. */
    bool create; /* Create the directory if it is missing. */
    /* The created directory's owner ("user" or "user:group") and octal mode. */
    const char *owner, *mode;
    /* Runtime state, not settings: whether the path was missing at the last probe, and whether a
     * probe is running. See client/volume/volume_probe.h. */
    bool missing, probing;
};
extern const struct schema volume_config_schema;

/* Validates the name and settings of a volume. Returns 0 or -EINVAL. */
int volume_config_check(const char *name, const struct volume_config *v, struct err *err);
/* Parses an octal file mode such as "0750". Returns 0 or -EINVAL. */
int volume_mode_parse(const char *mode, unsigned *ret);
/* Validates client.host_volume_thin_pool. Returns -EINVAL unless it has the form "group/pool". */
int volume_pool_check(const char *path, struct err *err);
