// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/jobspec/jobs.h"

/* A service of the group with a check that is right but for `text`. */
#define CHECK(text)                                                                                \
    "service {\n name = \"s\"\n port = \"80\"\n check {\n name = \"c\"\n " text "\n}\n}"
#define OFTEN "interval = \"5s\"\n timeout = \"1s\"\n "
#define TCP "type = \"tcp\"\n " OFTEN
#define HTTP "type = \"http\"\n " OFTEN

#define TEMPLATE(more) "template {\n data = \"x\"\n destination = \"y\"\n " more "\n}"
#define ID(name, text) "identity {\n name = \"" name "\"\n " text "\n}\n"

#define HOST_VOLUME(text) "volume \"v\" {\n type = \"host\"\n " text "\n}"
#define MOUNT(name, text) "volume_mount {\n volume = \"" name "\"\n " text "\n}"

/* Where the text of a case goes, and what must be among the findings. */
struct rule {
    const char *in_job, *in_group, *in_task, *want;
};

#define LONG "a-name-that-goes-on-and-on-and-on-until-no-label-of-dns-can-hold"

static const struct rule rules[] = {
    {"id = \"a b\"", "", "", "Job ID contains a space"},
    {"id = \"a\\nb\"", "", "", "Job ID contains a control character"},
    {"group \"a\\tb\" {}", "", "", "Task group name contains a control character"},
    {"", "task \"a\\u001b[2Jb\" {}", "", "Task name contains a control character"},
    {"", "", TEMPLATE("uid = 4294967296"), "uid and gid must be less than 4294967295"},
    {"priority = 0", "", "", "Job priority must be between [1, 100], found 0"},
    {"priority = 101", "", "", "Job priority must be between [1, 100], found 101"},
    {"datacenters = [\"\"]", "", "", "Job datacenter must be non-empty string"},
    {"type = \"_core\"", "", "", "Invalid job type: \"_core\""},
    {"type = \"system\"", "count = 2", "", "Count cannot exceed 1 with system scheduler"},
    {"type = \"system\"\naffinity {\n attribute = \"a\"\n value = \"b\"\n}", "", "",
     "System jobs may not have an affinity block"},
    {"type = \"system\"", "spread {\n attribute = \"a\"\n}", "",
     "System jobs may not have a spread block"},
    {"type = \"system\"\nreschedule {\n delay = \"9s\"\n}", "", "",
     "System or sysbatch jobs should not have a reschedule policy"},
    {"type = \"sysbatch\"", "reschedule {\n attempts = 1\n}", "",
     "System or sysbatch jobs should not have a reschedule policy"},
    {"type = \"sysbatch\"", "update {}", "", "Job type \"sysbatch\" does not allow update block"},
    {"type = \"system\"", "migrate {}", "", "Job type \"system\" does not allow migrate block"},
    {"periodic {\n cron = \"@daily\"\n}", "", "",
     "Periodic can only be used with \"batch\" or \"sysbatch\" scheduler"},
    {"type = \"system\"\nparameterized {}", "", "", "Parameterized job can only be used with"},
    {"type = \"batch\"\nperiodic {\n cron = \"0 24 * * *\"\n}", "", "",
     "syntax error in hour field: '24'"},
    {"type = \"batch\"\nperiodic {}", "", "", "Must specify a spec"},
    {"type = \"batch\"\nperiodic {\n cron = \"@daily\"\n crons = [\"@daily\"]\n}", "", "",
     "Only cron or crons"},
    {"type = \"batch\"\nperiodic {\n cron = \"@daily\"\n time_zone = \"Mars\"\n}", "", "",
     "Invalid time zone \"Mars\""},
    {"", "", "schedule {}", "schedule: must specify cron block"},
    {"multiregion {}", "", "", "multiregion needs a region block"},
    {"type = \"batch\"\nparameterized {\n payload = \"yes\"\n}", "", "",
     "Unknown payload requirement"},
    {"group \"app\" {}", "", "", "Job task group 2 redefines 'app' from group 1"},
    {"group \"x\" {}", "", "", "Task group x: Missing tasks for task group"},
    {"constraint {\n attribute = \"a\"\n operator = \"regex\"\n value = \"b\"\n}", "", "",
     "Constraint 1 validation failed: unknown operator \"regex\"; did you mean \"regexp\"?"},
    {"constraint {\n value = \"b\"\n}", "", "", "no attribute (LTarget) given"},
    {"constraint {\n attribute = \"a\"\n}", "", "", "operator = requires a value (RTarget)"},
    {"", "constraint {\n attribute = \"${attr.a}\"\n regexp = \"a(b\"\n}", "",
     "Task group app: Constraint 1 validation failed: regular expression \"a(b\" does not parse"},
    {"", "", "constraint {\n attribute = \"${attr.a}\"\n version = \"> x\"\n}",
     "Task group app: Task main: Constraint 1 validation failed: \"> x\" is no version constraint"},
    {"", "", "affinity {\n attribute = \"${node.dc}\"\n value = \"b\"\n}",
     "Affinity 1 validation failed: unsupported attribute \"${node.dc}\""},
    {"affinity {\n distinct_hosts = true\n}", "", "", "distinct_hosts is only for constraints"},
    {"affinity {\n attribute = \"a\"\n value = \"b\"\n weight = 101\n}", "", "",
     "Affinity 1 validation failed: weight must be within [-100, 100] and not 0"},
    {"affinity {\n attribute = \"a\"\n value = \"b\"\n weight = 0\n}", "", "", "and not 0"},
    {"spread {}", "", "", "Spread 1 validation failed: missing spread attribute"},
    {"spread {\n attribute = \"a\"\n weight = 0\n}", "", "", "weight must be within [1, 100]"},
    {"spread {\n attribute = \"a\"\n target \"x\" {\n percent = 60\n}\n target \"y\" {\n"
     " percent = 41\n}\n}",
     "", "", "sum of target percentages 101 exceeds 100"},
    {"spread {\n attribute = \"a\"\n target \"x\" {\n percent = 9223372036854775807\n}\n}", "", "",
     "target \"x\" wants a percent within [0, 100]"},
    {"", "count = -1", "", "Task group app: Task group count can't be negative"},
    {"", "count = 9\nscaling {\n min = 1\n max = 3\n}", "",
     "count must not be greater than maximum count in scaling policy"},
    {"", "ephemeral_disk {\n size = 9\n}", "", "minimum DiskMB value is 10; got 9"},
    {"", "service {\n provider = \"etcd\"\n}", "",
     "Task group app: service \"web-app\": provider must be \"consul\" or \"nomad\", not \"etcd\""},
    {"", "", "service {\n address_mode = \"near\"\n}", "address_mode must be auto, host, driver,"},
    {"", "service {\n address_mode = \"host\"\n address = \"a\"\n}", "",
     "address_mode must be \"auto\" if address is set"},
    {"", "service {\n name = \"" LONG "\"\n}", "", "is longer than 63 characters"},
    {"", CHECK("type = \"icmp\""), "",
     "Task group app: Check c invalid: invalid check type (\"icmp\"), must be one of grpc, tcp"},
    {"", "", CHECK("type = \"icmp\""), "Task group app: Task main: Check c invalid: invalid check"},
    {"", CHECK("type = \"tcp\"\n timeout = \"1s\""), "", "missing required value interval"},
    {"", CHECK("type = \"tcp\"\n interval = \"1s\""), "", "missing required value timeout"},
    {"", CHECK("type = \"tcp\"\n interval = \"100ms\"\n timeout = \"1s\""), "",
     "interval (100ms) cannot be lower than 1s"},
    {"", CHECK("type = \"tcp\"\n interval = \"1s\"\n timeout = \"100ms\""), "",
     "timeout (100ms) is lower than required minimum timeout 1s"},
    {"", "service {\n name = \"s\"\n check {\n name = \"c\"\n " TCP "}\n}", "",
     "check requires a port but neither check nor service \"s\" have a port"},
    {"", "network {\n port \"a\" {}\n}\n" CHECK(TCP "port = \"b\""), "",
     "port \"b\" is no label of the group's network and no number"},
    {"", CHECK(HTTP), "", "http type must have http path"},
    {"", CHECK(HTTP "path = \"http://a/b\""), "", "http type must have relative http path"},
    {"", CHECK(HTTP "path = \"/\"\n method = \"FETCH\""), "",
     "method type \"FETCH\" not supported"},
    {"", CHECK(HTTP "path = \"/\"\n protocol = \"ftp\""), "", "neither http nor https"},
    {"", CHECK("type = \"script\"\n " OFTEN), "", "script type must have a valid script path"},
    {"", "task \"b\" {}\n" CHECK("type = \"script\"\n command = \"a\"\n " OFTEN), "",
     "Service [app]->s or Check c must specify task parameter"},
    {"", CHECK(TCP "initial_status = \"fine\""), "", "invalid initial check state (fine)"},
    {"", CHECK(TCP "address_mode = \"auto\""), "", "auto only valid for services"},
    {"", CHECK(TCP "address_mode = \"a\""), "", "invalid address_mode \"a\""},
    {"", CHECK(TCP "on_update = \"a\""), "", "on_update must be \"require_healthy\""},
    {"", CHECK(TCP "on_update = \"ignore\"\n check_restart {\n limit = 1\n}"), "",
     "on_update value \"ignore\" is not compatible with check_restart"},
    {"", CHECK(TCP "on_update = \"ignore_warnings\"\n check_restart {\n limit = 1\n}"), "",
     "on_update value \"ignore_warnings\" not supported with check_restart"},
    {"", CHECK(TCP "expose = true"), "", "not supported: expose"},
    {"", CHECK(TCP "task = \"b\""), "", "refers to non-existent task b"},
    {"", "", CHECK(TCP "task = \"b\""), "may only specify task the check belongs to, got \"b\""},
    {"", CHECK("type = \"script\"\n command = \"a\"\n success_before_passing = 1\n" OFTEN), "",
     "success_before_passing not supported for check of type \"script\""},
    {"type = \"batch\"", "migrate {}", "", "Job type \"batch\" does not allow migrate block"},
    {"type = \"batch\"", "update {}", "", "Job type \"batch\" does not allow update block"},
    {"", "restart {\n mode = \"stop\"\n}", "", "Unsupported restart mode: \"stop\""},
    {"", "restart {\n mode = \"delay\"\n attempts = 0\n}", "", "with 0 attempts is ambiguous"},
    {"", "restart {\n attempts = -1\n}", "", "Restart attempts can't be negative"},
    {"", "restart {\n interval = \"4s\"\n}", "", "Restart interval can not be less than 5s"},
    {"", "restart {\n attempts = 3\n interval = \"40s\"\n}", "",
     "Nomad can't restart the task group 3 times"},
    {"", "reschedule {\n delay_function = \"linear\"\n}", "", "Invalid delay function \"linear\""},
    {"", "reschedule {\n delay = \"4s\"\n}", "", "Reschedule delay cannot be less than 5s"},
    {"", "reschedule {\n delay = \"2m\"\n max_delay = \"1m\"\n}", "",
     "Reschedule max delay cannot be less than its delay"},
    {"", "reschedule {\n attempts = 2\n}", "", "Reschedule interval must be a non-zero value"},
    {"", "update {\n max_parallel = -1\n}", "", "Max parallel can not be less than zero: -1 < 0"},
    {"", "update {\n canary = -1\n}", "", "Canary count can not be less than zero: -1 < 0"},
    {"", "update {\n health_check = \"x\"\n}", "", "Invalid health check given: \"x\""},
    {"", "update {\n auto_promote = true\n}", "", "Auto Promote requires a Canary count"},
    {"", "update {\n min_healthy_time = \"5m\"\n}", "",
     "Minimum healthy time must be less than healthy deadline"},
    {"", "update {\n progress_deadline = \"1m\"\n}", "",
     "Healthy deadline must be less than progress deadline"},
    {"", "migrate {\n start_first = true\n}\nephemeral_disk {\n migrate = true\n}", "",
     "migrate.start_first cannot be used with ephemeral_disk.migrate"},
    {"", "", "logs {\n disabled = true\n journal = true\n}", "journal = true is not supported"},
    {"", "", "systemd {\n watchdog = \"5s\"\n}", "watchdog needs notify = true"},
    {"", "", "systemd {\n notify = true\n watchdog = \"5ms\"\n}", "watchdog must be at least 1s"},
    {"", "", "systemd {\n socket \"a\" {}\n}", "socket \"a\" needs a port \"a\""},
    {"", "network {\n port \"a\" {}\n}", "systemd {\n socket \"a\" {\n protocol = \"sctp\"\n}\n}",
     "must be \"tcp\" or \"udp\", not \"sctp\""},
    {"", "network {\n mode = \"bridge\"\n port \"a\" {}\n}", "systemd {\n socket \"a\" {}\n}",
     "not supported with the network mode \"bridge\""},
    {"", "", "systemd {\n credential \"a\" {}\n}", "needs either a file or a value"},
    {"", "", "systemd {\n credential \"../a\" {\n value = \"x\"\n}\n}",
     "the name of credential \"../a\""},
    {"", "", "systemd {\n credential \"a\" {\n file = \"../../x\"\n}\n}", "escapes the allocation"},
    {"", "network {}\nnetwork {}", "", "Only one network block can be used in a group"},
    {"", "network {\n mode = \"cni/\"\n}", "", "is not one of none, host, bridge, cni/<name>"},
    {"", "network {\n mode = \"cni/x\"\n cni {\n args = { a = \"b;c\" }\n}\n}", "",
     "CNI arg \"a\" may have no \";\""},
    {"", "network {\n mode = \"cni/x\"\n cni {\n args = { \"a=b\" = \"c\" }\n}\n}", "",
     "CNI arg \"a=b\" may have no"},
    {"", "network {\n mode = \"brigde\"\n}", "", "is not one of none, host, bridge, cni/<name>"},
    {"", "network {\n port \"a\" {\n static = 65536\n}\n}", "", "Port \"a\" is out of range"},
    {"", "network {\n port \"a\" {}\n port \"a\" {}\n}", "", "Port label \"a\" is already in use"},
    {"", "network {\n port \"a\" {\n static = 80\n}\n port \"b\" {\n static = 80\n}\n}", "",
     "Static port 80 is already reserved by \"a\""},
    {"", "volume \"v\" {\n type = \"csi\"\n}", "", "CSI volumes must have an access mode"},
    {"", "volume \"v\" {\n type = \"csi\"\n access_mode = \"multi-node-reader-only\"\n}", "",
     "must be read-only"},
    {"", "count = 2\nvolume \"v\" {\n type = \"csi\"\n access_mode = \"single-node-writer\"\n}", "",
     "allows only one reader or writer"},
    {"", "", "csi_plugin {\n id = \"../p\"\n type = \"node\"\n}", "csi_plugin: an id has"},
    {"", "", "csi_plugin {\n id = \"p\"\n}", "PluginType must be one of"},
    {"", "", "csi_plugin {\n id = \"p\"\n type = \"node\"\n stage_publish_base_dir = \"/csi/x\"\n}",
     "must not be a subdirectory of MountDir"},
    {"", "volume \"v\" {\n source = \"s\"\n}", "",
     "volume \"v\": its type must be \"host\" or \"csi\", got"},
    {"", HOST_VOLUME(""), "", "volume \"v\" has no source"},
    {"", HOST_VOLUME("mount_options {\n fs_type = \"ext4\"\n}"), "", "have no mount_options"},
    {"type = \"system\"", HOST_VOLUME("per_alloc = true"), "", "system jobs cannot have per_alloc"},
    {"update {\n canary = 1\n}", HOST_VOLUME("per_alloc = true"), "", "per_alloc and canaries"},
    {"", HOST_VOLUME("per_alloc = true\n sticky = true"), "", "per_alloc and sticky exclude"},
    {"", HOST_VOLUME("access_mode = \"multi-node-multi-writer\""), "", "access_mode is one of"},
    {"", HOST_VOLUME("access_mode = \"single-node-reader-only\""), "", "wants read_only = true"},
    {"", HOST_VOLUME("attachment_mode = \"disk\""), "", "attachment_mode is file-system or"},
    {"", "task \"main\" {\n driver = \"exec\"\n}", "", "Task 2 redefines 'main' from task 1"},
    {"", "task \"b\" {\n driver = \"exec\"\n leader = true\n}", "leader = true",
     "Only one task may be marked as leader"},
    {"", "task \"a/b\" {\n driver = \"exec\"\n}", "", "Task name cannot include slashes"},
    {"", "task \"alloc\" {\n driver = \"exec\"\n}", "", "Task name \"alloc\" is reserved"},
    {"", "task \"x\" {}", "", "Task group app: Task x: Missing task driver"},
    {"", "", "kill_timeout = \"-1s\"", "KillTimeout must be a positive value"},
    {"", "", "shutdown_delay = \"-1s\"", "ShutdownDelay must be a positive value"},
    {"", "", "kill_signal = \"SIGFOO\"", "Task main: kill_signal \"SIGFOO\" is no signal"},
    {"", "", "restart {\n mode = \"always\"\n}", "Task main: Unsupported restart mode: \"always\""},
    {"", "", "env = {\n \"A=B\" = \"1\"\n}", "env: no variable can have the name \"A=B\""},
    {"", "", "env = {\n \"\" = \"1\"\n}", "env: no variable can have the name \"\""},
    {"", "", "resources {\n cpu = 0\n}", "minimum CPU value is 1; got 0"},
    {"", "", "resources {\n memory = 9\n}", "minimum MemoryMB value is 10; got 9"},
    {"", "", "resources {\n memory = 64\n memory_max = 32\n}",
     "MemoryMaxMB value (32) should be larger than MemoryMB value (64)"},
    {"", "", "resources {\n cores = 1\n cpu = 1\n}", "not both"},
    {"", "", "resources {\n numa {\n affinity = \"near\"\n}\n}",
     "numa affinity must be one of none, prefer, or require; got \"near\""},
    {"", "", "resources {\n numa {\n affinity = \"require\"\n}\n}", "'cores' must be set"},
    {"", "", "resources {\n device \"g\" { count = -1 }\n}", "count must be from 1"},
    {"", "", "resources {\n network {\n port \"a\" {}\n port \"a\" {}\n}\n}",
     "Task main: Port label \"a\" is already in use"},
    {"", "", "logs {\n max_files = 0\n}", "minimum number of log files"},
    {"", "", "logs {\n max_files = 30\n}", "log storage (300 MB) must be less than requested"},
    {"", "", "logs {\n max_files = 9223372036854775807\n}", "must be less than requested disk"},
    {"", "", "template {\n destination = \"y\"\n}",
     "Template 1 validation failed: Must specify a s"},
    {"", "", "template {\n data = \"x\"\n}", "Must specify a destination for the template"},
    {"", "", "template {\n data = \"x\"\n destination = \"../../x\"\n}",
     "destination escapes allocation directory"},
    {"", "", TEMPLATE("perms = \"0800\""), "Failed to parse \"0800\" as octal"},
    {"", "", TEMPLATE("perms = \"10000\""), "Failed to parse \"10000\" as octal"},
    {"", "", TEMPLATE("change_mode = \"reload\""), "invalid change_mode \"reload\""},
    {"", "", TEMPLATE("change_mode = \"signal\"\n change_signal = \"SIGFOO\""), "is no signal"},
    {"", "", TEMPLATE("change_mode = \"signal\"\n env = true"), "cannot use signals with env"},
    {"", "", TEMPLATE("change_mode = \"script\""), "must specify change script configuration"},
    {"", "", TEMPLATE("change_mode = \"script\"\n change_script {}"), "must specify script path"},
    {"", "", TEMPLATE("wait {\n min = \"2s\"\n max = \"1s\"\n}"), "min is greater than max"},
    {"", "", TEMPLATE("") "\n" TEMPLATE(""), "Template 2 has same destination as 1"},
    {"", "", "volume_mount {}", "Task group app: Task main: volume_mount: volume is missing"},
    {"", HOST_VOLUME(""), MOUNT("d", ""), "the group has no volume \"d\" (it has \"v\")"},
    {"", HOST_VOLUME(""), MOUNT("v", ""), "volume_mount of \"v\": destination is missing"},
    {"", "", MOUNT("v", "propagation_mode = \"shared\""), "is private, host-to-task or bidirect"},
    {"", "", MOUNT("v", "selinux_label = \"x\""), "selinux_label is z or Z, got \"x\""},
    {"", "", "dispatch_payload {\n file = \"../../../x\"\n}",
     "dispatch_payload: destination escapes"},
    {"", "", "constraint {\n distinct_hosts = true\n}",
     "Constraint 1 has disallowed operand at task level: distinct_hosts"},
    {"", "", "artifact {}", "Artifact 1 validation failed: source must be specified"},
    {"", "", "artifact {\n source = \"http://h/x\"\n mode = \"zip\"\n}",
     "invalid artifact mode \"zip\""},
    {"", "", "artifact {\n source = \"http://h/x\"\n destination = \"../../x\"\n}",
     "destination escapes allocation directory"},
    {"", "", "artifact {\n source = \"h\"\n options {\n checksum = \"md5:123445555555555\"\n}\n}",
     "has 15 hex digits, a md5 digest has 32"},
    {"", "", "vault {\n change_mode = \"x\"\n}", "vault: change_mode must be noop, signal or"},
    {"", "", "vault {\n change_mode = \"signal\"\n change_signal = \"SIGX\"\n}",
     "vault: change_signal \"SIGX\" is no signal"},
    {"", "", "secret \"a-b\" {\n provider = \"nomad\"\n path = \"x\"\n}",
     "secret \"a-b\": a name has 1 to 128 letters, digits and '_'"},
    {"", "", "secret \"a\" {\n provider = \"../own\"\n path = \"x\"\n}",
     "secret \"a\": provider must be \"nomad\", \"vault\" or a program's name, not \"../own\""},
    {"", "", "secret \"a\" {\n provider = \"own\"\n}", "secret \"a\": path must be there"},
    {"", "", "secret \"a\" {\n provider = \"own\"\n path = \"a b\"\n config {\n x = \"y\"\n}\n}",
     "secret \"a\": config is for the providers"},
    {"", "",
     "secret \"a\" {\n provider = \"own\"\n path = \"x\"\n env {\n LD_PRELOAD = \"y\"\n}\n}",
     "secret \"a\": a job may not set the variable LD_PRELOAD of its provider"},
    {"", "", "secret \"a\" {\n provider = \"nomad\"\n path = \"x }}\"\n}",
     "secret \"a\": path must be there, without blanks"},
    {"", "", "secret \"a\" {\n provider = \"vault\"\n path = \"x\"\n}",
     "secret \"a\": the task needs a vault block for it"},
    {"", "", "vault {\n role = \"../../../sys/seal\"\n}", "vault: role must be a name, not a path"},
    {"", "", "vault {\n role = \"..\"\n}", "vault: role must be a name, not a path"},
    {"", "", "secret \"a\" {\n provider = \"own\"\n path = \"--config=/x\"\n}",
     "secret \"a\": path must not begin with '-'"},
    {"", "", "vault {\n cluster = \"a/b\"\n}", "vault: the name of a cluster has 1 to 128"},
    {"", "", ID("a.b", ""), "identity \"a.b\": a name has 1 to 128 letters"},
    {"", "", ID("a", "aud = [\"\"]"), "identity \"a\": an audience is empty"},
    {"", "", ID("a", "change_mode = \"reload\""), "must be noop, signal or restart, not"},
    {"", "", ID("a", "change_mode = \"signal\""), "needs a change_signal"},
    {"", "", ID("a", "change_signal = \"SIGHUP\""), "only with change_mode \"signal\""},
    {"", "", ID("a", "change_mode = \"signal\"\n change_signal = \"SIGFOO\""), "is no signal"},
    {"", "", ID("a", "ttl = \"-1h\""), "identity \"a\": ttl must not be negative"},
    {"", "", ID("default", "ttl = \"1h\""), "identity \"default\" lasts as long as"},
    {"", "", ID("a", "filepath = \"local/x\""), "only with file = true"},
    {"", "service {\n name = \"s\"\n identity {\n name = \"b\"\n}\n}", "",
     "service \"s\": its identity needs an audience"},
    {"", "", "lifecycle {\n hook = \"before\"\n}", "invalid lifecycle hook \"before\""},
    {"", "", "resources {\n memory_max = -2\n}",
     "group app: task main: resources: memory_max can't be negative: -2"},
    {"", "migrate {\n max_parallel = -1\n}", "", "group app: migrate: max_parallel can't be"},
    {"", "", "kill_timeout = \"2000000h\"", "task main: kill_timeout is out of any range"},
};

