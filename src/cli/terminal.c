// SPDX-License-Identifier: Apache-2.0
/* Prints lines of output. Control characters are filtered out, because the text contains names,
 * events and log lines that other users have written. */
#include <stdarg.h>
#include <unistd.h>

#include "cli/internal.h"

static bool output_is_data;

void say_data_follows(void)
{
    output_is_data = !isatty(STDOUT_FILENO);
}

/* Returns the length of the colour sequence of colorize() that begins at `p`, or 0. */
static size_t color_length(const char *p)
{
    static const char *const codes[] = {"\033[0m",  "\033[1m",  "\033[31m", "\033[32m",
                                        "\033[33m", "\033[34m", "\033[36m", "\033[93m"};
    for (size_t i = 0; *p == '\033' && i < ARRAY_LEN(codes); i++)
        if (has_prefix(p, codes[i]))
            return strlen(codes[i]);
    return 0;
}

const char *one_line(struct arena *a, const char *text)
{
    char *line = arena_strdup(a, nonull(text));
    if (line)
        blank_control_characters(line);
    return nonull(line);
}

static void write_line(FILE *to, const char *fmt, va_list ap)
{
    cleanup_buf struct buf text = {0};
    buf_vprintf(&text, fmt, ap);
    for (size_t i = 0; i < text.n && !(output_is_data && to == stdout); i++) {
        char *p = text.p + i;
        if (!color_length(p) && *p != '\n' && *p != '\t' && !has_prefix(p, "\r\n"))
            memset(p, ' ', control_length(p));
    }
    fwrite(nonull(text.p), 1, text.n, to);
    fputc('\n', to);
}

void say(const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    write_line(stdout, fmt, ap);
    va_end(ap);
}

int fail(struct cli *c unused_arg, const char *fmt, ...)
{
    va_list ap;
    fflush(stdout);
    va_start(ap, fmt);
    write_line(stderr, fmt, ap);
    va_end(ap);
    return 1;
}
