// SPDX-License-Identifier: Apache-2.0
/* Parses the text of an ACL policy, in Nomad's HCL or JSON syntax, into sets of capabilities for
 * acl_new() (acl.h). Shorthands such as `policy = "write"` are expanded, and the capabilities that
 * others imply are added. All functions are pure. */
#pragma once
#include "base/arena.h"
#include "base/err.h"
#include "model/capability.h"

/* One block of a policy. `about` is the kind of object that it covers. */
struct acl_rule {
    enum cap_scope about;
    const char *name; /* The namespace, node pool or host volume; `*` is a wildcard. */
    const char *path; /* For CAP_SCOPE_VARIABLE, the path, with wildcards; otherwise NULL. */
    uint64_t caps;
    bool deny; /* Grants nothing for this name, whatever other policies grant. */
    /* The shorthand as written, or NULL, and the capabilities without the implied ones. */
    const char *policy;
    uint64_t written;
};
enum { ACL_AREAS = 6 };
/* A parsed policy. An "area" is one of the unlabeled blocks: agent, node, operator, quota, plugin
 * and sentinel. */
struct acl_rules {
    uint64_t area, area_denied; /* The granted and denied capabilities of all areas. */
    struct acl_rule *items;
    size_t n;
    struct acl_rule area_blocks[ACL_AREAS]; /* `name` is set for the blocks that the policy has. */
};

/* Parses a policy into `a`. Set `strict` when a policy is about to be stored: an unknown key is
 * then an error, and otherwise it is ignored. Returns 0, -ENOMEM, or -EINVAL with a message for the
 * author. */
int acl_parse(struct arena *a, struct str text, bool strict, struct acl_rules *ret,
              struct err *err);

/* Writes the rules of a stored policy as Nomad's field RulesJSON, or null if they do not parse. */
struct json_writer;
void acl_write_rules_json(struct json_writer *w, const char *text);
