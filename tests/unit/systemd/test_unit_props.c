// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <signal.h>

#include "systemd/unit_name.h"
#include "systemd/unit_props.h"

static struct unit_spec minimal(void)
{
    struct unit_spec s = UNIT_SPEC_INIT;
    s.name = "nomad-x.service";
    s.slice = "nomad-y.slice";
    s.exec = "/usr/libexec/nomad/nomad-launcher";
    return s;
}

static const struct unit_prop *want(const struct unit_props *p, const char *name,
                                    enum unit_prop_type type)
{
    const struct unit_prop *v = unit_props_find(p, name);
    if (!v)
        fail_msg("no property %s", name);
    assert_int_equal(v->type, type);
    return v;
}

static void a_minimal_task_is_supervised_but_never_restarted_by_systemd(void **state)
{
    struct unit_spec s = minimal();
    struct unit_props p;
    assert_int_equal(unit_spec_check(&s, NULL), 0);
    assert_int_equal(unit_props_of_spec(&s, false, &p), 0);
    assert_string_equal(want(&p, "Type", PROP_STRING)->s, "exec");
    assert_string_equal(want(&p, "Restart", PROP_STRING)->s, "no");
    assert_string_equal(want(&p, "CollectMode", PROP_STRING)->s, "inactive");
    assert_string_equal(want(&p, "Slice", PROP_STRING)->s, "nomad-y.slice");
    assert_string_equal(want(&p, "KillMode", PROP_STRING)->s, "control-group");
    assert_string_equal(want(&p, "OOMPolicy", PROP_STRING)->s, "kill");
    assert_int_equal(want(&p, "RemainAfterExit", PROP_BOOL)->u64, 1);
    assert_int_equal(want(&p, "KillSignal", PROP_I32)->i, SIGTERM);
    assert_string_equal(want(&p, "StandardInput", PROP_STRING)->s, "null");
    want(&p, "ExecStart", PROP_EXEC);
    assert_null(unit_props_find(&p, "Environment"));
    assert_null(unit_props_find(&p, "MemoryMax"));
    assert_null(unit_props_find(&p, "User"));
    assert_null(unit_props_find(&p, "NoNewPrivileges"));
    unit_props_free(&p);
}

static void a_unit_may_say_itself_when_it_has_started_and_clean_up(void **state)
{
    static const char *const argv[] = {"helper", "run", NULL}, *const last[] = {"helper", "end",
                                                                                NULL};
    struct unit_spec s = minimal();
    struct unit_props p;
    s.type = "notify";
    s.argv = argv;
    s.stop_post = last;
    assert_int_equal(unit_props_of_spec(&s, false, &p), 0);
    assert_string_equal(want(&p, "NotifyAccess", PROP_STRING)->s, "exec");
    assert_true(want(&p, "TimeoutStartUSec", PROP_U64)->u64 == UINT64_MAX);
    assert_ptr_equal(want(&p, "ExecStart", PROP_EXEC)->strings, argv);
    assert_ptr_equal(want(&p, "ExecStopPost", PROP_EXEC)->strings, last);
    unit_props_free(&p);
}

static void limits_keep_unset_none_and_zero_apart(void **state)
{
    const struct unit_limits l = {.cpu_weight = 77,
                                  .cpu_quota_usec = 500000,
                                  .memory_max = 64 << 20,
                                  .memory_high = UNIT_LIMIT_NONE,
                                  .no_swap = true,
                                  .tasks_max = 7,
                                  .allowed_cpus = "0,9",
                                  .io_path = "/srv",
                                  .io_write_bytes = 20000000};
    struct unit_props p;
    assert_int_equal(unit_props_of_limits(&l, &p), 0);
    assert_int_equal(want(&p, "CPUWeight", PROP_U64)->u64, 77);
    assert_int_equal(want(&p, "CPUQuotaPerSecUSec", PROP_U64)->u64, 500000);
    assert_int_equal(want(&p, "MemoryMax", PROP_U64)->u64, 64 << 20);
    assert_true(want(&p, "MemoryHigh", PROP_U64)->u64 == UINT64_MAX);
    assert_int_equal(want(&p, "MemorySwapMax", PROP_U64)->u64, 0);
    assert_int_equal(want(&p, "TasksMax", PROP_U64)->u64, 7);
    assert_null(unit_props_find(&p, "MemoryLow"));
    assert_null(unit_props_find(&p, "IOWeight"));
    assert_null(unit_props_find(&p, "IOReadBandwidthMax"));
    assert_int_equal(want(&p, "IOWriteBandwidthMax", PROP_OF_PATH)->u64, 20000000);
    assert_string_equal(want(&p, "IOWriteBandwidthMax", PROP_OF_PATH)->s, "/srv");
    const struct unit_prop *cpus = want(&p, "AllowedCPUs", PROP_BYTES);
    assert_int_equal(cpus->u64, 2);
    assert_int_equal(cpus->bytes[0], 1);
    assert_int_equal(cpus->bytes[1], 2);
    unit_props_free(&p);
}

