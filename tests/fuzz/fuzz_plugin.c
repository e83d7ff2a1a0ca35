// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the output of secret provider plugins. An accepted secret must be valid JSON. */
#include "base/arena.h"
#include "client/template/plugin.h"
#include "model/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    const struct str json = str_n((const char *)data, size);
    const char *version = NULL;
    struct err err = {0};
    struct val v;
    if (plugin_read_secret(json, &b, &err) == 0 && val_from_json(a, buf_str(&b), &v, &err) < 0)
        abort();
    if (plugin_read_version(a, json, &version, &err) == 0 && isempty(version))
        abort();
    return 0;
}
