// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parsers of CNI configuration files, plugin results and errors, and iptables-save
 * output. */
#include "helper/cni.h"
#include "helper/cni_rules.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void exercise_config(json_t *list, struct str bytes)
{
    struct helper_network w = {.alloc = {{1}}};
    struct helper_plugins p = {.name = cni_list_name(list), .config_dir = "/", .path = "/"};
    struct helper_request q = {.verb = HELPER_ADD, .plugins = &p};
    struct helper_response x = {0};
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || objs_add(a, &q.networks, &w) < 0)
        return;
    cleanup_json json_t *record = cni_record_new(list, &q);
    if (cni_store_result(record, bytes, NULL) == 0)
        (void)cni_addresses(record, a, &x, NULL);
    (void)cni_dns(record, a, &x.dns);
    for (size_t i = 0; i < cni_record_plugins(record); i++) {
        cleanup_buf struct buf input = {0};
        if (strchr(cni_record_type(record, i), '/') || cni_input(record, i, &input) < 0)
            abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char any[] = "{\"name\":\"a\",\"type\":\"b\"}";
    struct str bytes = str_n((const char *)data, size);
    struct err err;
    cleanup_json json_t *list = NULL, *usual = NULL;
    if (cni_list_read(bytes, &list, &err) == 0)
        exercise_config(list, bytes);
    if (cni_list_read(str_of(any), &usual, &err) == 0)
        exercise_config(usual, bytes);
    cni_failure(bytes, 256, &err);
    cleanup_buf struct buf own = {0}, missing = {0};
    cni_rules_select(bytes, "a", "10.0.0.2", &own);
    cni_rules_missing(buf_str(&own), bytes, &missing);
    if (missing.n)
        abort();
    return 0;
}
