// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sys/socket.h>

#include "agent/config_parts.h"
#include "agent/settings.h"
#include "fingerprint/links.h"
#include "model/json.h"
#include "template/address_template.h"
#include "tests/unit/cmocka_all.h"
#include "drivers/podman/options.h"
#include "drivers/table.h"

static char dir[64];

static int set_up(void **state)
{
    snprintf(dir, sizeof(dir), "/tmp/nomad-config-XXXXXX");
    return mkdtemp(dir) ? 0 : -1;
}

static int tear_down(void **state)
{
    char cmd[128];
    snprintf(cmd, sizeof(cmd), "rm -rf %s", dir);
    return system(cmd);
}

static const char *write_file(struct arena *a, const char *name, const char *text)
{
    const char *path = arena_printf(a, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_int_equal(fwrite(text, 1, strlen(text), f), strlen(text));
    fclose(f);
    return path;
}

/* One file over what `c` holds; the error text, or NULL. */
static const char *read_text(struct arena *a, struct agent_config *c, const char *text)
{
    static struct err err;
    const char *path = write_file(a, "one.hcl", text);
    err.text[0] = '\0';
    return agent_config_read(a, c, path, &err) < 0 ? err.text : NULL;
}

/* The lines in which an effective configuration differs from the defaults. */
static const char *effective(struct arena *a, const struct agent_config *c)
{
    cleanup_buf struct buf now = {0}, plain = {0}, out = {0};
    agent_config_print(c, &now);
    agent_config_print(agent_config_new(a), &plain);
    for (const char *p = now.p, *q = plain.p; *p;) {
        size_t n = strcspn(p, "\n") + 1, m = strcspn(q, "\n") + 1;
        if (n != m || memcmp(p, q, n) != 0)
            buf_add(&out, p, n);
        p += n;
        q += m;
    }
    return arena_strndup(a, nonull(out.p), out.n);
}

#define FULL                                                                                       \
    "region = \"eu\"\n"                                                                            \
    "log_level = \"WARN\"\n"                                                                       \
    "ports {\n http = 5646\n rpc = 5647\n}\n"                                                      \
    "server {\n enabled = true\n heartbeat_grace = \"20s\"\n}\n"                                   \
    "client {\n enabled = true\n node_class = \"big\"\n meta {\n a = \"1\"\n b = \"1\"\n }\n"      \
    " reserved {\n cpu = 1\n memory = 2\n }\n}\n"

/* Partial files over each other, and what is left of it. */
static const struct {
    const char *files[3], *golden;
} merges[] = {
    {{""}, ""},
    {{"client {\n}\nserver {\n}\nports {\n}\nlimits {\n}\n"}, ""},
    {{FULL, "client {\n reserved {\n memory = 3\n }\n meta {\n b = \"2\"\n }\n}\nports {\n}\n"},
     "region = \"eu\"\n"
     "log_level = \"WARN\"\n"
     "ports.http = 5646\n"
     "ports.rpc = 5647\n"
     "server.enabled = true\n"
     "server.heartbeat_grace = \"20s\"\n"
     "client.enabled = true\n"
     "client.node_class = \"big\"\n"
     "client.meta = {\"a\":\"1\",\"b\":\"2\"}\n"
     "client.reserved.cpu = 1\n"
     "client.reserved.memory = 3\n"},
    {{"server {\n min_heartbeat_ttl = \"1m\"\n}\n", "server {\n enabled = true\n}\n",
      "server {\n enabled = false\n}\n"},
     "server.min_heartbeat_ttl = \"1m0s\"\n"},
    /* The same as JSON; as a list, as some programs write it; and as HCL1. */
    {{"{\"server\": {\"enabled\":\n true, \"bootstrap_expect\": 1},\n \"client\": [{\"meta\": "
      "{\"x.y\": \"1\"}}],\n \"plugin\": {\"raw_exec\": {\"config\": {\"enabled\": false}}}}"},
     "server.enabled = true\n"
     "server.bootstrap_expect = 1\n"
     "client.meta = {\"x.y\":\"1\"}\n"
     "plugin.raw_exec.config.enabled = false\n"},
    {{"server = {\n enabled = true\n}\n\"region\" = \"eu\"\n"
      "client {\n options = {\n \"driver.raw_exec.enable\" = \"1\"\n }\n}\n"},
     "region = \"eu\"\n"
     "server.enabled = true\n"
     "client.options = {\"driver.raw_exec.enable\":\"1\"}\n"},
    {{"server { enabled = true bootstrap_expect = \"1\" } region = \"eu\"\n"
      "Client { enabled = \"1\", \"meta\" { \"a.b\" = \"${x}\" n = 7 c.d = true } }"},
     "region = \"eu\"\n"
     "server.enabled = true\n"
     "server.bootstrap_expect = 1\n"
     "client.enabled = true\n"
     "client.meta = {\"a.b\":\"${x}\",\"c.d\":\"true\",\"n\":\"7\"}\n"},
    {{"server { enabled = 1\n retry_join = [\n\"10.0.0.1\", # one\n\"10.0.0.2\",\n] }\n"
      "server = { heartbeat_grace = \"20s\" }\nserver = [{ enabled = 0 }, { enabled = \"TRUE\" }]\n"
      "region = \"us\" region = <<EOF\neu\nEOF\n"},
     "region = \"eu\\n\"\n"
     "server.enabled = true\n"
     "server.heartbeat_grace = \"20s\"\n"
     "server.retry_join = [\"10.0.0.1\",\"10.0.0.2\"]\n"},
    {{"client \"meta\" { a = \"1\" }\n"}, "client.meta = {\"a\":\"1\"}\n"},
    {{"client { host_network = { lan = { cidr = \"10.0.0.0/8\" } } }\n"
      "plugin raw_exec { config { enabled = \"true\" } }\n"},
     "client.host_network = {\"lan\":{\"Name\":\"\",\"CIDR\":\"10.0.0.0/8\","
     "\"Interface\":\"\",\"ReservedPorts\":\"\"}}\n"
     "plugin.raw_exec.config.enabled = true\n"},
    {{"plugin \"raw_exec\" {\n config {\n enabled = true\n }\n}\n", "plugin \"raw_exec\" {\n}\n"},
     "plugin.raw_exec.config.enabled = true\n"},
    {{"http_api_response_headers {\n X-One = \"1\"\n}\n",
      "http_api_response_headers = {\n \"X-Two\" = 2\n}\n"},
     "http_api_response_headers = {\"X-One\":\"1\",\"X-Two\":\"2\"}\n"},
    {{"client {\n host_network \"lan\" {\n cidr = \"10.0.0.0/8\"\n }\n}\n",
      "{\"client\": {\"host_network\": {\"lan\": {\"interface\": \"eth1\"}}}}"},
     "client.host_network = {\"lan\":{\"Name\":\"\",\"CIDR\":\"10.0.0.0/8\","
     "\"Interface\":\"eth1\",\"ReservedPorts\":\"\"}}\n"},
};

static void a_partial_file_changes_what_it_names_and_nothing_else(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(merges); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct agent_config *c = agent_config_new(a);
        for (size_t k = 0; k < 3 && merges[i].files[k]; k++) {
            const char *text = read_text(a, c, merges[i].files[k]);
            if (text)
                fail_msg("merge %zu, file %zu: %s", i, k, text);
        }
        assert_string_equal(effective(a, c), merges[i].golden);
        assert_int_equal(c->warnings.n, 0);
    }
}