static void every_rule_finds_its_violation_and_says_where(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct strs found;
        const struct rule *u = &rules[i];
        struct job *j = group_with(a, u->in_job, u->in_group, u->in_task);
        assert_int_equal(job_validate(a, j, &found), 0);
        assert_int_equal(job_check_priority(a, j, JOB_PRIORITY_MAX, &found), 0);
        const char *text = nonull(job_errors_text(a, &found));
        if (!strstr(text, u->want))
            fail_msg("%s%s%s\nwanted: %s\nfound: %s", u->in_job, u->in_group, u->in_task, u->want,
                     text);
    }
}

/* A job of the API, whose file nobody knows. */
static void the_text_of_a_template_is_read_before_anything_is_stopped(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs found;
    const struct job *j = group_with(a, "", "", TEMPLATE(""));
    const struct task_group *g = j->task_groups.items[0];
    const struct task *t = g->tasks.items[0];
    ((struct template *)t->templates.items[0])->data = "a\n{{ nope }}";
    assert_int_equal(job_validate(a, j, &found), 0);
    assert_non_null(strstr(nonull(job_errors_text(a, &found)),
                           "Template 1 validation failed: 2:4: function \"nope\" not defined"));
}

static const char *refusal(struct arena *a, const struct job *j)
{
    struct job *copy = model_copy(&job_schema, a, j);
    struct strs found;
    assert_int_equal(job_canonicalize(a, copy), 0);
    assert_int_equal(job_validate(a, copy, &found), 0);
    assert_int_equal(job_check_priority(a, copy, JOB_PRIORITY_MAX, &found), 0);
    return job_errors_text(a, &found);
}

