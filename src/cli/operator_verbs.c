// SPDX-License-Identifier: Apache-2.0
/* operator api, scheduler; check. */
#include <curl/curl.h>
#include <errno.h>

#include "base/read.h"
#include "cli/verbs.h"
#include "rpc/messages_operator.h"

/* --- api --- */

static struct str read_stdin(struct cli *c)
{
    cleanup_buf struct buf b = {0};
    (void)read_all(STDIN_FILENO, SIZE_MAX / 2, &b);
    return str_n(arena_strndup(c->arena, nonull(b.p), b.n), b.n);
}

static void print_curl_option(struct cli *c, const char *option, const char *value)
{
    if (!isempty(value))
        printf("  %s %s \\\n", option, shell_quote_always(c, value));
}

/* Returns the URL to which a request for `path` would go, or NULL if memory is short. */
static const char *request_url(struct cli *c, const char *path)
{
    struct curl_slist *headers = NULL;
    char *url = NULL;
    CURL *h = api_handle(c, path, &headers);
    if (h && curl_easy_getinfo(h, CURLINFO_EFFECTIVE_URL, &url) == CURLE_OK)
        url = arena_strdup(c->arena, url);
    curl_easy_cleanup(h);
    curl_slist_free_all(headers);
    return url;
}

/* As curl would be told. */
static int print_curl(struct cli *c, const char *method, const char *path, bool body)
{
    const char *socket = has_prefix(c->address, "unix://") ? c->address + strlen("unix://") : NULL;
    const char *url = request_url(c, path);
    if (!url)
        return fail(c, "out of memory");
    printf("curl \\\n  -X %s \\\n", method);
    print_curl_option(c, "--unix-socket", socket);
    print_curl_option(c, "--cacert", c->tls.ca_cert);
    print_curl_option(c, "--capath", c->tls.ca_path);
    print_curl_option(c, "--cert", c->tls.client_cert);
    print_curl_option(c, "--key", c->tls.client_key);
    print_curl_option(c, "--connect-to", c->connect_to ? c->connect_to->data : NULL);
    if (c->tls.skip_verify)
        printf("  --insecure \\\n");
    if (!isempty(c->token))
        printf("  -H \"X-Nomad-Token: ${NOMAD_TOKEN}\" \\\n");
    for (const char **h = c->headers; *h; h++)
        print_curl_option(c, "-H", *h);
    if (body)
        printf("  --data-binary @- \\\n");
    printf("  %s\n", shell_quote_always(c, url));
    return 0;
}

static int run_api(struct cli *c)
{
    const char *method = flag_text(c, "X"), *path = c->args[0], *filter = flag_text(c, "filter");
    bool body = !isatty(0) && !(method && streq(method, "GET"));
    struct str text = body ? read_stdin(c) : (struct str){0};
    c->headers = flag_list(c, "H");
    if (!method)
        method = text.n ? "POST" : "GET";
    if (has_prefix(path, "http://") || has_prefix(path, "https://")) {
        const char *rest = strchr(strstr(path, "//") + 2, '/');
        c->address = arena_strndup(c->arena, path, rest ? (size_t)(rest - path) : strlen(path));
        path = rest ? rest : "/";
    }
    if (path[0] != '/')
        path = arena_printf(c->arena, has_prefix(path, "v1/") ? "/%s" : "/v1/%s", path);
    if (!isempty(filter))
        path = arena_printf(c->arena, "%s%cfilter=%s", path, strchr(path, '?') ? '&' : '?',
                            url_escape(c, filter));
    if (flag_on(c, "dryrun"))
        return print_curl(c, method, path, text.n > 0);
    if (streq(method, "GET")) /* may never end */
        return api_stream(c, path, to_stdout, NULL) ? fail_api(c, "performing request") : 0;
    struct answer a = api_call_bytes(c, method, path, text);
    if (a.status == 0 || (a.strange && a.status >= 300))
        return fail_api(c, "performing request");
    fwrite(nonull(a.body.p), 1, a.body.n, stdout);
    buf_free(&a.body);
    return a.status >= 400;
}

static const struct flag_def api_flags[] = {
    {"X", FLAG_TEXT, "<method>", "HTTP method (default GET, or POST with a body on stdin)"},
    {"H", FLAG_LIST, "<name: value>", "Additional request header; may be repeated"},
    {"dryrun", FLAG_BOOL, NULL, "Print the request as a curl command and send nothing"},
    {"filter", FLAG_TEXT, "<expression>", "List only the objects that match"},
    {NULL},
};

/* --- scheduler --- */

static const char path_config[] = "/v1/operator/scheduler/configuration";

static int read_config(struct cli *c, struct scheduler_config **ret)
{
    struct scheduler_config_reply *reply;
    if (api_get(c, &scheduler_config_reply_schema, path_config, (void **)&reply) || !reply ||
        !reply->config)
        return fail_api(c, "querying scheduler configuration");
    if (!reply->config->preemption)
        reply->config->preemption = model_new(&preemption_config_schema, c->arena);
    *ret = reply->config;
    return 0;
}

