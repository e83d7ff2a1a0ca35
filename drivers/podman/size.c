// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/size.h"

#include <ctype.h>
#include <errno.h>

#include "base/str.h"

int podman_parse_size(const char *text, int64_t *ret)
{
    static const char units[] = "bkmg";
    const size_t digits = strspn(text, "0123456789");
    const char *unit = text[digits] ? strchr(units, tolower((unsigned char)text[digits])) : units;
    int64_t n;
    if (!unit || strlen(text) > digits + 1 || parse_i64(str_n(text, digits), &n) < 0 ||
        __builtin_mul_overflow(n, INT64_C(1) << 10 * (unit - units), &n))
        return -EINVAL;
    *ret = n;
    return 0;
}
