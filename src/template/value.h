// SPDX-License-Identifier: Apache-2.0
/* A value as templates see it: one of Go's, with the type that "%T", "%v", kindOf and eq show.
 * `struct val` (base/value.h) is what comes in and goes out; inside a rendering there is only this.
 *
 * A `struct any` is copied as a number is; what it points to lives in the arena of the rendering.
 * Texts are bytes with a length, not NUL-terminated. Lists are not changed once they are built (a
 * new list may share the items of an old one); maps are, by the functions that do so in Go. */
#pragma once
#include "base/clock.h"
#include "base/value.h"

enum any_kind {
    ANY_NIL, /* no value, nil */
    ANY_BOOL,
    ANY_INT, /* .i, with the five below */
    ANY_INT8,
    ANY_INT16,
    ANY_INT32,
    ANY_INT64,
    ANY_UINT, /* .u, with the four below */
    ANY_UINT8,
    ANY_UINT16,
    ANY_UINT32,
    ANY_UINT64,
    ANY_FLOAT32, /* .d, with the one below */
    ANY_FLOAT64,
    ANY_STRING,
    ANY_LIST,
    ANY_MAP,
    ANY_STRUCT, /* also a pointer to one: type->pointer */
    ANY_TIME,   /* Go's time.Time, a struct to those who ask */
};

struct any;
struct function; /* template/function.h */

struct any_type {
    const char *name; /* "map[string]interface {}", "*dependency.KeyPair" */
    enum any_kind kind;
    bool pointer;                /* a pointer to a struct */
    const struct any_type *elem; /* of lists and maps; NULL: interface {} */
    const struct any_type *key;  /* of maps; NULL: interface {} */
    const char *const *fields;   /* of structs, in order; the last is NULL */
    /* Methods; the value is the first argument, not one of `takes`. The last has no name. NULL:
     * none. */
    const struct function *methods;
    /* Go's String(): what print, "%v" and "%s" show. NULL: the type has none. */
    void (*text)(struct buf *b, struct any v);
    const struct any *zero; /* of structs that are no pointers: the fields of the zero value */
    bool json_is_text;      /* toJSON, toYAML and toTOML have its text in place of its fields */
    bool yaml_is_fields;    /* … but only toJSON */
};

/* The types that every program has. Named types of others are `const struct any_type` of theirs. */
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
    int64_t s; /* since 1970; Go's zero time is ANY_TIME_ZERO */
    int32_t ns;
    int32_t offset;   /* of the zone, in seconds east of UTC */
    const char *zone; /* "UTC", "CET"; "": only the offset is known */
};
#define ANY_TIME_ZERO INT64_C(-62135596800)

struct any_map;

struct any {
    const struct any_type *type; /* NULL: nil. Read it by any_kind() */
    union {
        bool b;
        int64_t i;
        uint64_t u;
        double d;
        struct str s;
        struct {
            const struct any *items; /* NULL: a nil slice, which is empty, too */
            size_t n;
        } list;
        struct any_map *map; /* NULL: a nil map */
        const struct any *fields;
        const struct any_time *time;
    };
};

struct any_entry {
    struct any key, value;
};

/* Entries are in Go's order of keys at all times. */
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
static inline bool any_is_int(struct any v) /* with a sign */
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
static inline struct any any_duration(nsec_t d)
{
    return (struct any){.type = &any_type_duration, .i = d};
}
/* Borrows the items. `type` is &any_type_list, &any_type_strings, …; the list is not nil. */
struct any any_list_of(const struct any_type *type, const struct any *items, size_t n);
/* A list of texts, split anywhere; texts are borrowed. NULL type: memory is short. */
struct any any_strings_of(struct arena *a, const struct str *s, size_t n);
/* Type NULL: memory is short. */
struct any any_time_of(struct arena *a, struct any_time t);
/* An empty map that can be added to. Type NULL: memory is short. */
struct any any_map_new(struct arena *a, const struct any_type *type);

/* NULL: none. Keys of another type than the map's are never found. */
const struct any *any_get(struct any map, struct any key);
const struct any *any_getz(struct any map, const char *key);
/* Changes the map for everybody who has it. -ENOMEM; -EINVAL for a nil map. */
int any_set(struct arena *a, struct any map, struct any key, struct any value);
int any_setz(struct arena *a, struct any map, const char *key, struct any value); /* borrows key */
void any_unset(struct any map, struct any key);
/* A struct's field or the entry of a map, by name; NULL: none. */
const struct any *any_field(struct any v, const char *name);

/* What Go has where a map has no such key: "", 0, a nil pointer; elem NULL: nil. */
struct any any_zero(const struct any_type *elem);

/* Texts, lists, maps: their number of bytes, items, entries; else 0. */
size_t any_len(struct any v);
/* As `if` takes it. */
bool any_is_true(struct any v);
/* As reflect.DeepEqual() has it: of the same type and content. */
bool any_same(struct any a, struct any b);
/* The order of a map's keys. */
int any_compare(struct any a, struct any b);

/* "%T": "<nil>", "int", "[]string". */
const char *any_type_name(struct any v);
/* reflect's Kind: "invalid", "slice", "map", "ptr", "struct", … */
const char *any_kind_name(struct any v);
/* As fmt.Sprint() has one value, "%v". More: template/format.h. */
void any_print(struct buf *b, struct any v);

enum any_numbers {
    ANY_WHOLE_INTS, /* 3 is an int, 3.5 a float64, null a nil pointer: data of the command line */
    ANY_ALL_FLOATS, /* as encoding/json reads them without a type: float64, null is nil */
};
/* Objects become map[string]interface {}, lists []interface {}. Texts are borrowed. -ENOMEM. */
int any_from_val(struct arena *a, struct val v, enum any_numbers numbers, struct any *ret);
/* Structs become maps by their fields' names, times texts (RFC 3339). -ENOMEM; -EINVAL: too deep,
 * which a map that contains itself is. */
int any_to_val(struct arena *a, struct any v, struct val *ret);
