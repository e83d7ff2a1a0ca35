// SPDX-License-Identifier: Apache-2.0
/* JSON as Nomad's HTTP API speaks it, written and read from the field tables.
 *
 * Out: field order of the table; empty lists, maps and objects are null; durations are integer
 * nanoseconds, times RFC 3339 in UTC (none: year 1), bytes base64, ids text ("" for none); FF_OPT
 * and FT_TRI print null when unset; FF_OMIT leaves empty fields out; FF_SECRET prints an empty
 * value, FF_LOCAL nothing at all. A byte that is not UTF-8 becomes U+FFFD.
 * In: keys match exactly, else whatever their case; null leaves the default; what the table does
 * not know is left out. Durations may be text ("1h30m"). */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "model/schema.h"

struct json_t; /* jansson's */

enum json_flags {
    JSONF_PRETTY = 1 << 0,  /* out: four spaces a level, as `?pretty` */
    JSONF_SECRETS = 1 << 1, /* out: FF_SECRET fields with their value; for files and RPC_SECRETS */
    JSONF_LOCAL = 1 << 2,   /* in and out: FF_LOCAL fields too */
    JSONF_AGENT = 1 << 3,   /* out: as Nomad's agents answer: null for no time, and an object of
                               defaults instead of null for FF_THERE */
    JSONF_EXACT = 1 << 4,   /* out: numbers of val_from_json_exact() as they were written */
    JSONF_REQUEST = 1 << 5, /* in: the text is the body of a request; see FF_SERVER_DEFAULT */
    JSONF_EVENT = 1 << 6,   /* out: the object is the payload of an event; see FF_NO_NULL */
};

/* What the log can hold, where objects nest a level deeper than in a request. */
enum { MODEL_JSON_DEPTH = 47 };
#define MODEL_JSON_BYTES ((size_t)64 << 20)

/* NULL prints null. Failure is out->failed. */
void model_json(const struct schema *s, const void *obj, struct buf *out, unsigned flags);
/* -EINVAL with where ("Job.TaskGroups[0].Count: wants a number, found a string", or line and
 * column of a syntax error), -EMSGSIZE (too large, too deep, or beyond budget_for_decoding()),
 * -ENOMEM. `root` starts every path
 * ("Job"; "" or NULL for none). */
int model_from_json(const struct schema *s, struct arena *a, struct str text, const char *root,
                    unsigned flags, void **ret, struct err *err);
/* The same, and the paths of the fields that the table does not know are added to the list
 * ("Job.Priorty (did you mean \"Priority\"?)"), but for those that are null, false, 0 or empty:
 * what another Nomad prints for a field nobody has set. */
int model_from_json_noting(const struct schema *s, struct arena *a, struct str text,
                           const char *root, unsigned flags, struct strs *unknown, void **ret,
                           struct err *err);
/* Returns an upper bound on the values and keys of a text, without parsing it. */
size_t json_count_values(struct str text);
/* What a user is told of such a list; NULL for an empty one. */
const char *json_unknown_text(struct arena *a, const struct strs *unknown);
/* Same from a tree that jansson has read already. Texts are copied into the arena. */
int model_from_json_tree(const struct schema *s, struct arena *a, const struct json_t *tree,
                         const char *root, unsigned flags, void **ret, struct err *err);
int val_from_json(struct arena *a, struct str text, struct val *ret, struct err *err);
/* Reads JSON that carries other people's data, such as a secret, where no value may spoil the
 * others. Strings may contain NUL bytes. A number other than a 64-bit integer is a VAL_NUM whose
 * `exact` is its text. See base/json_repair.h for what is replaced. */
int val_from_json_exact(struct arena *a, struct str text, struct val *ret, struct err *err);
void val_to_json(struct val v, struct buf *out, unsigned flags);

/* By hand, for answers that are no object of the model. Commas and indentation are kept by the
 * writer; every value inside an object follows a jw_key. */
struct json_writer {
    struct buf *out;
    unsigned flags;
    int depth;
    bool filled, keyed; /* the open list or object has an item; a key waits for its value */
};
struct json_writer json_writer(struct buf *out, unsigned flags);
void jw_obj_begin(struct json_writer *w);
void jw_obj_end(struct json_writer *w);
/* Opens the object that was written last again, for more keys; ended with jw_obj_end(). */
void jw_obj_reopen(struct json_writer *w);
void jw_arr_begin(struct json_writer *w);
void jw_arr_end(struct json_writer *w);
void jw_key(struct json_writer *w, const char *key);
void jw_null(struct json_writer *w);
void jw_bool(struct json_writer *w, bool b);
void jw_int(struct json_writer *w, int64_t i);
void jw_uint(struct json_writer *w, uint64_t u);
void jw_num(struct json_writer *w, double d); /* no number or infinite: null */
void jw_str(struct json_writer *w, const char *z);
void jw_strn(struct json_writer *w, struct str s);
void jw_time(struct json_writer *w, nsec_t t);
void jw_val(struct json_writer *w, struct val v);
/* One value that the caller writes without white space, into the buffer that begin returns and end
 * takes. `scratch` is empty before and after. */
struct buf *jw_compact_begin(struct json_writer *w, struct buf *scratch);
void jw_compact_end(struct json_writer *w, struct buf *text);
void jw_obj(struct json_writer *w, const struct schema *s, const void *obj);
void jw_objs(struct json_writer *w, const struct schema *s, const struct objs *l); /* [] if none */
void jw_field(struct json_writer *w, const struct field *f, const void *obj);      /* its value */
/* Before item i of a long list is written. What its rows point to is scattered, and waiting for it
 * would take longer than writing them. */
void json_fetch_ahead(const struct schema *s, const struct objs *l, size_t i);