static void a_directory_is_read_in_lexical_order(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err = {{0}};
    const char *sub = arena_printf(a, "%s/conf.d", dir);
    assert_int_equal(mkdir(sub, 0755), 0);
    write_file(a, "conf.d/20.json", "{\"region\": \"second\"}");
    write_file(a, "conf.d/10.hcl", "region = \"first\"\ndatacenter = \"east\"\n");
    write_file(a, "conf.d/.30.hcl", "region = \"hidden\"\n");
    write_file(a, "conf.d/40.hcl~", "region = \"backup\"\n");
    assert_int_equal(agent_config_read(a, c, sub, &err), 0);
    assert_string_equal(c->region, "second");
    assert_string_equal(c->datacenter, "east");
    assert_int_equal(c->loaded.n, 2);
    assert_non_null(strstr(c->loaded.items[0], "/10.hcl"));
}

static void what_is_wrong_is_refused_with_its_place(void **state)
{
    static const char *const cases[][2] = {
        {"regoin = \"x\"\n", "one.hcl:1:1: unknown setting \"regoin\"; did you mean \"region\"?"},
        {"client {\n  enabeld = true\n}\n",
         "one.hcl:2:3: unknown setting \"enabeld\" in client; did you mean \"enabled\"?"},
        {"{\"client\": {\n  \"enabeld\": true}}",
         "one.hcl:2:3: unknown setting \"enabeld\" in client; did you mean \"enabled\"?"},
        {"{\"client\": {}\n \"server\": {}}", "one.hcl:2:2: expected"},
        {"{\"region\": \"a\",\n \"region\": \"b\"}", "one.hcl:2:2: \"region\" is set twice"},
        {"server { enabled = true\nregion = \"x\"\n", "one.hcl:1:8: this block is not closed"},
        {"client { enabled = yes }\n", "one.hcl:1:20: "},
        {"server = true\n", "server is a block"},
        {"region {\n}\n", "region is a value"},
        {"ports {\n http = \"many\"\n}\n", "one.hcl:2:9: http wants a whole number"},
        {"ports {\n http = 65536\n}\n", "one.hcl:2:2: ports.http must be within 0 and 65535"},
        {"server {\n bootstrap_expect = 16\n}\n",
         "server.bootstrap_expect must be within 0 and 15"},
        {"client {\n memory_total_mb = -1\n}\n", "client.memory_total_mb must be at least 0"},
        {"client {\n reserved {\n disk = -5\n }\n}\n", "one.hcl:3:2: client.reserved.disk"},
        {"server {\n min_heartbeat_ttl = \"1ms\"\n}\n", "must be within 1s and 1h0m0s"},
        {"client \"x\" {\n}\n", "one.hcl:1:8: unknown setting \"x\" in client"},
        {"region = \n", "one.hcl:2:1: expected a value"},
        {"client {\n host_network {\n }\n}\n", "one.hcl:2:2: host_network takes one label"},
        {"client {\n host_network \"a\" {\n cdir = \"\"\n }\n}\n", "did you mean \"cidr\"?"},
        {"client {\n gc_disk_usage_threshold = 101\n}\n", "must be within 0 and 100"},
        {"acl {\n enabled = \"on\"\n}\n", "one.hcl:2:12: enabled wants true or false"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *text = read_text(a, agent_config_new(a), cases[i][0]);
        assert_non_null(text);
        if (!strstr(text, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], text);
    }
}

/* "server.job_gc_interval" = value, as blocks. */
static const char *as_blocks(struct arena *a, const char *path, const char *value)
{
    const char *dot = strchr(path, '.');
    if (!dot)
        return arena_printf(a, "%s = %s\n", path, value);
    return arena_printf(a, "%.*s {\n%s}\n", (int)(dot - path), path, as_blocks(a, dot + 1, value));
}

static void podmans_defaults_depend_on_its_block(void **state)
{
#define PODMAN(BODY) "plugin \"nomad-driver-podman\" {\n config {\n" BODY "\n}\n}\n"
#define SOCKET "socket {\n socket_path = \"unix:///x\"\n}\n"
    static const struct {
        const char *text;
        bool is_open;
        const char *error;
    } rows[] = {
        {"region = \"eu\"", false},
        {"plugin \"podman\" {}", true},
        {"{\"plugin\": [{\"nomad-driver-podman\": {\"config\": {}}}]}", true},
        {PODMAN(SOCKET "volumes {\n enabled = true\n}"), true},
        {PODMAN("volumes {\n enabled = false\n}"), false},
        {PODMAN("allow_privileged = false"), false},
        {PODMAN("allowed_modes {\n ipc = []\n}"), false},
        {PODMAN(SOCKET SOCKET), true, "\"default\" is defined twice"},
        {PODMAN(SOCKET "socket_path = \"unix:///y\""), true, "cannot be combined"},
        {PODMAN("socket {}"), true, "has no socket_path"},
        {PODMAN("dns_servers = [\"ns\"]"), true, "is not an IP address"},
    };
#undef SOCKET
#undef PODMAN
    cleanup_arena struct arena *a = arena_new(0);
    size_t index = 0;
    while (driver_table[index] != &podman_driver)
        index++;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct agent_config *c = agent_config_new(a);
        struct err err = {0};
        const void *member, *own = agent_config_of_driver(c, index);
        assert_null(read_text(a, c, rows[i].text));
        const struct docker_options o = podman_options_for(own, 0);
        assert_int_equal(o.allow_privileged, rows[i].is_open);
        assert_int_equal(o.volumes.enabled, rows[i].is_open);
        assert_int_equal(driver_settings_check(&podman_driver, own, &member, &err) < 0,
                         rows[i].error != NULL);
        assert_non_null(strstr(err.text, nonull(rows[i].error)));
    }
}