static size_t try_numbers(const struct job *j, const struct schema *s, void *obj)
{
    static const int64_t values[] = {-101, INT64_MIN + 1, INT64_MAX};
    size_t n = 0;
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct field *f = &s->fields[i];
        int64_t *p = field_ptr(f, obj), old;
        bool number = (f->type == FT_INT || f->type == FT_DUR) && f->change != CHG_NONE;
        for (size_t k = 0; number && k < ARRAY_LEN(values); k++, n++) {
            cleanup_arena struct arena *a = arena_new(0);
            old = *p;
            *p = values[k];
            if (!refusal(a, j))
                fail_msg("%s.%s = %lld is taken", s->name, f->name, (long long)*p);
            *p = old;
        }
        if (f->type == FT_OBJ && *(void **)(void *)p)
            n += try_numbers(j, f->sub, *(void **)(void *)p);
        else if (f->type == FT_OBJS)
            OBJS_FOR (void, o, *(struct objs *)(void *)p)
                n += try_numbers(j, f->sub, o);
    }
    return n;
}

/* Whatever field it is in: usage is summed up, and times are added to now. */
static void no_number_is_taken_that_means_nothing(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct job *j = group_with(
        a, "affinity {\n attribute = \"a\"\n value = \"b\"\n}\nspread {\n attribute = \"a\"\n}",
        "disconnect {}\nscaling {\n min = 0\n max = 3\n}\nreschedule {}\nmigrate {}\nupdate {}\n"
        "network {\n port \"a\" {\n static = 8000\n}\n}\n"
        "service {\n port = \"a\"\n check {\n " TCP "check_restart {}\n}\n weights {}\n}\n"
        "max_run_duration = \"1m\"",
        "restart {}\nscaling {\n max = 3\n}\nidentity {\n name = \"x\"\n}");
    assert_null(refusal(a, j));
    assert_true(try_numbers(j, &job_schema, j) > 100);
}

