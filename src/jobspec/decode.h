// SPDX-License-Identifier: Apache-2.0
/* Field tables applied to HCL bodies. */
#pragma once
#include "jobspec/jobspec.h"

struct decode {
    struct arena *arena;
    struct hcl_ctx *ctx;
    struct err *err;
    bool hcl1;          /* 0, 1 and "TRUE" are booleans too */
    struct buf *notes;  /* If it is set, it gets a line for each warning. */
    struct objs *given; /* If it is set, it collects the addresses of the fields with a value. */
};

/* A block's labels and body into an object that already holds its defaults. */
int decode_block(struct decode *d, const struct schema *s, const struct hcl_block *b, void *obj);
int decode_body(struct decode *d, const struct schema *s, const struct hcl_body *body, void *obj);
/* Evaluates an attribute whose strings will be used as C strings, so none may hold a NUL. */
int decode_eval(struct decode *d, const struct hcl_attr *attr, struct val *ret);
/* One attribute into one field. */
int decode_attr(struct decode *d, const struct field *f, const struct hcl_attr *attr, void *obj);

/* A block that is a map of strings (`meta { ... }`) into a field of that type, over what is there.
 */
int decode_smap_block(struct decode *d, const struct field *f, const struct hcl_block *b,
                      void *obj);

/* What the tables cannot say; each returns 1 = taken care of, 0 = decode by the table, <0 = error.
 */
int special_attr(struct decode *d, const struct schema *s, const struct hcl_attr *attr, void *obj);
int special_block(struct decode *d, const struct schema *s, const struct hcl_block *b, void *obj);
/* After a body was read. */
int special_done(struct decode *d, const struct schema *s, const struct hcl_body *body, void *obj);

/* inherit.c: blocks that a job or group holds for its tasks, given to them once those are known. */
bool inherits_block(const struct schema *s, struct str type);
int inherit_blocks(struct decode *d, const struct schema *s, const struct hcl_body *body,
                   void *obj);
