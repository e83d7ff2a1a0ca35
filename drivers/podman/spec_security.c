// SPDX-License-Identifier: Apache-2.0
/* Writes the security options and the user namespace of a container. */
#include <errno.h>

#include "drivers/podman/spec_writer.h"

/* The values of these options are collected in lists. */
static const struct {
    const char *option, *key, *separator;
} lists[] = {{"label", "selinux_opts", ""},
             {"proc-opts", "procfs_opts", ","},
             {"mask", "mask", ":"},
             {"unmask", "unmask", ":"}};

struct security {
    struct strs values[ARRAY_LEN(lists)];
    const char *apparmor, *seccomp;
    bool no_new_privileges, nests_labels;
};

static int read_option(struct spec_writer *s, const char *text, struct security *to)
{
    if (list_has("systempaths=unconfined, systempaths:unconfined", text))
        text = "unmask=ALL";
    const struct str name = str_n(text, strcspn(text, "=:"));
    const char *value = text + name.n + (text[name.n] != '\0');
    if (str_eqz(name, "label") && streq(value, "nested")) {
        to->nests_labels = true;
        return 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        if (str_eqz(name, lists[i].option))
            return spec_split(s->a, value, lists[i].separator, &to->values[i]);
    if (str_eqz(name, "apparmor"))
        to->apparmor = value;
    else if (str_eqz(name, "seccomp"))
        to->seccomp = value;
    else if (!str_eqz(name, "no-new-privileges") ||
             parse_bool(str_of(*value ? value : "true"), &to->no_new_privileges) < 0)
        return err_set(s->err, -EINVAL, "invalid security_opt: \"%.200s\"", text);
    return 0;
}

int spec_put_security(struct spec_writer *s)
{
    const struct val all = spec_list_at(s->host_config, "SecurityOpt");
    struct security found = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < all.list.n; i++)
        r = read_option(s, all.list.items[i].s.p, &found);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        spec_put_list(s->w, lists[i].key, &found.values[i]);
    spec_put_text(s->w, "apparmor_profile", found.apparmor);
    spec_put_text(s->w, "seccomp_profile_path", found.seccomp);
    spec_put_value(s->w, "no_new_privileges", val_bool(found.no_new_privileges));
    spec_put_value(s->w, "label_nested", val_bool(found.nests_labels));
    /* containers.conf can make it the default. */
    spec_put_value(s->w, "privileged", val_bool(val_at(s->host_config, "Privileged").b));
    return r;
}

#define USERNS_SIZE_MAX 65536 /* podman chooses no larger size by default. */

static int parse_id(const char *text, uint64_t *ret)
{
    return parse_u64(str_of(text), ret) < 0 || *ret > UINT32_MAX ? -EINVAL : 0;
}

static int put_id(struct spec_writer *s, const char *key, const char *text)
{
    uint64_t id;
    const int r = parse_id(text, &id);
    if (r == 0)
        spec_put_value(s->w, key, val_int((int64_t)id));
    return r;
}

/* Writes the options of the form PREFIX "CONTAINER:HOST:COUNT". */
static int put_mappings(struct spec_writer *s, const char *key, const char *prefix,
                        const struct strs *options)
{
    static const char *const keys[] = {"container_id", "host_id", "size"};
    int r = 0;
    spec_open_list(s->w, key);
    for (size_t i = 0; r == 0 && i < options->n; i++) {
        struct strs numbers = {0};
        if (!has_prefix(options->items[i], prefix))
            continue;
        r = spec_split(s->a, options->items[i] + strlen(prefix), ":", &numbers);
        jw_obj_begin(s->w);
        for (size_t k = 0; r == 0 && k < ARRAY_LEN(keys); k++)
            r = numbers.n == ARRAY_LEN(keys) ? put_id(s, keys[k], numbers.items[k]) : -EINVAL;
        jw_obj_end(s->w);
    }
    jw_arr_end(s->w);
    return r;
}

/* Only podman's command line parses the options of "auto". */
static int put_automatic_mappings(struct spec_writer *s, const char *text)
{
    struct strs options = {0};
    uint64_t size = 0;
    int r = spec_split(s->a, text, ",", &options);
    spec_open_object(s->w, "idmappings");
    spec_put_value(s->w, "AutoUserNs", val_bool(true));
    spec_open_object(s->w, "AutoUserNsOpts");
    for (size_t i = 0; r == 0 && i < options.n; i++) {
        const char *option = options.items[i];
        if (has_prefix(option, "size="))
            r = parse_id(option + strlen("size="), &size);
        else if (!has_prefix(option, "uidmapping=") && !has_prefix(option, "gidmapping="))
            r = -EINVAL;
    }
    /* Without a size, podman would follow those links from the host. */
    if (size == 0 && s->image->has_linked_user_files)
        size = USERNS_SIZE_MAX;
    if (size)
        spec_put_value(s->w, "Size", val_int((int64_t)size));
    if (r == 0)
        r = put_mappings(s, "AdditionalUIDMappings", "uidmapping=", &options);
    if (r == 0)
        r = put_mappings(s, "AdditionalGIDMappings", "gidmapping=", &options);
    jw_obj_end(s->w);
    jw_obj_end(s->w);
    return r;
}

int spec_put_user_namespace(struct spec_writer *s)
{
    const char *mode = val_text_at(s->host_config, "UsernsMode");
    const struct str name = str_n(mode, strcspn(mode, ":"));
    spec_put_namespace(s->w, "userns", streq(mode, "nomap") ? "no-map" : mode);
    if (str_eqz(name, "keep-id")) {
        spec_open_object(s->w, "idmappings");
        jw_obj_end(s->w);
    }
    const int r = str_eqz(name, "auto")
                      ? put_automatic_mappings(s, mode + name.n + (mode[name.n] != '\0'))
                      : 0;
    return r == -EINVAL ? err_set(s->err, r,
                                  "userns \"%.100s\": auto takes size=N, and uidmapping or "
                                  "gidmapping=CONTAINER:HOST:N",
                                  mode)
                        : r;
}