static const char *yes_no(bool b)
{
    return b ? "true" : "false";
}

/* Nomad has the fields below SchedulerConfig, and our earlier releases had them at the top. */
static const char *config_json(struct cli *c, const struct scheduler_config *s)
{
    struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_PRETTY);
    jw_obj(&w, &scheduler_config_schema, s);
    jw_obj_reopen(&w);
    jw_key(&w, "SchedulerConfig");
    jw_obj(&w, &scheduler_config_schema, s);
    jw_obj_end(&w);
    return print_text(c, &b);
}

static int run_get_config(struct cli *c)
{
    struct scheduler_config *s;
    struct table t = {{0}};
    int r = read_config(c, &s);
    if (r)
        return r;
    if (flag_on(c, "json")) {
        say("%s", config_json(c, s));
        return 0;
    }
    table_row(&t, "Scheduler Algorithm", enum_text(&scheduler_algorithm_texts, s->algorithm));
    table_row(&t, "Memory Oversubscription", yes_no(s->memory_oversubscription));
    table_row(&t, "Reject Job Registration", yes_no(s->reject_job_registration));
    table_row(&t, "Pause Eval Broker", yes_no(s->pause_eval_broker));
    table_row(&t, "Preemption System Scheduler", yes_no(s->preemption->system));
    table_row(&t, "Preemption Service Scheduler", yes_no(s->preemption->service));
    table_row(&t, "Preemption Batch Scheduler", yes_no(s->preemption->batch));
    table_row(&t, "Preemption SysBatch Scheduler", yes_no(s->preemption->sysbatch));
    table_row(&t, "Rebalance On Node Return", yes_no(s->rebalance_on_node_return));
    table_row(&t, "Modify Index", number(c, (int64_t)s->modify_index));
    say("%s", kv_format(c->arena, &t));
    return 0;
}

static int merge_config(struct cli *c, struct scheduler_config *s)
{
    const struct {
        const char *flag;
        bool *to;
    } bools[] = {
        {"memory-oversubscription", &s->memory_oversubscription},
        {"reject-job-registration", &s->reject_job_registration},
        {"pause-eval-broker", &s->pause_eval_broker},
        {"rebalance-on-node-return", &s->rebalance_on_node_return},
        {"preempt-system-scheduler", &s->preemption->system},
        {"preempt-service-scheduler", &s->preemption->service},
        {"preempt-batch-scheduler", &s->preemption->batch},
        {"preempt-sysbatch-scheduler", &s->preemption->sysbatch},
    };
    const char *algorithm = flag_text(c, "scheduler-algorithm");
    if (algorithm && enum_parse(&scheduler_algorithm_texts, str_of(algorithm), &s->algorithm) < 0)
        return fail(c, "Error: scheduler algorithm \"%s\" is not known (binpack, spread)",
                    algorithm);
    for (size_t i = 0; i < ARRAY_LEN(bools); i++)
        if (flag_text(c, bools[i].flag))
            *bools[i].to = flag_on(c, bools[i].flag);
    return 0;
}

/* The encoder omits RebalanceOnNodeReturn if it is false, and the server then keeps its value. */
static const char *config_request(struct cli *c, const struct scheduler_config *s)
{
    cleanup_buf struct buf text = {0};
    struct json_writer w = json_writer(&text, JSONF_PRETTY);
    jw_obj(&w, &scheduler_config_schema, s);
    if (!s->rebalance_on_node_return) {
        jw_obj_reopen(&w);
        jw_key(&w, "RebalanceOnNodeReturn");
        jw_bool(&w, false);
        jw_obj_end(&w);
    }
    return arena_str(c->arena, buf_str(&text));
}

static int run_set_config(struct cli *c)
{
    const char *check = flag_text(c, "check-index");
    struct scheduler_config *s;
    struct updated_reply *reply;
    uint64_t index = 0;
    if (check && parse_u64(str_of(check), &index) < 0)
        return fail(c, "Error parsing check-index value \"%s\": not a number", check);
    int r = read_config(c, &s);
    if (r)
        return r;
    if (index && index != s->modify_index)
        return fail(c,
                    "Error performing check index set: check-index %llu does not match current "
                    "state value %llu",
                    (unsigned long long)index, (unsigned long long)s->modify_index);
    if ((r = merge_config(c, s)))
        return r;
    const char *path =
        arena_printf(c->arena, "%s?cas=%llu", path_config, (unsigned long long)s->modify_index);
    if (api_send(c, "PUT", path, config_request(c, s), &updated_reply_schema, (void **)&reply) ||
        !reply)
        return fail_api(c, "setting scheduler configuration");
    if (!isempty(reply->warnings))
        fail(c, "Warning: %s", reply->warnings);
    say("%s", reply->updated
                  ? "Scheduler configuration updated!"
                  : "Scheduler configuration could not be atomically updated, please try again");
    return !reply->updated;
}

