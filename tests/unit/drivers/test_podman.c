// SPDX-License-Identifier: Apache-2.0
/* Follows a task's config to the request that podman gets. For readability, the JSON texts in this
 * file have single quotes. */
#include <errno.h>

#include "drivers/docker/image_ref.h"
#include "drivers/limits.h"
#include "drivers/podman/images.h"
#include "drivers/podman/options.h"
#include "drivers/podman/spec.h"
#include "drivers/table.h"
#include "drivers/traits.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define ALL_CONTROLLERS "cpuset cpu memory pids"
#define USER_SOCKET "unix://run/user/7/podman/podman.sock"

static const struct podman_options unconfigured = {.volumes_enabled = TRI_UNSET};
static const struct podman_options like_nomad = {.volumes_enabled = TRI_UNSET, .has_block = true};
static const struct podman_options rootless = {.shared.endpoint = USER_SOCKET,
                                               .rootless_network = "pasta"};

struct node_setup {
    const struct driver *driver;
    const void *settings;
    struct podman_host podman;
    bool has_bridge;
};

static struct node_setup root_with(const struct podman_options *o)
{
    return (struct node_setup){&podman_driver, o, {0, ALL_CONTROLLERS, ALL_CONTROLLERS}};
}

static const char *replace_quotes(struct arena *a, const char *text)
{
    char *copy = arena_strdup(a, text);
    for (char *p = copy; (p = strchr(p, '\''));)
        *p = '"';
    return copy;
}

static struct val parse_config(struct arena *a, const char *config)
{
    struct val v;
    const char *image = strstr(config, "'image'") ? "'tty':false" : "'image':'redis:7'";
    const char *all = arena_printf(a, "{%s%s%s}", image, *config ? "," : "", config);
    assert_int_equal(val_from_json(a, str_of(replace_quotes(a, all)), &v, NULL), 0);
    return v;
}

/* Returns the body of the request, or the text of the error. */
static const char *translate(const struct node_setup *n, struct arena *a, const char *config)
{
    static const char *env[] = {"A=1=2", NULL};
    static struct port_mapping http = {"http", "10.0.0.1", 21000, 80},
                               other = {"other", "10.0.0.2", 22000, 80};
    static void *ports[] = {&http, &other};
    static struct allocated_shared shared = {.ports = {ports, 2}};
    static struct allocated_resources resources = {.shared = &shared};
    static struct allocated_memory memory = {.mb = 64};
    static struct task task = {.name = "web"}, sibling = {.name = "db"};
    static void *tasks[] = {&task, &sibling};
    static struct task_group group = {.name = "g", .tasks = {tasks, 2}};
    static void *groups[] = {&group};
    static struct job job = {.task_groups = {groups, 1}};
    static const struct driver_info info;
    static const struct allocated_task own = {.memory = &memory};
    struct allocation alloc = {.job = &job, .task_group = "g", .resources = &resources};
    const struct driver_host h = {
        .own.settings = n->settings, .run_dir = "/run/n", .state_dir = "/state", .acl = true};
    const struct driver_task t = {.task = &task,
                                  .alloc = &alloc,
                                  .driver = &info,
                                  .resources = &own,
                                  .config = parse_config(a, config),
                                  .unit = "u",
                                  .alloc_dir = "/a/alloc",
                                  .task_dir = "/a/web",
                                  .local_dir = "/a/web/local",
                                  .secrets_dir = "/a/web/secrets",
                                  .env = env,
                                  .own_network = n->has_bridge,
                                  .namespace_path = "/run/n/netns/" ID};
    struct err err = {0};
    struct driver_unit unit;
    struct podman_spec spec;
    void *decoded;
    assert_int_equal(uuid_parse(str_of(ID), &alloc.id), 0);
    if (driver_translate(n->driver, &h, &t, a, &unit, &err) < 0)
        return arena_strdup(a, err.text);
    struct reader r = reader_of(unit.order.p, unit.order.n);
    assert_int_equal(model_decode(&docker_order_schema, a, &r, &decoded), 0);
    const struct docker_order *o = decoded;
    return podman_spec_translate(o, &(struct image_choice){o->image}, &n->podman, a, &spec, &err) <
                   0
               ? arena_strdup(a, err.text)
               : spec.body;
}

