// SPDX-License-Identifier: Apache-2.0
/* Specification files: an object that somebody has written down. */
#include <errno.h>

#include "base/text_file.h"
#include "cli/internal.h"
#include "jobspec/decode.h"
#include "model/cluster.h"

static int read_api_json(struct cli *c, const char *name, struct str text, const struct schema *s,
                         void **ret)
{
    struct strs unknown = {0};
    int r = model_from_json_noting(s, c->arena, text, "", 0, &unknown, ret, &c->err);
    if (r == 0 && s == &namespace_schema)
        r = jobspec_no_pools(c->arena, text, *ret);
    if (r == 0)
        r = jobspec_refuse_fields(s, &unknown, &c->err);
    const char *left_out = json_unknown_text(c->arena, &unknown);
    if (r == 0 && left_out)
        fprintf(stderr, "Warning: %s: %s\n", name, left_out);
    return r;
}

/* HCL with the object's settings at the top or in a block of the given name. */
static int read_hcl(struct cli *c, const char *name, struct str text, const struct schema *s,
                    const char *block, void **ret)
{
    struct hcl_body *root;
    struct decode d = {.arena = c->arena, .err = &c->err, .hcl1 = true};
    int r;
    if (!(*ret = model_new(s, c->arena)))
        return -ENOMEM;
    if ((r = hcl_parse_hcl1(c->arena, name, text, &root, &c->err)) < 0 ||
        (r = hcl_load_variables(c->arena, NULL, NULL, &d.ctx, &c->err)) < 0)
        return r;
    if (!block)
        return decode_body(&d, s, root, *ret);
    if (root->n_attrs || root->n_blocks != 1 || !str_eqz(root->blocks[0].type, block))
        return hcl_error(&c->err, root->range, "one block is wanted: %s \"name\" { … }", block);
    return decode_block(&d, s, &root->blocks[0], *ret);
}

int read_spec(struct cli *c, const char *path, const struct schema *s, const char *block,
              void **ret)
{
    cleanup_buf struct buf hcl = {0};
    const char *name = streq(path, "-") ? "<stdin>" : path;
    struct str text;
    int r = read_text(c, path, &text);
    if (r < 0)
        return r;
    if (!flag_on(c, "json") && !text_is_json(text))
        return read_hcl(c, name, text, s, block, ret);
    if ((r = jobspec_spec_of_json(name, text, s, block, &hcl, &c->err)) < 0)
        return r;
    return hcl.n ? read_hcl(c, arena_printf(c->arena, "%s, written as HCL", name), buf_str(&hcl), s,
                            block, ret)
                 : read_api_json(c, name, text, s, ret);
}
