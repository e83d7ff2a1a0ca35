// SPDX-License-Identifier: Apache-2.0
/* Tests the commands for CSI, and how they choose between CSI volumes and host volumes. */
#include "cli/csi.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define HOST_ID "0a1b2c3d-0000-0000-0000-000000000001"
#define NODE "0e000000-0000-0000-0000-000000000001"
#define ALLOC "aa000000-0000-0000-0000-000000000001"
#define HOST(NAME) "{\"ID\":\"" HOST_ID "\",\"Name\":\"" NAME "\"}"
#define CSI(ID) "{\"ID\":\"" ID "\",\"Namespace\":\"prod\",\"PluginID\":\"ebs\"}"
#define SNAPSHOTS                                                                                  \
    "{\"NextToken\":\"more\",\"Snapshots\":[{\"ID\":\"old\",\"CreateTime\":1},"                    \
    "{\"ID\":\"new\",\"CreateTime\":2,\"SizeBytes\":1073741824}]}"
#define ALLOCATION                                                                                 \
    "{\"ID\":\"" ALLOC "\",\"Name\":\"j.g[0]\",\"TaskGroup\":\"g\",\"ClientStatus\":\"running\","  \
    "\"TaskStates\":{\"t\":{}},\"Job\":{\"TaskGroups\":[{\"Name\":\"g\",\"Volumes\":"              \
    "{\"data\":{\"Type\":\"csi\",\"Source\":\"db\",\"PerAlloc\":true}},"                           \
    "\"Tasks\":[{\"Name\":\"t\",\"VolumeMounts\":[{\"Volume\":\"data\"}]}]}]}}"

/* These are the agent's lists. A number is an HTTP status. */
static const char *host_list, *csi_list;
static struct ran last;

static void run_expecting(int code, const char *line)
{
    const struct canned list[] = {
        {"GET", "/v1/volumes?type=host", (unsigned)atoi(host_list) ?: 200, host_list},
        {"GET", "/v1/volumes?type=csi", (unsigned)atoi(csi_list) ?: 200, csi_list},
        {"GET", "/v1/volume/host/" HOST_ID, 200, HOST("db")},
        {"DELETE", "/v1/volume/host/" HOST_ID, 200, ""},
        {"DELETE", "/v1/volume/host/" HOST_ID "/snapshot", 200, ""},
        {"PUT", "/v1/volume/csi/database/create", 200,
         "{\"Warnings\":\"slow\",\"Volumes\":[{\"ExternalID\":\"vol-1\"}]}"},
        {"GET", "/v1/volume/csi/db[0]", 200,
         "{\"ID\":\"db[0]\",\"PluginID\":\"ebs\",\"OnNodeLoss\":\"wait\",\"Deleting\":true,"
         "\"NodeExpansionBytes\":1024,\"Topologies\":[{\"Segments\":{\"a\":\"1\",\"b\":\"2\"}}],"
         "\"Claims\":[{\"AllocID\":\"" ALLOC "\",\"NodeID\":\"" NODE "\","
         "\"JobID\":\"pg\",\"Step\":\"detaching\",\"Status\":\"the disk is busy\"}]}"},
        {"DELETE", "/v1/volume/csi/db[0]/detach", 409,
         "the volume's claims have changed meanwhile; try again"},
        {"DELETE", "/v1/volume/csi/db[0]/detach", 200, ""},
        {"DELETE", "/v1/volume/csi/db/delete", 200, ""},
        {"DELETE", "/v1/volume/csi/a%20%23%3F?", 200, ""},
        {"GET", "/v1/plugins", 200, "[{\"ID\":\"ebs\"},{\"ID\":\"ebs-encrypted\"}]"},
        {"GET", "/v1/plugin/csi/ebs", 200,
         "{\"ID\":\"ebs\",\"Nodes\":{\"" NODE "\":{\"HealthDescription\":\"no socket\"}},"
         "\"Controllers\":{\"" NODE "\":{\"Healthy\":true,"
         "\"ControllerInfo\":{\"SupportsCreateDelete\":true,\"SupportsClone\":true}}}}"},
        {"GET", "/v1/volumes/snapshot", 200, SNAPSHOTS},
        {"PUT", "/v1/volumes/snapshot", 200, SNAPSHOTS},
        {"DELETE", "/v1/volumes/snapshot", 200, ""},
        {"GET", "/v1/allocations", 200, "[" ALLOCATION "]"},
        {"GET", "/v1/allocation/" ALLOC, 200, ALLOCATION},
        {"GET", "/v1/nodes?prefix=", 200, "[{\"ID\":\"" NODE "\"}]"},
        {"GET", "/v1/node/" NODE, 200, "{\"ID\":\"" NODE "\",\"CSINodePlugins\":{\"ebs\":{}}}"},
        {"GET", "/v1/node/" NODE "/allocations", 200, "[" ALLOCATION "]"},
        {"PUT", "/v1/search", 200, "{\"Matches\":{\"volumes\":[\"db[0]\",\"db;x\"]}}"},
        {NULL},
    };
    fake_start(list);
    last = run_cli(line);
    fake_stop();
    if (last.code != code)
        fail_msg("%s: exit %d\n%s%s", line, last.code, last.out, last.err);
}

