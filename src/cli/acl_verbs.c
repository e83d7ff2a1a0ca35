// SPDX-License-Identifier: Apache-2.0
#include "cli/acl_verbs.h"

int acl_list(struct cli *c, const struct acl_listing *l)
{
    struct table t = {{0}};
    struct objs all;
    if (api_get_list(c, l->schema, list_path(c, l->path), &all))
        return fail_api(c, l->doing);
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, l->schema, &all));
        return 0;
    }
    table_head(&t, l->head);
    for (size_t i = 0; i < all.n; i++)
        l->row(c, &t, all.items[i]);
    const char *text = table_format(c->arena, &t);
    say("%s", all.n ? text : l->none);
    say_next_page(c);
    return 0;
}

int acl_put(struct cli *c, const struct schema *s, const char *path, const void *o,
            const char *doing, const char *what, void **made)
{
    cleanup_buf struct buf b = {0};
    model_json(s, o, &b, JSONF_SECRETS);
    if (api_send(c, "PUT", path, b.p, s, made))
        return fail_api(c, doing);
    return *made ? 0 : fail(c, "Error %s: no %s in the answer", doing, what);
}
