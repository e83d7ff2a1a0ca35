// SPDX-License-Identifier: Apache-2.0
/* What a job's config becomes for dockerd, and what of it a node refuses. */
#include <errno.h>

#include "drivers/docker/request.h"
#include "drivers/table.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define DIR "/srv/alloc/" ID

static bool has_acls;
static struct template site = {.dest = "alloc/data/site.conf"};
static struct artifact pages = {.destination = "./alloc/www/${NOMAD_JOB_NAME}"};

/* The request, or the error's text. `config` is JSON; its image is "redis:7". */
static const char *request_of(const char *name, struct arena *a, const struct docker_options *o,
                              const char *config, struct docker_request *ret)
{
    static const char *env[] = {"A=1", "B=$x \"y\"", NULL};
    static struct port_mapping http = {"http", "10.0.0.1", 21000, 80}, db = {"db", NULL, 5432, 0};
    static void *ports[] = {&http, &db};
    static struct allocated_shared shared = {.ports = {ports, 2}};
    static struct allocated_resources resources = {.shared = &shared};
    static struct port mail = {.label = "mail", .value = 25000};
    static void *own_ports[] = {&mail};
    static struct network_resource own = {.ip = "10.0.0.2", .dynamic_ports = {own_ports, 1}};
    static void *networks[] = {&own};
    static struct allocated_task alone = {.networks = {networks, 1}};
    static void *templates[] = {&site}, *artifacts[] = {&pages};
    static struct task task = {.name = "we b",
                               .user = "1000",
                               .templates = {templates, 1},
                               .artifacts = {artifacts, 1}},
                       sibling = {.name = "db"};
    static void *tasks[] = {&task, &sibling};
    static struct task_group group = {.name = "g", .tasks = {tasks, 2}};
    static void *groups[] = {&group};
    static struct job job = {.id = "shop", .name = "shop", .task_groups = {groups, 1}};
    static const struct unit_limits limits = {.cpu_weight = 100, .memory_max = 64 << 20};
    struct allocation alloc = {
        .job = &job, .ns = "default", .task_group = "g", .resources = &resources};
    const struct driver_host h = {
        .own = {.settings = o}, .run_dir = "/run/nomad", .node_id = "node-1", .acl = has_acls};
    const struct driver_task t = {.task = &task,
                                  .alloc = &alloc,
                                  .resources = streq(name, "alone") ? &alone : NULL,
                                  .unit = arena_printf(a, "%s.service", name),
                                  .alloc_dir = DIR "/alloc",
                                  .task_dir = arena_printf(a, DIR "/%s", name),
                                  .local_dir = arena_printf(a, DIR "/%s/local", name),
                                  .secrets_dir = arena_printf(a, DIR "/%s/secrets", name),
                                  .env = env};
    struct err err = {0};
    struct val v;
    void *c;
    assert_int_equal(uuid_parse(str_of(ID), &alloc.id), 0);
    const char *all = arena_printf(a, "{\"image\":\"redis:7\"%s%s}", *config ? "," : "", config);
    assert_int_equal(val_from_json(a, str_of(all), &v, &err), 0);
    if (driver_config_decode(&docker_driver, a, v, &c, &err) < 0 ||
        docker_request(&h, &t, &limits, c, a, ret, &err) < 0)
        return arena_strdup(a, err.text);
    const struct task plain = {.name = "we_b"};
    struct driver_task other = t;
    other.task = &plain;
    assert_string_equal(docker_container_name(a, &other), "we_b-" ID);
    assert_true(has_prefix(docker_container_name(a, &t), "we_b-" ID "-"));
    return ret->create;
}

static const char *request(struct arena *a, const struct docker_options *o, const char *config,
                           struct docker_request *ret)
{
    return request_of("web", a, o, config, ret);
}

