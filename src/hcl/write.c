// SPDX-License-Identifier: Apache-2.0
#include "hcl/write.h"

#define NAME_START "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

void hcl_write_char(struct buf *out, char c)
{
    static const char special[] = "\n\r\t\"\\", names[] = "nrt\"\\";
    const char *at = c ? strchr(special, c) : NULL;
    if (at)
        buf_printf(out, "\\%c", names[at - special]);
    else if ((unsigned char)c < ' ' || c == 0x7f)
        buf_printf(out, "\\u%04x", (unsigned)c);
    else
        buf_addc(out, c);
}

void hcl_write_string(struct buf *out, const char *text, enum hcl_dialect dialect)
{
    buf_addc(out, '"');
    for (const char *p = nonull(text); *p; p++) {
        if (dialect == HCL_DIALECT_2 && (*p == '$' || *p == '%') && p[1] == '{')
            buf_addc(out, *p);
        hcl_write_char(out, *p);
    }
    buf_addc(out, '"');
}

void hcl_write_key(struct buf *out, const char *key, enum hcl_dialect dialect)
{
    key = nonull(key);
    const bool is_name = strspn(key, NAME_START) && !key[strspn(key, NAME_START "0123456789-")];
    if (is_name && !list_has("for null true false", key))
        buf_addz(out, key);
    else
        hcl_write_string(out, key, dialect);
}
