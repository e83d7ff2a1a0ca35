// SPDX-License-Identifier: Apache-2.0
/* client { host_volume "name" { … } } */
#pragma once
#include "base/err.h"
#include "model/schema.h"

struct volume_config {
    const char *path;
    bool read_only;
    /* Not in Nomad: */
    bool create;              /* the directory, where it is missing */
    const char *owner, *mode; /* ... "user" or "user:group"; octal */
    /* No settings: */
    bool missing, looking; /* volume_look.h */
};
extern const struct schema volume_config_schema;

/* -EINVAL: what `name` says of itself cannot be. */
int volume_config_check(const char *name, const struct volume_config *v, struct err *err);
/* -EINVAL: "0750" and its like are wanted. */
int volume_mode_parse(const char *mode, unsigned *ret);
/* client.host_volume_thin_pool. -EINVAL: not "group/pool". Pure. */
int volume_pool_check(const char *path, struct err *err);