static void a_plain_task_gets_little(void **state)
{
    static const char expected[] =
        "{\"Image\":\"redis:7\",\"Env\":[\"A=1\",\"B=$x \\\"y\\\"\"],\"User\":\"1000\",\"Labels\":{"
        "\"com.hashicorp.nomad.alloc_id\":\"" ID "\",\"nomad.node_id\":\"node-1\","
        "\"nomad.unit\":\"web.service\"},\"ExposedPorts\":{},\"HostConfig\":{"
        "\"CgroupParent\":\"nomad-11111111222233334444555555555555.slice\",\"CpuShares\":2597,"
        "\"Memory\":67108864,\"MemorySwap\":67108864,\"Binds\":[\"" DIR "/alloc:/alloc\",\"" DIR
        "/web/local:/local\",\"" DIR "/web/secrets:/secrets\"],\"NetworkMode\":\"default\","
        "\"PortBindings\":{},\"CapDrop\":[\"ALL\"],\"CapAdd\":[\"CAP_CHOWN\",\"CAP_DAC_OVERRIDE\","
        "\"CAP_FOWNER\",\"CAP_FSETID\",\"CAP_KILL\",\"CAP_SETGID\",\"CAP_SETUID\",\"CAP_SETPCAP\","
        "\"CAP_NET_BIND_SERVICE\",\"CAP_SYS_CHROOT\",\"CAP_MKNOD\",\"CAP_AUDIT_WRITE\","
        "\"CAP_SETFCAP\"],\"LogConfig\":{\"Type\":\"json-file\",\"Config\":{\"max-file\":\"2\","
        "\"max-size\":\"2m\"}}}}";
    const struct docker_options o = {.logging.type = "json-file"};
    cleanup_arena struct arena *a = arena_new(0);
    struct docker_request q;
    assert_string_equal(request(a, &o, "", &q), expected);
    assert_int_equal(q.sources.n, 0);
}

/* dockerd reads "source:/target". */
static void a_name_with_a_colon_ends_no_path(void **state)
{
    const struct docker_options o = {0};
    cleanup_arena struct arena *a = arena_new(0);
    struct docker_request q;
    const char *text = request_of("a:b", a, &o, "\"volumes\":[\"local/x:/x\"]", &q);
    assert_non_null(strstr(text, "\"Binds\":[\"" DIR "/alloc:/alloc\","
                                 "\"/run/nomad/mounts/a_b.service/0:/local\","
                                 "\"/run/nomad/mounts/a_b.service/1:/secrets\","
                                 "\"/run/nomad/mounts/a_b.service/2:/x\"]"));
    assert_string_equal(q.sources.items[0], "a:b/local");
}

/* config -> a part of the request, or of the error. */
struct row {
    const char *config, *expected;
};

static void check(const struct docker_options *o, const struct row *rows, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct docker_request q;
        const char *text = request(a, o, rows[i].config, &q);
        if (!strstr(text, rows[i].expected))
            fail_msg("%s\nwants %s\ngot   %s", rows[i].config, rows[i].expected, text);
    }
}

/* As before Nomad 0.12, where `network` stood in a task's resources. */
static void a_tasks_own_ports_are_published_unasked(void **state)
{
    static const struct row rows[] = {
        {"", "\"25000/tcp\":[{\"HostIp\":\"10.0.0.2\",\"HostPort\":\"25000\"}]"},
        {"\"port_map\":[{\"mail\":25}]", "\"ExposedPorts\":{\"25/tcp\":{},\"25/udp\":{}}"},
        {"\"ports\":[\"db\"]", "\"ExposedPorts\":{\"5432/tcp\":{},\"5432/udp\":{}}"},
    };
    const struct docker_options o = {0};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct docker_request q;
        const char *text = request_of("alone", a, &o, rows[i].config, &q);
        if (!strstr(text, rows[i].expected))
            fail_msg("%s\nwants %s\ngot   %s", rows[i].config, rows[i].expected, text);
    }
}

