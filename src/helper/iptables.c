// SPDX-License-Identifier: Apache-2.0
#include "helper/iptables.h"

#include "base/child.h"

#define TIMEOUT (10 * NSEC_SEC)
enum { RULES_MAX = 64 << 20 };

int iptables_save(bool six, struct buf *out, struct err *err)
{
    const struct child_spec spec = {
        .argv = (const char *[]){six ? "ip6tables-save" : "iptables-save", NULL},
        .output_max = RULES_MAX,
        .timeout = TIMEOUT};
    return child_run(&spec, out, NULL, err);
}

int iptables_restore(bool six, struct str rules, struct err *err)
{
    const struct child_spec spec = {
        .argv = (const char *[]){six ? "ip6tables-restore" : "iptables-restore", "--noflush",
                                 "--wait", NULL},
        .input = rules,
        .stderr_mode = CHILD_STDERR_INHERIT,
        .timeout = TIMEOUT};
    return child_run(&spec, NULL, NULL, err);
}