/* Whatever setting it is: none means anything below zero. */
static void no_number_may_be_negative(void **state)
{
    size_t n = 0;
    for (size_t i = 0; i < n_settings; i++) {
        const struct setting *s = &settings[i];
        if (!setting_has_value(s) || (s->f.type != FT_INT && s->f.type != FT_DUR))
            continue;
        cleanup_arena struct arena *a = arena_new(0);
        const char *value = s->f.type == FT_DUR ? "\"-1s\""
                            : s->min == -1      ? "-2"
                                                : "-1"; /* Nomad's "off" */
        const char *text = read_text(a, agent_config_new(a), as_blocks(a, s->f.hcl, value));
        if (!text || !strstr(text, s->f.hcl))
            fail_msg("%s = %s: %s", s->f.hcl, value, text ? text : "taken");
        n++;
    }
    assert_true(n > 15);
}

static void what_has_no_effect_is_said(void **state)
{
    static const char *const cases[][2] = {
        {"consul {\n share_ssl = true\n}\n",
         "one.hcl:2:2: not supported: consul.share_ssl (Consul Connect)"},
        {"telemetry {\n prometheus_metrics = true\n}\n", NULL},
        {"telemetry {\n circonus_api_url = \"x\"\n}\n",
         "one.hcl:2:2: not supported: telemetry.circonus_api_url (Circonus)"},
        {"acl {\n enabled = false\n token_ttl = \"30s\"\n}\n", NULL},
        {"client {\n cgroup_parent = \"x.slice\"\n}\n",
         "one.hcl:2:2: not supported: client.cgroup_parent"},
        {"plugin \"raw_exec\" {\n config {\n no_cgroups = true\n }\n}\n",
         "not supported: plugin.raw_exec.config.no_cgroups"},
        {"plugin \"raw_exce\" { config { a = 1 } }\n",
         "one.hcl:1:8: there is no driver \"raw_exce\" here: its plugin block has no effect; did "
         "you "
         "mean \"raw_exec\"?"},
        {"{\"plugin\": {\"nomad-driver-nspawn\": {\"config\": {}}}}",
         "there is no driver \"nomad-driver-nspawn\" here"},
        {"{\"vault\": {\"default_identity\": {\"extra_claims\": {\"a\": \"b\"}}}}",
         "vault.default_identity.extra_claims has no effect yet"},
        {"client {\n template {\n max_stale = \"5s\"\n }\n}\n", "max_stale has no effect yet"},
        {"disable_update_check = true\n", NULL},
        {"acl {\n enabled = false\n}\ntls {\n http = false\n}\n", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct agent_config *c = agent_config_new(a);
        assert_null(read_text(a, c, cases[i][0]));
        assert_int_equal(c->warnings.n, cases[i][1] ? 1 : 0);
        if (cases[i][1] && !strstr(c->warnings.items[0], cases[i][1]))
            fail_msg("%s: %s", cases[i][0], c->warnings.items[0]);
        assert_string_equal(effective(a, c), "");
    }
}

static void a_range_of_users_alone_switches_nothing(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err = {0};
    assert_null(read_text(a, c,
                          "data_dir = \"/d\"\nserver {\n enabled = true\n}\n"
                          "client {\n users {\n dynamic_user_min = 70000\n }\n}\n"));
    assert_int_equal(agent_config_finish(a, c, &err), 0);
    assert_false(c->client.users.per_namespace);
    assert_true(
        strs_has(&c->warnings, "client.users: the range has no effect without per_namespace"));
}

static void each_name_of_a_vault_is_a_cluster(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    assert_null(read_text(a, c,
                          "vault {\n enabled = true\n address = \"http://a\"\n}\n"
                          "vault {\n name = \"infra\"\n enabled = true\n}\n"
                          "vault {\n name = \"infra\"\n address = \"http://b\"\n"
                          " default_identity {\n aud = [\"x\"]\n }\n}\n"));
    assert_string_equal(c->vault.address, "http://a");
    assert_string_equal(c->vault.name, "default");
    assert_int_equal(c->other_vaults.n, 1);
    const struct vault_settings *v = omap_get(&c->other_vaults, "infra");
    assert_true(v->enabled);
    assert_string_equal(v->address, "http://b");
    assert_string_equal(v->jwt_auth_backend_path, "jwt-nomad");
    assert_int_equal(v->default_identity.aud.n, 1);
    assert_non_null(
        strstr(read_text(a, c, "vault {\n name = \"a/b\"\n}\n"), "one.hcl:2:2: the name"));
}

static void a_missing_file_says_so(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {{0}};
    assert_int_equal(agent_config_read(a, agent_config_new(a), "/nonexistent.hcl", &err), -ENOENT);
    assert_string_equal(err.text, "/nonexistent.hcl: No such file or directory");
}

#define CLIENT_ALONE "data_dir = \"/d\"\nclient {\n enabled = true\n}\n"
#define SERVER "data_dir = \"/d\"\nserver {\n enabled = true\n}\n"

static void settings_that_contradict_are_refused(void **state)
{
    static const char *const cases[][2] = {
        {"server {\n enabled = true\n}\n", "Must specify \"data_dir\""},
        {"server {\n enabled = true\n}\ndata_dir = \"rel\"\n",
         "one.hcl:4:1: data_dir must be an absolute path"},
        {SERVER "client {\n alloc_dir = \"./x\"\n}\n", "client.alloc_dir must be an absolute path"},
        {SERVER "client {\n artifact {\n allowed_paths = [\"/srv/..\"]\n }\n}\n",
         "client.artifact.allowed_paths wants absolute paths below /"},
        {SERVER "client {\n artifact {\n filesystem_isolation_extra_paths = [\"d:r:opt\"]\n }\n}\n",
         "wants absolute paths below /, found \"opt\""},
        {SERVER "client {\n users {\n per_namespace = true\n dynamic_user_min = 0\n }\n}\n",
         "client.users.dynamic_user_min must be at least 1"},
        {SERVER "client {\n users {\n per_namespace = true\n dynamic_user_max = 9\n }\n}\n",
         "client.users.dynamic_user_max must be between"},
        {"data_dir = \"/d\"\n", "Must specify either server, client or dev mode"},
        {CLIENT_ALONE "consul {\n client_auto_join = false\n}\n", "client.servers is empty"},
        {CLIENT_ALONE "consul {\n address = \"\"\n}\n", "client.servers is empty"},
        {"data_dir = \"/d\"\nclient {\n enabled = true\n}\nserver {\n bootstrap_expect = 1\n}\n",
         "server.bootstrap_expect requires server mode"},
        {"data_dir = \"/d\"\nserver {\n enabled = true\n retry_join = [\"provider=aws\"]\n}\n",
         "one.hcl:4:2: server.retry_join has no address, and discovery by a program"},
        {SERVER "telemetry {\n timestamp_format = \"unix\"\n}\n",
         "telemetry.timestamp_format wants \"both\""},
        {SERVER "tls {\n rpc = true\n}\n", "tls.ca_file is needed for TLS"},
        {SERVER "tls {\n http = true\n cert_file = \"/c\"\n}\n", "tls.key_file is needed for TLS"},
        {SERVER "telemetry {\n prefix_filter = [\"nomad.raft\"]\n}\n",
         "telemetry.prefix_filter wants `+` or `-` before each name"},
        {SERVER "telemetry {\n statsd_address = \"a b\"\n}\n",
         "telemetry.statsd_address wants an IP address or a name"},
        {SERVER "enable_syslog = true\nsyslog_facility = \"LOUD\"\n",
         "syslog_facility \"LOUD\" is not known"},
        {SERVER "server {\n job_default_priority = 100\n}\n",
         "server.job_default_priority = 100 is not below server.job_max_priority"},
        {SERVER "server {\n default_scheduler_config {\n scheduler_algorithm = \"x\"\n }\n}\n",
         "scheduler_algorithm \"x\" is not known"},
        {SERVER "client {\n state_dir = \"x\"\n}\n", "client.state_dir must be an absolute path"},
        {SERVER "log_level = \"LOUD\"\n", "one.hcl:5:1: log_level \"LOUD\" is not known"},
        {SERVER "ports {\n rpc = 4646\n}\n", "one.hcl:6:2: ports.rpc and ports.http are both 4646"},
        {SERVER "bind_addr = \"localhost\"\n", "bind_addr wants an IP address"},
        {SERVER "addresses {\n http = \"127.0.0.1 unix://here\"\n}\n", "found \"unix://here\""},
        {SERVER "http_api_response_headers {\n \"X Y\" = \"1\"\n}\n", "does not allow: \"X Y\""},
        {SERVER "http_api_response_headers = {\n X = \"1\\nY: 2\"\n}\n", "does not allow: \"X\""},
        {SERVER "addresses {\n http_socket_mode = \"rw\"\n}\n", "wants a mode in octal"},
        {SERVER "client {\n min_dynamic_port = 40000\n}\n",
         "one.hcl:6:2: client.min_dynamic_port = 40000 is higher than client.max_dynamic_port"},
        {SERVER "client {\n reserved {\n reserved_ports = \"22,90-80\"\n }\n}\n",
         "found \"90-80\""},
        {SERVER "client {\n artifact {\n http_max_size = \"many\"\n }\n}\n",
         "client.artifact.http_max_size wants a size"},
        {SERVER "plugin \"java\" {\n config {\n denied_host_uids = \"9-1\"\n }\n}\n",
         "one.hcl:7:2: plugin.java.config.denied_host_uids wants numbers and ranges"},
        {SERVER "plugin \"raw_exec\" {\n config {\n allowed_paths = [\"/a\", \"bin\"]\n }\n}\n",
         "plugin.raw_exec.config.allowed_paths wants absolute paths, not \"bin\""},
        {SERVER "plugin \"qemu\" {\n config {\n image_paths = [\"/a\", \"//\"]\n }\n}\n",
         "plugin.qemu.config.image_paths wants directories below /, not \"//\""},
        {SERVER "client {\n reservable_cores = \"2-1\"\n}\n",
         "one.hcl:6:2: client.reservable_cores cannot be used: reservable_cores \"2-1\""},
        {SERVER "client {\n host_network \"lan\" {\n cidr = \"10/8\"\n }\n}\n",
         "one.hcl:6:2: client.host_network cannot be used: host_network \"lan\": \"10/8\" is no "
         "network"},
        {SERVER "client {\n host_network \"lan\" {\n reserved_ports = \"80,65536\"\n }\n}\n",
         "one.hcl:6:2: client.host_network wants ports and ranges"},
        {SERVER "client {\n host_volume \"db\" {\n }\n}\n",
         "one.hcl:6:2: client.host_volume \"db\": path must be an absolute path, found \"\""},
        {SERVER "client {\n host_volume_thin_pool = \"pool\"\n}\n",
         "client.host_volume_thin_pool is \"pool\", not a volume group and its pool: \"vg/pool\""},
        {SERVER "client {\n host_volume \"db\" {\n path = \"/d\"\n mode = \"0700\"\n }\n}\n",
         "client.host_volume \"db\": owner and mode are those of a directory that the agent makes"},
        {SERVER
         "client {\n host_volume \"db\" {\n path = \"/d\"\n create = true\n mode = \"rwx\"\n "
         "}\n}\n",
         "client.host_volume \"db\": mode is octal, such as \"0750\", found \"rwx\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct agent_config *c = agent_config_new(a);
        struct err err = {{0}};
        assert_null(read_text(a, c, cases[i][0]));
        assert_true(agent_config_finish(a, c, &err) < 0);
        if (!strstr(err.text, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], err.text);
    }
}

static const char *finish(struct arena *a, const char *text)
{
    static struct err err;
    struct agent_config *c = agent_config_new(a);
    const char *wrong = read_text(a, c, text);
    return wrong ? wrong : agent_config_finish(a, c, &err) < 0 ? err.text : NULL;
}

/* One configuration for many machines, as go-sockaddr describes their addresses. */
static void addresses_are_found_by_what_they_are_like(void **state)
{
    static struct link_address lo[] = {{AF_INET, {127, 0, 0, 1}, "127.0.0.1", 8}},
                               eth[] = {{AF_INET6, {0xfe, 0x80}, "fe80::", 64},
                                        {AF_INET6, {0x2a, 1}, "2a01::", 64},
                                        {AF_INET, {10, 0, 3, 4}, "10.0.3.4", 24}},
                               wan[] = {{AF_INET, {8, 8, 4, 4}, "8.8.4.4", 24}},
                               bridge[] = {{AF_INET, {172, 17, 0, 1}, "172.17.0.1", 16}};
    static struct link items[] = {{"lo", NULL, true, lo, 1},
                                  {"docker0", NULL, false, bridge, 1},
                                  {"eth0", NULL, false, eth, 3},
                                  {"eth1", NULL, false, wan, 1},
                                  {"veth1", NULL, false, eth, 1}};
    const struct links links = {items, ARRAY_LEN(items), "eth0"};
    cleanup_buf struct buf json = {0};
    links_write_addresses(&links, &json);
    static const char *const cases[][2] = {
        {"{{ GetPrivateIP }}", "10.0.3.4"},
        {"[{{GetPublicIP}}]:4646", "[2a01::]:4646"},
        {"{{ GetPublicIPs }}", "8.8.4.4 2a01::"},
        {"{{ GetPrivateIPs }}", "172.17.0.1 10.0.3.4"},
        {"{{ GetInterfaceIP `eth1` }}", "8.8.4.4"},
        {"127.0.0.1 {{ GetInterfaceIP \"^docker\" }}", "127.0.0.1 172.17.0.1"},
        {"{{ GetAllInterfaces | include \"flags\" \"loopback\" | limit 1 | attr \"address\" }}",
         "127.0.0.1"},
        {"{{ GetPrivateInterfaces | exclude \"network\" \"10.0.0.0/8|fd00::/8\" | attr \"name\" }}",
         "docker0"},
        {"{{ GetDefaultInterfaces | include \"type\" \"ipv6\" | join \"address\" \",\" }}",
         "fe80::,2a01::"},
        {"{{ GetAllInterfaces | include \"rfc\" \"1918\" | exclude \"name\" \"er0$\" | attr "
         "\"address\" "
         "}}",
         "10.0.3.4"},
        {"{{ GetInterfaceIP \"wlan0\" }}", "!no address of this machine is like that"},
        {"{{ GetPrivateInterfaces }}", "!must end in attr or join"},
        {"{{ GetPrivateIP", "!\"}}\" is missing"},
        {"{{ GetMoney }}", "!\"GetMoney\" is not known here"},
        {"{{ GetAllInterfaces | math `mask` `8` }}", "!\"math\" is not known here"},
        {"{{ GetAllInterfaces | sort `port` }}", "!cannot sort by \"port\""},
        {"{{ GetAllInterfaces | include `type` `IPv4` | join `name` ` ` }}",
         "lo docker0 eth0 eth1"},
        {"{{ GetAllInterfaces | sort `default,-type,+address` | join `address` ` ` }}",
         "2a01:: fe80:: 10.0.3.4 8.8.4.4 127.0.0.1 172.17.0.1"},
        {"{{ GetAllInterfaces | include `RFC` `6598|1918` | sort `-size` | attr `string` }}",
         "10.0.3.4/24"},
        {"{{ GetInterfaceIP \"eth\\\\.?1\" }}", "8.8.4.4"},
        {"{{ GetAllInterfaces | include \"rfc\" \"1\" }}", "!\"rfc\" \"1\" is not supported here"},
        {"{{ GetAllInterfaces | include \"name\" \"(\" }}", "!\"(\" is no regular expression"},
        {"{{ GetPrivateIP | limit 1 }}", "!nothing can follow"},
        {"{{ GetPrivateIP 1 2 3 }}", "!there is something behind \"GetPrivateIP\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *got = "", *want = cases[i][1];
        struct err err = {{0}};
        bool bad = *want == '!';
        struct val addresses;
        assert_int_equal(val_from_json(a, buf_str(&json), &addresses, NULL), 0);
        int r = address_template(a, addresses, cases[i][0], &got, &err);
        if ((r < 0) != bad || !streq(bad ? err.text : got, want + bad))
            if (!bad || !strstr(err.text, want + 1))
                fail_msg("%s: %s%s", cases[i][0], got, err.text);
    }
}

static void an_address_of_the_configuration_may_be_described(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err = {{0}};
    assert_null(read_text(a, c,
                          SERVER
                          "advertise {\n http = \"{{ GetAllInterfaces | include \\\"name\\\" "
                          "\\\"^lo$\\\" | attr \\\"address\\\" }}\"\n}\n"));
    assert_int_equal(agent_config_finish(a, c, &err), 0);
    assert_string_equal(c->advertise.http, "127.0.0.1");
    assert_non_null(strstr(finish(a, SERVER "bind_addr = \"{{ GetInterfaceIP `none` }}\"\n"),
                           "one.hcl:5:1: bind_addr = \"{{ GetInterfaceIP `none` }}\": no address"));
}

static void names_that_others_could_not_use_are_refused(void **state)
{
    static const char *const cases[][2] = {
        {SERVER "region = \"my region\"\n", "one.hcl:5:1: region contains invalid characters"},
        {SERVER "datacenter = \"dc*\"\n", "one.hcl:5:1: datacenter contains invalid characters"},
        {SERVER "datacenter = \"a\\tb\"\n", "datacenter contains invalid characters"},
        {SERVER "datacenter = \"\"\n", "datacenter must not be empty"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *text = finish(a, cases[i][0]);
        if (!text || !strstr(text, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], text ? text : "taken");
    }
}

static void an_address_is_one_wherever_it_stands(void **state)
{
    static const char *const bad[] = {
        "10.0.0.1:70000", "nomad.lan:0", "nomad.lan:", ":4647",        "10.0.0.300", "[::1]:99999",
        "[10.0.0.1]",     "[::1",        "a b",        "http://h:464", "::1:x",      "1.2.3"};
    static const char *const good[] = {"10.0.0.1",       "10.0.0.1:65535", "nomad",
                                       "nomad.lan:4647", "node-4.x_y",     "::1",
                                       "[::1]:1",        "[::1]"};
    static const struct {
        const char *before, *after, *place;
    } settings_with_one[] = {
        {"advertise {\n http = \"", "\"\n}\n", "one.hcl:6:2: advertise.http wants an IP address"},
        {"advertise {\n rpc = \"", "\"\n}\n", "one.hcl:6:2: advertise.rpc wants an IP address"},
        {"advertise {\n serf = \"", "\"\n}\n", "one.hcl:6:2: advertise.serf wants an IP address"},
        {"client {\n servers = [\"h\", \"", "\"]\n}\n", "one.hcl:6:2: client.servers wants an IP"},
        {"client {\n server_join {\n retry_join = [\"", "\"]\n }\n}\n",
         "one.hcl:7:2: client.server_join.retry_join wants an IP"},
        {"server {\n retry_join = [\"", "\"]\n}\n", "one.hcl:6:2: server.retry_join wants an IP"},
        {"server {\n server_join {\n retry_join = [\"", "\"]\n }\n}\n",
         "one.hcl:7:2: server.server_join.retry_join wants an IP"},
    };
    for (size_t i = 0; i < ARRAY_LEN(settings_with_one); i++) {
        for (size_t k = 0; k < ARRAY_LEN(bad) + ARRAY_LEN(good); k++) {
            bool is_bad = k < ARRAY_LEN(bad);
            cleanup_arena struct arena *a = arena_new(0);
            const char *word = is_bad ? bad[k] : good[k - ARRAY_LEN(bad)];
            const char *text =
                finish(a, arena_printf(a, SERVER "%s%s%s", settings_with_one[i].before, word,
                                       settings_with_one[i].after));
            if (is_bad ? !text || !strstr(text, settings_with_one[i].place) : text != NULL)
                fail_msg("%s: %s", word, text ? text : "taken");
        }
    }
}

static void what_this_machine_lacks_is_refused(void **state)
{
#define CLIENT SERVER "client {\n enabled = true\n"
    static const char *const cases[][2] = {
        {CLIENT " network_interface = \"nope0\"\n}\n",
         "one.hcl:7:2: client.network_interface \"nope0\" is no interface of this machine (it "
         "has: "},
        {CLIENT " network_interface = \"lo\"\n}\n", NULL},
        {CLIENT " cpu_total_compute = 4000\n reserved {\n cpu = 4001\n }\n}\n",
         "one.hcl:9:2: client.reserved.cpu = 4001 is more than the 4000 MHz of this machine"},
        {CLIENT " memory_total_mb = 512\n reserved {\n memory = 513\n }\n}\n",
         "one.hcl:9:2: client.reserved.memory = 513 is more than the 512 MB of this machine"},
        {CLIENT " reserved {\n memory = 1000000000\n }\n}\n",
         "client.reserved.memory = 1000000000"},
        {CLIENT " memory_total_mb = 512\n reserved {\n memory = 512\n }\n}\n", NULL},
        {SERVER "tls {\n http = true\n cert_file = \"/none.pem\"\n key_file = \"/k\"\n}\n",
         "one.hcl:7:2: tls.cert_file cannot be used: /none.pem: No such file or directory"},
        {SERVER "tls {\n http = true\n cert_file = \"/etc/passwd\"\n key_file = \"/k\"\n}\n",
         "one.hcl:7:2: tls.cert_file cannot be used: /etc/passwd: "},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *text = finish(a, cases[i][0]);
        if (cases[i][1] ? !text || !strstr(text, cases[i][1]) : text != NULL)
            fail_msg("%s: %s", cases[i][0], text ? text : "taken");
    }
}

/* It may be for another machine. */
static void addresses_that_this_machine_lacks_are_named(void **state)
{
    static const struct {
        const char *text, *warning;
    } cases[] = {
        {SERVER "bind_addr = \"192.0.2.7\"\n",
         "one.hcl:5:1: bind_addr = \"192.0.2.7\" is no address of this machine"},
        {SERVER "addresses {\n http = \"127.0.0.1 192.0.2.7\"\n}\n",
         "one.hcl:6:2: addresses.http = \"192.0.2.7\" is no address of this machine"},
        {SERVER "addresses {\n rpc = \"2001:db8::1\"\n}\n", "addresses.rpc = \"2001:db8::1\""},
        {SERVER "bind_addr = \"0.0.0.0\"\n", NULL},
        {SERVER "addresses {\n http = \"127.0.0.1 unix:///run/x\"\n}\n", NULL},
        {SERVER "advertise {\n http = \"192.0.2.7\"\n}\n", NULL}, /* behind a router */
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct agent_config *c = agent_config_new(a);
        struct err err = {{0}};
        assert_null(read_text(a, c, cases[i].text));
        if (agent_config_finish(a, c, &err) < 0)
            fail_msg("%s: %s", cases[i].text, err.text);
        assert_int_equal(c->warnings.n, cases[i].warning ? 1 : 0);
        if (cases[i].warning && !strstr(c->warnings.items[0], cases[i].warning))
            fail_msg("%s: %s", cases[i].text, c->warnings.items[0]);
    }
}

static void an_option_that_nobody_reads_is_named(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    assert_null(read_text(a, c,
                          SERVER
                          "client {\n options {\n \"driver.denylist\" = \"exec\"\n"
                          " \"driver.denylst\" = \"exec\"\n \"user.denylst\" = \"x\"\n }\n}\n"));
    assert_int_equal(agent_config_finish(a, c, NULL), 0);
    assert_int_equal(c->warnings.n, 2);
    assert_string_equal(c->warnings.items[0],
                        "client.options: \"driver.denylst\" has no effect; did "
                        "you mean \"driver.denylist\"?");
}

static int flags(struct arena *a, struct agent_config *c, const char *words, struct err *err)
{
    char *argv[16], *rest, *line = arena_strdup(a, words);
    int n = 0;
    for (char *w = strtok_r(line, " ", &rest); w; w = strtok_r(NULL, " ", &rest))
        argv[n++] = w;
    return agent_config_flags(a, c, n, argv, err);
}

static void flags_win_over_files_wherever_they_stand(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err = {{0}};
    const char *path = write_file(a, "flags.hcl",
                                  "region = \"file\"\ndatacenter = \"file\"\n"
                                  "client {\n meta {\n a = \"file\"\n b = \"file\"\n }\n}\n");
    assert_int_equal(
        flags(a, c,
              arena_printf(a,
                           "-region=flag --server -client=true -config %s -meta a=flag "
                           "-http-port 80",
                           path),
              &err),
        0);
    assert_string_equal(effective(a, c), "region = \"flag\"\n"
                                         "datacenter = \"file\"\n"
                                         "ports.http = 80\n"
                                         "server.enabled = true\n"
                                         "client.enabled = true\n"
                                         "client.meta = {\"a\":\"flag\",\"b\":\"file\"}\n");
}

static void a_wrong_flag_says_what_is_wrong(void **state)
{
    static const char *const cases[][2] = {
        {"-log-leve=x", "flag provided but not defined: -log-leve (did you mean -log-level?)"},
        {"-region", "flag needs an argument: -region"},
        {"-http-port=x", "-http-port wants a number, found \"x\""},
        {"-http-port=99999", "-http-port: must be within 0 and 65535"},
        {"-server=maybe", "-server wants true or false"},
        {"-meta=x", "-meta wants key=value"},
        {"-acl-enabled=x", "-acl-enabled wants true or false"},
        {"start", "unexpected argument \"start\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct err err = {{0}};
        assert_true(flags(a, agent_config_new(a), cases[i][0], &err) < 0);
        assert_non_null(strstr(err.text, cases[i][1]));
    }
    cleanup_arena struct arena *a = arena_new(0);
    assert_int_equal(flags(a, agent_config_new(a), "-dev -help", NULL), 1);
}

static void dev_mode_needs_nothing_else(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err = {{0}};
    c->dev = true;
    assert_int_equal(agent_config_finish(a, c, &err), 0);
    assert_true(c->server.enabled && c->client.enabled);
    assert_string_equal(c->data_dir, DEV_DATA_DIR);
    assert_false(isempty(c->name));
    assert_string_equal(c->local_operators, "*"); /* tasks may not change anything */
}

static void a_reload_knows_what_can_change_while_running(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *old = agent_config_new(a), *new = agent_config_new(a);
    struct strs live = {0}, restart = {0};
    assert_null(
        read_text(a, new, "log_level = \"DEBUG\"\nserver {\n heartbeat_grace = \"1m\"\n}\n"));
    assert_int_equal(agent_config_changes(a, old, new, &live, &restart), 0);
    assert_int_equal(live.n, 1);
    assert_string_equal(live.items[0], "log_level: \"INFO\" -> \"DEBUG\"");
    assert_int_equal(restart.n, 1);
    assert_string_equal(restart.items[0], "server.heartbeat_grace: \"10s\" -> \"1m0s\"");
}

static void the_table_is_in_order(void **state)
{
    for (size_t i = 0; i < n_settings; i++) {
        const struct setting *s = &settings[i];
        assert_false(isempty(s->f.hcl) || isempty(s->text));
        assert_int_equal(setting_has_value(s), s->f.name != NULL);
        assert_true(setting_has_value(s) ? s->use <= USE_LIVE : s->use > USE_LIVE);
        for (size_t k = 0; k < i; k++) {
            assert_string_not_equal(s->f.hcl, settings[k].f.hcl);
            assert_true(!s->flag || !streq(s->flag, settings[k].flag));
        }
    }
}

/* Run `nomad config reference` and put its output there when this fails. */
static void the_manual_holds_the_table(void **state)
{
    cleanup_buf struct buf table = {0}, manual = {0};
    char part[4096];
    FILE *f = fopen(DOCS "/configuration.md", "r");
    assert_non_null(f);
    for (size_t n; (n = fread(part, 1, sizeof(part), f)) > 0;)
        buf_add(&manual, part, n);
    fclose(f);
    settings_reference(&table);
    assert_true(str_has_suffix(buf_str(&manual), table.p));
}

static void a_client_without_servers_relies_on_the_local_consul(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    assert_null(read_text(a, c, CLIENT_ALONE));
    assert_int_equal(agent_config_finish(a, c, NULL), 0);
    assert_int_equal(c->warnings.n, 1);
    assert_non_null(strstr(c->warnings.items[0], "looks for servers in the Consul"));
}

static struct agent_config *finished_server(struct arena *a, const char *text)
{
    struct agent_config *c = agent_config_new(a);
    assert_null(read_text(a, c, arena_printf(a, SERVER "%s", text)));
    assert_int_equal(agent_config_finish(a, c, NULL), 0);
    return c;
}

static void assert_one_warning(const struct agent_config *c, const char *part)
{
    assert_int_equal(c->warnings.n, 1);
    assert_non_null(strstr(c->warnings.items[0], part));
}

static void only_a_value_that_differs_from_the_fixed_behaviour_is_a_warning(void **state)
{
    static const struct {
        const char *block, *name, *matching, *differing;
    } rows[] = {
        {"telemetry", "prometheus_metrics", "\"1\"", "false"},
        {"telemetry", "in_memory_collection_interval", "\"10000ms\"", "\"1s\""},
        {"client", "no_host_uuid", "true", "0"},
        {"client template vault_retry", "attempts", "0", "3"},
        {"vault", "allow_unauthenticated", "true", "false"},
        {"server", "enabled_schedulers", "[\"system\", \"batch\", \"sysbatch\", \"service\"]",
         "[\"service\"]"},
        {"plugin docker", "args", "[]", "[\"-x\"]"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const char *start = arena_printf(a, "%s { %s =", rows[i].block, rows[i].name);
        assert_int_equal(
            finished_server(a, arena_printf(a, "%s %s }", start, rows[i].matching))->warnings.n, 0);
        assert_one_warning(finished_server(a, arena_printf(a, "%s %s }", start, rows[i].differing)),
                           rows[i].name);
    }
    assert_one_warning(finished_server(a, "rpc { accept_backlog = 1 }"), "rpc has no effect");
    struct agent_config *c = agent_config_new(a);
    char *argv[] = {(char *)"-rejoin", (char *)"-log-include-location"};
    assert_int_equal(agent_config_flags(a, c, 2, argv, NULL), 0);
    assert_one_warning(c, "-log-include-location has no effect");
}

#define OTHER_CONSUL "consul { name = \"other\" address = \"b:1\" token = \"t\" }\n"
#define DEFAULT_CONSUL "consul { address = \"a:1\" }\n"

static void a_second_consul_cluster_does_not_change_the_default_one(void **state)
{
    static const char *const texts[] = {DEFAULT_CONSUL OTHER_CONSUL, OTHER_CONSUL DEFAULT_CONSUL};
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        const struct agent_config *c = finished_server(a, texts[i]);
        assert_string_equal(c->consul.address, "a:1");
        assert_true(isempty(c->consul.token));
        assert_one_warning(c, "\"other\" has no effect");
    }
    assert_string_equal(finished_server(a, OTHER_CONSUL)->consul.address, "b:1");
}

static void both_forms_of_the_join_settings_are_merged(void **state)
{
    static const char *const texts[] = {
        "server { retry_max = 3 server_join { retry_interval = \"5s\" } }",
        "server { retry_interval = \"5s\" server_join { retry_max = 3 } }"};
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        const struct join_settings *j = &finished_server(a, texts[i])->server.server_join;
        assert_int_equal(j->retry_max, 3);
        assert_int_equal(j->retry_interval, 5 * NSEC_SEC);
    }
}

static void legacy_docker_options_apply_unless_there_is_a_plugin_block(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct agent_config *c = finished_server(
        a,
        "client options { docker.privileged.enabled = \"1\"\n docker.cleanup.image.delay = \"1s\"\n"
        "docker.caps.whitelist = \"all\"\n docker.caps.allowlist = \"chown,kill\" }");
    assert_int_equal(c->warnings.n, 0);
    assert_non_null(strstr(effective(a, c), "allow_privileged = true"));
    assert_non_null(strstr(effective(a, c), "image_delay = \"1s\""));
    assert_non_null(strstr(effective(a, c), "allow_caps = [\"chown\",\"kill\"]"));
    c = finished_server(a, "client options { docker.privileged.enabled = \"1\" }\nplugin docker "
                           "config { pids_limit = 1 }");
    assert_null(strstr(effective(a, c), "allow_privileged"));
    assert_one_warning(c, "plugin.docker.config.allow_privileged");
    c = finished_server(a, "client options { docker.volumes.enabled = \"perhaps\" }");
    assert_one_warning(c, "is not a valid value");
}

static void an_address_that_raft_would_truncate_is_refused(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err = {0};
    assert_null(
        read_text(a, c, arena_printf(a, SERVER "advertise { rpc = \"a%060d.a%060d\" }", 0, 0)));
    assert_int_equal(agent_config_finish(a, c, &err), -EINVAL);
    assert_non_null(strstr(err.text, "127 bytes"));
}

static void open_gossip_beside_tls_is_a_warning(void **state)
{
    static const struct {
        const char *text;
        size_t warnings;
    } rows[] = {
        {"addresses { serf = \"0.0.0.0\" }", 1},
        {"addresses { serf = \"127.0.0.1\" }", 0},
        {"addresses { serf = \"0.0.0.0\" }\nports { serf = 0 }", 0},
        {"addresses { serf = \"0.0.0.0\" }\nserver { encrypt = \"MDEyMzQ1Njc4OWFiY2RlZg==\" }", 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct agent_config *c = finished_server(a, rows[i].text);
        c->tls.rpc = true;
        assert_int_equal(config_warn_gossip(a, c), 0);
        assert_int_equal(c->warnings.n, rows[i].warnings);
    }
}

static void an_unknown_usb_setting_is_an_error_if_usb_is_enabled(void **state)
{
    static const struct skv rows[] = {
        {"config { include_vendor_ids = [7] }",
         "one.hcl:2:10: unknown setting \"include_vendor_ids\" in plugin.usb.config; "
         "did you mean \"included_vendor_ids\"?"},
        {"included_vendor_ids = [7]", "one.hcl:2:1: unknown setting \"included_vendor_ids\""},
        {"args = []", NULL},
        {"config { mount_dev_nodes = false }", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct agent_config *c = agent_config_new(a);
        struct err err = {0};
        assert_null(read_text(a, c, "data_dir = \"/d\"\nserver { enabled = true }"));
        assert_null(read_text(a, c, arena_printf(a, "plugin \"usb\" {\n%s\n}", rows[i].key)));
        assert_int_equal(c->warnings.n, 1);
        assert_int_equal(agent_config_finish(a, c, &err), 0);
        assert_null(read_text(a, c, "plugin \"usb\" { config { enabled = true } }"));
        assert_int_equal(agent_config_finish(a, c, &err), rows[i].value ? -EINVAL : 0);
        if (!strstr(err.text, nonull(rows[i].value)))
            fail_msg("%s", err.text);
    }
}

static void device_plugins_have_several_names_and_take_hexadecimal_ids(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    assert_null(read_text(a, c,
                          "plugin \"nomad-usb-device-plugin\" {\n config {\n included_vendor_ids = "
                          "[0x1CF1, 0, 7]\n}\n}"));
    assert_null(read_text(a, c, "{\"plugin\":{\"nvidia-gpu\":{\"config\":{\"enabled\":false}}}}"));
    assert_string_equal(effective(a, c),
                        "plugin.nomad-device-nvidia.config.enabled = false\n"
                        "plugin.usb.config.included_vendor_ids = [\"7409\",\"0\",\"7\"]\n");
    assert_int_equal(c->warnings.n, 0);
    assert_non_null(strstr(read_text(a, c, "ports { http = 0x1g }"), "is not a number"));
}

static const struct agent_config *finish_with(struct arena *a, const char *text)
{
    struct agent_config *c = agent_config_new(a);
    assert_null(read_text(a, c, "data_dir = \"/d\"\nserver { enabled = true }"));
    assert_null(read_text(a, c, text));
    assert_int_equal(agent_config_finish(a, c, NULL), 0);
    return c;
}

static void the_block_of_the_usb_plugin_enables_it(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    static const struct ikv rows[] = {{"included_vendor_ids = [0x051d]", true},
                                      {"enabled = false", false},
                                      {"include_vendor_ids = [0x051d]", false}};
    assert_false(finish_with(a, "")->client.devices.usb.enabled);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const char *text = arena_printf(a, "plugin \"usb\" {\nconfig { %s }\n}", rows[i].key);
        assert_int_equal(finish_with(a, text)->client.devices.usb.enabled, rows[i].value);
    }
}

static void device_settings_without_their_effect_are_explained(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    static const struct skv rows[] = {
        {"plugin \"nvidia-gpu\" { ignored_gpu_ids = [\"GPU-0\"] }",
         "it belongs in the plugin's config block"},
        {"client {\ndevice \"a\" {\nname = \"acme/gpu/x\"\npaths = [\"/dev/null\"]\n"
         "attributes { memory = \"8G\" }\n}\n}",
         "memory = \"8G\" is a text"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_non_null(
            strstr(strs_join(a, &finish_with(a, rows[i].key)->warnings), rows[i].value));
}

static void discovery_is_skipped_if_an_address_remains(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct agent_config *c = agent_config_new(a);
    struct err err;
    assert_null(read_text(a, c,
                          "data_dir = \"/d\"\nclient {\n enabled = true\n server_join {\n"
                          " retry_join = [\"exec=/bin/servers\", \"10.0.0.5\", \"region=x "
                          "provider=aws key=hidden\"]\n }\n}\n"));
    assert_int_equal(agent_config_finish(a, c, &err), 0);
    assert_string_equal(strs_join(a, &c->client.server_join.retry_join), "10.0.0.5");
    assert_non_null(
        strstr(strs_join(a, &c->warnings), "client: an entry of retry_join is skipped"));
    assert_null(strstr(strs_join(a, &c->warnings), "hidden"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(discovery_is_skipped_if_an_address_remains),
        cmocka_unit_test(open_gossip_beside_tls_is_a_warning),
        cmocka_unit_test(a_client_without_servers_relies_on_the_local_consul),
        cmocka_unit_test(a_partial_file_changes_what_it_names_and_nothing_else),
        cmocka_unit_test(a_directory_is_read_in_lexical_order),
        cmocka_unit_test(what_is_wrong_is_refused_with_its_place),
        cmocka_unit_test(podmans_defaults_depend_on_its_block),
        cmocka_unit_test(no_number_may_be_negative),
        cmocka_unit_test(what_has_no_effect_is_said),
        cmocka_unit_test(a_range_of_users_alone_switches_nothing),
        cmocka_unit_test(each_name_of_a_vault_is_a_cluster),
        cmocka_unit_test(a_missing_file_says_so),
        cmocka_unit_test(settings_that_contradict_are_refused),
        cmocka_unit_test(addresses_are_found_by_what_they_are_like),
        cmocka_unit_test(an_address_of_the_configuration_may_be_described),
        cmocka_unit_test(names_that_others_could_not_use_are_refused),
        cmocka_unit_test(an_address_is_one_wherever_it_stands),
        cmocka_unit_test(what_this_machine_lacks_is_refused),
        cmocka_unit_test(addresses_that_this_machine_lacks_are_named),
        cmocka_unit_test(an_option_that_nobody_reads_is_named),
        cmocka_unit_test(flags_win_over_files_wherever_they_stand),
        cmocka_unit_test(a_wrong_flag_says_what_is_wrong),
        cmocka_unit_test(dev_mode_needs_nothing_else),
        cmocka_unit_test(a_reload_knows_what_can_change_while_running),
        cmocka_unit_test(the_table_is_in_order),
        cmocka_unit_test(the_manual_holds_the_table),
        cmocka_unit_test(only_a_value_that_differs_from_the_fixed_behaviour_is_a_warning),
        cmocka_unit_test(a_second_consul_cluster_does_not_change_the_default_one),
        cmocka_unit_test(both_forms_of_the_join_settings_are_merged),
        cmocka_unit_test(legacy_docker_options_apply_unless_there_is_a_plugin_block),
        cmocka_unit_test(an_address_that_raft_would_truncate_is_refused),
        cmocka_unit_test(device_plugins_have_several_names_and_take_hexadecimal_ids),
        cmocka_unit_test(an_unknown_usb_setting_is_an_error_if_usb_is_enabled),
        cmocka_unit_test(the_block_of_the_usb_plugin_enables_it),
        cmocka_unit_test(device_settings_without_their_effect_are_explained),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
