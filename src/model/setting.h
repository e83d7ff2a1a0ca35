// SPDX-License-Identifier: Apache-2.0
/* A row of the agent's table of settings (agent/settings.h). Most are written there, those of a
 * driver beside it (drivers/settings.h). */
#pragma once
#include "model/schema.h"

enum setting_use {
    USE_START,   /* read when the agent starts */
    USE_LIVE,    /* a reload changes it too */
    USE_MOOT,    /* accepted: switches off what is never done here */
    USE_FIXED,   /* The behaviour cannot be changed; a value other than `fixed` gets a warning. */
    USE_LATER,   /* accepted with a warning: no effect yet */
    USE_NEVER,   /* accepted with a warning: not supported */
    USE_REFUSED, /* an error unless it is off: ignoring it would leave a door open */
    USE_MAX
};

struct setting {
    /* hcl: its path in the files, "server.heartbeat_grace"; name: the path in /v1/agent/self.
     * Without a type (size 0) the path stands for everything below it, too. */
    struct field f;
    enum setting_use use;
    int64_t min, max; /* of numbers and durations; max 0: no limit */
    const char *flag; /* of `nomad agent`, NULL: none */
    const char *arg;  /* its value in the help: "<path>"; NULL: takes none */
    const char *text; /* what it does, or why it does nothing */
    /* For USE_FIXED, the value that describes the agent's behaviour, or NULL if none does. The
     * items of a list are separated by commas. */
    const char *fixed;
    /* The keys in `client.options` that also set it, separated by commas, or NULL. */
    const char *legacy_options;
};