static const struct rule good[] = {
    {"", "", "", ""},
    {"type = \"batch\"", "count = 0", "", ""},
    {"type = \"system\"", "update {\n max_parallel = 2\n}", "", ""},
    {"type = \"sysbatch\"", "count = 2\nreschedule {\n attempts = 0\n}", "", ""},
    {"", "update {\n max_parallel = 0\n}", "", ""},
    {"", "network {\n mode = \"cni/x\"\n cni {\n args = { a = \"b=c\" }\n}\n}", "", ""},
    {"", "update {\n healthy_deadline = \"1h\"\n}", "", ""},
    {"", "restart {\n attempts = 0\n}", "", ""},
    {"", "reschedule {\n attempts = 0\n unlimited = false\n}", "", ""},
    {"", "reschedule {\n attempts = 3\n interval = \"1h\"\n}", "", ""},
    {"", "network {\n port \"a\" {\n static = 80\n}\n port \"b\" {\n to = 80\n}\n}", "", ""},
    {"",
     "network {\n port \"a\" {\n static = 80\n}\n port \"b\" {\n static = 80\n host_network = "
     "\"inner\"\n}\n}",
     "", ""},
    {"constraint {\n attribute = \"a\"\n operator = \"is_set\"\n}", "", "", ""},
    {"constraint {\n distinct_hosts = true\n}", "", "", ""},
    {"", CHECK(TCP "port = \"8080\""), CHECK(TCP), ""},
    {"", CHECK(HTTP "path = \"/a?b=http://c\"\n method = \"head\"\n protocol = \"HTTPS\""), "", ""},
    {"", CHECK("type = \"grpc\"\n success_before_passing = 2\n" OFTEN), "", ""},
    {"", CHECK("type = \"script\"\n command = \"a\"\n" OFTEN),
     CHECK("type = \"script\"\n command = \"a\"\n" OFTEN), ""},
    {"", "", "artifact {\n source = \"h\"\n options {\n checksum = \"md5:${meta.sum}\"\n}\n}", ""},
    {"", "", "artifact {\n source = \"h\"\n destination = \"local/a/../b\"\n}", ""},
    {"", "", "artifact {\n source = \"h\"\n destination = \"../alloc/x\"\n}", ""},
    {"", "", "resources {\n memory = 64\n memory_max = 128\n}", ""},
    {"", "", "resources {\n network {\n mbits = 5\n port \"a\" {}\n}\n}", ""},
    {"", "", "restart {\n attempts = 100\n delay = \"30s\"\n}", ""},
    {"", "update {\n progress_deadline = 0\n}", "", ""},
    {"", "",
     "identity {\n env = true\n}\n" ID("a", "change_mode = \"signal\"\n change_signal = "
                                            "\"sighup\"\n file = true\n ttl = \"1h\""),
     ""},
};