/* systemd stops units in the opposite order. */
static void tasks_end_before_the_network_does(void **state)
{
    struct unit_spec slice = UNIT_SPEC_INIT, task = minimal();
    slice.name = "nomad-y.slice";
    const struct unit_spec *all[] = {&slice, &task};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct unit_props p;
        bool found = false;
        assert_int_equal(unit_props_of_spec(all[i], false, &p), 0);
        for (const char *const *u = want(&p, "After", PROP_STRINGS)->strings; *u; u++)
            found |= streq(*u, "network.target");
        assert_true(found);
        unit_props_free(&p);
    }
}

static void a_task_leaves_the_order_of_shutdown_to_its_allocations_slice(void **state)
{
    const struct unit_name name = unit_name_slice(&(struct uuid){{1}});
    struct unit_spec slice = UNIT_SPEC_INIT, task = minimal(), alone = minimal();
    slice.name = task.slice = name.z;
    alone.slice = UNIT_ROOT_SLICE;
    const struct unit_spec *all[] = {&slice, &alone, &task};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct unit_props p;
        bool network = false, basic = false;
        assert_int_equal(unit_props_of_spec(all[i], false, &p), 0);
        for (const char *const *u = want(&p, "After", PROP_STRINGS)->strings; *u; u++) {
            network |= streq(*u, "network.target");
            basic |= streq(*u, "basic.target");
        }
        assert_true(network);
        assert_int_equal(basic, all[i] != &task);
        assert_int_equal(!unit_props_find(&p, "DefaultDependencies"), all[i] != &task);
        unit_props_free(&p);
    }
}

static void an_allocation_leaves_the_order_to_a_root_slice_that_has_all_of_it(void **state)
{
    const struct unit_name name = unit_name_slice(&(struct uuid){{1}});
    struct unit_spec slice = UNIT_SPEC_INIT, task = minimal(), alone = minimal();
    slice.name = task.slice = name.z;
    const struct unit_spec *all[] = {&slice, &task, &alone};
    struct unit_props p;
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        assert_int_equal(unit_props_of_spec(all[i], true, &p), 0);
        assert_int_equal(!unit_props_find(&p, "After"), all[i] != &alone);
        unit_props_free(&p);
    }
    assert_int_equal(unit_props_of_spec(&slice, false, &p), 0);
    const char *const *after = want(&p, "After", PROP_STRINGS)->strings;
    assert_true(unit_props_is_order(after));
    assert_false(unit_props_is_order(after + 1));
    assert_false(unit_props_is_order(NULL));
    unit_props_free(&p);
}

static void a_task_with_both_streams_needs_no_journal(void **state)
{
    struct unit_spec s = minimal();
    struct unit_props p;
    s.stdout_fd = 5;
    s.stderr_fd = 6;
    assert_int_equal(unit_props_of_spec(&s, false, &p), 0);
    assert_string_equal(want(&p, "StandardOutput", PROP_STRING)->s, "null");
    assert_int_equal(want(&p, "StandardOutputFileDescriptor", PROP_FD)->i, 5);
    assert_null(unit_props_find(&p, "StandardError"));
    unit_props_free(&p);
}

static void a_slice_carries_limits_only(void **state)
{
    struct unit_spec s = UNIT_SPEC_INIT;
    struct unit_props p;
    s.name = "nomad-y.slice";
    s.description = "job group[0]";
    s.limits.memory_max = 1 << 20;
    assert_int_equal(unit_spec_check(&s, NULL), 0);
    assert_int_equal(unit_props_of_spec(&s, false, &p), 0);
    assert_non_null(unit_props_find(&p, "MemoryMax"));
    assert_non_null(unit_props_find(&p, "MemoryAccounting"));
    assert_null(unit_props_find(&p, "ExecStart"));
    assert_null(unit_props_find(&p, "Type"));
    assert_null(unit_props_find(&p, "Slice"));
    unit_props_free(&p);
}

