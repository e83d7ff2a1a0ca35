// SPDX-License-Identifier: Apache-2.0
/* The validation rules that are specific to one kind of stored object (model/kinds.h). The RPC
 * methods, the state machine and replication read them from object_rules[kind->table]. A kind
 * without special rules needs no entry, and each member is optional. The functions are pure, apart
 * from the writes of `on_delete`. */
#pragma once
#include "server/apply/fsm_parts.h"

struct object_rules {
    /* The characters that names may have besides letters and digits. The default is "-_". */
    const char *punctuation;
    const char *builtin[3]; /* The names of the objects that always exist and cannot be deleted. */
    bool builtin_is_mutable;
    const char *builtin_delete_error; /* This replaces the default message. */
    /* The error for deleting a missing object, if it differs from the default. The format may have
     * one %s for the key. */
    struct {
        int status;
        const char *format;
    } missing;
    /* Returns why a submitted object is invalid, or NULL. The text is valid until this thread's
     * next call. */
    const char *(*validate)(const void *object);
    /* Fills in the defaults of a submitted object. Returns 0 or -ENOMEM. */
    int (*set_defaults)(struct arena *a, void *object);
    /* Returns the oldest log format that can represent the whole object. */
    uint8_t (*min_format)(const void *object);
    /* Checks the object against the current state when its entry is applied. Returns false after
     * calling fsm_refuse(). */
    bool (*fits_state)(struct fsm_apply *f, const void *object);
    /* Deletes the objects that depend on this one. */
    void (*on_delete)(struct fsm_apply *f, struct object_key key);
};
extern const struct object_rules object_rules[STATE_TABLE_MAX];

bool object_is_builtin(const struct object_kind *kind, struct object_key key);
