// SPDX-License-Identifier: Apache-2.0
/* The dynamically typed values of the template engine. A `struct any` models a Go value, including
 * the Go type that "%T", "%v", kindOf and eq expose. Data enters the engine as `struct val`
 * (base/value.h), which any_from_val() converts.
 *
 * A `struct any` is passed by value; the data that it points to lives in the arena of the
 * rendering. Strings have a length and are not NUL-terminated. Lists are immutable, so they may
 * share items. Maps are mutable, as in Go. */
#pragma once
#include "base/clock.h"
#include "base/value.h"

enum any_kind {
    ANY_NIL, /* no value, nil */
    ANY_BOOL,
    ANY_INT, /* The signed kinds use `.i`. */
    ANY_INT8,
    ANY_INT16,
    ANY_INT32,
    ANY_INT64,
    ANY_UINT, /* The unsigned kinds use `.u`. */
    ANY_UINT8,
    ANY_UINT16,
    ANY_UINT32,
    ANY_UINT64,
    ANY_FLOAT32, /* Both float kinds use `.d`. */
    ANY_FLOAT64,
    ANY_STRING,
    ANY_LIST,
    ANY_MAP,
    ANY_STRUCT, /* A struct, or a pointer to one if type->pointer is set. */
    ANY_TIME,   /* Go's time.Time; kindOf reports it as a struct. */
};

struct any;
struct function; /* template/function.h */

struct any_type {
    const char *name; /* "map[string]interface {}", "*dependency.KeyPair" */
    enum any_kind kind;
    bool pointer;                /* a pointer to a struct */
    const struct any_type *elem; /* The item type of a list or map; NULL means interface {}. */
    const struct any_type *key;  /* The key type of a map; NULL means interface {}. */
    const char *const *fields;   /* A struct's field names in order, NULL-terminated. */
    /* The methods, ended by an entry without a name, or NULL. The receiver is args[0] and is not
     * listed in `params`. */
    const struct function *methods;
    /* Go's String() method, which print, "%v" and "%s" use, or NULL. */
    void (*text)(struct buf *b, struct any v);
    const struct any *zero; /* The fields of the zero value, for a struct that is not a pointer. */
    bool json_is_text;   /* toJSON, toYAML and toTOML write its String() instead of its fields. */
    bool yaml_is_fields; /* Restricts `json_is_text` to toJSON. */
};

/* The built-in types. Template functions define further named types in their own files. */
extern const struct any_type any_type_bool, any_type_int, any_type_int8, any_type_int16,
    any_type_int32, any_type_int64, any_type_uint, any_type_uint8, any_type_uint16, any_type_uint32,
    any_type_uint64, any_type_float32, any_type_float64, any_type_string;
extern const struct any_type any_type_duration; /* time.Duration: an int64 */
extern const struct any_type any_type_time;     /* time.Time */
extern const struct any_type any_type_list;     /* []interface {} */
extern const struct any_type any_type_strings;  /* []string */
extern const struct any_type any_type_ints;     /* []int */
extern const struct any_type any_type_bytes;    /* []uint8: a list of uint8 */
extern const struct any_type any_type_map;      /* map[string]interface {} */
extern const struct any_type any_type_texts;    /* map[string]string */
extern const struct any_type any_type_any_map;  /* map[interface {}]interface {} */
extern const struct any_type any_type_pointer;  /* a nil pointer: ANY_NIL, but printed as <nil> */

struct any_time {
    int64_t s; /* Unix seconds; Go's zero time is ANY_TIME_ZERO. */
    int32_t ns;
    int32_t offset;   /* The zone's offset, in seconds east of UTC. */
    const char *zone; /* Such as "UTC" or "CET"; "" if only the offset is known. */
};
#define ANY_TIME_ZERO INT64_C(-62135596800)

struct any_map;

struct any {
    const struct any_type *type; /* NULL for nil, so use any_kind(). */
    union {
        bool b;
        int64_t i;
        uint64_t u;
        double d;
        struct str s;
        struct {
            const struct any *items; /* NULL for a nil slice, which is also empty. */
            size_t n;
        } list;
        struct any_map *map; /* NULL for a nil map. */
        const struct any *fields;
        const struct any_time *time;
    };
};

struct any_entry {
    struct any key, value;
};

/* The entries are always sorted by key, in the order in which Go's templates iterate. */
struct any_map {
    struct any_entry *entries;
    size_t n, cap;
};

