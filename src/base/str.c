// SPDX-License-Identifier: Apache-2.0
#include "base/str.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>

bool str_has_prefix(struct str s, const char *prefix)
{
    size_t n = strlen(prefix);
    return s.n >= n && memcmp(s.p, prefix, n) == 0;
}

bool str_has_suffix(struct str s, const char *suffix)
{
    size_t n = strlen(suffix);
    return s.n >= n && memcmp(s.p + s.n - n, suffix, n) == 0;
}

struct str str_take_line(struct str *text)
{
    const char *end = memchr(text->p, '\n', text->n);
    const struct str line = str_n(text->p, end ? (size_t)(end - text->p) : text->n);
    const size_t used = line.n + (end != NULL);
    *text = str_n(text->p + used, text->n - used);
    return line;
}

bool has_suffix(const char *z, const char *suffix)
{
    return str_has_suffix(str_of(nonull(z)), suffix);
}

size_t control_length(const char *p)
{
    const unsigned char *u = (const unsigned char *)p;
    if (u[0] == 0xc2 && u[1] >= 0x80 && u[1] <= 0x9f)
        return 2;
    return u[0] < ' ' || u[0] == 0x7f;
}

void blank_control_characters(char *text)
{
    for (char *p = text; *p; p++)
        memset(p, ' ', control_length(p));
}

int str_cmp(struct str a, struct str b)
{
    size_t n = MIN(a.n, b.n);
    int c = n ? memcmp(a.p, b.p, n) : 0;
    if (c)
        return c;
    return a.n < b.n ? -1 : a.n > b.n;
}

/* Number text as a NUL-terminated copy; numbers longer than this are not numbers. */
struct numtext {
    char z[64];
};

static int numtext_of(struct str s, struct numtext *ret)
{
    if (s.n == 0 || s.n >= sizeof(ret->z) || isspace((unsigned char)s.p[0]))
        return -EINVAL;
    memcpy(ret->z, s.p, s.n);
    ret->z[s.n] = '\0';
    return 0;
}

const char *size_text(uint64_t bytes, char ret[24])
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    double n = (double)bytes;
    size_t u = 0;
    for (; n >= 1024 && u + 1 < ARRAY_LEN(units); u++)
        n /= 1024;
    snprintf(ret, 24, n < 9.95 && u ? "%.1f %s" : "%.0f %s", n, units[u]);
    return ret;
}

bool list_has(const char *list, const char *word)
{
    size_t want = strlen(word);
    for (const char *p = nonull(list); *(p += strspn(p, ", "));) {
        size_t n = strcspn(p, ", ");
        if (n == want && memcmp(p, word, n) == 0)
            return true;
        p += n;
    }
    return false;
}

int ranges_have(const char *ranges, uint64_t number)
{
    int found = 0;
    for (const char *p = nonull(ranges); *p; p++) {
        uint64_t from, to;
        size_t n = strcspn(p, ","), low = MIN(strcspn(p, "-"), n);
        if (parse_u64(str_n(p, low), &from) < 0 ||
            parse_u64(low < n ? str_n(p + low + 1, n - low - 1) : str_n(p, n), &to) < 0 ||
            from > to)
            return -EINVAL;
        found |= from <= number && number <= to;
        p += n;
        if (!*p)
            break;
    }
    return found;
}

bool range_next(const char **list, int64_t *ret_from, int64_t *ret_to)
{
    const char *p = *list;
    const size_t n = strcspn(p, ", "), low = strcspn(p, "-, "), high = low < n ? low + 1 : 0;
    *list = p + n + strspn(p + n, ", ");
    return parse_i64(str_n(p, low), ret_from) == 0 &&
           parse_i64(str_n(p + high, n - high), ret_to) == 0 && *ret_from <= *ret_to;
}

int parse_i64(struct str s, int64_t *ret)
{
    struct numtext t;
    char *end;
    int r = numtext_of(s, &t);
    if (r < 0)
        return r;
    errno = 0;
    long long v = strtoll(t.z, &end, 10);
    if (end == t.z || *end)
        return -EINVAL;
    if (errno)
        return -errno;
    *ret = v;
    return 0;
}

int parse_u64(struct str s, uint64_t *ret)
{
    struct numtext t;
    char *end;
    int r = numtext_of(s, &t);
    if (r < 0)
        return r;
    if (t.z[0] == '-')
        return -EINVAL;
    errno = 0;
    unsigned long long v = strtoull(t.z, &end, 10);
    if (end == t.z || *end)
        return -EINVAL;
    if (errno)
        return -errno;
    *ret = v;
    return 0;
}

int parse_double(struct str s, double *ret)
{
    struct numtext t;
    char *end;
    int r = numtext_of(s, &t);
    if (r < 0)
        return r;
    errno = 0;
    double v = strtod(t.z, &end);
    if (end == t.z || *end)
        return -EINVAL;
    if (errno == ERANGE && (v > 1 || v < -1))
        return -ERANGE;
    *ret = v;
    return 0;
}

