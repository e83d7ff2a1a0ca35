// SPDX-License-Identifier: Apache-2.0
/* One schema, every codec. Each type of the product is a plain C struct plus one field table; JSON,
 * msgpack, the positional binary form (Raft log, snapshots, client records), HCL decoding, copy,
 * equality, hash, `job plan` diff and the destructive-or-in-place decision are driven by the table.
 *
 * Memory: an object and all it points to live in one arena, except fields flagged FF_REF, which
 * point to a shared object with an owner of its own, and common strings, which are constants.
 * Objects are immutable once shared. NULL and "" are the same text. Empty and absent lists and maps
 * are the same. Maps are sorted by key (byte order) and keys are unique. */
#pragma once
#include "base/clock.h"
#include "base/strs.h"
#include "base/uuid.h"
#include "base/value.h"

enum ftype {
    FT_BOOL,  /* bool */
    FT_TRI,   /* int8_t: TRI_UNSET, 0, 1 */
    FT_INT,   /* int64_t; INT_UNSET allowed with FF_OPT */
    FT_UINT,  /* uint64_t */
    FT_NUM,   /* double */
    FT_DUR,   /* nsec_t duration; INT_UNSET allowed with FF_OPT. JSON: integer ns; text accepted */
    FT_TIME,  /* nsec_t since 1970, 0 = none (Go's zero time). JSON: RFC 3339 */
    FT_STR,   /* const char *, NUL-terminated UTF-8 */
    FT_ENUM,  /* int32_t, texts in field.texts */
    FT_UUID,  /* struct uuid */
    FT_BYTES, /* struct str. JSON: base64 */
    FT_STRS,  /* struct strs */
    FT_INTS,  /* struct ints */
    FT_UUIDS, /* struct uuids */
    FT_SMAP,  /* struct smap: text to text */
    FT_IMAP,  /* struct imap: text to int64 */
    FT_BMAP,  /* struct imap of 0/1. JSON: true/false */
    FT_NMAP,  /* struct nmap: text to double */
    FT_VAL,   /* struct val, in practice a VAL_MAP or VAL_NULL */
    FT_OBJ,   /* pointer to an object of field.sub, may be NULL */
    FT_OBJS,  /* struct objs of field.sub, no NULL items */
    FT_OMAP,  /* struct omap: text to object of field.sub */
    FT_OLMAP, /* struct omap whose values are `struct objs *` of field.sub: text to list of objects
               */
    FT_MAX
};

#define INT_UNSET INT64_MIN
#define TRI_UNSET ((int8_t)-1)

struct ints {
    int64_t *items;
    size_t n;
};
struct uuids {
    struct uuid *items;
    size_t n;
};
struct skv {
    const char *key, *value;
};
struct smap {
    struct skv *items;
    size_t n;
};
struct ikv {
    const char *key;
    int64_t value;
};
struct imap {
    struct ikv *items;
    size_t n;
};
struct nkv {
    const char *key;
    double value;
};
struct nmap {
    struct nkv *items;
    size_t n;
};
struct objs {
    void **items;
    size_t n;
};
struct okv {
    const char *key;
    void *value;
};
struct omap {
    struct okv *items;
    size_t n;
};

/* What a change of this field, in a new version of a job, means for a running allocation.
 * 0 is not a legal value: a test fails for a field nobody classified. */
enum change {
    CHG_NONE = 1, /* bookkeeping: indexes, status, timestamps; no part of what the user asked for */
    CHG_INPLACE,  /* the running allocation takes the new value, or is not touched by it */
    CHG_NESTED,   /* object fields: the classes of the sub-fields decide; appearing or vanishing of
                     the object counts as a change of all its non-default fields */
    CHG_DESTROY,  /* the allocation is replaced */
};