static void every_option_has_its_place(void **state)
{
    static const struct row rows[] = {
        {"\"command\":\"run\",\"args\":[\"-x\",1]", "\"Cmd\":[\"run\",\"-x\",\"1\"]"},
        {"\"args\":[\"-x\"],\"entrypoint\":[\"/e\"]", "\"Entrypoint\":[\"/e\"],\"Cmd\":[\"-x\"]"},
        {"\"work_dir\":\"/w\",\"hostname\":\"h\",\"mac_address\":\"02::1\"",
         "\"WorkingDir\":\"/w\",\"Hostname\":\"h\",\"MacAddress\":\"02::1\""},
        {"\"tty\":true,\"interactive\":true", "\"Tty\":true,\"OpenStdin\":true"},
        {"\"healthchecks\":[{\"disable\":true}]", "\"Healthcheck\":{\"Test\":[\"NONE\"]}"},
        {"\"labels\":{\"a\":\"1\"}", "\"Labels\":{\"a\":\"1\",\"com."},
        {"\"labels\":[{\"a\":\"1\"},{\"b\":\"2\"}]", "\"Labels\":{\"a\":\"1\",\"b\":\"2\",\"com."},
        {"\"labels\":{\"nomad.unit\":\"other\"}", "\"nomad.unit\":\"web.service\""},
        {"\"ports\":[\"http\"]", "\"ExposedPorts\":{\"80/tcp\":{},\"80/udp\":{}}"},
        {"\"ports\":[\"http\"]", "\"80/tcp\":[{\"HostIp\":\"10.0.0.1\",\"HostPort\":\"21000\"}]"},
        {"\"ports\":[\"db\"]", "\"5432/tcp\":[{\"HostPort\":\"5432\"}]"},
        {"\"port_map\":[{\"db\":9}]", "\"9/udp\":[{\"HostPort\":\"5432\"}]"},
        {"\"ports\":[\"db\"],\"network_mode\":\"container:db-" ID "\"", "\"PortBindings\":{}"},
        {"\"ports\":[\"ssh\"]", "Port \"ssh\" not found, check network block"},
        {"\"port_map\":{\"db\":\"x\"}", "port_map: db = \"x\" is not a port"},
        {"\"network_mode\":\"n\",\"network_aliases\":[\"x\"],\"ipv4_address\":\"10.0.0.7\"",
         "\"NetworkingConfig\":{\"EndpointsConfig\":{\"n\":{\"Aliases\":[\"x\"],"
         "\"IPAMConfig\":{\"IPv4Address\":\"10.0.0.7\"}}}}"},
        {"\"dns_servers\":[\"1.1.1.1\"],\"dns_search_domains\":[\"x\"],\"dns_options\":[\"o\"]",
         "\"Dns\":[\"1.1.1.1\"],\"DnsSearch\":[\"x\"],\"DnsOptions\":[\"o\"]"},
        {"\"dns_servers\":[\"one\"]", "\"one\" is not an IP address"},
        {"\"extra_hosts\":[\"a:1.1.1.1\"]", "\"ExtraHosts\":[\"a:1.1.1.1\"]"},
        {"\"ulimit\":{\"nofile\":\"1:2\",\"nproc\":3}",
         "\"Ulimits\":[{\"Name\":\"nofile\",\"Soft\":1,\"Hard\":2},{\"Name\":\"nproc\",\"Soft\":3,"
         "\"Hard\":3}]"},
        {"\"ulimit\":{\"nofile\":\"many\"}", "neither a number nor two"},
        {"\"sysctl\":{\"net.core.somaxconn\":\"9\"}", "\"Sysctls\":{\"net.core.somaxconn\":\"9\"}"},
        {"\"storage_opt\":{\"size\":\"1G\"},\"shm_size\":7",
         "\"StorageOpt\":{\"size\":\"1G\"},\"ShmSize\":7"},
        {"\"init\":true,\"group_add\":[\"5\"]", "\"Init\":true,\"GroupAdd\":[\"5\"]"},
        {"\"readonly_rootfs\":true", "\"ReadonlyRootfs\":true"},
        {"\"pids_limit\":9,\"oom_score_adj\":3", "\"PidsLimit\":9,\"OomScoreAdj\":3"},
        {"\"cpuset_cpus\":\"0-1\"", "\"CpusetCpus\":\"0-1\""},
        {"\"memory_hard_limit\":128", "\"Memory\":134217728,\"MemorySwap\":134217728,"
                                      "\"MemoryReservation\":67108864"},
        {"\"logging\":{\"driver\":\"journald\"}", "\"LogConfig\":{\"Type\":\"journald\"}"},
        {"\"logging\":[{\"type\":\"syslog\",\"config\":[{\"tag\":\"t\"}]}]",
         "\"LogConfig\":{\"Type\":\"syslog\",\"Config\":{\"tag\":\"t\"}}"},
        {"\"mount\":[{\"type\":\"tmpfs\",\"target\":\"/t\",\"tmpfs_options\":{\"size\":5}}]",
         "\"Mounts\":[{\"Type\":\"tmpfs\",\"Target\":\"/t\",\"TmpfsOptions\":{\"SizeBytes\":5}}]"},
        {"\"mount\":[{\"type\":\"tmpfs\",\"target\":\"t\"}]", "target must be an absolute path"},
        {"\"mount\":[{\"type\":\"floppy\",\"target\":\"/t\"}]", "invalid mount type"},
        {"\"mount\":[{\"typ\":\"x\"}]", "no option \"mount.typ\"; did you mean \"type\"?"},
        {"\"cap_drop\":[\"all\"],\"cap_add\":[\"chown\"]", "\"CapAdd\":[\"CAP_CHOWN\"]"},
        {"\"security_opt\":[\"no-new-privileges\"]", "\"SecurityOpt\":[\"no-new-privileges\"]"},
        {"\"security_opt\":[\"what\"]", "invalid security_opt"},
        {"\"runtime\":\"runc\"", "\"Runtime\":\"runc\""},
        {"\"isolation\":\"hyperv\"", "cannot use isolation mode"},
        {"\"ipc_mode\":\"none\",\"cgroupns\":\"private\"",
         "\"IpcMode\":\"none\",\"CgroupnsMode\":\"private\""},
        {"\"imag\":1", "did you mean \"image\"?"},
    };
    const struct docker_options o = {0};
    check(&o, rows, ARRAY_LEN(rows));
}

