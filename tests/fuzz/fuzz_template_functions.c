// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the template functions that parse their arguments. The first byte selects the template,
 * and the rest holds the strings a, b and c, separated by NUL. */
#include <errno.h>
#include <stdint.h>

#include "template/template.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const templates[] = {
    "{{ $v := parseJSON .a }}{{ toJSON $v }}{{ toYAML $v }}{{ toTOML $v }}",
    "{{ $v := parseYAML .a }}{{ toYAML $v }}{{ sprig_toJson $v }}{{ toTOML $v }}",
    "{{ regexReplaceAll .a .b .c }}{{ sprig_regexSplit .a .c -1 }}",
    "{{ $u := sprig_urlParse .a }}{{ $u }}{{ sprig_urlJoin $u }}",
    "{{ $t := sprig_toDate .a .b }}{{ $t.Format .c }}{{ sprig_durationRound .b }}",
    "{{ $v := sprig_semver .a }}{{ $v }}{{ $v.IncMinor }}{{ sprig_semverCompare .b .a }}",
    "{{ sprig_b64dec .a }}{{ sprig_b32dec .a }}{{ base64URLDecode .a }}",
    "{{ sprig_snakecase .a }}{{ sprig_camelcase .a }}{{ toTitle .a }}{{ sprig_swapcase .a }}",
    "{{ sprig_wrap 7 .a }}{{ sprig_wrapWith 5 .b .a }}{{ sprig_abbrevboth 6 9 .a }}",
    "{{ sprig_int64 .a }}{{ sprig_float64 .a }}{{ sprig_atoi .a }}{{ sprig_divf .a .b }}",
    "{{ replaceAll .a .b .c }}{{ split .a .c }}{{ splitToMap .a .b .c }}{{ sprig_clean .a }}",
    "{{ spew_sprintf .a .b .c }}{{ sprig_quote .a }}{{ indent 3 .a }}{{ toYAML .a }}",
    "{{ sprig_decryptAES .a .b }}",
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *names[] = {"a", "b", "c"}, *p = (const char *)data + 1;
    struct val_entry entries[3];
    struct template *t;
    struct buf out = {0};
    struct err err = {0};
    if (size < 1)
        return 0;
    struct arena *a = arena_new(0);
    size_t left = size - 1;
    for (int i = 0; i < 3; i++) {
        size_t n = i < 2 ? strnlen(p, left) : left;
        entries[i] =
            (struct val_entry){str_of(names[i]), val_str(str_n(arena_strndup(a, p, n), n))};
        p += MIN(n + 1, left);
        left -= MIN(n + 1, left);
    }
    if (template_parse(a, str_of(templates[data[0] % ARRAY_LEN(templates)]), &t, &err) < 0)
        abort();
    int r = template_render(a, t, val_map_of(entries, 3), &out, &err);
    if ((r < 0) != (err.text[0] != '\0') && r != -ENOMEM)
        abort();
    buf_free(&out);
    arena_free(a);
    return 0;
}
