// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parser for templates with `env = true`. Parsed variables must survive a round trip
 * through their quoted form. */
#include <assert.h>
#include <stdint.h>

#include "client/template/env_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void quote(struct buf *b, const char *value)
{
    buf_addc(b, '"');
    for (const char *p = value; *p; p++)
        if (*p == '"' || *p == '\\')
            buf_printf(b, "\\%c", *p);
        else if ((unsigned char)*p < 32)
            buf_printf(b, "\\u%04x", (unsigned)*p);
        else
            buf_addc(b, *p);
    buf_addc(b, '"');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct smap m = {0}, again = {0};
    struct err err;
    if (env_file_parse(a, str_n((const char *)data, size), &m, &err) < 0)
        return 0;
    for (size_t i = 0; i < m.n; i++) {
        buf_printf(&b, "%s = ", m.items[i].key);
        quote(&b, m.items[i].value);
        buf_addz(&b, " # x\r\n");
    }
    assert(env_file_parse(a, buf_str(&b), &again, &err) == 0 && again.n == m.n);
    for (size_t i = 0; i < m.n; i++) {
        assert(strcmp(m.items[i].key, again.items[i].key) == 0);
        assert(strcmp(m.items[i].value, again.items[i].value) == 0);
    }
    return 0;
}