static inline enum any_kind any_kind(struct any v)
{
    return v.type ? v.type->kind : ANY_NIL;
}
static inline bool any_yaml_is_text(struct any v)
{
    return v.type->json_is_text && !v.type->yaml_is_fields;
}
static inline bool any_is_int(struct any v) /* signed kinds only */
{
    return any_kind(v) >= ANY_INT && any_kind(v) <= ANY_INT64;
}
static inline bool any_is_uint(struct any v)
{
    return any_kind(v) >= ANY_UINT && any_kind(v) <= ANY_UINT64;
}
static inline bool any_is_float(struct any v)
{
    return any_kind(v) == ANY_FLOAT32 || any_kind(v) == ANY_FLOAT64;
}
static inline bool any_is_text(struct any v)
{
    return any_kind(v) == ANY_STRING;
}

static inline struct any any_nil(void)
{
    return (struct any){.type = NULL};
}
static inline struct any any_bool(bool b)
{
    return (struct any){.type = &any_type_bool, .b = b};
}
static inline struct any any_int(int64_t i)
{
    return (struct any){.type = &any_type_int, .i = i};
}
static inline struct any any_int64(int64_t i)
{
    return (struct any){.type = &any_type_int64, .i = i};
}
static inline struct any any_uint64(uint64_t u)
{
    return (struct any){.type = &any_type_uint64, .u = u};
}
static inline struct any any_float(double d)
{
    return (struct any){.type = &any_type_float64, .d = d};
}
static inline struct any any_str(struct str s) /* borrowed */
{
    return (struct any){.type = &any_type_string, .s = s};
}
static inline struct any any_strz(const char *z) /* borrowed */
{
    return any_str(str_of(nonull(z)));
}
/* Returns a non-nil list that borrows `items`. `type` is a list type, such as &any_type_list. */
struct any any_list_of(const struct any_type *type, const struct any *items, size_t n);
/* Returns a []string that borrows the strings, or nil if memory runs out. */
struct any any_strings_of(struct arena *a, const struct str *s, size_t n);
/* Returns a time value, or nil if memory runs out. */
struct any any_time_of(struct arena *a, struct any_time t);
/* Returns a new, empty map, or nil if memory runs out. */
struct any any_map_new(struct arena *a, const struct any_type *type);

/* Returns the value for a key, or NULL. A key of the wrong type is never found. */
const struct any *any_get(struct any map, struct any key);
const struct any *any_getz(struct any map, const char *key);
/* Sets an entry in place, so all copies of `map` see it. Returns 0, -ENOMEM, or -EINVAL for a nil
 * map. */
int any_set(struct arena *a, struct any map, struct any key, struct any value);
int any_setz(struct arena *a, struct any map, const char *key, struct any value); /* borrows key */
void any_unset(struct any map, struct any key);
/* Returns the named field of a struct or entry of a map, or NULL. */
const struct any *any_field(struct any v, const char *name);

/* Returns the type's zero value, such as "", 0 or a nil pointer. For NULL it returns nil. */
struct any any_zero(const struct any_type *elem);

/* Returns the number of bytes in a string or of items in a list or map, and otherwise 0. */
size_t any_len(struct any v);
/* Returns the value's truth in an `if` action. */
bool any_is_true(struct any v);
/* Returns whether type and content are equal, like reflect.DeepEqual(). */
bool any_deep_equal(struct any a, struct any b);
/* Compares two values in the order of map keys. */
int any_compare(struct any a, struct any b);

/* Returns the name that "%T" prints, such as "<nil>", "int" or "[]string". */
const char *any_type_name(struct any v);
/* Returns the name of the reflect.Kind, such as "invalid", "slice", "map", "ptr" or "struct". */
const char *any_kind_name(struct any v);
/* Appends the value as "%v" prints it. template/format.h has the other formats. */
void any_print(struct buf *b, struct any v);

/* Selects how any_from_val() converts numbers and null. */
enum any_numbers {
    ANY_WHOLE_INTS, /* 3 is an int, 3.5 a float64, and null a nil pointer; used for `-t`. */
    ANY_ALL_FLOATS, /* As in encoding/json, all numbers are float64, and null is nil. */
};
/* Converts objects to map[string]interface {} and lists to []interface {}. Strings are borrowed.
 * Returns 0 or -ENOMEM. */
int any_from_val(struct arena *a, struct val v, enum any_numbers numbers, struct any *ret);

/* Compares two string values for qsort(). */
int any_compare_texts(const void *a, const void *b);
