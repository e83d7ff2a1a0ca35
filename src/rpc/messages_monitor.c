// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_monitor.h"

#include "rpc/messages_table.h"

#define DEFAULT_AGE (72 * NSEC_HOUR)
enum { SERVICE_NAME_MAX = 255 };

#define S struct monitor_export_args
static const struct field monitor_export_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, server_id, "ServerID", NULL, FT_STR, CHG_NONE),
    F(3, service_name, "ServiceName", NULL, FT_STR, CHG_NONE),
    F(4, logs_since, "LogsSince", NULL, FT_STR, CHG_NONE),
    F(5, on_disk, "OnDisk", NULL, FT_BOOL, CHG_NONE),
    F(6, follow, "Follow", NULL, FT_BOOL, CHG_NONE),
    F(7, plain_text, "PlainText", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(monitor_export_args_schema, "MonitorExportRequest", monitor_export_args_fields);
#undef S

static int check_service_name(const char *name, struct err *err)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.@\\";
    if (strlen(name) > SERVICE_NAME_MAX)
        return err_set(err, 422, "service name too long");
    if (!strstr(name, "nomad"))
        return err_set(err, 422, "service name must include 'nomad'");
    if (strchr(name, '.') && !has_suffix(name, ".service"))
        return err_set(err, 422, "invalid suffix: a name with a dot must end in .service");
    if (name[strspn(name, allowed)])
        return err_set(err, 422, "%s does not meet systemd conventions", name);
    return 0;
}

int monitor_export_check(const struct monitor_export_args *args, nsec_t *ret_age, struct err *err)
{
    nsec_t age = DEFAULT_AGE;
    if (!isempty(args->logs_since) &&
        (duration_parse(str_of(args->logs_since), &age) < 0 || age < 0))
        return err_set(err, 400,
                       "Unknown value for logs-since: \"%s\" is not a duration such as 2h",
                       args->logs_since);
    if (!isempty(args->server_id) && !uuid_is_zero(&args->node_id))
        return err_set(err, 400, "Cannot target node and server simultaneously");
    if (args->on_disk && !isempty(args->service_name))
        return err_set(err, 400, "Cannot target journald and nomad log file simultaneously");
    if (!args->on_disk && isempty(args->service_name))
        return err_set(err, 400, "Either -service-name or -on-disk must be set");
    if (args->on_disk && args->follow)
        return err_set(err, 400, "Cannot follow log file");
    int status = args->on_disk ? 0 : check_service_name(args->service_name, err);
    if (status == 0)
        *ret_age = age;
    return status;
}

#define S struct agent_args
MESSAGE(agent_args_schema, "AgentRequest", RPC_COMMON_FIELDS,
        F(1, type, "Type", NULL, FT_STR, CHG_NONE), F(2, format, "Format", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct monitor_args
static const struct field monitor_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, log_level, "LogLevel", NULL, FT_STR, CHG_NONE),
    F(2, log_json, "LogJSON", NULL, FT_BOOL, CHG_NONE),
    F(3, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(4, server_id, "ServerID", NULL, FT_STR, CHG_NONE),
    F(5, plain_text, "PlainText", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(monitor_args_schema, "MonitorRequest", monitor_args_fields);
#undef S

#define S struct event_stream_args
MESSAGE(event_stream_args_schema, "EventStreamRequest", RPC_COMMON_FIELDS,
        F(1, topics, "Topics", NULL, FT_VAL, CHG_NONE),
        F(2, index, "Index", NULL, FT_UINT, CHG_NONE));
#undef S
