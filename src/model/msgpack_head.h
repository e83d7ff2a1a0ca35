// SPDX-License-Identifier: Apache-2.0
/* The first byte of a msgpack value and the number behind it: shared by reader and scanner. */
#pragma once
#include <errno.h>

#include "model/msgpack.h"

enum mp_kind { MP_NIL, MP_BOOL, MP_INT, MP_UINT, MP_NUM, MP_RAW, MP_ARRAY, MP_MAP, MP_EXT };

struct mp_head {
    enum mp_kind kind;
    uint64_t n; /* MP_UINT, MP_BOOL: value; MP_RAW, MP_EXT: bytes that follow; lists: items */
    int64_t i;  /* MP_INT, negative or positive */
    double d;
};

/* The part of mp_head() for a first byte from 0xc0 to 0xdf. */
int mp_long_head(struct reader *r, unsigned first, struct mp_head *ret);

/* -EAGAIN when r ends inside the head (r is then as before), -EBADMSG for an unused first byte. */
static inline int mp_head(struct reader *r, struct mp_head *ret)
{
    if (reader_left(r) == 0)
        return -EAGAIN;
    unsigned c = *r->p;
    *ret = (struct mp_head){0};
    if (c >= 0xa0 && c < 0xc0)
        *ret = (struct mp_head){.kind = MP_RAW, .n = c & 31};
    else if (c < 0x80)
        *ret = (struct mp_head){.kind = MP_UINT, .n = c};
    else if (c < 0xa0)
        *ret = (struct mp_head){.kind = c < 0x90 ? MP_MAP : MP_ARRAY, .n = c & 15};
    else if (c >= 0xe0)
        *ret = (struct mp_head){.kind = MP_INT, .i = (int64_t)c - 256};
    else
        return mp_long_head(r, c, ret);
    r->p++;
    return 0;
}