static void what_is_not_allowed_is_refused(void **state)
{
    static const struct row rows[] = {
        {"\"volumes\":[\"/etc:/x\"]", "volumes are not enabled; cannot mount host path: \"/etc\""},
        {"\"volumes\":[\"../../x:/x\"]", "volumes are not enabled"},
        {"\"volumes\":[\"local/../../../" ID "x:/x\"]", "volumes are not enabled"},
        {"\"volumes\":[\"/x\"]", "should be \"source:/target\""},
        {"\"volume_driver\":\"nfs\"", "cannot use volume driver"},
        {"\"mount\":[{\"type\":\"bind\",\"source\":\"/\",\"target\":\"/x\"}]",
         "cannot mount host path"},
        {"\"mounts\":[{\"source\":\"v\",\"target\":\"/x\"}]", "cannot mount volume: \"v\""},
        {"\"devices\":[{\"host_path\":\"/dev/zero\"}]", "device \"/dev/zero\" is not allowed"},
        {"\"devices\":[{\"host_path\":\"/dev/shm/../zero\"}]", "is not allowed"},
        {"\"devices\":[{\"host_path\":\"/dev/snd/no\"}]", "No such file"},
        {"\"privileged\":true", "privileged mode is disabled"},
        {"\"cap_add\":[\"sys_admin\"]", "does not allow the following capabilities: sys_admin"},
        {"\"cap_add\":[\"fly\"]", "there is no capability \"fly\""},
        {"\"pid_mode\":\"host\"", "pid_mode \"host\" is not allowed"},
        {"\"ipc_mode\":\"container:x\"", "ipc_mode \"container:x\" is not allowed"},
        {"\"uts_mode\":\"host\"", "uts_mode \"host\" is not allowed"},
        {"\"userns_mode\":\"host\"", "userns_mode \"host\" is not allowed"},
        {"\"runtime\":\"runsc\"", "requested runtime \"runsc\" is not allowed"},
        {"\"network_mode\":\"container:db-other\"", "(allowed_modes.network in"},
        {"\"cgroupns\":\"host\"", "(allowed_modes.cgroupns in"},
        {"\"sysctl\":{\"net.ipv4.conf.eth0.proxy_arp_pvlan\":\"1\"}", "(net_admin in allow_caps"},
        {"\"sysctl\":{\"net.ipv4.conf.all.route_localnet\":\"1\"}", "(net_admin in allow_caps"},
        {"\"sysctl\":{\"net/ipv4/conf/all/proxy_arp/\":\"1\"}", "(net_admin in allow_caps"},
        {"\"sysctl\":{\"net.ipv6.conf.default.proxy_ndp\":\"1\"}", "(net_admin in allow_caps"},
        {"\"security_opt\":[\"seccomp=unconfined\"]", "(allow_security_opts in"},
        {"\"security_opt\":[\"seccomp=/etc/nomad.d/a.json\"]", "(allow_security_opts in"},
        {"\"security_opt\":[\"no-new-privileges\",\"label:disable\"]", "(allow_security_opts in"},
        {"\"logging\":{\"type\":\"awslogs\"}", "(allow_logging_drivers in"},
        {"\"logging\":{\"type\":\"syslog\",\"config\":{\"syslog-address\":\"unix:///run/x\"}}",
         "(allow_logging_drivers in"},
        {"\"logging\":{\"config\":{\"fluentd-address\":\"localhost\"}}",
         "(allow_logging_drivers in"},
        {"\"logging\":{\"type\":\"local\",\"config\":{\"tag\":\"{{pad .ID 999 0}}\"}}",
         "(allow_logging_drivers in"},
        {"\"logging\":{\"type\":\"local\",\"config\":{\"tag\":\"{{.ID}}/{{ .Name }}\"}}",
         "\"tag\":\"{{.ID}}/{{ .Name }}\""},
        {"\"ulimit\":{\"rtprio\":\"0:1\"}", "(allow_realtime in"},
        {"\"ulimit\":{\"rtpr\\u0131o\":\"99\"}", "ulimit: there is no"},
        {"\"pids_limit\":11", "pids_limit cannot be greater than 10"},
    };
    const struct docker_options o = {.pids_limit = 10};
    check(&o, rows, ARRAY_LEN(rows));
}