enum field_flags {
    FF_OPT = 1 << 0,    /* may be unset: INT_UNSET, or an empty text; JSON null */
    FF_SECRET = 1 << 1, /* Encoders leave it out unless they are told to write secrets. */
    FF_REF = 1 << 2,   /* FT_OBJ: shared object: copied by reference, left out of the binary form */
    FF_BLOCK = 1 << 3, /* HCL: a block (FT_OBJ once, FT_OBJS repeated, FT_OMAP by its label;
                          FT_SMAP/FT_VAL: block or attribute) */
    FF_LABEL = 1 << 4, /* HCL: this field is the block's label */
    FF_OMIT = 1 << 5,  /* JSON and msgpack: left out when empty */
    FF_KEY = 1 << 6,   /* identifies the object among its siblings in a diff */
    FF_LOCAL = 1 << 7, /* ours alone: in the binary form, not on Nomad's wires */
    FF_WIRE = 1 << 8,  /* on Nomad's wires, not in the binary form (derived) */
    FF_TEXT = 1 << 9,  /* text in JSON alone: FT_ENUM, FT_DUR, FT_STR (an IP address) */
    FF_THERE =
        1
        << 10, /* FT_OBJ, maps, lists: in JSON an object of defaults, or [], where there is none */
    FF_MB = 1 << 11,     /* FT_INT: MB; HCL: or a size with its unit, as text */
    FF_BYTES = 1 << 12,  /* likewise, of bytes */
    FF_SNAPPY = 1 << 13, /* FT_BYTES: compressed in msgpack */
    /* The next three say who may set the field of a request or of an object in a request. */
    FF_SERVER = 1 << 14,  /* Only the server that answers sets it; it is reset in every request. */
    FF_RELAYED = 1 << 15, /* Only a server that sends the request on sets it. */
    FF_ECHO = 1 << 16,    /* Servers set it, and a caller may only repeat the stored value. */
    FF_BLANK = 1 << 17,   /* FT_DUR: in JSON, "" is read as zero. FF_TEXT implies it, and
                                 with both flags zero is also written so. */
    FF_SERVER_DEFAULT = 1 << 18, /* With JSONF_REQUEST, it is zero unless the text sets it. */
    FF_COMMON = 1 << 19,         /* Its strings are often those of model/common_strings.h. */
    FF_HAS_NULLS = 1 << 20,      /* FT_OBJS: Nomad's JSON has null items, which are skipped. */
    FF_NO_NULL = 1 << 21,        /* With JSONF_EVENT, it is left out when empty. */
    FF_IN_API = 1 << 22,         /* With JSONF_AGENT, it is written in spite of FF_OMIT. */
    FF_EXTENSION = 1 << 23,      /* It is a setting of jobs that Nomad's programs do not know. */
};

struct enum_def {
    const char *const *texts; /* index = value */
    size_t n;
};

struct schema;

struct field {
    const char *name; /* Go field name: JSON and msgpack key */
    const char *hcl;  /* name in job files; NULL: not there */
    uint16_t num;     /* number in the binary form; never reused */
    uint8_t type;     /* enum ftype */
    uint8_t change;   /* enum change */
    uint16_t size;    /* of the member: checked against the type by a test */
    uint32_t offset;
    uint32_t flags; /* enum field_flags */
    const struct schema *sub;
    const struct enum_def *texts;
    const char *def; /* default as text ("50", "10s", "true"); NULL = zero, or unset with FF_OPT */
    /* FT_BOOL that 0.1.0 knows as text ("", "true"), under this number: still written so, because
       servers of both versions must make the same of an entry. To other agents it is nil when
       false, which both take. */
    uint16_t text_num;
    uint8_t name_n; /* 0, or the name's length: then FIELD_NAME_STEP bytes may be read there */
    /* A list or map in a request may have this many items. 0 selects a default (rpc/list_limits.h).
     */
    uint32_t max_items;
};
enum { FIELD_NAME_STEP = 24 };
#define FIELD_NAME(literal)                                                                        \
    .name = (literal "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"),                            \
    .name_n = sizeof(literal) - 1

struct schema {
    const char *name; /* Go type name */
    size_t size;
    const struct field *fields;
    size_t n_fields;
};

/* A new object with every default set. NULL when memory is short. */
void *model_new(const struct schema *s, struct arena *a);
void model_init(const struct schema *s, void *obj); /* the same, of memory that is all zero */
/* Deep copy (FF_REF fields keep pointing to the same object). NULL when memory is short. */
void *model_copy(const struct schema *s, struct arena *a, const void *obj);
/* Copy into an object that exists already. -ENOMEM. */
int model_copy_into(const struct schema *s, struct arena *a, void *to, const void *from);
/* All fields but CHG_NONE and FF_REF ones; with `bookkeeping`, CHG_NONE too. NULL equals NULL only.
 */
bool model_equal(const struct schema *s, const void *a, const void *b, bool bookkeeping);
/* The strongest change class between two versions; 0 when equal. NULL allowed. */
enum change model_change(const struct schema *s, const void *a, const void *b);

/* Positional binary form: every set field as varint(num << 3 | kind) + value; unknown numbers are
 * skipped, so old readers survive new fields. */