/* The result contains `part`, or lacks it if that begins with "!". */
static void expect(const struct node_setup *n, const char *config, const char *part)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *result = translate(n, a, config);
    const bool is_found = strstr(result, replace_quotes(a, part + (*part == '!')));
    if (*part == '!' ? is_found || *result != '{' : !is_found)
        fail_msg("%s: wanted %s in %s", config, part, result);
}

static void options_reach_podman(void **state)
{
    const struct node_setup n = root_with(&unconfigured);
    expect(&n, "", "'env':{'A':'1=2'}");
    expect(&n, "", "'memory':{'limit':67108864,'swap':67108864}");
    expect(&n, "", "'cap_add':[]");
    expect(&n, "", "'cgroup_parent':'nomad-11111111222233334444555555555555.slice'");
    expect(&n, "'image':'docker://redis'", "'image':'docker.io/library/redis:latest'");
    expect(&n, "'image':'redis'", "'image':'redis:latest'");
    expect(&n, "'ports':['http','other']", "'host_port':21000");
    expect(&n, "'ports':['http','other']", "'host_port':22000");
    expect(&n, "'entrypoint':'a b'", "'entrypoint':['a b']");
    expect(&n, "'entrypoint':['a',1]", "'entrypoint':['a','1']");
    expect(&n, "'memory_swap':'100m','memory_reservation':'1G'",
           "'swap':104857600,'reservation':67108864");
    expect(&n, "'ulimit':[{'memlock':'-1'}]", "'type':'memlock','soft':18446744073709551615");
    expect(&n, "'ports':['http']",
           "'host_ip':'10.0.0.1','host_port':21000,'container_port':80,'protocol':'udp'");
    expect(&n, "'ports':['http'],'network_mode':'host'", "!portmappings");
    expect(&n, "'network_mode':'task:db'", "'netns':{'nsmode':'container','value':'db-" ID "'}");
    expect(&n, "'ipc_mode':'task:db'", "'ipcns':{'nsmode':'container','value':'db-" ID "'}");
    expect(&n, "'network_mode':'shop','ipv6_address':'fd00::1','static_ips':['10.0.0.9']",
           "'Networks':{'shop':{'static_ips':['fd00::1','10.0.0.9']}}");
    expect(&n, "'userns':'auto:size=9'", "'AutoUserNsOpts':{'Size':9");
    expect(&n, "'userns':'nomap'", "'userns':{'nsmode':'no-map'}");
    expect(&n, "'logging':{'driver':'journald','options':{'tag':'t','path':'/etc/x'}}",
           "{'driver':'journald','options':{'tag':'nomad.t'}}");
}

static void restrictions_turn_off_what_an_image_could_turn_on(void **state)
{
    static const struct podman_options with_systemd = {.shared.allow_systemd = true};
    const char *label = "'labels':{'io.containers.autoupdate':'local'}";
    struct node_setup n = root_with(&unconfigured);
    expect(&n, "", "'systemd':'false'");
    expect(&n, "", "'io.containers.autoupdate':'disabled'");
    expect(&n, label, "!autoupdate':'local'");
    expect(&n, "", "'healthconfig':{'Test':['NONE']}");
    n.settings = &with_systemd;
    expect(&n, "", "!'systemd':");
    n.settings = &like_nomad;
    expect(&n, "", "!'systemd':");
    expect(&n, label, "autoupdate':'local'");
    expect(&n, "", "!healthconfig");
}

