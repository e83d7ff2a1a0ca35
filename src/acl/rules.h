// SPDX-License-Identifier: Apache-2.0
/* What a policy says: its text, in HCL or JSON, as sets of capabilities. The language is Nomad's,
 * shorthands (`policy = "write"`) are resolved, and what one capability includes of others is
 * there.
 */
#pragma once
#include "base/arena.h"
#include "base/err.h"
#include "model/capability.h"

struct acl_rule {
    enum cap_about about;
    const char *name; /* of the namespace, node pool or host volume; `*` stands for any text */
    const char *path; /* ABOUT_VARIABLE: likewise; else NULL */
    uint64_t caps;
    bool deny; /* nothing, whatever other policies say of this name */
    /* The text has this shorthand, or NULL, and these capabilities without what they include. */
    const char *policy;
    uint64_t written;
};
enum { ACL_AREAS = 6 };
struct acl_rules {
    uint64_t area, area_denied; /* ABOUT_AREA */
    struct acl_rule *items;
    size_t n;
    struct acl_rule area_blocks[ACL_AREAS]; /* A block that the text has gets a name here. */
};

/* `strict`: a key that nobody knows is an error, as it should be when a policy is stored; later it
 * says nothing. Errors are -EINVAL with a text for the author, and -ENOMEM. */
int acl_parse(struct arena *a, struct str text, bool strict, struct acl_rules *ret,
              struct err *err);

/* Writes the rules of a stored policy as Nomad's field RulesJSON, or null if they do not parse. */
struct json_writer;
void acl_write_rules_json(struct json_writer *w, const char *text);