int parse_bool(struct str s, bool *ret)
{
    static const char *const words[] = {"0", "f", "F", "FALSE", "false", "False",
                                        "1", "t", "T", "TRUE",  "true",  "True"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (str_eqz(s, words[i])) {
            *ret = i >= ARRAY_LEN(words) / 2;
            return 0;
        }
    return -EINVAL;
}

int parse_switch(const char *text, bool *ret)
{
    static const char *const words[] = {"no", "n", "off", "yes", "y", "on"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (strcasecmp(text, words[i]) == 0) {
            *ret = i >= ARRAY_LEN(words) / 2;
            return 0;
        }
    return parse_bool(str_of(text), ret);
}

static bool same_letter(char a, char b)
{
    return tolower((unsigned char)a) == tolower((unsigned char)b);
}

size_t edit_distance(struct str a, struct str b, size_t limit)
{
    enum { MAXLEN = 128 };
    size_t rows[3][MAXLEN + 1];
    if (a.n > MAXLEN || b.n > MAXLEN || MAX(a.n, b.n) - MIN(a.n, b.n) > limit)
        return limit + 1;
    for (size_t j = 0; j <= b.n; j++)
        rows[0][j] = j;
    for (size_t i = 1; i <= a.n; i++) {
        size_t *row = rows[i % 3], *above = rows[(i + 2) % 3], *before = rows[(i + 1) % 3];
        row[0] = i;
        for (size_t j = 1; j <= b.n; j++) {
            bool same = same_letter(a.p[i - 1], b.p[j - 1]);
            row[j] = MIN(MIN(above[j], row[j - 1]) + 1, above[j - 1] + !same);
            if (i > 1 && j > 1 && same_letter(a.p[i - 1], b.p[j - 2]) &&
                same_letter(a.p[i - 2], b.p[j - 1]))
                row[j] = MIN(row[j], before[j - 2] + 1);
        }
    }
    return MIN(rows[a.n % 3][b.n], limit + 1);
}

const char *nearest_name(struct str word, const char *const *names, size_t n_names)
{
    size_t limit = word.n <= 3 ? 1 : MAX(word.n / 3, (size_t)2), best = limit + 1;
    const char *found = NULL;
    for (size_t i = 0; i < n_names; i++) {
        size_t d = edit_distance(word, str_of(names[i]), limit);
        if (d < best)
            best = d, found = names[i];
    }
    return found;
}

/* Removes the first character if it is this one, in either case. */
static bool take_letter(struct str *s, char letter)
{
    if (!s->n || !same_letter(*s->p, letter))
        return false;
    *s = str_n(s->p + 1, s->n - 1);
    return true;
}

static struct str take_digits(struct str *s)
{
    struct str digits = str_n(s->p, 0);
    for (; s->n && isdigit((unsigned char)*s->p); digits.n++)
        *s = str_n(s->p + 1, s->n - 1);
    return digits;
}

/* Returns the bytes in a unit such as "G", "GB", "Gi" or "GiB", or 0 for any other text. */
static uint64_t size_unit(struct str unit)
{
    static const char prefixes[] = "kmgtpe";
    size_t power = 0;
    uint64_t factor = 1;
    while (take_letter(&unit, ' '))
        continue;
    while (unit.n && unit.p[unit.n - 1] == ' ')
        unit.n--;
    for (size_t i = 0; prefixes[i] && !power; i++)
        power = take_letter(&unit, prefixes[i]) ? i + 1 : 0;
    const bool binary = power && take_letter(&unit, 'i');
    take_letter(&unit, 'b');
    for (size_t i = 0; i < power; i++)
        factor *= binary ? 1024 : 1000;
    return unit.n ? 0 : factor;
}

/* A comma must separate thousands, so that "1,5GB" is not read as 15 GB. */
static int take_whole_number(struct str *s, uint64_t *ret)
{
    uint64_t n = 0, group = 0;
    int r = parse_u64(take_digits(s), &n);
    while (r == 0 && take_letter(s, ',')) {
        const struct str digits = take_digits(s);
        if (!n || digits.n != 3 || parse_u64(digits, &group) < 0)
            return -EINVAL;
        if (n > INT64_MAX / 1000)
            return -ERANGE;
        n = n * 1000 + group;
    }
    if (r == 0)
        *ret = n;
    return r;
}

int parse_size(struct str s, int64_t *ret)
{
    uint64_t whole = 0, part = 0;
    int64_t bytes;
    const bool has_whole = !str_has_prefix(s, ".");
    int r = has_whole ? take_whole_number(&s, &whole) : 0;
    if (r < 0)
        return r;
    const struct str fraction = take_letter(&s, '.') ? take_digits(&s) : str_of("");
    const uint64_t factor = size_unit(s);
    if (!factor || (!has_whole && !fraction.n))
        return -EINVAL;
    bool has_fraction = false;
    for (size_t i = fraction.n; i > 0; i--) {
        part = (part + (uint64_t)(fraction.p[i - 1] - '0') * factor) / 10;
        has_fraction |= fraction.p[i - 1] != '0';
    }
    if (__builtin_mul_overflow(whole, factor, &bytes) ||
        __builtin_add_overflow(bytes, part, &bytes))
        return -ERANGE;
    if (!bytes && has_fraction) /* Rounding it down to 0 would turn a limit off. */
        return -EINVAL;
    *ret = bytes;
    return 0;
}

int compare_string_pointers(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

bool str_in_list(struct str s, const char *const *words)
{
    for (; words && *words; words++)
        if (str_eqz(s, *words))
            return true;
    return false;
}

bool text_in_array(const char *z, const char *const *words, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (streq(z, words[i]))
            return true;
    return false;
}

char *json_pointer_unescape(char *segment)
{
    char *to = segment;
    for (const char *from = segment; from && *from; from++) {
        const bool is_escape = *from == '~' && (from[1] == '0' || from[1] == '1');
        *to++ = is_escape ? (*++from == '0' ? '~' : '/') : *from;
    }
    if (to)
        *to = '\0';
    return segment;
}