static void sandbox_fields_become_their_properties(void **state)
{
    const struct unit_pair devices[] = {{"/dev/null", "rwm"}};
    const struct unit_rlimit rlimits[] = {{"NOFILE", 99}};
    const char *const filter[] = {"@system-service", NULL};
    struct unit_spec s = minimal();
    struct unit_props p;
    s.sandbox = (struct unit_sandbox){.devices = devices,
                                      .n_devices = 1,
                                      .set_cap_bounding = true,
                                      .no_new_privileges = true,
                                      .protect_system = "strict",
                                      .syscall_filter = filter,
                                      .network_namespace_path = "/run/netns/x"};
    s.rlimits = rlimits;
    s.n_rlimits = 1;
    s.stdout_fd = 5;
    s.kill_signal = SIGINT;
    s.kill_timeout = 5 * NSEC_SEC;
    s.main_first = true;
    assert_int_equal(unit_spec_check(&s, NULL), 0);
    assert_int_equal(unit_props_of_spec(&s, false, &p), 0);
    assert_string_equal(want(&p, "DevicePolicy", PROP_STRING)->s, "closed");
    assert_int_equal(want(&p, "CapabilityBoundingSet", PROP_U64)->u64, 0);
    assert_null(unit_props_find(&p, "AmbientCapabilities"));
    assert_int_equal(want(&p, "LimitNOFILE", PROP_U64)->u64, 99);
    assert_int_equal(want(&p, "LimitNOFILESoft", PROP_U64)->u64, 99);
    assert_int_equal(want(&p, "StandardOutputFileDescriptor", PROP_FD)->i, 5);
    assert_null(unit_props_find(&p, "StandardOutput"));
    assert_int_equal(want(&p, "TimeoutStopUSec", PROP_U64)->u64, 5000000);
    assert_string_equal(want(&p, "KillMode", PROP_STRING)->s, "mixed");
    assert_int_equal(want(&p, "KillSignal", PROP_I32)->i, SIGINT);
    want(&p, "SystemCallFilter", PROP_FILTER);
    unit_props_free(&p);
}

static void bad_specs_are_refused_with_the_fields_name(void **state)
{
    struct unit_spec rows[11];
    const char *words[11];
    size_t n = 0;
#define ROW(word, change)                                                                          \
    do {                                                                                           \
        struct unit_spec s = minimal();                                                            \
        change;                                                                                    \
        words[n] = word;                                                                           \
        rows[n++] = s;                                                                             \
    } while (0)
    ROW("unit name", s.name = "x.scope");
    ROW("slice", s.slice = "x.service");
    ROW("no program", s.exec = NULL);
    ROW("program", s.exec = "bin/x");
    ROW("working directory", s.working_directory = "tmp");
    ROW("kill signal", s.kill_signal = 99);
    ROW("cpu weight", s.limits.cpu_weight = 10001);
    ROW("allowed cpus", s.limits.allowed_cpus = "0-");
    ROW("io path", s.limits.io_read_ops = 5);
    ROW("description", s.description = "a\nb");
    for (size_t i = 0; i < n; i++) {
        struct err err = {""};
        assert_int_equal(unit_spec_check(&rows[i], &err), -EINVAL);
        if (!strstr(err.text, words[i]))
            fail_msg("\"%s\" does not say \"%s\"", err.text, words[i]);
    }
}

static void cpu_lists_read_as_the_kernel_writes_them(void **state)
{
    struct cpuset a, b;
    assert_int_equal(cpuset_parse(str_of("0-2,9\n"), &a), 0);
    assert_int_equal(a.n, 2);
    assert_int_equal(a.mask[0], 7);
    assert_int_equal(a.mask[1], 2);
    assert_int_equal(cpuset_parse(str_of("9,0,1,2"), &b), 0);
    assert_true(cpuset_eq(&a, &b));
    assert_int_equal(cpuset_parse(str_of(""), &b), 0);
    assert_int_equal(b.n, 0);
    assert_false(cpuset_eq(&a, &b));
    const char *bad[] = {"a", "1-", "-1", "2-1", "1,,2", "1,", "1 2"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        assert_int_equal(cpuset_parse(str_of(bad[i]), &b), -EINVAL);
    assert_int_equal(cpuset_parse(str_of("8192"), &b), -ERANGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_minimal_task_is_supervised_but_never_restarted_by_systemd),
        cmocka_unit_test(a_unit_may_say_itself_when_it_has_started_and_clean_up),
        cmocka_unit_test(limits_keep_unset_none_and_zero_apart),
        cmocka_unit_test(tasks_end_before_the_network_does),
        cmocka_unit_test(a_task_leaves_the_order_of_shutdown_to_its_allocations_slice),
        cmocka_unit_test(an_allocation_leaves_the_order_to_a_root_slice_that_has_all_of_it),
        cmocka_unit_test(a_task_with_both_streams_needs_no_journal),
        cmocka_unit_test(a_slice_carries_limits_only),
        cmocka_unit_test(sandbox_fields_become_their_properties),
        cmocka_unit_test(bad_specs_are_refused_with_the_fields_name),
        cmocka_unit_test(cpu_lists_read_as_the_kernel_writes_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