static const struct flag_def set_flags[] = {
    {"check-index", FLAG_TEXT, "<n>", "Apply only if the modify index matches"},
    {"scheduler-algorithm", FLAG_TEXT, "<name>", "Algorithm: binpack or spread"},
    {"memory-oversubscription", FLAG_BOOL, NULL, "Only stored; a task's memory_max always applies"},
    {"reject-job-registration", FLAG_BOOL, NULL, "Reject new jobs and job updates"},
    {"pause-eval-broker", FLAG_BOOL, NULL, "Pause all scheduling"},
    {"rebalance-on-node-return", FLAG_BOOL, NULL,
     "Rebalance all services when a node joins or returns"},
    {"preempt-system-scheduler", FLAG_BOOL, NULL,
     "Let system jobs preempt allocations of lower priority"},
    {"preempt-service-scheduler", FLAG_BOOL, NULL,
     "Let service jobs preempt allocations of lower priority"},
    {"preempt-batch-scheduler", FLAG_BOOL, NULL,
     "Let batch jobs preempt allocations of lower priority"},
    {"preempt-sysbatch-scheduler", FLAG_BOOL, NULL,
     "Let sysbatch jobs preempt allocations of lower priority"},
    {NULL},
};

/* --- check: exit codes as monitoring systems know them --- */

enum { HEALTH_PASS = 0, HEALTH_CRITICAL = 2 };

static int64_t least(const struct cli *c, const char *flag, int64_t def)
{
    const char *text = flag_text(c, flag);
    int64_t n = def;
    return text && parse_i64(str_of(text), &n) < 0 ? -1 : n;
}

/* A client's servers are a list, a server's peers a number. */
static int64_t figure(struct val stats, const char *section, const char *key)
{
    const struct val *s = val_get(stats, str_of(section));
    const struct val *v = s ? val_get(*s, str_of(key)) : NULL;
    int64_t n = 0;
    if (!v || v->type != VAL_STR || parse_i64(v->s, &n) == 0)
        return v ? n : -1;
    for (const char *p = v->s.p; *p; p++)
        n += *p == ',';
    return v->s.n ? n + 1 : 0;
}

static int run_check(struct cli *c)
{
    struct val self;
    int64_t min_peers = least(c, "min-peers", 0), min_servers = least(c, "min-servers", 1);
    if (min_peers < 0 || min_servers < 0)
        return fail(c, "-min-peers and -min-servers want a number");
    bool known = api_value(c, "/v1/agent/self", &self) == 0;
    const struct val *stats = known ? val_get(self, str_of("stats")) : NULL;
    if (!stats) {
        say("unable to query agent info: %s", c->err.text);
        return HEALTH_CRITICAL;
    }
    bool server = val_get(*stats, str_of("nomad"));
    flag_warn_ignored(c, server ? "min-servers" : "min-peers",
                      server ? "on a server" : "on a client");
    int64_t have =
        server ? figure(*stats, "raft", "num_peers") : figure(*stats, "client", "known_servers");
    if (have >= (server ? min_peers : min_servers))
        return HEALTH_PASS;
    say("known %s: %lld, is less than expected number of %s: %lld", server ? "peers" : "servers",
        (long long)have, server ? "peers" : "servers",
        (long long)(server ? min_peers : min_servers));
    return HEALTH_CRITICAL;
}

static const struct flag_def check_flags[] = {
    {"min-peers", FLAG_TEXT, "<n>", "Minimum number of peers of a server (default 0)"},
    {"min-servers", FLAG_TEXT, "<n>", "Minimum number of servers known to a client (default 1)"},
    {NULL},
};

const struct cli_command operator_commands[] = {
    {"operator api", "<path>", 1, 1, api_flags, run_api,
     .synopsis = "Send a request to the HTTP API",
     .help = "Sends an HTTP request with the configured address, region, namespace and token, and "
             "prints the response. The /v1/ prefix of the path is optional.",
     .example = "nomad operator api /v1/jobs"},
    {"operator scheduler get-config", "", 0, 0, json_flags, run_get_config,
     .synopsis = "Show the scheduler settings",
     .help = "Shows the region's scheduler settings and their modify index.",
     .example = "nomad operator scheduler get-config"},
    {"operator scheduler set-config", "", 0, 0, set_flags, run_set_config,
     .synopsis = "Change the scheduler settings",
     .help = "Changes the given scheduler settings of the region and keeps the others. Boolean "
             "options take =true or =false.",
     .example = "nomad operator scheduler set-config -scheduler-algorithm=spread"},
    {"check", "", 0, 0, check_flags, run_check, .synopsis = "Check the health of an agent",
     .help = "Checks an agent on behalf of a monitoring system. Exits with 0 if the agent is "
             "healthy, and with 2 if its state is critical.",
     .example = "nomad check -min-peers=2"},
    {NULL},
};
