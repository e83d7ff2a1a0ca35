// SPDX-License-Identifier: Apache-2.0
/* Private to src/filter: the parsed expression, and what a selector finds. */
#pragma once
#include "filter/filter.h"
#include "model/regexp.h"

enum expr_kind { EXPR_AND, EXPR_OR, EXPR_NOT, EXPR_MATCH, EXPR_ANY, EXPR_ALL };
enum expr_op { OP_EQUAL, OP_CONTAINS, OP_MATCHES, OP_EMPTY, OP_NIL };

struct expr {
    enum expr_kind kind;
    struct expr *first; /* what it combines or holds for each item */
    struct expr *next;  /* the next one of its parent */
    struct strs path;   /* the selector's parts */
    size_t steps;       /* what one evaluation costs, apart from the data it reads */
    /* EXPR_MATCH */
    enum expr_op op;
    bool negated;
    const char *value;
    struct regexp *re;
    struct expr *next_re; /* all that have one */
    /* EXPR_ANY, EXPR_ALL; NULL: not named */
    const char *key, *item;
    const char *one; /* a list's item or a map's key */
};

struct filter {
    struct expr *root;
    struct expr *with_re;
    struct budget *budget;
};

enum thing_type {
    THING_NONE, /* not there */
    THING_BOOL,
    THING_INT,
    THING_UINT,
    THING_NUM,
    THING_TEXT,
    THING_LIST,
    THING_MAP,
    THING_OBJECT,
    THING_OTHER, /* a point in time */
};

struct thing {
    enum thing_type type;
    union {
        bool b;
        int64_t i;
        uint64_t u;
        double d;
        struct str s;            /* TEXT_COUNTED */
        const char *z;           /* TEXT_TERMINATED: measured only when it is compared */
        const struct uuid *uuid; /* TEXT_UUID */
        const void *p;           /* the list or map, or the object, which may be NULL */
    };
    enum { TEXT_COUNTED, TEXT_TERMINATED, TEXT_UUID } form; /* of a THING_TEXT */
    enum ftype of;                                          /* of a list or map: the field's type */
    const struct schema *sub;                               /* of objects */
};

struct thing thing_object(const struct schema *s, const void *obj);
/* Of a THING_TEXT. */
struct str thing_text(const struct thing *t, struct uuid_text *scratch);
size_t thing_count(const struct thing *t); /* of a list or map */
/* The i-th item; ret_key gets a map's key or a list's position. */
struct thing thing_at(const struct thing *t, size_t i, struct thing *ret_key);
/* An item as a list or map of this type would have it, zero. */
struct thing thing_sample(const struct thing *t);
/* By a field's name, a map's key or a list's position; THING_NONE where there is none. -EINVAL: the
 * type has no such part. */
int thing_part(const struct thing *t, const char *name, struct thing *ret, struct err *err);
