// SPDX-License-Identifier: Apache-2.0
/* node status, in Nomad's shape. */
#include <string.h>

#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define RUNS "aaaaaaaa-2222-3333-4444-555555555555"
#define NODE                                                                                       \
    "{\"ID\":\"" ID "\",\"Version\":\"1.0.18\",\"Release\":\"0.9.1\",\"Name\":\"n1\","             \
    "\"NodePool\":\"gpu\",\"Datacenter\":\"dc1\","                                                 \
    "\"Status\":\"ready\",\"SchedulingEligibility\":\"eligible\","                                 \
    "\"Attributes\":{\"cpu.arch\":\"amd64\",\"os.name\":\"debian\"},"                              \
    "\"Drivers\":{\"exec\":{\"Detected\":true,\"Healthy\":true,\"HealthDescription\":\"fine\"},"   \
    "\"java\":{\"Detected\":true,\"Healthy\":false},\"raw_exec\":{\"Detected\":false}},"           \
    "\"HostNetworks\":{\"public\":{\"CIDR\":\"10.0.0.0/8\",\"ReservedPorts\":\"22\"}},"            \
    "\"Events\":[{\"Message\":\"Node registered\",\"Subsystem\":\"Cluster\"}],"                    \
    "\"NodeResources\":{\"Cpu\":{\"CpuShares\":5000},\"Memory\":{\"MemoryMB\":2048},"              \
    "\"Disk\":{\"DiskMB\":10240}},\"ReservedResources\":{\"Cpu\":{\"CpuShares\":1000}}}"
#define STATS                                                                                      \
    "{\"Uptime\":93784,\"CPUTicksConsumed\":250.4,"                                                \
    "\"CPU\":[{\"CPU\":\"cpu0\",\"User\":12.345,\"System\":1,\"Idle\":86.655}],"                   \
    "\"Memory\":{\"Total\":2147483648,\"Available\":1073741824,\"Used\":1073741824,\"Free\":1},"   \
    "\"DiskStats\":[{\"Device\":\"/dev/sda\",\"Mountpoint\":\"/\",\"Size\":10737418240,"           \
    "\"UsedPercent\":50}],\"AllocDirStats\":{\"Size\":10737418240,\"Used\":5368709120}}"
#define ALLOCS                                                                                     \
    "[{\"ID\":\"" RUNS "\",\"ClientStatus\":\"running\",\"TaskGroup\":\"web\","                    \
    "\"AllocatedResources\":{\"Tasks\":{\"t\":{\"Cpu\":{\"CpuShares\":100},"                       \
    "\"Memory\":{\"MemoryMB\":256}}},\"Shared\":{\"DiskMB\":300}}},"                               \
    "{\"ID\":\"" ID "\",\"ClientStatus\":\"complete\",\"TaskGroup\":\"old\"}]"
#define USAGE                                                                                      \
    "{\"ResourceUsage\":{\"CpuStats\":{\"TotalTicks\":42.9},\"MemoryStats\":{\"RSS\":1048576}}}"

static const struct canned answers[] = {
    {"GET", "/v1/nodes", 200, "[" NODE "]"},
    {"GET", "/v1/node/" ID, 200, NODE},
    {"GET", "/v1/node/" ID "/allocations", 200, ALLOCS},
    {"GET", "/v1/client/stats", 200, STATS},
    {"GET", "/v1/client/allocation/" RUNS "/stats", 200, USAGE},
    {"GET", "/v1/agent/self", 200, "{\"stats\":{\"client\":{\"node_id\":\"" ID "\"}}}"},
    {NULL},
};

/* Each of them is in the output, in that order; one that begins with '!' is not. */
static void check(const char *line, const char *const *want)
{
    struct ran r = run_cli(line);
    assert_int_equal(r.code, 0);
    const char *at = r.out;
    for (; *want; want++) {
        const char *found = strstr(**want == '!' ? r.out : at, *want + (**want == '!'));
        if ((found != NULL) == (**want == '!'))
            fail_msg("%s: \"%s\" in\n%s", line, *want, r.out);
        at = **want == '!' ? at : found;
    }
}