static void good_jobs_have_no_findings(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(good); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct strs found;
        struct job *j = group_with(a, good[i].in_job, good[i].in_group, good[i].in_task);
        assert_int_equal(job_validate(a, j, &found), 0);
        assert_string_equal(nonull(job_errors_text(a, &found)), "");
    }
}

static void what_is_accepted_but_not_acted_upon_is_warned_of(void **state)
{
    static const struct rule warned[] = {
        {"", "service {\n address_mode = \"driver\"\n}", "", "\"driver\" works only for the"},
        {"", "service {\n port = \"http\"\n}", "",
         "will not be registered: its port \"http\" is no"},
        {"", "", "service {\n port = \"http\"\n}",
         "will not be registered: its port \"http\" is no"},
        {"", "", "leader = true\n lifecycle {\n hook = \"prestart\"\n}",
         "is the leader, so its end"},
        {"", "max_run_duration = \"1m\"", "", "max_run_duration has an effect only in batch"},
        {"", "shutdown_delay = \"5s\"",
         "service {}\ntemplate {\n data = \"{{ key `k` }}\"\n destination = \"x\"\n}",
         "shutdown_delay of the group does not apply when a template restarts task \"main\""},
        {"", "network {\n cni {}\n}", "", "has an effect only with mode \"cni/<name>\""},
        {"", "", "resources {\n network {}\n}", "network in the resources of task \"main\" is"},
        {"", "",
         "secret \"s\" {\n provider = \"nomad\"\n path = \"p\"\n config {\n namspace = \"x\"\n}\n}",
         "\"namspace\" in its config has no effect"},
        {"all_at_once = true", "", "", "all_at_once is not acted upon yet"},
        {"", "", "vault {\n policies = [\"p\"]\n}", "task \"main\": policies of its vault block"},
        {"", "", ID("vault_x", "aud = [\"x\"]\n ttl = \"1h\""),
         "task \"main\" has an identity \"vault_x\" but no vault block"},
        {"", "", ID("a", "ttl = \"1h\""), "identity \"a\" of task \"main\" has 0 audiences"},
        {"", "", ID("a", "aud = [\"x\"]"), "identity \"a\" of task \"main\" never expires"},
        {"", "", ID("a", "ttl = \"1h\"\n env = true"), "does not see a renewed environment"},
        {"", "", ID("a", "") ID("a", ""), "several identities \"a\": the last one counts"},
        {"", "", "action \"a\" {}", "of task \"main\" cannot be run: it has no command"},
        {"", "", "config {\n args = [\"unix:///secrets/api.sock\"]\n}",
         "gets the Task API socket only"},
        {"", "", "identity {}\n env {\n A = \"${NOMAD_UNIX_ADDR}\"\n}",
         "gets the Task API socket only"},
        {"", "", "template {\n data = \"api.sock\"\n destination = \"local/x\"\n}",
         "gets the Task API socket only"},
        {"", "disconnect {\n reconcile = \"newest\"\n}", "", "reconcile \"newest\" is unknown"},
        {"", "disconnect {\n lost_after = \"1h\"\n stop_on_client_after = \"1m\"\n}", "",
         "does not wait for stop_on_client_after"},
        {"", "max_client_disconnect = \"1h\"\n stop_after_client_disconnect = \"1m\"", "",
         "does not wait for stop_on_client_after"},
    };
    for (size_t i = 0; i < ARRAY_LEN(warned); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct strs found;
        struct job *j = group_with(a, warned[i].in_job, warned[i].in_group, warned[i].in_task);
        assert_int_equal(job_warnings(a, j, &found), 0);
        const char *text = nonull(job_warnings_text(a, &found));
        if (!strstr(text, warned[i].want))
            fail_msg("wanted: %s\nfound: %s", warned[i].want, text);
    }
}