static void has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("no \"%s\" in: %s", part, text);
}

static int reset_lists(void **state)
{
    host_list = "[]";
    csi_list = "[" CSI("db") "," CSI("db2") "," CSI("db[0]") "]";
    return 0;
}

static void create_from(int code, const char *text)
{
    char line[64];
    FILE *file = tmpfile();
    fputs(text, file);
    fflush(file);
    snprintf(line, sizeof(line), "volume create /dev/fd/%d", fileno(file));
    run_expecting(code, line);
    fclose(file);
}

#define HEAD "type = \"CSI\"\nid = \"database\"\n"

static void volume_files_are_read_in_all_their_forms(void **state)
{
    static const char *const cases[][2] = {
        {csi_example_hcl, "\"RequestedCapacityMin\":10737418240,\"RequestedCapacityMax\":0"},
        {csi_example_json, "\"AccessMode\":\"single-node-writer\""},
        {HEAD "secrets = { \"a/b\" = 1, c = true }", "\"Secrets\":{\"a/b\":\"1\",\"c\":\"true\"}"},
        {HEAD "mount_options { mount_flags = [\"ro\"] }", "\"MountFlags\":[\"ro\"]"},
        {HEAD "Name = \"x\"\ncapacity_max = \"\"", "\"Name\":\"x\""},
        {HEAD "on_node_loss = \"wait\"", "\"OnNodeLoss\":\"wait\""},
        {HEAD "topology_request { required { topology { segments { a = 1 } segments { a = 2 }}}}",
         "\"Required\":[{\"Segments\":{\"a\":\"1\"}},{\"Segments\":{\"a\":\"2\"}}]"},
        {"{\"type\":\"csi\",\"id\":\"database\",\"topology_request\":"
         "{\"preferred\":[{\"topology\":{\"segments\":{\"a.b/c\":\"${d}\"}}}]}}",
         "\"Preferred\":[{\"Segments\":{\"a.b/c\":\"${d}\"}}]"},
        {"{\"Type\":\"csi\",\"ID\":\"database\",\"Secrets\":{\"a\":\"b\"}}", "{\"a\":\"b\"}"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        create_from(0, cases[i][0]);
        has(fake_body, cases[i][1]);
        assert_string_equal(last.err, "");
        assert_string_equal(
            last.out, "Volume Warnings:\nslow\n\nCreated external volume vol-1 with ID database\n");
    }
}

static void mistakes_in_a_file_are_located(void **state)
{
    static const char *const cases[][2] = {
        {HEAD "capacity_min = \"much\"", "not a size"},
        {HEAD "capability { acces_mode = \"x\" }", "did you mean \"access_mode\""},
        {HEAD "topology_request { required { segments {} } }", "only these blocks: topology"},
        {HEAD "topology_request = 1", "must be a block"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        create_from(1, cases[i][0]);
        has(last.err, ":3");
        has(last.err, cases[i][1]);
    }
    create_from(0, HEAD "secret { a = \"hidden\" }");
    has(last.err, "unknown key \"secret\" is ignored; did you mean \"secrets\"?");
    assert_null(strstr(last.err, "hidden"));
}

static void delete_chooses_the_type_or_refuses(void **state)
{
    static const struct {
        const char *host, *csi, *line;
        int code;
        const char *want;
    } cases[] = {
        {"[]", "[" CSI("db2") "," CSI("db") "]", "db", 0, "/csi/db/delete?namespace=prod"},
        {"[]", "[" CSI("db2") "," CSI("db[0]") "]", "db", 1, "multiple volumes"},
        {"[" HOST("db") "]", "[" CSI("db") "]", "db", 1, "matches both"},
        {"[" HOST("db") "]", "[" CSI("db") "]", "d", 1, "matches both"},
        {"[" HOST("db") "]", "[" CSI("db") "]", "-type csi db", 0, "/csi/"},
        {"[" HOST("db") "]", "[" CSI("db") "]", "-type host db", 0, "/host/"},
        {"[" HOST("db") "]", "[" CSI("db") "]", "-secret a=b db", 0, "/csi/"},
        {"[" HOST("db") "]", "[" CSI("db2") "]", "db", 0, "/host/"},
        {"[" HOST("db2") "]", "[" CSI("db") "]", "db", 0, "/csi/"},
        {"[" HOST("db") "]", "403", "db", 0, "/host/"},
        {"[" HOST("db") "]", "500", "db", 1, "500"},
        {"403", "[" CSI("db") "]", "db", 0, "/csi/"},
        {"500", "[" CSI("db") "]", "db", 1, "500"},
        {"403", "403", "db", 1, "403"},
        {"403", "403", "-type csi db", 0, "/csi/"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char line[64];
        snprintf(line, sizeof(line), "volume delete %s", cases[i].line);
        host_list = cases[i].host;
        csi_list = cases[i].csi;
        run_expecting(cases[i].code, line);
        has(last.code ? last.err : fake_url, cases[i].want);
    }
}

static void requests_carry_secrets_and_escaped_ids(void **state)
{
    run_expecting(0, "volume delete -secret a=b= -secret c=d db");
    assert_string_equal(fake_secrets, "a=b=,c=d");
    run_expecting(1, "volume delete -secret a=b,c db");
    run_expecting(1, "volume delete -secret a db");
    run_expecting(0, "volume detach -force db[0] 0e00"); /* Only the claim knows the node. */
    has(fake_url, "/db%5B0%5D/detach?node=" NODE "&force=true");
    run_expecting(1, "volume detach db[0] ffff");
    csi_list = "[" CSI("a #?") "]";
    run_expecting(0, "volume deregister a");
    has(fake_url, "/a%20%23%3F?");
}

static void the_list_of_host_volumes_keeps_its_shape(void **state)
{
    run_expecting(0, "volume status");
    has(last.out, "Dynamic Host Volumes\n\nContainer Storage Interface\nID ");
    run_expecting(0, "volume status -json");
    assert_string_equal(last.out, "[]\n");
    has(last.err, "-type csi");
    host_list = "403";
    run_expecting(0, "volume status");
    has(last.out, "db[0]");
    host_list = "[]";
    csi_list = "403";
    run_expecting(0, "volume status");
    assert_string_equal(last.out, "Dynamic Host Volumes\n");
}

static void status_commands_show_claims_plugins_and_mounts(void **state)
{
    static const char *const cases[][2] = {
        {"volume status db[0]", "aa000000  0e000000  <unknown>  pg      write  detaching"},
        {"volume status db[0]", "\nAllocation aa000000 (detaching): the disk is busy\n"},
        {"volume status db[0]", "00        a=1, b=2\n"},
        {"volume status -short db[0]", "= pending, to 1.0 KiB\n"},
        {"status db[0]", "On Node Loss         = wait\nDeleting             = true\n"},
        {"plugin status", "ebs-encrypted  <none>    0/0"},
        {"plugin status ebs", "0e000000  node  no socket\n"},
        {"plugin status -verbose ebs", "Capabilities\n  CLONE_VOLUME\n  CREATE_DELETE_VOLUME\n\n"},
        {"alloc status aa", "CSI Volumes:\nID    Read Only\ndata  false\n"},
        {"alloc status -verbose aa", "data  db[0]  ebs "},
        {"node status " NODE, "CSI Drivers     = ebs\n"},
        {"node status " NODE, "CSI Volumes     = db[0]\n"},
        {"node status -verbose " NODE, "Schedulable  Provider  Access Mode\ndb "},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        run_expecting(0, cases[i][0]);
        has(last.out, cases[i][1]);
    }
}

static void snapshots_belong_to_a_plugin_or_a_host_volume(void **state)
{
    run_expecting(0, "volume snapshot create -secret a=b,c -parameter d=e db daily");
    has(fake_body, "\"Name\":\"daily\",\"Secrets\":{\"a\":\"b,c\"},\"Parameters\":{\"d\":\"e\"}");
    run_expecting(0, "volume snapshot list -plugin ebs -secret a=hidden");
    has(last.out, "Ready?\nnew ");
    has(last.out, "-page-token more");
    assert_null(strstr(last.out, "hidden"));
    run_expecting(0, "volume snapshot delete ebs a#b");
    has(fake_url, "plugin_id=ebs&snapshot_id=a%23b");
    host_list = "[" HOST("ebs") "]";
    run_expecting(1, "volume snapshot delete ebs daily");
    has(last.err, "matches both");
    host_list = "[" HOST("db-old") "]";
    run_expecting(0, "volume snapshot delete db-old daily");
    has(fake_url, "/host/");
    run_expecting(1, "volume snapshot restore db daily");
    has(last.err, "cannot be rolled back");
}

static void completion_offers_ids_that_are_safe_in_a_shell(void **state)
{
    setenv("COMP_LINE", "nomad volume status db", 1);
    run_expecting(0, "nomad db status");
    unsetenv("COMP_LINE");
    assert_string_equal(last.out, "db[0]\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(volume_files_are_read_in_all_their_forms, reset_lists),
        cmocka_unit_test_setup(mistakes_in_a_file_are_located, reset_lists),
        cmocka_unit_test_setup(delete_chooses_the_type_or_refuses, reset_lists),
        cmocka_unit_test_setup(requests_carry_secrets_and_escaped_ids, reset_lists),
        cmocka_unit_test_setup(the_list_of_host_volumes_keeps_its_shape, reset_lists),
        cmocka_unit_test_setup(status_commands_show_claims_plugins_and_mounts, reset_lists),
        cmocka_unit_test_setup(snapshots_belong_to_a_plugin_or_a_host_volume, reset_lists),
        cmocka_unit_test_setup(completion_offers_ids_that_are_safe_in_a_shell, reset_lists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