static void the_list_has_the_columns_that_are_asked_for(void **state)
{
    fake_start(answers);
    check("node status", (const char *const[]){"ID        Node Pool  DC   Name  Class   Drain  "
                                               "Eligibility  Status\n",
                                               "11111111  gpu        dc1  n1    <none>  false  "
                                               "eligible     ready\n",
                                               NULL});
    check("node status -allocs -os -verbose",
          (const char *const[]){"Class   OS      Address  Version  Drain", "Running Allocs\n", ID,
                                "debian", "0.9.1", "  1\n", "!1.0.18", NULL});
    check("node status -quiet", (const char *const[]){ID "\n", "!Name", NULL});
    check("node status -json", (const char *const[]){"[\n", "\"NodePool\": \"gpu\"", NULL});
    assert_int_equal(run_cli("node status -quiet -json").code, 1);
    fake_stop();
}

static void a_node_tells_what_is_promised_and_what_is_used(void **state)
{
    fake_start(answers);
    check("node status -self",
          (const char *const[]){"ID              = " ID "\n", "Node Pool       = gpu\n",
                                "Uptime          = 26h3m4s\n", "Host Networks   = public\n",
                                "Driver Status   = exec,java (unhealthy)\n", "\nNode Events\n",
                                "Node registered\n", "\nAllocated Resources\n",
                                "CPU           Memory           Disk            Alloc Count\n",
                                "100/4000 MHz  256 MiB/2.0 GiB  300 MiB/10 GiB  1\n",
                                "\nAllocation Resource Utilization\n",
                                "42/4000 MHz  1.0 MiB/2.0 GiB\n", "\nHost Resource Utilization\n",
                                "250/5000 MHz  1.0 GiB/2.0 GiB  5.0 GiB/10 GiB\n",
                                "\nAllocations\n", "aaaaaaaa", "!CPU Stats", "!cpu.arch", NULL});
    check("node status -stats -verbose 1111",
          (const char *const[]){"\nHost Networks\n", "10.0.0.0/8", "\nDrivers\n",
                                "Detected  Healthy", "fine", "\nCPU Stats\n", "User   = 12.35%",
                                "\nMemory Stats\n", "Total     = 2.0 GiB", "\nDisk Stats\n",
                                "Used Percent   = 50.00%", "\nAttributes\n", "cpu.arch = amd64",
                                "\nMeta\n", NULL});
    check("node status -short 1111",
          (const char *const[]){"Driver Status", "\nAllocations\n", "!Uptime", "!Events", NULL});
    fake_stop();
}

static void a_client_that_does_not_answer_is_no_obstacle(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/nodes", 200, "[" NODE "]"},
        {"GET", "/v1/node/" ID, 200, NODE},
        {"GET", "/v1/node/" ID "/allocations", 200, ALLOCS},
        {"GET", "/v1/client/stats", 404, "No path to node"},
        {NULL},
    };
    fake_start(list);
    struct ran r = run_cli("node status 1111");
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.err, "error fetching node stats: "));
    assert_non_null(strstr(r.err, "No path to node"));
    assert_non_null(strstr(r.out, "Allocated Resources"));
    assert_null(strstr(r.out, "Utilization"));
    fake_stop();
}

static void a_filter_and_a_page_are_asked_for(void **state)
{
    fake_start(answers);
    run_cli("node status -filter Status==down -per-page 2 -page-token=x.1");
    assert_non_null(strstr(fake_url, "filter=Status%3D%3Ddown&per_page=2&next_token=x.1"));
    fake_stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_list_has_the_columns_that_are_asked_for),
        cmocka_unit_test(a_node_tells_what_is_promised_and_what_is_used),
        cmocka_unit_test(a_client_that_does_not_answer_is_no_obstacle),
        cmocka_unit_test(a_filter_and_a_page_are_asked_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