void model_encode(const struct schema *s, const void *obj, struct buf *out);
/* Returns how many bytes model_encode() writes, which it finds out by encoding the object. */
size_t model_encoded_size(const struct schema *s, const void *obj);
/* Decodes exactly r's remaining bytes. -EBADMSG (malformed, too deep), -ENOMEM. */
int model_decode(const struct schema *s, struct arena *a, struct reader *r, void **ret);
/* Same with a varint length before it, for sequences. */
void model_encode_framed(const struct schema *s, const void *obj, struct buf *out);

const struct field *schema_field(const struct schema *s, struct str go_name);
static inline struct str field_name(const struct field *f)
{
    return f->name_n ? str_n(f->name, f->name_n) : str_of(f->name);
}
static inline void *field_ptr(const struct field *f, const void *obj)
{
    return (char *)obj + f->offset;
}
/* True when the field holds nothing: zero, "", NULL, empty or unset. */
bool field_is_empty(const struct field *f, const void *obj);
/* Sets the field to its default. */
void field_set_default(const struct field *f, void *obj);

/* Resets each field that has one of the flags, in the object and in the objects that its own fields
 * hold. It goes no deeper. */
void model_reset_fields(const struct schema *s, void *obj, unsigned flags);
/* Resets each FF_ECHO field that differs from the one in `stored`, which may be NULL. */
void model_keep_echoes(const struct schema *s, void *obj, const void *stored);

/* "" when out of range. */
static inline const char *enum_text(const struct enum_def *d, int32_t v)
{
    return v >= 0 && (size_t)v < d->n ? d->texts[v] : "";
}
int enum_parse(const struct enum_def *d, struct str s, int32_t *ret); /* -EINVAL */

/* Look-ups in the sorted maps; NULL / false when absent. */
const char *smap_get(const struct smap *m, const char *key);
bool imap_get(const struct imap *m, const char *key, int64_t *ret);
void *omap_get(const struct omap *m, const char *key);
bool strs_has(const struct strs *l, const char *z);
const char *strs_join(struct arena *a, const struct strs *l); /* "x, y" */
/* Building in an arena, keeping order and uniqueness; -ENOMEM. Keys and texts are borrowed. A new
 * key shifts the entries behind it, and invalidates copies of the map's struct. */
int smap_set(struct arena *a, struct smap *m, const char *key, const char *value);
int imap_set(struct arena *a, struct imap *m, const char *key, int64_t value);
int imap_add(struct arena *a, struct imap *m, const char *key, int64_t delta);
int nmap_set(struct arena *a, struct nmap *m, const char *key, double value);
int omap_set(struct arena *a, struct omap *m, const char *key, void *value);
/* For maps that may be long: adds in any order, and nothing is looked up until map_sort() has put
 * the map (any of the types) in order. Of equal keys the last wins. */
int smap_push(struct arena *a, struct smap *m, const char *key, const char *value);
int imap_push(struct arena *a, struct imap *m, const char *key, int64_t value);
int omap_push(struct arena *a, struct omap *m, const char *key, void *value);
int map_sort(struct arena *a, void *map);
int uuids_add(struct arena *a, struct uuids *l, const struct uuid *u);
bool uuids_has(struct uuids l, const struct uuid *u);
/* Removes the ID in place, so the list must not share its items. */
void uuids_remove(struct uuids *l, const struct uuid *u);
/* Keeps the first of equal IDs. Returns 0 or -ENOMEM. */
int uuids_drop_repeats(struct uuids *l);
int objs_add(struct arena *a, struct objs *l, void *obj);

/* For a loop over a long list of scattered objects, which would wait for memory most of the time:
 * at item i, that part of a later one is brought into the processor's cache. Items may be
 * NULL, and the part may lie before one. */
static inline void objs_fetch_ahead(const struct objs *l, size_t i, size_t offset, size_t size)
{
    enum { AHEAD = 8, LINE = 64 };
    for (size_t k = 0; i + AHEAD < l->n && k < size + LINE - 1; k += LINE)
        __builtin_prefetch((void *)((uintptr_t)l->items[i + AHEAD] + offset + MIN(k, size - 1)));
}

#define OBJS_FOR(type, it, list)                                                                   \
    for (size_t it##_i = 0; it##_i < (list).n; it##_i++)                                           \
        for (type *it = (list).items[it##_i]; it; it = NULL)

/* Returns the field that has this name in job files, or NULL. */
const struct field *schema_field_by_hcl(const struct schema *s, struct str key);
/* Returns the FF_KEY field if there is exactly one and it is a string, or else NULL. */
const struct field *schema_key_field(const struct schema *s);
