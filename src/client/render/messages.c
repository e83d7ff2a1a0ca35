// SPDX-License-Identifier: Apache-2.0
/* The schemas of the messages between the agent and nomad-render. */
#include "client/render/render.h"
#include "model/table.h"

#define N CHG_NONE

#define S struct render_value
static const struct field value_fields[] = {
    F(1, key, "Key", NULL, FT_STR, N),
    F(2, text, "Text", NULL, FT_BYTES, N),
    F(3, bytes, "Bytes", NULL, FT_BOOL, N),
};
SCHEMA(render_value_schema, "RenderAnswer", value_fields);
#undef S

#define S struct render_template
static const struct field template_fields[] = {
    F(1, text, "Text", NULL, FT_BYTES, N),
    F(2, left, "Left", NULL, FT_STR, N),
    F(3, right, "Right", NULL, FT_STR, N),
    F(4, strict, "Strict", NULL, FT_BOOL, N),
    F(5, values, "Answers", NULL, FT_OBJS, N, .sub = &render_value_schema),
};
static SCHEMA(template_schema, "RenderTemplate", template_fields);
#undef S

#define S struct render_request
static const struct field request_fields[] = {
    F(1, templates, "Templates", NULL, FT_OBJS, N, .sub = &template_schema),
    F(2, env, "Env", NULL, FT_SMAP, N),
    F(3, now, "Now", NULL, FT_TIME, N),
    F(4, denied, "Denied", NULL, FT_STRS, N),
    F(5, watched, "Watched", NULL, FT_SMAP, N),
};
SCHEMA(render_request_schema, "RenderOrder", request_fields);
#undef S

#define S struct render_result
static const struct field result_fields[] = {
    F(1, missing, "Missing", NULL, FT_STRS, N),        F(2, error, "Error", NULL, FT_STR, N),
    F(3, output, "Output", NULL, FT_BYTES, N),         F(4, used, "Used", NULL, FT_STRS, N),
    F(5, secret_keys, "SecretKeys", NULL, FT_STRS, N),
};
static SCHEMA(result_schema, "RenderResult", result_fields);
#undef S

#define S struct render_reply
static const struct field reply_fields[] = {
    F(1, results, "Results", NULL, FT_OBJS, N, .sub = &result_schema),
};
SCHEMA(render_reply_schema, "RenderReply", reply_fields);
#undef S
