// SPDX-License-Identifier: Apache-2.0
/* Records call metrics under Nomad's names: Node.UpdateStatus is
 * nomad.nomad.client.update_status. */
#include <ctype.h>

#include "base/metric.h"
#include "rpc/table.h"

/* Nomad's names of services and methods, where they do not follow from the RPC's name. `methods`
 * is sorted. */
static const struct skv services[] = {
    {"Node.", "client"},
    {"NodeMeta.", "client_meta"},
    {"Allocations.", "client_allocations"},
};
static const struct skv csi_services[] = {{"CSIVolume.", "volume"}, {"CSIPlugin.", "plugin"}};
static const struct skv methods[] = {
    {"ACL.DeleteAuthMethods", "acl.delete_auth_methods_by_name"},
    {"ACL.DeleteRolesByID", "acl.delete_roles"},
    {"ACL.GetAuthMethod", "acl.get_auth_method_name"},
    {"ACL.GetBindingRules", "acl.get_rules"},
    {"ACL.GetRoleByID", "acl.get_role_id"},
    {"ACL.GetRoleByName", "acl.get_role_name"},
    {"ACL.GetRolesByID", "acl.get_roles_id"},
    {"ACL.WhoAmI", "acl.whoami"},
    {"CSIVolume.Detach", "volume.unpublish"},
    {"Job.Statuses", "jobs.statuses"},
    {"Job.Summary", "job_summary.get_job_summary"},
    {"Namespace.ListNamespaces", "namespace.list_namespace"},
    {"ServiceRegistration.DeleteByID", "service_registration.delete_id"},
    {"TaskGroupHostVolumeClaim.List", "task_group_volume_claim.list"},
};

#define PREFIX "nomad.nomad."
enum { NAME_SIZE = 128 };

/* Earlier releases split abbreviations, as in "a_c_l", and dashboards may use those names. */
enum spelling { SPELL_LIKE_NOMAD, SPELL_EACH_CAPITAL };

static bool begins_word(const char *p, enum spelling how)
{
    return isupper((unsigned char)*p) &&
           (how == SPELL_EACH_CAPITAL || !isupper((unsigned char)p[-1]) ||
            islower((unsigned char)p[1]));
}

/* "GetClientAllocs" -> "get_client_allocs", up to the dot or the end. */
static size_t to_snake_case(char *to, size_t size, const char *from, enum spelling how)
{
    size_t n = 0;
    for (const char *p = from; *p && *p != '.' && n + 2 < size; p++) {
        if (p > from && begins_word(p, how))
            to[n++] = '_';
        to[n++] = (char)tolower((unsigned char)*p);
    }
    to[n] = '\0';
    return n;
}

static const char *renamed_service(const struct skv *table, size_t n, const char *method)
{
    for (size_t i = 0; i < n; i++)
        if (has_prefix(method, table[i].key))
            return table[i].value;
    return NULL;
}

static void format_metric_name(const char *method, enum spelling how, char ret[NAME_SIZE])
{
    const char *dot = strchr(method, '.');
    const char *service = renamed_service(services, ARRAY_LEN(services), method);
    char *end = stpcpy(ret, PREFIX);
    if (how == SPELL_LIKE_NOMAD) {
        const char *whole =
            smap_get(&(struct smap){(struct skv *)methods, ARRAY_LEN(methods)}, method);
        if (whole) {
            stpcpy(end, whole);
            return;
        }
        service = service ?: renamed_service(csi_services, ARRAY_LEN(csi_services), method);
    }
    end = service ? stpcpy(end, service) : end + to_snake_case(end, NAME_SIZE / 2, method, how);
    *end++ = '.';
    to_snake_case(end, (size_t)(ret + NAME_SIZE - end), dot ? dot + 1 : "", how);
}

void rpc_measure(const struct rpc_call *call)
{
    const struct rpc_method *m = call->method;
    char name[NAME_SIZE], earlier_name[NAME_SIZE];
    if (m->flags & RPC_AGENT)
        return;
    format_metric_name(m->name, SPELL_LIKE_NOMAD, name);
    format_metric_name(m->name, SPELL_EACH_CAPITAL, earlier_name);
    metric_time(name, call->began);
    if (!streq(name, earlier_name))
        metric_time(earlier_name, call->began);
    /* In Nomad, the client of a server's own agent connects like any other. */
    const bool is_request = call->from || m->flags & RPC_NODE;
    if (is_request)
        metric_count(PREFIX "rpc.request", 1);
    if (is_request && call->code)
        metric_count(PREFIX "rpc.request_error", 1);
    if (m->flags & RPC_BLOCKING)
        metric_count(PREFIX "rpc.query", 1);
}
