// SPDX-License-Identifier: Apache-2.0
#include "fingerprint/fingerprint.h"

#include <errno.h>

#include "base/log.h"
#include "fingerprint/network.h"

static const struct fingerprinter *const all[] = {
    &fingerprint_arch,     &fingerprint_cpu,    &fingerprint_memory, &fingerprint_storage,
    &fingerprint_host,     &fingerprint_signal, &fingerprint_dmi,    &fingerprint_network,
    &fingerprint_systemd,  &fingerprint_cgroup, &fingerprint_nomad,  &fingerprint_landlock,
    &fingerprint_pressure,
};

static bool is_wanted(const struct fingerprint_input *in, const char *name)
{
    return (isempty(in->only) || list_has(in->only, name)) && !list_has(in->except, name);
}

int fingerprint_run(const struct fingerprint_input *in, bool changes, struct arena *a,
                    struct node *n, struct err *err)
{
    if (!n->resources)
        n->resources = model_new(&node_resources_schema, a);
    if (!n->resources)
        return err_errno(err, -ENOMEM, "fingerprint");
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct err why = {0};
        if (all[i]->changes != changes || !is_wanted(in, all[i]->name))
            continue;
        int r = all[i]->run(in, a, n, &why);
        if (r == -ENOMEM)
            return err_errno(err, r, "fingerprint of %s", all[i]->name);
        if (r < 0)
            log_debug("fingerprint", "%s: %s", all[i]->name, why.text);
    }
    return 0;
}

static int check_cores(const char *key, const char *text, struct err *err)
{
    struct cpuset set;
    return cpuset_parse(str_of(nonull(text)), &set) == 0
               ? 0
               : err_set(err, -EINVAL, "%s \"%s\" is no list of processors such as 0-3,8", key,
                         text);
}

int fingerprint_check(const struct fingerprint_input *in, struct err *err)
{
    const char *family = nonull(in->preferred_address_family);
    if (*family && !streq(family, "ipv4") && !streq(family, "ipv6"))
        return err_set(err, -EINVAL, "preferred_address_family \"%s\" must be ipv4 or ipv6",
                       family);
    int r = check_cores("reservable_cores", in->reservable_cores, err);
    if (r == 0)
        r = check_cores("reserved cores", in->reserved_cores, err);
    for (size_t i = 0; r == 0 && i < in->host_networks.n; i++) {
        const struct host_network *h = in->host_networks.items[i].value;
        r = cidr_list_validate(h->cidr, err);
        if (r < 0)
            err_wrap(err, r, "host_network \"%s\"", in->host_networks.items[i].key);
    }
    return r;
}
