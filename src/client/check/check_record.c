// SPDX-License-Identifier: Apache-2.0
/* Stores the status of checks in the allocation's record. A restarted agent then reports neither a
 * working service as down, nor the reverse, before it has run the checks itself. */
#include "base/log.h"
#include "client/check/internal.h"
#include "model/registration.h"

int checks_index_record(const char *record, struct map *ret)
{
    int r = 0;
    for (const char *line = nonull(record); r == 0 && *line;) {
        size_t end = strcspn(line, "\n"), n = strcspn(line, " \n");
        if (n < end)
            r = map_put(ret, str_n(line, n), (void *)(uintptr_t)(line + n + 1), NULL);
        line += end + (line[end] != 0);
    }
    return r;
}

enum check_status checks_saved_status(const struct map *index, const char *id)
{
    const char *status = map_get(index, str_of(id));
    return status ? check_status_of(str_n(status, strcspn(status, "\n"))) : CHECK_PENDING;
}

bool checks_saved_restarting(const struct map *index, const char *id)
{
    return has_prefix(nonull(map_get(index, str_of(id))), REGISTRATION_RESTARTING);
}

void checks_save(struct alloc_checks *ac)
{
    struct alloc_runner *ar = ac->ar;
    struct buf b = {0};
    ac->unrecorded = false;
    list_for_each (it, &ac->list) {
        const struct check *c = list_item(it, struct check, node);
        if (c->restarting_until && c->state.status <= CHECK_CRITICAL)
            buf_printf(&b, "%s " REGISTRATION_RESTARTING "\n", c->id);
        else if (c->has_result && c->state.status != CHECK_PENDING)
            buf_printf(&b, "%s %s\n", c->id, check_status_name(c->state.status));
    }
    char *text = b.n ? buf_steal(&b) : NULL;
    buf_free(&b);
    if (streq(text, ar->checks_record)) {
        free(text);
        return;
    }
    free(ar->checks_record);
    ar->checks_record = text;
    int r = alloc_runner_save(ar, NULL, NULL);
    if (r < 0)
        log_error("client", "cannot record allocation %s: %s", UUID_Z(&ar->ctx.id), strerror(-r));
}
