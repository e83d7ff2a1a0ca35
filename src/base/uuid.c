// SPDX-License-Identifier: Apache-2.0
#include "base/uuid.h"

#include <errno.h>

#include "base/hex.h"

/* Zero bytes mean "no ID", and their text is "". The text of all zeros is an ID like any other to
 * Nomad's users, so these arbitrary bytes stand for it. They are part of the stored formats. */
static const struct uuid nil_uuid = {
    {0, 0, 0, 0, 0, 0, 0, 0, 0x6e, 0x69, 0x6c, 0x9d, 0x31, 0xc4, 0x7a, 0xe2}};

int uuid_parse(struct str s, struct uuid *ret)
{
    struct uuid u = {0};
    if (s.n == 0) {
        *ret = u;
        return 0;
    }
    if (s.n != UUID_TEXT_LEN)
        return -EINVAL;
    const char *p = s.p;
    for (size_t i = 0; i < sizeof(u.b); i++, p += 2) {
        if ((i == 4 || i == 6 || i == 8 || i == 10) && *p++ != '-')
            return -EINVAL;
        const int high = hex_digit_value(p[0]), low = hex_digit_value(p[1]);
        if (high < 0 || low < 0)
            return -EINVAL;
        u.b[i] = (uint8_t)(high << 4 | low);
    }
    *ret = uuid_is_zero(&u) ? nil_uuid : u;
    return 0;
}

char *put_uuid(char *p, const struct uuid *u)
{
#define ROW(d)                                                                                     \
    d "0" d "1" d "2" d "3" d "4" d "5" d "6" d "7" d "8" d "9" d "a" d "b" d "c" d "d" d "e" d "f"
    static const char pairs[] = ROW("0") ROW("1") ROW("2") ROW("3") ROW("4") ROW("5") ROW("6")
        ROW("7") ROW("8") ROW("9") ROW("a") ROW("b") ROW("c") ROW("d") ROW("e") ROW("f");
#undef ROW
    static const struct uuid zeros;
    if (uuid_eq(u, &nil_uuid))
        u = &zeros;
#pragma GCC unroll 16
    for (size_t i = 0; i < 16; i++, p += 2) {
        if (i == 4 || i == 6 || i == 8 || i == 10)
            *p++ = '-';
        memcpy(p, pairs + 2 * (size_t)u->b[i], 2);
    }
    return p;
}

struct uuid_text uuid_text(const struct uuid *u)
{
    struct uuid_text t = {{0}};
    if (!uuid_is_zero(u))
        put_uuid(t.z, u);
    return t;
}

static uint64_t splitmix(uint64_t *s)
{
    uint64_t z = (*s += 0x9e3779b97f4a7c15);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
    z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
    return z ^ (z >> 31);
}

void uuid_from_seed(uint64_t seed[2], struct uuid *ret)
{
    uint64_t a = splitmix(&seed[0]), b = splitmix(&seed[1]) ^ a;
    memcpy(ret->b, &a, 8);
    memcpy(ret->b + 8, &b, 8);
}

void seed_derive(uint64_t seed[2], uint64_t ret[2])
{
    struct uuid id;
    uuid_from_seed(seed, &id);
    memcpy(ret, id.b, sizeof(id.b));
}
