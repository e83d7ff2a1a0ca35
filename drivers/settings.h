// SPDX-License-Identifier: Apache-2.0
/* How a driver's settings are written: plugin "<name>" { config { ... } } of the agent. Define S as
 * the struct that they fill and DRIVER as the driver's name, "docker", then list rows. The agent
 * reads them when it starts. */
#pragma once
#include "base/err.h"
#include "model/setting.h"

/* PATH is the name in the files, GO the one in /v1/agent/self, MEMBER that of S. */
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
/* The same where PATH is the member, too. */
#define DRIVER_SETTING(PATH, GO, TYPE, DEFAULT, TEXT, ...)                                         \
    DRIVER_SETTING_AT(#PATH, PATH, GO, TYPE, DEFAULT, TEXT, __VA_ARGS__)
/* Nomad's settings without a member: PATH begins below the driver's block. */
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

/* Whom tasks may not run as. */
struct user_limits {
    const char *denied_uids, *denied_gids; /* ranges_have() */
    struct strs allowed_users;             /* not empty: nobody else, by name or number */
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
    size_t size;       /* of the struct */
    bool limits_users; /* it begins with a struct user_limits */
    /* What no row can say. -EINVAL with what follows a setting's name, "must be ...", and the
     * member that is wrong. May be NULL. */
    int (*check)(const void *settings, const void **ret_member, struct err *err);
};
/* Of the rows in TABLE; further designated initialisers. */
#define DRIVER_SETTINGS(TABLE, ...)                                                                \
    {                                                                                              \
        .rows = (TABLE), .n = ARRAY_LEN(TABLE), .size = sizeof(S), __VA_ARGS__                     \
    }
