// SPDX-License-Identifier: Apache-2.0
#include "template/functions/rune.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <threads.h>

/* The number of the matching group is the rune_class. All threads share the pattern, and it is
 * never freed. */
static pcre2_code *classes;
static once_flag made = ONCE_FLAG_INIT;

static void make_classes(void)
{
    static const char pattern[] =
        "(?:(\\p{Lu})|(\\p{Ll})|(\\p{L})|(\\p{Nd})|(\\p{N})|(\\p{P})|(\\p{M}))";
    int error;
    PCRE2_SIZE at;
    classes = pcre2_compile((PCRE2_SPTR)pattern, PCRE2_ZERO_TERMINATED, PCRE2_UTF | PCRE2_ANCHORED,
                            &error, &at, NULL);
}

static enum rune_class ascii_class(uint32_t c)
{
    if (c >= 'a' && c <= 'z')
        return RUNE_LOWER;
    if (c >= 'A' && c <= 'Z')
        return RUNE_UPPER;
    if (c >= '0' && c <= '9')
        return RUNE_DIGIT;
    return c && strchr("!\"#%&'()*,-./:;?@[\\]_{}", (int)c) ? RUNE_PUNCT : RUNE_OTHER;
}

enum rune_class rune_class(uint32_t c)
{
    cleanup_buf struct buf z = {0};
    if (c < 0x80)
        return ascii_class(c);
    if (!utf8_add(&z, c))
        return RUNE_OTHER;
    call_once(&made, make_classes);
    pcre2_match_data *m = classes ? pcre2_match_data_create(8, NULL) : NULL;
    int n = m ? pcre2_match(classes, (PCRE2_SPTR)nonull(z.p), z.n, 0, 0, m, NULL) : 0;
    pcre2_match_data_free(m);
    return n > 0 ? (enum rune_class)(n - 1) : RUNE_OTHER;
}

/* The case mappings in which PCRE2 differs from Go: code point, upper, lower, title. */
static const uint16_t exceptions[][4] = {
    {0xb5, 0x39c, 0xb5, 0x39c},   {0xdf, 0xdf, 0xdf, 0xdf},     {0x130, 0x130, 0x69, 0x130},
    {0x131, 0x49, 0x131, 0x49},   {0x17f, 0x53, 0x17f, 0x53},   {0x1c4, 0x1c4, 0x1c6, 0x1c5},
    {0x1c5, 0x1c4, 0x1c6, 0x1c5}, {0x1c6, 0x1c4, 0x1c6, 0x1c5}, {0x1c7, 0x1c7, 0x1c9, 0x1c8},
    {0x1c8, 0x1c7, 0x1c9, 0x1c8}, {0x1c9, 0x1c7, 0x1c9, 0x1c8}, {0x1ca, 0x1ca, 0x1cc, 0x1cb},
    {0x1cb, 0x1ca, 0x1cc, 0x1cb}, {0x1cc, 0x1ca, 0x1cc, 0x1cb}, {0x1f1, 0x1f1, 0x1f3, 0x1f2},
    {0x1f2, 0x1f1, 0x1f3, 0x1f2}, {0x1f3, 0x1f1, 0x1f3, 0x1f2}, {0x345, 0x399, 0x345, 0x399},
    {0x3b9, 0x399, 0x3b9, 0x399}, {0x3bc, 0x39c, 0x3bc, 0x39c}, {0x3c2, 0x3a3, 0x3c2, 0x3a3},
    {0x3d0, 0x392, 0x3d0, 0x392}, {0x3d1, 0x398, 0x3d1, 0x398}, {0x3d5, 0x3a6, 0x3d5, 0x3a6},
    {0x3d6, 0x3a0, 0x3d6, 0x3a0}, {0x3f0, 0x39a, 0x3f0, 0x39a}, {0x3f1, 0x3a1, 0x3f1, 0x3a1},
    {0x3f5, 0x395, 0x3f5, 0x395},
};

/* Converts a letter's case with the substitution "\U$0" or "\L$0". */
static uint32_t convert_case(uint32_t c, int column, const char *how)
{
    for (size_t i = 0; c < 0x400 && i < ARRAY_LEN(exceptions); i++)
        if (exceptions[i][0] == c)
            return exceptions[i][column];
    cleanup_buf struct buf z = {0};
    PCRE2_UCHAR out[16];
    PCRE2_SIZE n = sizeof(out);
    if (!utf8_add(&z, c) || z.failed)
        return c;
    call_once(&made, make_classes);
    int r = classes ? pcre2_substitute(classes, (PCRE2_SPTR)z.p, z.n, 0, PCRE2_SUBSTITUTE_EXTENDED,
                                       NULL, NULL, (PCRE2_SPTR)how, PCRE2_ZERO_TERMINATED, out, &n)
                    : 0;
    return r > 0 && n ? utf8_get((const char *)out) : c;
}

uint32_t rune_upper(uint32_t c)
{
    if (c < 0x80)
        return c >= 'a' && c <= 'z' ? c - 32 : c;
    return convert_case(c, 1, "\\U$0");
}

uint32_t rune_lower(uint32_t c)
{
    if (c < 0x80)
        return c >= 'A' && c <= 'Z' ? c + 32 : c;
    return convert_case(c, 2, "\\L$0");
}

uint32_t rune_title(uint32_t c)
{
    if (c >= 0x10d0 && c <= 0x10ff) /* Georgian has capitals for whole words only */
        return c;
    return c < 0x80 ? rune_upper(c) : convert_case(c, 3, "\\U$0");
}

static void map_runes(struct buf *b, struct str s, uint32_t (*to)(uint32_t c))
{
    while (s.n)
        utf8_add(b, to(utf8_next(&s)));
}

void text_upper(struct buf *b, struct str s)
{
    map_runes(b, s, rune_upper);
}

void text_lower(struct buf *b, struct str s)
{
    map_runes(b, s, rune_lower);
}
