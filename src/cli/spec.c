// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/text.h"
#include "base/text_file.h"
#include "cli/spec.h"
#include "jobspec/decode.h"
#include "model/cluster.h"

const struct val *spec_json_member(struct cli *c, struct str text, const char *name)
{
    struct val v;
    return text_is_json(text) && val_from_json(c->arena, text, &v, NULL) == 0
               ? val_get(v, str_of(name))
               : NULL;
}

int spec_from_json_strict(struct cli *c, const struct schema *s, struct str text, void **ret)
{
    struct strs unknown = {0};
    void *object;
    int r = model_from_json_noting(s, c->arena, text, "", 0, &unknown, &object, &c->err);
    if (r < 0)
        return r;
    /* The API derives that field from a policy's rules. */
    if (unknown.n > 1 || (unknown.n && !has_prefix(unknown.items[0], "RulesJSON")))
        return err_set(&c->err, -EINVAL, "%s", json_unknown_text(c->arena, &unknown));
    *ret = object;
    return 0;
}

static void drop_status_fields(const struct spec_format *format, struct strs *unknown)
{
    size_t kept = 0;
    for (size_t i = 0; i < unknown->n; i++) {
        const char *path = unknown->items[i]; /* A suggestion may follow it after a space. */
        const struct str name = str_n(path, strcspn(path, " "));
        const bool is_type = format->has_type && (str_eqz(name, "Type") || str_eqz(name, "type"));
        if (!is_type && !schema_field(format->printed, name))
            unknown->items[kept++] = path;
    }
    unknown->n = kept;
}

static int read_api_json(struct cli *c, const char *name, struct str text,
                         const struct spec_format *format, void **ret)
{
    const struct schema *s = format->schema;
    const struct val *inner = format->envelope ? spec_json_member(c, text, format->envelope) : NULL;
    cleanup_buf struct buf unwrapped = {0};
    struct strs unknown = {0};
    if (inner && inner->type == VAL_MAP) {
        val_to_json(*inner, &unwrapped, 0);
        if (unwrapped.failed)
            return -ENOMEM;
        text = buf_str(&unwrapped);
    }
    int r = model_from_json_noting(s, c->arena, text, "", 0, &unknown, ret, &c->err);
    if (format->printed)
        drop_status_fields(format, &unknown);
    if (r == 0 && s == &namespace_schema)
        r = jobspec_no_pools(c->arena, text, *ret);
    if (r == 0)
        r = jobspec_refuse_fields(s, &unknown, &c->err);
    const char *left_out = json_unknown_text(c->arena, &unknown);
    if (r == 0 && left_out)
        fprintf(stderr, "Warning: %s: %s\n", name, left_out);
    return r;
}

static int parse_hcl(struct decode *d, const char *name, struct str text, struct hcl_body **ret)
{
    const int r = hcl_parse_hcl1(d->arena, name, text, ret, d->err);
    return r < 0 ? r : hcl_load_variables(d->arena, NULL, NULL, &d->ctx, d->err);
}

const char *spec_read_type(struct cli *c, struct str text)
{
    struct decode d = {.arena = c->arena, .err = &c->err};
    struct hcl_body *root;
    const struct val *member =
        spec_json_member(c, text, "type") ?: spec_json_member(c, text, "Type");
    struct val type = member ? *member : val_null();
    if (!member && parse_hcl(&d, "", text, &root) == 0) {
        const struct hcl_attr *attr = hcl_body_attr(root, "type") ?: hcl_body_attr(root, "Type");
        if (attr && decode_eval(&d, attr, &type) < 0)
            return NULL;
    }
    return type.type == VAL_STR ? type.s.p : NULL;
}

static int read_hcl(struct cli *c, const char *name, struct str text,
                    const struct spec_format *format, void **ret)
{
    const struct schema *s = format->schema;
    const char *block = format->block;
    struct hcl_body *root;
    struct decode d = {.arena = c->arena, .err = &c->err, .hcl1 = true};
    int r;
    if (!(*ret = model_new(s, c->arena)))
        return -ENOMEM;
    if ((r = parse_hcl(&d, name, text, &root)) < 0)
        return r;
    if (format->decode)
        return format->decode(c, &d, root, *ret);
    if (!block)
        return decode_body(&d, s, root, *ret);
    if (root->n_attrs || root->n_blocks != 1 || !str_eqz(root->blocks[0].type, block))
        return hcl_error(&c->err, root->range, "expected exactly one block: %s \"name\" { … }",
                         block);
    return decode_block(&d, s, &root->blocks[0], *ret);
}

int read_spec(struct cli *c, const char *path, const struct spec_format *format, void **ret)
{
    struct str text;
    const int r = read_text(c, path, &text);
    return r < 0 ? r : spec_parse(c, path, text, format, ret);
}

int spec_parse(struct cli *c, const char *path, struct str text, const struct spec_format *format,
               void **ret)
{
    cleanup_buf struct buf hcl = {0};
    const char *name = streq(path, "-") ? "<stdin>" : path;
    int r;
    if (!flag_on(c, "json") && !text_is_json(text) && !str_has_prefix(text_trim_left(text), "["))
        return read_hcl(c, name, text, format, ret);
    if ((r = jobspec_spec_of_json(name, text, format->schema, format->block, &hcl, &c->err)) < 0)
        return r;
    return hcl.n ? read_hcl(c, arena_printf(c->arena, "%s, written as HCL", name), buf_str(&hcl),
                            format, ret)
                 : read_api_json(c, name, text, format, ret);
}
