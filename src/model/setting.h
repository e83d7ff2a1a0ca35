// SPDX-License-Identifier: Apache-2.0
/* Describes one agent configuration setting: its name, type, limits and help text, and how far it
 * is supported. The agent parses its configuration from a table of these (agent/settings.h). The
 * type is defined here so that drivers can declare their own settings (drivers/settings.h). */
#pragma once
#include "model/schema.h"

enum setting_use {
    USE_START,   /* Read when the agent starts. */
    USE_LIVE,    /* Also applied on reload. */
    USE_IGNORED, /* Accepted silently, because it disables something that is never done. */
    USE_FIXED,   /* The behaviour cannot be changed; a value other than `fixed` gets a warning. */
    USE_LATER,   /* Accepted with a warning that it has no effect yet. */
    USE_NEVER,   /* Accepted with a warning that it is not supported. */
    USE_REFUSED, /* An error unless it is off, because ignoring it would be insecure. */
    USE_MAX
};

struct setting {
    /* f.hcl is the path in configuration files, such as "server.heartbeat_grace", and f.name the
     * path in /v1/agent/self. A field without a type (size 0) also covers everything below its
     * path. */
    struct field f;
    enum setting_use use;
    int64_t min, max; /* The range of a number or duration. A max of 0 is unlimited. */
    const char *flag; /* The equivalent flag of `nomad agent`, or NULL. */
    /* The flag's placeholder in the help, such as "<path>", or NULL if it takes no value. */
    const char *arg;
    const char *text; /* Describes the effect, or why there is none. */
    /* For USE_FIXED, the value that describes the agent's behaviour, or NULL if none does. The
     * items of a list are separated by commas. */
    const char *fixed;
    /* The keys in `client.options` that also set it, separated by commas, or NULL. */
    const char *legacy_options;
};