static void mounts_are_limited(void **state)
{
    cleanup_buf struct buf config = {0};
    buf_addz(&config, "\"volumes\":[");
    for (int i = 0; i <= 256; i++)
        buf_printf(&config, "\"local:/%d\"%c", i, i < 256 ? ',' : ']');
    check(&(struct docker_options){0}, &(struct row){config.p, "(the limit is 256)"}, 1);
}

static void some_devices_may_be_allowed_alone(void **state)
{
    static const struct row rows[] = {
        {"\"devices\":[{\"host_path\":\"/dev/zero\"}]", "\"PathOnHost\":\"/dev/zero\""},
        {"\"devices\":[{\"host_path\":\"/dev/shm/../null\"}]",
         "\"PathOnHost\":\"/dev/null\",\"PathInContainer\":\"/dev/shm/../null\""},
        {"\"devices\":[{\"host_path\":\"/dev/full\"}]", "is not allowed"},
        {"\"devices\":[{\"host_path\":\"/proc/self/../../dev/zero\"}]", "only below /dev"},
        {"\"devices\":[{\"host_path\":\"/dev/fd/../../../dev/zero\"}]", "only below /dev"},
    };
    static const char *list[] = {"/dev/ze*", "/dev/null"};
    check(&(struct docker_options){.allow_devices = {list, 2}}, rows, ARRAY_LEN(rows));
}