static void invalid_options_are_named(void **state)
{
    const struct node_setup n = root_with(&like_nomad);
    expect(&n, "'work_dir':'/'", "has no option 'work_dir'");
    expect(&n, "'entrypoint':{'a':1}", "entrypoint must be a list");
    expect(&n, "'shm_size':'1mb'", "shm_size must be a number");
    expect(&n, "'memory_swap':'9999999999999g'", "memory_swap must be a number");
    expect(&n, "'shm_size':'1m','ipc_mode':'host'", "shm_size needs");
    expect(&n, "'ipc_mode':'pod'", "ipc_mode must be");
    expect(&n, "'network_mode':'task:web'", "names no other task");
    expect(&n, "'devices':['/dev/null:x']", "is not of the form");
    expect(&n, "'logging':{'driver':'syslog'}", "logging.driver must be");
    expect(&n, "'volumes':['local:/x:O,upperdir=/etc']", "not supported: the option 'O'");
    expect(&n, "'security_opt':['colour=red']", "invalid security_opt");
    expect(&n, "'userns':'auto:uidmapping=1:2'", "auto takes");
    expect(&n, "'extra_hosts':['db']", "is not of the form");
    expect(&n, "'image':'oci-archive:'", "names no file");
    expect(&n, "'static_mac':'zz'", "static_mac must be");
}

static void only_a_block_that_was_written_for_nomad_allows_everything(void **state)
{
    static const struct {
        const char *config, *setting, *effect;
    } rows[] = {
        {"'privileged':true", "allow_privileged", "'privileged':true"},
        {"'volumes':['/etc:/x:ro']", "volumes.enabled",
         "'/etc','destination':'/x','options':['ro']"},
        {"'cap_add':['SYS_ADMIN']", "allow_caps", "'cap_add':['CAP_SYS_ADMIN']"},
        {"'devices':['/dev/null:r']", "allow_devices", "'/dev/null:/dev/null:r'"},
        {"'devices':['a.com/b=all']", "allow_devices", "'path':'a.com/b=all'"},
        {"'init_path':'/etc/shadow'", "volumes.enabled", "'init_path':'/etc/shadow'"},
        {"'image':'oci-archive:/x.tar'", "volumes.enabled", "localhost/nomad-archive:"},
        {"'image':'oci-archive:local/x.tar'", "allow_load", "localhost/nomad-archive:"},
        {"'ipc_mode':'host'", "allowed_modes", "'ipcns':{'nsmode':'host'}"},
        {"'ipc_mode':'container:x'", "allowed_modes", "'value':'x'"},
        {"'network_mode':'ns:/proc/1/ns/net'", "allowed_modes", "'path','value':'/proc/1/ns/net'"},
        {"'userns':'auto:uidmapping=0:5:1'", "allowed_modes",
         "'container_id':0,'host_id':5,'size':1"},
        {"'selinux_opts':['type:a_t']", "allow_security_opts", "'selinux_opts':['type:a_t']"},
        {"'apparmor_profile':'x'", "allow_security_opts", "'apparmor_profile':'x'"},
        {"'security_opt':['unmask=/a:/b']", "allow_security_opts", "'unmask':['/a','/b']"},
        {"'security_opt':['seccomp=/x']", "allow_security_opts", "'seccomp_profile_path':'/x'"},
        {"'ulimit':{'rtprio':'1'}", "allow_realtime", "'type':'rtprio'"},
        {"'oom_score_adj':-1", "allow_privileged", "'oom_score_adj':-1"},
        {"'memory_swap':'129m'", "allow_privileged", "'swap':135266304"},
        {"'network_mode':'task:db','sysctl':{'net.a':'1'}", "belongs in the task", "'net.a':'1'"},
    };
    static const struct podman_options without_volumes = {.has_block = true};
    static const struct podman_options with_restrictions = {
        .volumes_enabled = TRI_UNSET, .has_block = true, .has_restrictions = true};
    const struct node_setup open = root_with(&like_nomad);
    const struct node_setup closed[] = {root_with(&unconfigured), root_with(&without_volumes),
                                        root_with(&with_restrictions)};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        expect(&open, rows[i].config, rows[i].effect);
        for (size_t k = 0; k < ARRAY_LEN(closed); k++)
            expect(&closed[k], rows[i].config, rows[i].setting);
    }
}