static void lists_of_findings_print_as_nomad_prints_them(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *items[] = {"first", "second"};
    struct strs none = {0}, one = {items, 1}, two = {items, 2};
    assert_null(job_errors_text(a, &none));
    assert_null(job_warnings_text(a, &none));
    assert_string_equal(job_errors_text(a, &one), "1 error occurred:\n\t* first\n");
    assert_string_equal(job_errors_text(a, &two), "2 errors occurred:\n\t* first\n\t* second\n");
    assert_string_equal(job_warnings_text(a, &two), "2 warnings:\n\n* first\n* second\n");
}

static void a_task_with_the_socket_and_a_known_reconcile_get_no_warning(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs found;
    const struct job *j =
        group_with(a, "", "disconnect {\n lost_after = \"1h\"\n reconcile = \"keep_original\"\n}",
                   "identity {\n env = true\n}\n env {\n A = \"api.sock\"\n}");
    assert_int_equal(job_warnings(a, j, &found), 0);
    assert_int_equal(found.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_with_the_socket_and_a_known_reconcile_get_no_warning),
        cmocka_unit_test(every_rule_finds_its_violation_and_says_where),
        cmocka_unit_test(the_text_of_a_template_is_read_before_anything_is_stopped),
        cmocka_unit_test(no_number_is_taken_that_means_nothing),
        cmocka_unit_test(good_jobs_have_no_findings),
        cmocka_unit_test(what_is_accepted_but_not_acted_upon_is_warned_of),
        cmocka_unit_test(lists_of_findings_print_as_nomad_prints_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