static void each_permission_allows_what_it_names(void **state)
{
    static const struct row rows[] = {
        {"\"network_mode\":\"container:vpn-1\"", "\"NetworkMode\":\"container:vpn-1\""},
        {"\"network_mode\":\"container:db\"", "is not allowed"},
        {"\"cgroupns\":\"host\"", "\"CgroupnsMode\":\"host\""},
        {"\"security_opt\":[\"apparmor=web\"]", "\"SecurityOpt\":[\"apparmor=web\"]"},
        {"\"security_opt\":[\"seccomp=/etc/docker/../x\"]", "is not allowed"},
        {"\"logging\":{\"type\":\"gelf\",\"config\":{\"gelf-address\":\"udp://x\"}}", "udp://x"},
        {"\"logging\":{\"type\":\"splunk\"}", "is not allowed"},
        {"\"ulimit\":{\"rtprio\":\"1\"}", "\"Name\":\"rtprio\""},
        {"\"sysctl\":{\"net.ipv4.conf.all.proxy_arp\":\"1\"}", "proxy_arp\":\"1\""},
    };
    static const char *networks[] = {"container:vpn-*"}, *modes[] = {"host"}, *loggers[] = {"gelf"},
                      *opts[] = {"apparmor=web", "seccomp=/etc/docker/*"};
    const struct docker_options o = {
        .allowed_modes = {.network = {networks, 1}, .cgroupns = {modes, 1}},
        .allow_caps = {(const char *[]){"net_admin"}, 1},
        .allow_security_opts = {opts, 2},
        .allow_logging_drivers = {loggers, 1},
        .allow_realtime = true};
    check(&o, rows, ARRAY_LEN(rows));
}

static void allow_privileged_allows_the_hosts_modes_and_devices(void **state)
{
    static const struct row rows[] = {
        {"\"pid_mode\":\"host\"", "\"PidMode\":\"host\""},
        {"\"ipc_mode\":\"container:x\"", "\"IpcMode\":\"container:x\""},
        {"\"uts_mode\":\"host\"", "\"UTSMode\":\"host\""},
        {"\"userns_mode\":\"host\"", "\"UsernsMode\":\"host\""},
        {"\"cgroupns\":\"host\"", "\"CgroupnsMode\":\"host\""},
        {"\"network_mode\":\"container:x\"", "\"NetworkMode\":\"container:x\""},
        {"\"devices\":[{\"host_path\":\"/dev/zero\"}]", "\"PathOnHost\":\"/dev/zero\""},
        {"\"volumes\":[\"/etc:/x\"]", "volumes are not enabled"},
    };
    check(&(struct docker_options){.allow_privileged = true}, rows, ARRAY_LEN(rows));
}

static void a_log_tag_cannot_name_a_daemon_of_the_host(void **state)
{
#define TAGGED(TYPE) "\"logging\":{\"type\":\"" TYPE "\",\"config\":{\"tag\":\"sshd\"}}"
    static const struct row restricted[] = {{TAGGED("journald"), "\"tag\":\"nomad.sshd\""},
                                            {TAGGED("syslog"), "\"tag\":\"nomad.sshd\""},
                                            {TAGGED("fluentd"), "\"tag\":\"sshd\""}};
    static const struct row allowed = {TAGGED("journald"), "\"tag\":\"sshd\""};
    static const char *journald[] = {"journald"};
    check(&(struct docker_options){0}, &allowed, 1);
    has_acls = true;
    check(&(struct docker_options){0}, restricted, ARRAY_LEN(restricted));
    check(&(struct docker_options){.allow_logging_drivers = {journald, 1}}, &allowed, 1);
    check(&(struct docker_options){.allow_privileged = true}, &allowed, 1);
    has_acls = false;
}