static void the_agents_selinux_label_spares_the_paths_that_a_job_names(void **state)
{
    struct podman_options o = like_nomad;
    o.shared.volumes.selinuxlabel = "z";
    const struct node_setup n = root_with(&o);
    expect(&n, "", "'/local','options':['z']");
    expect(&n, "'volumes':['/var/log:/x:ro']", "'/x','options':['ro']}");
    expect(&n, "'privileged':true", "!'z'");
}

static void the_groups_network_takes_precedence(void **state)
{
    struct node_setup n = root_with(&unconfigured);
    n.has_bridge = true;
    expect(&n, "'network_mode':'host'", "'netns':{'nsmode':'path','value':'/run/n/netns/" ID "'}");
    expect(&n, "", "'hostname':'11111111-2222'");
    n.settings = &rootless;
    expect(&n, "", "'netns':{'nsmode':'container','value':'nomad_init_" ID "'}");
}

static void a_rootless_container_gets_the_limits_that_are_delegated(void **state)
{
    struct node_setup n = {&podman_driver, &rootless, {7, ALL_CONTROLLERS, "memory"}};
    expect(&n, "", "'source':'/run/n/mounts/u/own1','destination':'/local'");
    expect(&n, "", "'netns':{'nsmode':'pasta'}");
    expect(&n, "", "'cgroup_parent':'nomad.slice'");
    expect(&n, "'pids_limit':9", "'pids': add it to Delegate= of user@7.service");
    n.podman.delegated = "";
    expect(&n, "", "'memory': add it to Delegate=");
    n.podman.controllers = "";
    expect(&n, "'pids_limit':9", "'resource_limits':{'cpu':{},'pids':{}}");
}

static void docker_jobs_keep_their_meaning(void **state)
{
    const struct docker_options o = {.engine = "podman", .logging.type = "json-file"};
    const struct node_setup n = {&docker_driver, &o, {0, "", ""}};
    expect(&n, "", "'image':'docker.io/library/redis:7'");
    expect(&n, "'image':'team/app'", "'image':'docker.io/team/app:latest'");
    expect(&n, "'image':'quay.io/app:1'", "'image':'quay.io/app:1'");
    expect(&n, "", "'driver':'k8s-file','size':2097152");
    expect(&n, "'logging':{'config':{'max-size':'10MB'}}", "'size':10000000");
    expect(&n, "'logging':{'config':{'max-size':'much'}}", "max-size must be");
    expect(&n, "", "'net.ipv4.ip_unprivileged_port_start':'0'");
    expect(&n, "'network_mode':'host'", "!ip_unprivileged_port_start");
    expect(&n, "'extra_hosts':['db=[fd00::1]']", "'hostadd':['db:fd00::1']");
    expect(&n, "'volumes':['local:/x:cached,rshared']", "'/x','options':['rslave']");
    expect(&n, "'mount':{'type':'tmpfs','target':'/x,type=bind,source=/'}",
           "'type':'tmpfs','source':'tmpfs','destination':'/x,type=bind,source=/'");
    expect(&n, "'logging':{'type':'fluentd'}", "not supported: the logging driver 'fluentd'");
    expect(&n, "'network_mode':'ns:/proc/1/ns/net'", "allowed_modes.network");
    expect(&n, "'userns_mode':'auto'", "allowed_modes");
}

