// SPDX-License-Identifier: Apache-2.0
/* Macros with which a task driver declares its settings: the block `plugin "<name>" { config { ...
 * } }` in the agent's configuration. Define S as the struct to fill and DRIVER as the driver's
 * name, such as "docker". Then write an array of rows and wrap it in DRIVER_SETTINGS();
 * docker/options.c is an example. The agent reads the settings at startup. */
#pragma once
#include "base/err.h"
#include "model/setting.h"

/* Declares a setting. PATH is its name in the configuration, MEMBER its member of S, GO its name in
 * /v1/agent/self, and TEXT its documentation. */
#define DRIVER_SETTING_AT(PATH, MEMBER, GO, TYPE, DEFAULT, TEXT, ...)                              \
    {                                                                                              \
        .f = {.hcl = "plugin." DRIVER ".config." PATH,                                             \
              .name = "Plugins." DRIVER "." GO,                                                    \
              .type = (TYPE),                                                                      \
              .change = CHG_NONE,                                                                  \
              .def = (DEFAULT),                                                                    \
              .offset = offsetof(S, MEMBER),                                                       \
              .size = sizeof(((S *)0)->MEMBER)},                                                   \
        .use = USE_START, .text = (TEXT), __VA_ARGS__                                              \
    }
/* Declares a setting whose member has the same name as PATH. */
#define DRIVER_SETTING(PATH, GO, TYPE, DEFAULT, TEXT, ...)                                         \
    DRIVER_SETTING_AT(#PATH, PATH, GO, TYPE, DEFAULT, TEXT, __VA_ARGS__)
/* These two declare Nomad settings that are recognized but have no member in S. PATH is relative to
 * the plugin block. USE says how the setting is treated, and VALUE is the value that it is fixed
 * at. */
#define DRIVER_KNOWN(PATH, USE, TEXT)                                                              \
    {                                                                                              \
        .f = {.hcl = "plugin." DRIVER "." PATH}, .use = (USE), .text = (TEXT)                      \
    }
#define DRIVER_FIXED(PATH, VALUE, TEXT)                                                            \
    {                                                                                              \
        .f = {.hcl = "plugin." DRIVER "." PATH}, .use = USE_FIXED, .fixed = (VALUE),               \
        .text = (TEXT)                                                                             \
    }
#define DRIVER_ARGS DRIVER_FIXED("args", "", "drivers are part of the agent")
#define DRIVER_ALLOW_REALTIME                                                                      \
    DRIVER_SETTING(                                                                                \
        allow_realtime, "AllowRealtime", FT_BOOL, NULL,                                            \
        "Allow `rtprio` in the `ulimit` of tasks. Such a task can take the CPUs from all "         \
        "others. Nomad has no such setting")

/* Restricts the users and groups that tasks may run as. */
struct user_limits {
    const char *denied_uids, *denied_gids; /* Lists such as "0,10-20"; see ranges_have(). */
    struct strs allowed_users; /* If not empty, the only allowed users, by name or UID. */
};
/* NOLINTBEGIN(bugprone-macro-parentheses): LIMITS is a member designator. */
#define DRIVER_DENIED_IDS(LIMITS)                                                                  \
    DRIVER_SETTING_AT("denied_host_uids", LIMITS.denied_uids, "DeniedHostUids", FT_STR, NULL,      \
                      "IDs of users that tasks may not run as, such as `0,10-20`"),                \
        DRIVER_SETTING_AT(                                                                         \
            "denied_host_gids", LIMITS.denied_gids, "DeniedHostGids", FT_STR, NULL,                \
            "IDs of groups that the users of tasks may not belong to, such as `0,10-20`")
/* NOLINTEND(bugprone-macro-parentheses) */

struct driver_settings {
    const struct setting *rows;
    size_t n;
    size_t size;       /* The size of the settings struct. */
    bool limits_users; /* The settings struct begins with a struct user_limits. */
    /* Optional validation that the rows cannot express. On failure it returns -EINVAL, points
     * `*ret_member` at the invalid member, and sets a message that follows the setting's name:
     * "must be ...". */
    int (*check)(const void *settings, const void **ret_member, struct err *err);
    /* Optional. It is called for the plugin block and for each block and setting in it, with the
     * full path, so that defaults can depend on what the configuration mentions. */
    void (*on_read)(void *settings, const char *path);
};
/* Initializes a driver_settings from the array TABLE. Further arguments are designated
 * initializers. */
#define DRIVER_SETTINGS(TABLE, ...)                                                                \
    {                                                                                              \
        .rows = (TABLE), .n = ARRAY_LEN(TABLE), .size = sizeof(S), __VA_ARGS__                     \
    }
