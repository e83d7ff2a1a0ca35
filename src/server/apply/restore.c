// SPDX-License-Identifier: Apache-2.0
#include "server/apply/restore.h"

#include <errno.h>
#include <stdio.h>

#define PATIENCE NSEC_MIN

struct state_reader *restore_read(struct raft_source *source, uint64_t version, struct err *err)
{
    struct state_reader *r = state_reader_new();
    char chunk[65536];
    ssize_t n;
    int q = r ? 0 : err_errno(err, -ENOMEM, "reading the state");
    while (q == 0 && (n = raft_source_read(source, chunk, sizeof(chunk), err)) != 0) {
        q = n < 0 ? (int)n : state_reader_feed(r, chunk, (size_t)n, err);
        if (r && state_reader_entry_version(r) > version)
            q = err_set(err, -EPROTONOSUPPORT,
                        "the state was written by a newer version of nomad than this cluster's");
    }
    if (q == 0)
        q = state_reader_finish(r, err);
    return q == 0 ? r : state_reader_free(r);
}

void restore_forget(struct restoring *r)
{
    state_reader_free(r->reader);
    *r = (struct restoring){0};
}

void restore_lapse(struct restoring *r, const struct command *c)
{
    if (r->reader && c->now - r->latest > PATIENCE)
        restore_forget(r);
}

static bool refuse(struct restoring *r, struct fsm_result *res, int code, const char *text)
{
    res->code = code;
    snprintf(res->err.text, sizeof(res->err.text), "%s", text);
    if (code != 409)
        restore_forget(r);
    return false;
}

bool restore_apply(struct restoring *r, struct state *st, uint64_t index, const struct command *c,
                   struct fsm_result *res, uint64_t *ret_index)
{
    const struct restore_part *p = c->restore.part;
    struct err err;
    restore_lapse(r, c);
    if (p->number == 0 && !r->reader) {
        *r = (struct restoring){.reader = state_reader_new(), .id = p->id};
        if (!r->reader)
            abort(); /* as for any entry that cannot be applied */
    }
    if (!r->reader || !uuid_eq(&r->id, &p->id) || r->next != p->number)
        return refuse(r, res, 409,
                      r->reader ? "another restore is under way" : "the restore was interrupted");
    r->next++;
    r->latest = c->now;
    int e = state_reader_feed(r->reader, p->data.p, p->data.n, &err);
    if (e == 0 && p->last)
        e = state_reader_finish(r->reader, &err);
    if (e == -ENOMEM)
        abort();
    if (e < 0)
        return refuse(r, res, 400, err.text);
    if (!p->last)
        return false;
    if (c->version >= 2)
        index = MAX(index, (uint64_t)(c->now / NSEC_MSEC));
    if (c->version >= 6)
        state_reader_mark_unconfirmed(r->reader, c->version);
    *ret_index = res->index = state_restore(st, r->reader, index);
    restore_forget(r);
    return true;
}
