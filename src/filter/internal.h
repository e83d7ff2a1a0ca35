// SPDX-License-Identifier: Apache-2.0
/* The private types of src/filter: the syntax tree that parse.c builds, and the datum, a typed view
 * of one value in an object, through which eval.c reads any type that has a field table. */
#pragma once
#include "filter/filter.h"
#include "model/regexp.h"

enum expr_kind { EXPR_AND, EXPR_OR, EXPR_NOT, EXPR_MATCH, EXPR_ANY, EXPR_ALL };
enum expr_op { OP_EQUAL, OP_CONTAINS, OP_MATCHES, OP_EMPTY, OP_NIL };

struct expr {
    enum expr_kind kind;
    struct expr *first; /* The first operand, or the body of `any` or `all`. */
    struct expr *next;  /* The next operand of the parent. */
    struct strs path;   /* The selector's segments. */
    size_t steps;       /* The budget cost of one evaluation, apart from the data that it reads. */
    /* For EXPR_MATCH: */
    enum expr_op op;
    bool negated;
    const char *value;
    struct regexp *re;
    struct expr *next_re; /* The next node in the list filter.with_re. */
    /* For EXPR_ANY and EXPR_ALL, the variable names in `as key, item`. Each may be NULL. */
    const char *key, *item;
    const char *one; /* The name in `as x`, which is bound to a list's item or a map's key. */
};

struct filter {
    struct expr *root;
    struct expr *with_re;
    struct budget *budget;
};

enum datum_type {
    DATUM_NONE, /* A missing value. */
    DATUM_BOOL,
    DATUM_INT,
    DATUM_UINT,
    DATUM_NUM,
    DATUM_TEXT,
    DATUM_LIST,
    DATUM_MAP,
    DATUM_OBJECT,
    DATUM_OTHER, /* A timestamp, which cannot be compared. */
};

/* A value that a selector has found. It points into the filtered object. */
struct datum {
    enum datum_type type;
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
    /* The representation of a DATUM_TEXT. */
    enum { TEXT_COUNTED, TEXT_TERMINATED, TEXT_UUID } form;
    enum ftype of;            /* The field type of a list or map. */
    const struct schema *sub; /* The field table of an object, or of the items. */
};

struct datum datum_object(const struct schema *s, const void *obj);
/* Returns the string of a DATUM_TEXT. A UUID is formatted in `scratch`. */
struct str datum_text(const struct datum *t, struct uuid_text *scratch);
size_t datum_count(const struct datum *t); /* Returns the size of a list or map. */
/* Returns item `i` of a list or map, and stores its index or key in `ret_key`. */
struct datum datum_at(const struct datum *t, size_t i, struct datum *ret_key);
/* Returns a zero value of the item type of a list or map, for type checking. */
struct datum datum_sample(const struct datum *t);
/* Looks up a field name, map key or list index. A missing key or index gives DATUM_NONE. Returns
 * -EINVAL if the type cannot have such a member. */
int datum_lookup(const struct datum *t, const char *name, struct datum *ret, struct err *err);
