// SPDX-License-Identifier: Apache-2.0
#include "model/common_strings.h"

const char common_strings[COMMON_STRING_SIZE][COMMON_STRINGS_PER_LENGTH][COMMON_STRING_SIZE] = {
    [6] = {"Killed", "signal"},
    [7] = {"binpack", "Started", "message"},
    [8] = {"Received"},
    [9] = {"exit_code"},
    [10] = {"Task Setup", "Terminated"},
    [12] = {"Exit Code: 0"},
    [13] = {"node-affinity"},
    [17] = {"job-anti-affinity", "allocation-spread", "Tasks are running"},
    [22] = {"Task started by client"},
    [23] = {"node-reschedule-penalty", "Task received by client", "Building Task Directory"},
};

const char *common_string_find(struct str s)
{
    for (size_t i = 0; s.n && s.n < COMMON_STRING_SIZE && i < COMMON_STRINGS_PER_LENGTH; i++) {
        const char *z = common_strings[s.n][i];
        if (z[0] && z[0] == s.p[0] && memcmp(z, s.p, s.n) == 0)
            return z;
    }
    return NULL;
}
