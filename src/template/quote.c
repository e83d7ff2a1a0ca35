// SPDX-License-Identifier: Apache-2.0
/* Implements Go's strconv.Quote() and unicode.IsPrint(). */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <threads.h>

#include "base/text.h"
#include "template/format.h"

/* Matches the printable characters: letters, marks, numbers, punctuation and symbols. All threads
 * share the pattern, and it is never freed. */
static pcre2_code *visible;
static once_flag made = ONCE_FLAG_INIT;

static void make_visible(void)
{
    static const char pattern[] = "[\\p{L}\\p{M}\\p{N}\\p{P}\\p{S}]";
    int error;
    PCRE2_SIZE at;
    visible = pcre2_compile((PCRE2_SPTR)pattern, PCRE2_ZERO_TERMINATED, PCRE2_UTF | PCRE2_ANCHORED,
                            &error, &at, NULL);
}

bool rune_is_print(uint32_t c)
{
    if (c < 0x100)
        return (c >= 0x20 && c < 0x7f) || (c > 0xa0 && c != 0xad);
    if (c > 0x10ffff || (c >= 0xd800 && c < 0xe000))
        return false;
    cleanup_buf struct buf z = {0};
    utf8_add(&z, c);
    call_once(&made, make_visible);
    pcre2_match_data *m = visible ? pcre2_match_data_create(1, NULL) : NULL;
    bool is = m && pcre2_match(visible, (PCRE2_SPTR)nonull(z.p), z.n, 0, 0, m, NULL) > 0;
    pcre2_match_data_free(m);
    return is;
}

static void add_escape(struct buf *b, uint32_t c)
{
    static const char from[] = "\a\b\f\n\r\t\v", to[] = "abfnrtv";
    const char *simple = c && c < 0x20 ? strchr(from, (int)c) : NULL;
    if (simple)
        buf_printf(b, "\\%c", to[simple - from]);
    else if (c < 0x20 || c == 0x7f)
        buf_printf(b, "\\x%02x", (unsigned)c);
    else
        buf_printf(b, c < 0x10000 ? "\\u%04x" : "\\U%08x", (unsigned)c);
}

void quote_add(struct buf *b, struct str s, char quote, bool ascii)
{
    buf_addc(b, quote);
    while (s.n) {
        unsigned char first = (unsigned char)*s.p;
        bool bad = first >= 0x80 && !utf8_len(s.p, s.n);
        uint32_t c = utf8_next(&s);
        if (bad)
            buf_printf(b, "\\x%02x", first);
        else if (c == (uint32_t)quote || c == '\\')
            buf_printf(b, "\\%c", (char)c);
        else if (rune_is_print(c) && (c < 0x80 || !ascii))
            utf8_add(b, c);
        else
            add_escape(b, c);
    }
    buf_addc(b, quote);
}
