// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parsers of firewall listings, and the evaluation of their rules. */
#include "doctor/ruleset.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct ruleset_packet packet = {"tcp", "10.0.0.1", "eth0", "10.0.0.2", 1, 65535};
    const struct str text = str_n((const char *)data, size);
    cleanup_arena struct arena *a = arena_new(0);
    struct ruleset s = {a};
    if (ruleset_parse_nft(&s, text, NULL) < 0)
        (void)ruleset_parse_iptables(&s, "iptables", "ip", text);
    for (size_t i = 0; i < s.chains.n; i++)
        (void)ruleset_evaluate(s.chains.items[i].value, &packet);
    return 0;
}
