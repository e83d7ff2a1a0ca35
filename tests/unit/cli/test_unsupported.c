// SPDX-License-Identifier: Apache-2.0
/* Tests that everything in Nomad's CLI (1.0 and 2.0) exists or reports that it is unsupported. */
#include <string.h>

#include "cli/internal.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

/* Nomad's commands, without command groups and without `agent`, which the CLI does not handle. */
static const char nomads[] =
    "acl auth-method create|acl auth-method delete|acl auth-method info|acl auth-method list|"
    "acl auth-method update|acl binding-rule create|acl binding-rule delete|"
    "acl binding-rule info|acl binding-rule list|acl binding-rule update|acl bootstrap|"
    "acl policy apply|acl policy delete|acl policy info|acl policy list|acl policy self|"
    "acl role create|acl role delete|acl role info|acl role list|acl role update|"
    "acl token create|acl token delete|acl token info|acl token list|acl token self|"
    "acl token update|action|agent-info|alloc checks|alloc exec|alloc fs|alloc logs|"
    "alloc pause|alloc restart|alloc signal|alloc status|alloc stop|alloc-status|check|"
    "client-config|config validate|debug|deployment fail|deployment list|deployment pause|"
    "deployment promote|deployment resume|deployment status|deployment unblock|eval delete|"
    "eval list|eval status|eval-status|exec|fmt|fs|init|inspect|job action|job allocs|"
    "job deployments|job dispatch|job eval|job history|job init|job inspect|"
    "job periodic force|job plan|job promote|job restart|job revert|job run|job scale|"
    "job scaling-events|job start|job status|job stop|job tag apply|job tag unset|"
    "job validate|keygen|keyring|license get|license put|login|logs|monitor export|"
    "namespace apply|namespace delete|namespace inspect|namespace list|namespace status|"
    "node config|node drain|node eligibility|node identity get|node identity renew|"
    "node intro create|node meta apply|node meta read|node pool apply|node pool delete|"
    "node pool info|node pool init|node pool jobs|node pool list|node pool nodes|node status|"
    "node-drain|node-status|operator api|operator autopilot get-config|"
    "operator autopilot health|operator autopilot set-config|operator client-state|"
    "operator debug|operator gossip keyring generate|operator gossip keyring install|"
    "operator gossip keyring list|operator gossip keyring remove|operator gossip keyring use|"
    "operator metrics|operator raft info|operator raft list-peers|operator raft logs|"
    "operator raft migrate-backend|operator raft remove-peer|operator raft state|"
    "operator raft transfer-leadership|operator root keyring list|"
    "operator root keyring remove|operator root keyring rotate|operator scheduler get-config|"
    "operator scheduler set-config|operator snapshot inspect|operator snapshot redact|"
    "operator snapshot restore|operator snapshot save|operator snapshot state|"
    "operator utilization|plan|plugin status|quota apply|quota delete|quota init|"
    "quota inspect|quota list|quota status|recommendation apply|recommendation dismiss|"
    "recommendation info|recommendation list|run|scaling policy info|scaling policy list|"
    "sentinel apply|sentinel delete|sentinel list|sentinel read|server force-leave|"
    "server join|server members|server-force-leave|server-join|server-members|service delete|"
    "service info|service list|setup consul|setup vault|start|status|stop|system gc|"
    "system reconcile summaries|tls ca create|tls ca info|tls cert create|tls cert info|ui|"
    "validate|var get|var init|var list|var lock|var purge|var put|version|"
    "volume claim delete|volume claim list|volume create|volume delete|volume deregister|"
    "volume detach|volume init|volume register|volume snapshot create|volume snapshot delete|"
    "volume snapshot list|volume status|windows service install|windows service uninstall";

static void every_command_of_nomad_is_there_or_says_that_it_is_not(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    char *all = arena_strdup(a, nomads);
    for (char *one; (one = strsep(&all, "|"));) {
        char *argv[8] = {(char *)"nomad"}, *words = arena_strdup(a, one);
        const char *name, *more;
        int argc = 1, used = 1;
        for (char *w; (w = strsep(&words, " "));)
            argv[argc++] = w;
        const struct cli_command *found = find_command(a, argc, argv, &used);
        if (command_is_absent(argc - 1, argv + 1, used - 1, &name, &more) ||
            (found && used == argc))
            continue;
        fail_msg("nomad %s", one);
    }
}

static void it_is_one_line_whatever_follows(void **state)
{
    static const char *const lines[][2] = {
        {"windows", "nomad windows: not supported yet; only Linux is supported"},
        {"windows -help", "nomad windows: not supported yet; only Linux is supported"},
        {"help windows", "nomad windows: not supported yet; only Linux is supported"},
        {"windows service -type=x", "nomad windows: not supported yet;"},
        {"operator utilization -x a", "nomad operator utilization: not supported yet;"},
    };
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        struct ran r = run_cli(lines[i][0]);
        if (r.code != 1 || *r.out || strncmp(r.err, lines[i][1], strlen(lines[i][1])) != 0 ||
            strchr(r.err, '\n') != r.err + strlen(r.err) - 1)
            fail_msg("%s: exit %d\n%s%s", lines[i][0], r.code, r.out, r.err);
    }
}

static void a_slip_gets_a_suggestion_and_no_usage(void **state)
{
    struct ran r = run_cli("job stauts web");
    assert_int_equal(r.code, 127);
    assert_string_equal(r.err,
                        "nomad job: unknown subcommand \"stauts\"; did you mean \"status\"?\n");
    r = run_cli("operator snapshot sav x");
    assert_string_equal(r.err, "nomad operator snapshot: unknown subcommand \"sav\"; did you mean "
                               "\"save\"?\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_command_of_nomad_is_there_or_says_that_it_is_not),
        cmocka_unit_test(it_is_one_line_whatever_follows),
        cmocka_unit_test(a_slip_gets_a_suggestion_and_no_usage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