static void a_source_in_alloc_is_where_the_tasks_templates_and_artifacts_are(void **state)
{
    static const struct skv rows[] = {{"alloc/data/", "alloc/data"},
                                      {"./alloc/data/site.conf", "alloc/data/site.conf"},
                                      {"alloc", "alloc"},
                                      {"alloc/www/shop/css", "alloc/www/shop/css"},
                                      {"alloc/data/db", "web/alloc/data/db"},
                                      {"alloc/dat", "web/alloc/dat"},
                                      {".", "web"}};
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct docker_request q = {0};
        request(a, &(struct docker_options){0},
                arena_printf(a, "\"volumes\":[\"%s:/x\"]", rows[i].key), &q);
        assert_int_equal(q.sources.n, 1);
        assert_string_equal(q.sources.items[0], rows[i].value);
    }
}

static void an_archive_of_images_needs_permission(void **state)
{
    static const struct docker_options rows[] = {
        {0}, {.allow_load = true}, {.volumes.enabled = true}, {0} /* without ACLs */};
    cleanup_arena struct arena *a = arena_new(0);
    const struct allocation alloc = {.ns = "default"};
    const struct driver_task t = {.alloc = &alloc, .task = &(struct task){.name = "t"}};
    const struct docker_config c = {.image = "redis:7", .load = "redis.tar"};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct driver_host h = {
            .own = {.settings = &rows[i]}, .state_dir = "/d", .acl = i < 3};
        struct driver_unit u = {0};
        struct err err = {0};
        assert_int_equal(docker_driver.prepare(&h, &t, &c, a, &u, &err), i == 0 ? -EPERM : 0);
        assert_int_equal(strstr(err.text, "(allow_load in") != NULL, i == 0);
    }
}

static void what_the_agent_allows_is_done(void **state)
{
    static const struct row rows[] = {
        {"\"volumes\":[\"/etc:/x:ro\"]", "\"/etc:/x:ro,z\""},
        {"\"mount\":[{\"type\":\"volume\",\"source\":\"v\",\"target\":\"/x\",\"readonly\":true,"
         "\"volume_options\":{\"no_copy\":true,\"driver_config\":{\"name\":\"d\"}}}]",
         "{\"Type\":\"volume\",\"Target\":\"/"
         "x\",\"ReadOnly\":true,\"Source\":\"v\",\"VolumeOptions\":{"
         "\"NoCopy\":true,\"DriverConfig\":{\"Name\":\"d\"}}}"},
        {"\"devices\":[{\"host_path\":\"/dev/x\"}]",
         "\"Devices\":[{\"PathOnHost\":\"/dev/x\",\"PathInContainer\":\"/dev/x\","
         "\"CgroupPermissions\":\"rwm\"}]"},
        {"\"privileged\":true", "\"Privileged\":true"},
        {"\"volumes\":[\"/a:/shared:ro,rshared\"]", "\"/a:/shared:ro,rslave,z\""},
        {"\"volumes\":[\"/a:/x:shared\"],\"privileged\":true", "\"/a:/x:shared,z\""},
        {"\"volumes\":[\"/a:/x:rshared\"],\"cap_add\":[\"sys_admin\"]", "\"/a:/x:rshared,z\""},
        {"\"mount\":[{\"type\":\"bind\",\"source\":\"/a\",\"target\":\"/x\","
         "\"bind_options\":{\"propagation\":\"rshared\"}}]",
         "\"Propagation\":\"rslave\""},
        {"\"pid_mode\":\"host\"", "\"PidMode\":\"host\""},
        {"\"cap_add\":[\"net_admin\"]", "CAP_NET_ADMIN"},
        {"", "\"com.hashicorp.nomad.job_id\":\"shop\""},
        {"", "\"com.hashicorp.nomad.task_name\":\"we b\""},
    };
    static const char *modes[] = {"host"}, *caps[] = {"all"}, *labels[] = {"job_id", "task*"};
    const struct docker_options o = {.volumes = {true, "z"},
                                     .allow_privileged = true,
                                     .allowed_modes.pid = {modes, 1},
                                     .allow_caps = {caps, 1},
                                     .extra_labels = {labels, 2}};
    check(&o, rows, ARRAY_LEN(rows));
}