static void the_credentials_with_the_longest_matching_path_are_used(void **state)
{
    static const struct skv rows[] = {
        {"r.io/a/x:1", "a"}, {"r.io/b/x:1", "b"}, {"r.io/b:1", "b"}, {"r.io/bb/x:1", "all"}};
    cleanup_arena struct arena *a = arena_new(0);
    const char *file = replace_quotes(a, "{'auths':{'r.io':{'username':'all'},'r.io/"
                                         "a':{'username':'a'},'r.io/b':{'username':'b'}}}");
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct registry_auth auth;
        const char *helper;
        assert_int_equal(registry_auth_of_file(a, str_of(file), rows[i].key, &auth, &helper, NULL),
                         1);
        assert_string_equal(auth.username, rows[i].value);
        assert_string_equal(auth.server_address, "r.io");
    }
}

static void certificates_are_verified_beyond_loopback(void **state)
{
    static const struct skv rows[] = {{"127.0.0.1:5000/a", "&tlsVerify=false"},
                                      {"localhost/a", "&tlsVerify=false"},
                                      {"127.example.com/a", "latest"},
                                      {"a", "?reference=a%3Alatest"}};
    cleanup_arena struct arena *a = arena_new(0);
    struct docker_pull o = {0};
    struct image_ref image;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(image_ref_parse(a, rows[i].key, &image, NULL), 0);
        assert_true(has_suffix(podman_pull_path(&o, &image, image.name, a), rows[i].value));
    }
    o = (struct docker_pull){.skips_tls_verify = true, .arch = "a&b"};
    assert_true(
        has_suffix(podman_pull_path(&o, &image, image.name, a), "&tlsVerify=false&Arch=a%26b"));
}

static void the_owner_of_files_is_unknown_if_ids_may_be_mapped(void **state)
{
    static const char *const configs[] = {"", "'userns':'auto'", "'socket':'${meta.x}'"};
    cleanup_arena struct arena *a = arena_new(0);
    const struct driver_host h = {.own.settings = &unconfigured};
    for (size_t i = 0; i < ARRAY_LEN(configs); i++) {
        const struct task t = {
            .driver = "podman", .user = "5:6", .config = parse_config(a, configs[i])};
        uid_t uid = 0;
        gid_t gid = 0;
        assert_int_equal(driver_find_owner(&h, &t, &uid, &gid), i == 0);
        assert_int_equal(10 * uid + gid, i == 0 ? 56 : 0);
        assert_int_equal(driver_needs_holder(&h, &t), i == 2);
    }
}

static void the_slice_does_not_undo_swap_or_a_reservation(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct task t = {.name = "t",
                     .driver = "podman",
                     .config = parse_config(a, "'memory_swap':'99m','memory_reservation':'8m'")};
    struct allocated_memory memory = {.mb = 64};
    struct allocated_task own = {.memory = &memory};
    struct allocated_resources all = {0};
    struct task_group g = {0};
    struct slice_share share;
    assert_int_equal(omap_set(a, &all.tasks, "t", &own), 0);
    assert_int_equal(objs_add(a, &g.tasks, &t), 0);
    driver_slice_share(&all, &g, &share);
    assert_true(share.may_swap);
    assert_int_equal(share.memory_low, 8 << 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_reach_podman),
        cmocka_unit_test(restrictions_turn_off_what_an_image_could_turn_on),
        cmocka_unit_test(invalid_options_are_named),
        cmocka_unit_test(only_a_block_that_was_written_for_nomad_allows_everything),
        cmocka_unit_test(the_agents_selinux_label_spares_the_paths_that_a_job_names),
        cmocka_unit_test(the_groups_network_takes_precedence),
        cmocka_unit_test(a_rootless_container_gets_the_limits_that_are_delegated),
        cmocka_unit_test(docker_jobs_keep_their_meaning),
        cmocka_unit_test(the_credentials_with_the_longest_matching_path_are_used),
        cmocka_unit_test(certificates_are_verified_beyond_loopback),
        cmocka_unit_test(the_owner_of_files_is_unknown_if_ids_may_be_mapped),
        cmocka_unit_test(the_slice_does_not_undo_swap_or_a_reservation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
