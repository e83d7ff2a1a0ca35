// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_policy.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

/* Each volume takes one of the 2,048 locks that all containers of a podman share. */
enum { VOLUMES_MAX = 64 };

static size_t count_entries(struct val v)
{
    return v.type == VAL_MAP ? v.map.n : 0;
}

static size_t count_items(struct val v)
{
    return v.type == VAL_LIST ? v.list.n : 0;
}

static const char *text_of(struct val v)
{
    return v.type == VAL_STR ? nonull(v.s.p) : "";
}

/* ---- annotations ---- */

bool image_policy_podman_copies_annotations(const char *version)
{
    return strverscmp(version, "4.5.1") < 0;
}

const char *image_policy_find_runtime_annotation(struct val annotations, bool of_container)
{
    static const char own[] = "org.systemd.property.DefaultDependencies, "
                              "org.systemd.property.KillMode, org.systemd.property.MemoryLow, "
                              "run.oci.systemd.subgroup, run.oci.keep_original_groups";
    for (size_t i = 0; i < count_entries(annotations); i++) {
        const char *name = annotations.map.entries[i].key.p;
        if ((has_prefix(name, "org.systemd.") || has_prefix(name, "run.oci.")) &&
            !(of_container && list_has(own, name)))
            return name;
    }
    return NULL;
}

static int check_annotations(struct val annotations, struct arena *a, struct strs *blanked,
                             struct err *err)
{
    const char *refused = image_policy_find_runtime_annotation(annotations, false);
    if (refused)
        return err_set(err, -EPERM, "its annotation \"%.100s\" configures the host", refused);
    for (size_t i = 0; i < count_entries(annotations); i++) {
        const char *name = annotations.map.entries[i].key.p;
        if (!has_prefix(name, "org.opencontainers.image.") &&
            !streq(name, "module.wasm.image/variant") && strs_add(a, blanked, name) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* ---- variables and labels ---- */

/* podman takes the value of such a variable from its own environment, and all of it for "*". */
static int check_variables(struct val env, struct err *err)
{
    for (size_t i = 0; i < count_items(env); i++)
        if (!strchr(text_of(env.list.items[i]), '='))
            return err_set(err, -EPERM, "its variable \"%.100s\" has no value",
                           text_of(env.list.items[i]));
    return 0;
}

/* dockerd makes the name of a journal field from letters and digits, and "_" for anything else. */
static bool becomes_identifier(struct str name)
{
    char letters[sizeof("SYSLOGIDENTIFIER") + 1] = "";
    for (size_t i = 0, n = 0; i < name.n && n < sizeof(letters) - 1; i++)
        if (isalnum((unsigned char)name.p[i]))
            letters[n++] = (char)toupper((unsigned char)name.p[i]);
    return streq(letters, "SYSLOGIDENTIFIER");
}

static bool sets_identifier(struct val config)
{
    const struct val env = val_at(config, "Env"), labels = val_at(config, "Labels");
    for (size_t i = 0; i < count_items(env); i++) {
        const char *variable = text_of(env.list.items[i]);
        if (becomes_identifier(str_n(variable, strcspn(variable, "="))))
            return true;
    }
    for (size_t i = 0; i < count_entries(labels); i++)
        if (becomes_identifier(labels.map.entries[i].key))
            return true;
    return false;
}

/* These options of dockerd's logging copy labels and variables to fields of the journal. */
static int check_journal_fields(const struct image_facts *f, struct err *err)
{
    static const char *const options[] = {"labels", "labels-regex", "env", "env-regex"};
    const struct val log = val_at(val_at(f->request, "HostConfig"), "LogConfig");
    const char *type = val_text_at(log, "Type");
    for (size_t i = 0; (!*type || streq(type, "journald")) && i < ARRAY_LEN(options); i++)
        if (val_get(val_at(log, "Config"), str_of(options[i])) &&
            (sets_identifier(f->config) || sets_identifier(f->request)))
            return err_set(err, -EPERM,
                           "the logging option \"%s\" could copy a label or variable to the "
                           "journal's SYSLOG_IDENTIFIER",
                           options[i]);
    return 0;
}

int image_policy_check(const struct image_facts *f, struct arena *a, struct strs *ret_blanked,
                       struct err *err)
{
    if (count_entries(val_at(f->config, "Volumes")) > VOLUMES_MAX)
        return err_set(err, -EPERM, "it has more than %d volumes", VOLUMES_MAX);
    const int r = f->is_podman          ? check_variables(val_at(f->config, "Env"), err)
                  : f->protects_journal ? check_journal_fields(f, err)
                                        : 0;
    return r < 0 ? r : check_annotations(f->annotations, a, ret_blanked, err);
}