static void the_allocations_own_files_are_held_by_mounts(void **state)
{
    const struct docker_options o = {0};
    cleanup_arena struct arena *a = arena_new(0);
    struct docker_request q;
    const char *text = request(a, &o,
                               "\"volumes\":[\"local/x:/x\"],\"mount\":[{\"type\":\"bind\","
                               "\"source\":\"" DIR "/alloc//data/.\",\"target\":\"/d\"}]",
                               &q);
    assert_non_null(strstr(text, "\"/run/nomad/mounts/web.service/0:/x\""));
    assert_non_null(strstr(text, "\"Source\":\"/run/nomad/mounts/web.service/1\""));
    assert_int_equal(q.sources.n, 2);
    assert_string_equal(q.sources.items[0], "web/local/x");
    assert_string_equal(q.sources.items[1], "alloc/data");
}

static void a_seccomp_profile_that_is_too_large_is_reported_as_such(void **state)
{
    static const struct row rows[] = {
        {"\"security_opt\":[\"seccomp=/proc/self/exe\"]", "/proc/self/exe is larger than 256 KiB"},
        {"\"security_opt\":[\"seccomp=/dev/zero\"]", "/dev/zero is not a regular file"}};
    check(&(struct docker_options){.allow_privileged = true}, rows, ARRAY_LEN(rows));
}

static void options_that_do_not_apply_are_warnings(void **state)
{
    static const char *const rows[][2] = {
        {"\"mount\":[{\"target\":\"/t\",\"tmpfs_options\":{\"size\":1}}]", "tmpfs_options"},
        {"\"mount\":[{\"type\":\"tmpfs\",\"tmpfs_options\":{\"size\":1}}]", NULL},
        {"\"memory_hard_limit\":100", "memory_hard_limit"},
        {"\"memory_hard_limit\":300", NULL},
        {"\"cpu_cfs_period\":5000", "cpu_cfs_period"},
        {"\"cpu_cfs_period\":5000,\"cpu_hard_limit\":true", NULL},
        {"\"logging\":{\"type\":\"local\",\"driver\":\"gelf\"}", "logging.driver"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct task t = {.resources = &(struct resources){.memory_mb = 300}};
        struct strs warnings = {0};
        const char *json = arena_printf(a, "{\"image\":\"x\",%s}", rows[i][0]);
        assert_int_equal(val_from_json(a, str_of(json), &t.config, NULL), 0);
        assert_int_equal(driver_config_warnings(&docker_driver, a, &t, &warnings), 0);
        assert_int_equal(warnings.n, !!rows[i][1]);
        assert_true(!rows[i][1] || has_prefix(warnings.items[0], rows[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_task_gets_little),
        cmocka_unit_test(a_name_with_a_colon_ends_no_path),
        cmocka_unit_test(a_tasks_own_ports_are_published_unasked),
        cmocka_unit_test(every_option_has_its_place),
        cmocka_unit_test(what_is_not_allowed_is_refused),
        cmocka_unit_test(mounts_are_limited),
        cmocka_unit_test(some_devices_may_be_allowed_alone),
        cmocka_unit_test(each_permission_allows_what_it_names),
        cmocka_unit_test(allow_privileged_allows_the_hosts_modes_and_devices),
        cmocka_unit_test(a_log_tag_cannot_name_a_daemon_of_the_host),
        cmocka_unit_test(a_source_in_alloc_is_where_the_tasks_templates_and_artifacts_are),
        cmocka_unit_test(an_archive_of_images_needs_permission),
        cmocka_unit_test(what_the_agent_allows_is_done),
        cmocka_unit_test(the_allocations_own_files_are_held_by_mounts),
        cmocka_unit_test(a_seccomp_profile_that_is_too_large_is_reported_as_such),
        cmocka_unit_test(options_that_do_not_apply_are_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
