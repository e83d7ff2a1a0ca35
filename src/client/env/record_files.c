// SPDX-License-Identifier: Apache-2.0
/* Loads the allocation records from disk. */
#include <errno.h>

#include "client/env/records.h"

struct loading {
    records_load_cb cb;
    void *user;
};

static int load_alloc_record(void *user, const struct uuid *id, struct str bytes, struct err *err)
{
    const struct loading *l = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct alloc_record *rec = NULL;
    int r = a ? records_decode(a, bytes, &rec, err) : err_errno(err, -ENOMEM, "cannot read");
    if (r == 0 && !uuid_eq(&rec->alloc->id, id))
        r = err_set(err, -EBADMSG, "it is of allocation %s", UUID_Z(&rec->alloc->id));
    if (r == 0)
        l->cb(l->user, take_ptr(a), rec);
    return r;
}

int records_load(const char *dir, records_load_cb cb, void *user, struct err *err)
{
    struct loading l = {cb, user};
    return records_each(dir, "allocation record", load_alloc_record, &l, err);
}
