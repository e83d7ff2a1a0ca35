// SPDX-License-Identifier: Apache-2.0
/* Writes the samples that tests/unit/server/test_golden.c replays. */
#include <stdio.h>

#include "state/image.h"
#include "tests/sim/server/world.h"

static int to_buf(void *arg, const void *p, size_t n)
{
    buf_add(arg, p, n);
    return 0;
}

static void write_file(const char *name, const char *suffix, struct buf *b)
{
    char path[4096];
    snprintf(path, sizeof(path), "%s.%s", name, suffix);
    FILE *f = fopen(path, "w");
    if (!f || fwrite(b->p, 1, b->n, f) != b->n || fclose(f) < 0) {
        perror(path);
        exit(1);
    }
    buf_free(b);
}

void world_write_golden(const struct world *w, const char *name)
{
    struct buf log = {0}, image = {0};
    struct snap *snap = state_pin(w->v.state);
    for (size_t i = 0; i < w->v.log.n; i++) {
        const struct venv_entry *e = &w->v.log.items[i];
        buf_add_be64(&log, e->index);
        buf_add_be64(&log, e->hash);
        buf_add_be64(&log, e->n);
        buf_add(&log, e->p, e->n);
    }
    state_write(snap, to_buf, &image);
    state_unpin(snap);
    write_file(name, "log", &log);
    write_file(name, "image", &image);
}
