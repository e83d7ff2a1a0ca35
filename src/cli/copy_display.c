// SPDX-License-Identifier: Apache-2.0
/* Draws the progress of the data that a drain copies; see moves.h. */
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/moves.h"

#define PLAIN_LINE_INTERVAL (10 * NSEC_SEC)
enum { BAR_CELLS = 16 };

/* A line that wraps would break the redrawing. No character is wider than its bytes are many. */
static const char *truncate_line(struct cli *c, const char *text, size_t columns)
{
    size_t n = MIN(strlen(text), columns ? columns - 1 : 0);
    while (n && ((unsigned char)text[n] & 0xc0) == 0x80)
        n--;
    return arena_strndup(c->arena, text, n);
}

const char *copy_bar_text(struct cli *c, const struct copy_progress *p, size_t columns)
{
    char cells[BAR_CELLS + 1] = "";
    const double share = p->bytes_total ? (double)p->bytes_sent / (double)p->bytes_total : 0;
    for (size_t i = 0; i < BAR_CELLS; i++)
        cells[i] = (double)(i + 1) <= share * BAR_CELLS ? '#' : '-';
    return truncate_line(c,
                         arena_printf(c->arena, "[%s] %s  %s", cells, copy_progress_text(c, p),
                                      move_subject_text(c, p->move)),
                         columns);
}

void copy_display_erase(struct copy_display *d)
{
    if (d->rows)
        printf("\033[%zuA\033[J", d->rows);
    d->rows = 0;
}

static void draw_bars(struct cli *c, struct copy_display *d, struct objs copies)
{
    struct winsize size = {0};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) < 0 || !size.ws_col || !size.ws_row)
        size = (struct winsize){.ws_row = 24, .ws_col = 80};
    copy_display_erase(d);
    for (; d->rows < MIN(copies.n, (size_t)size.ws_row - 1); d->rows++)
        say("%s", copy_bar_text(c, copies.items[d->rows], size.ws_col));
}

static void print_lines(struct cli *c, struct copy_display *d, struct objs copies)
{
    if (!copies.n || (d->printed_at && now_mono() < d->printed_at + PLAIN_LINE_INTERVAL))
        return;
    d->printed_at = now_mono();
    OBJS_FOR (const struct copy_progress, p, copies)
        say("%s: Copying %s: %s", time_text(c, now_wall()), move_subject_text(c, p->move),
            copy_progress_text(c, p));
}

void copy_display_update(struct cli *c, struct copy_display *d, struct objs copies)
{
    if (isatty(STDOUT_FILENO) && !streq(getenv("TERM"), "dumb"))
        draw_bars(c, d, copies);
    else
        print_lines(c, d, copies);
    fflush(stdout);
}
