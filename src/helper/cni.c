// SPDX-License-Identifier: Apache-2.0
#include "helper/cni.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <sys/wait.h>

#include "base/json_lookup.h"

static const char *text_of(const json_t *j, const char *key)
{
    return nonull(json_text_at(j, key));
}

/* ---- configuration files ---- */

bool cni_name_is_valid(const char *name)
{
    if (!name || !isalnum((unsigned char)*name))
        return false;
    while (isalnum((unsigned char)*name) || (*name && strchr("_.-", *name)))
        name++;
    return !*name;
}

static int check_list(const json_t *list, struct err *err)
{
    const json_t *plugins = json_object_get(list, "plugins");
    if (!cni_name_is_valid(text_of(list, "name")))
        return err_set(err, -EINVAL, "\"%s\" is no name of a network", text_of(list, "name"));
    if (json_array_size(plugins) == 0)
        return err_set(err, -EINVAL, "\"plugins\" wants a list of plugins");
    for (size_t i = 0; i < json_array_size(plugins); i++) {
        const char *type = text_of(json_array_get(plugins, i), "type");
        if (!cni_name_is_valid(type))
            return err_set(err, -EINVAL, "plugin %zu: type \"%s\" is no name of a program", i + 1,
                           type);
    }
    return 0;
}

static json_t *list_of_one(json_t *plugin)
{
    json_t *list = json_pack("{s:[O]}", "plugins", plugin);
    json_object_set(list, "name", json_object_get(plugin, "name"));
    json_object_set(list, "cniVersion", json_object_get(plugin, "cniVersion"));
    return list;
}

int cni_list_read(struct str text, json_t **ret, struct err *err)
{
    json_error_t e;
    cleanup_json json_t *root = json_loadb(text.n ? text.p : "", text.n, 0, &e);
    if (!root)
        return err_set(err, -EINVAL, "line %d: %s", e.line, e.text);
    if (!json_is_object(root))
        return err_set(err, -EINVAL, "wants an object");
    cleanup_json json_t *list =
        json_object_get(root, "plugins") ? json_incref(root) : list_of_one(root);
    int r = list ? check_list(list, err) : -ENOMEM;
    if (r == 0)
        *ret = take_ptr(list);
    return r;
}

const char *cni_list_name(const json_t *list)
{
    return text_of(list, "name");
}

static bool plugin_maps_ports(const json_t *plugin)
{
    return json_is_true(json_object_get(json_object_get(plugin, "capabilities"), "portMappings"));
}

bool cni_list_maps_ports(const json_t *list)
{
    const json_t *plugins = json_object_get(list, "plugins");
    for (size_t i = 0; i < json_array_size(plugins); i++)
        if (plugin_maps_ports(json_array_get(plugins, i)))
            return true;
    return false;
}

/* ---- records ---- */

/* Returns the ports in the format of the "portMappings" capability. */
static json_t *ports_of(const struct helper_network *w)
{
    static const char *const protocols[] = {"tcp", "udp"};
    json_t *list = json_array();
    OBJS_FOR (const struct helper_port, p, w->ports)
        for (size_t i = 0; i < ARRAY_LEN(protocols); i++)
            json_array_append_new(list,
                                  json_pack("{s:I,s:I,s:s,s:s}", "hostPort", (json_int_t)p->host,
                                            "containerPort", (json_int_t)p->inside, "protocol",
                                            protocols[i], "hostIP", nonull(p->address)));
    return list;
}

json_t *cni_record_new(json_t *list, const struct helper_request *q)
{
    return json_pack("{s:O,s:s,s:s,s:o}", "List", list, "Path", nonull(q->plugins->path), "Args",
                     nonull(q->plugins->args), "Ports", ports_of(q->networks.items[0]));
}

static json_t *plugin_of(const json_t *record, size_t i)
{
    return json_array_get(json_object_get(json_object_get(record, "List"), "plugins"), i);
}

size_t cni_record_plugins(const json_t *record)
{
    return json_array_size(json_object_get(json_object_get(record, "List"), "plugins"));
}

const char *cni_record_type(const json_t *record, size_t plugin)
{
    return text_of(plugin_of(record, plugin), "type");
}

bool cni_record_maps_ports(const json_t *record, size_t plugin)
{
    return plugin_maps_ports(plugin_of(record, plugin));
}

const char *cni_record_text(const json_t *record, const char *key)
{
    return text_of(record, key);
}

int cni_record_ports(const json_t *record, struct arena *a, struct objs *ret)
{
    const json_t *ports = json_object_get(record, "Ports");
    for (size_t i = 0; i < json_array_size(ports); i++) {
        struct helper_port *p = arena_new_of(a, struct helper_port);
        if (!p || objs_add(a, ret, p) < 0)
            return -ENOMEM;
        p->host = json_integer_value(json_object_get(json_array_get(ports, i), "hostPort"));
    }
    return 0;
}

static int add_text(const char *p, size_t n, void *to)
{
    buf_add(to, p, n);
    return 0;
}

int cni_input(const json_t *record, size_t plugin, struct buf *ret)
{
    const json_t *of = plugin_of(record, plugin), *list = json_object_get(record, "List");
    json_t *ports = json_object_get(record, "Ports"), *result = json_object_get(record, "Result");
    cleanup_json json_t *in = json_copy((json_t *)of);
    json_object_set(in, "name", json_object_get(list, "name"));
    if (json_object_get(list, "cniVersion"))
        json_object_set(in, "cniVersion", json_object_get(list, "cniVersion"));
    if (result)
        json_object_set(in, "prevResult", result);
    if (json_array_size(ports) && plugin_maps_ports(of))
        json_object_set_new(in, "runtimeConfig", json_pack("{s:O}", "portMappings", ports));
    return json_dump_callback(in, add_text, ret, JSON_COMPACT) < 0 || ret->failed ? -ENOMEM : 0;
}

/* ---- plugin output ---- */

int cni_store_result(json_t *record, struct str output, struct err *err)
{
    json_error_t e;
    cleanup_json json_t *result = json_loadb(output.n ? output.p : "", output.n, 0, &e);
    if (json_is_object(result))
        return json_object_set(record, "Result", result) < 0 ? -ENOMEM : 0;
    return err_set(err, -EBADMSG, "its answer is no result: %s", result ? "no object" : e.text);
}

void cni_failure(struct str output, int status, struct err *err)
{
    cleanup_json json_t *j = json_loadb(output.n ? output.p : "", output.n, 0, NULL);
    const char *message = text_of(j, "msg"), *details = text_of(j, "details");
    if (*message)
        err_set(err, -EIO, "%s%s%s", message, *details ? ": " : "", details);
    else if (WIFEXITED(status))
        err_set(err, -EIO, "ended with %d, see journalctl -u nomad-helper", WEXITSTATUS(status));
    else
        err_set(err, -EIO, "ended by signal %d", WTERMSIG(status));
}

/* Returns whether the address is on an interface in the allocation's namespace. Some plugins name
 * no interface, which counts as inside. */
static bool is_inside(const json_t *result, const json_t *ip)
{
    const json_t *at = json_object_get(ip, "interface");
    return !json_is_integer(at) || *text_of(json_array_get(json_object_get(result, "interfaces"),
                                                           (size_t)json_integer_value(at)),
                                            "sandbox");
}

static int copy_address(const char *text, struct arena *a, struct helper_response *ret)
{
    struct in6_addr ip;
    char *z = arena_strndup(a, text, strcspn(text, "/"));
    if (!z)
        return -ENOMEM;
    if (!ret->address && inet_pton(AF_INET, z, &ip) == 1)
        ret->address = z;
    else if (!ret->address6 && inet_pton(AF_INET6, z, &ip) == 1)
        ret->address6 = z;
    return 0;
}

int cni_addresses(const json_t *record, struct arena *a, struct helper_response *ret,
                  struct err *err)
{
    static const char *const old_keys[] = {"ip4", "ip6"}; /* Versions before 0.3.0 have these. */
    int r = 0;
    const json_t *result = json_object_get(record, "Result"), *ips = json_object_get(result, "ips");
    ret->address = ret->address6 = NULL;
    for (size_t i = 0; r == 0 && i < json_array_size(ips); i++)
        if (is_inside(result, json_array_get(ips, i)))
            r = copy_address(text_of(json_array_get(ips, i), "address"), a, ret);
    /* As in Nomad, any address will do if none is inside. */
    const bool has_inside = ret->address || ret->address6;
    for (size_t i = 0; r == 0 && !has_inside && i < json_array_size(ips); i++)
        r = copy_address(text_of(json_array_get(ips, i), "address"), a, ret);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(old_keys); i++)
        r = copy_address(text_of(json_object_get(result, old_keys[i]), "ip"), a, ret);
    if (r == 0 && !ret->address)
        ret->address = ret->address6; /* As in Nomad, an IPv6 address is the fallback. */
    return r == 0 && !ret->address
               ? err_set(err, -ENOENT, "its plugins gave the allocation no address")
               : r;
}

static int copy_strings(const json_t *list, struct arena *a, struct strs *ret)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *word = json_string_value(json_array_get(list, i));
        if (!isempty(word) && (!(word = arena_strdup(a, word)) || strs_add(a, ret, word) < 0))
            return -ENOMEM;
    }
    return 0;
}

int cni_dns(const json_t *record, struct arena *a, struct dns_config **ret)
{
    const json_t *from = json_object_get(json_object_get(record, "Result"), "dns");
    struct dns_config *dns = model_new(&dns_schema, a);
    if (!dns || copy_strings(json_object_get(from, "nameservers"), a, &dns->servers) < 0 ||
        copy_strings(json_object_get(from, "search"), a, &dns->searches) < 0 ||
        copy_strings(json_object_get(from, "options"), a, &dns->options) < 0)
        return -ENOMEM;
    const char *domain = arena_strdup(a, text_of(from, "domain"));
    if (!dns->searches.n && !isempty(domain) && strs_add(a, &dns->searches, domain) < 0)
        return -ENOMEM;
    *ret = dns->servers.n ? dns : NULL;
    return 0;
}
