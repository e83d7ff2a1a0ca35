// SPDX-License-Identifier: Apache-2.0
#include "helper/filter_rules.h"
#include "tests/unit/cmocka_all.h"

#define IN " -i nomad -m comment --comment nomad -j ACCEPT\n"
#define OUT " -o nomad -m comment --comment nomad -j ACCEPT\n"
#define DOCKER "*filter\n:FORWARD DROP [0:0]\n:DOCKER-USER - [0:0]\n-A FORWARD -j DOCKER-USER\n"
#define OWN "-A FORWARD" IN "-A FORWARD" OUT
#define DELETE "-D FORWARD" IN "-D FORWARD" OUT
#define UFW ":FORWARD DROP [0:0]\n:ufw-user-forward - [0:0]\n"
#define UFW_TAIL                                                                                   \
    ":ufw-after-logging-forward - [0:0]\n-A FORWARD -j ufw-after-logging-forward\n-A FORWARD -j "  \
    "ufw-reject-forward\n"
#define MAPPED                                                                                     \
    " -o nomad -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -m comment --comment nomad -j "     \
    "ACCEPT\n"
#define NARROW "-A FORWARD" IN "-A FORWARD" MAPPED
#define BOTH "-A FORWARD -i nomad -j ACCEPT\n-A FORWARD -o nomad -j ACCEPT\n"
#define PLAN(changes) "*filter\n" changes "COMMIT\n"

enum { OPEN, NO_FORWARDING = 1 << FILTER_FORWARD, NO_INPUT = 1 << FILTER_INPUT };

static void assert_plan(const char *saved, const char *expected, unsigned closed)
{
    const struct helper_bridge bridge = {"nomad", "172.26.64.0/20"};
    cleanup_buf struct buf plan = {0};
    assert_int_equal(filter_rules_open(str_of(saved), &bridge, &plan), closed);
    assert_string_equal(nonull(plan.p), expected);
}

static void the_rules_follow_every_explicit_denial(void **state unused_arg)
{
    assert_plan(DOCKER, PLAN(OWN), OPEN);
    assert_plan(DOCKER OWN, "", OPEN);
    assert_plan(DOCKER OWN "-A FORWARD -i other -j ACCEPT\n", "", OPEN);
    assert_plan(DOCKER OWN "-A FORWARD -i wan -j DROP\n", PLAN(DELETE OWN), OPEN);
    assert_plan(DOCKER "-A FORWARD -j own\n-A own -s 10.2.0.2/32 -j DROP\n-A own -j DROP\n",
                PLAN(OWN), NO_FORWARDING);
    assert_plan(UFW NARROW UFW_TAIL "-A FORWARD -d 10.2.0.2/32 -j DROP\n",
                PLAN("-D FORWARD" IN "-D FORWARD" MAPPED NARROW), OPEN);
}

static void an_allow_list_gets_no_rules_and_is_reported(void **state unused_arg)
{
    assert_plan(DOCKER "-A FORWARD -i lan -o nomad -j ACCEPT\n" OWN, PLAN(DELETE), NO_FORWARDING);
    assert_plan(DOCKER "-A FORWARD -d 10.1.0.2/32 -i nomad -j ACCEPT\n-A FORWARD -j REJECT\n", "",
                NO_FORWARDING);
    assert_plan(DOCKER "-A FORWARD -i nomad -j tasks\n-A tasks -o lan -j ACCEPT\n", "",
                NO_FORWARDING);
    assert_plan(DOCKER "-A FORWARD -i lan -j LAN\n-A LAN -o nomad -j ACCEPT\n", "", NO_FORWARDING);
    assert_plan(DOCKER "-A FORWARD -s 172.26.64.0/20 -o lan -j ACCEPT\n-A FORWARD -j DROP\n", "",
                NO_FORWARDING);
}

static void other_rules_about_the_bridge_are_no_allow_list(void **state unused_arg)
{
    assert_plan(DOCKER NARROW
                "-A FORWARD -j REJECT\n-A DOCKER-USER -d 10.9.9.9/32 -i nomad -j DROP\n",
                "", OPEN);
    assert_plan(DOCKER NARROW
                "-A FORWARD -j DROP\n-A DOCKER-USER -d 10.9.9.9/32 -i nomad -j ACCEPT\n",
                "", OPEN);
    assert_plan(DOCKER "-A FORWARD -j NOMAD-ADMIN\n" OWN
                       "-A NOMAD-ADMIN -d 172.26.64.0/20 -o nomad -j ACCEPT\n",
                "", OPEN);
    assert_plan(DOCKER OWN "-A FORWARD -i nomad -m comment --comment all -j ACCEPT\n", "", OPEN);
    assert_plan(DOCKER OWN "-A FORWARD -i lan ! -o nomad -j ACCEPT\n", "", OPEN);
    assert_plan(DOCKER OWN "-A INPUT -j local\n-A local -i nomad -p udp -j ACCEPT\n", "", OPEN);
}

static void the_rules_precede_the_default(void **state unused_arg)
{
    assert_plan(DOCKER "-A FORWARD -j REJECT --reject-with icmp-host-prohibited\n" OWN,
                PLAN(DELETE "-I FORWARD 2" IN "-I FORWARD 3" MAPPED), OPEN);
    assert_plan(DOCKER UFW OWN UFW_TAIL, PLAN(DELETE "-I FORWARD 2" IN "-I FORWARD 3" MAPPED),
                OPEN);
    assert_plan(UFW NARROW UFW_TAIL "-A FORWARD -j late\n-A ufw-reject-forward -j REJECT\n", "",
                OPEN);
    assert_plan(DOCKER NARROW "-A FORWARD -m comment --comment \"999 \\\"drop\\\" all\" -j DROP\n",
                "", OPEN);
    assert_plan(DOCKER NARROW "-A FORWARD -m conntrack --ctstate NEW -j REJECT\n", "", OPEN);
    assert_plan(DOCKER "-A FORWARD -m limit --limit 5/min -j LOG\n-A FORWARD -j REJECT\n",
                PLAN("-I FORWARD 2" IN "-I FORWARD 3" MAPPED), OPEN);
    assert_plan(DOCKER NARROW "-A FORWARD -j DROP\n", "", OPEN);
}

static void an_administrators_firewall_is_only_reported(void **state unused_arg)
{
    assert_plan("*filter\n:FORWARD ACCEPT [0:0]\n", "", OPEN);
    assert_plan("*filter\n:FORWARD DROP [0:0]\n", "", NO_FORWARDING);
    assert_plan("*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -j REJECT\n", "", NO_FORWARDING);
    assert_plan("*filter\n:FORWARD DROP [0:0]\n-A FORWARD -i nomad -j ACCEPT\n", "", NO_FORWARDING);
    assert_plan("*filter\n:FORWARD DROP [0:0]\n" BOTH, "", OPEN);
    assert_plan("*filter\n-A FORWARD -j REJECT\n" BOTH, "", NO_FORWARDING);
    assert_plan(":INPUT DROP [0:0]\n-A INPUT -i nomad -p tcp --dport 5432 -j ACCEPT\n", "",
                NO_INPUT);
    assert_plan(":INPUT DROP [0:0]\n-A INPUT -i nomad -p udp --dport 53 -j ACCEPT\n", "", OPEN);
    assert_plan(DOCKER OWN "-A DOCKER-USER -i nomad -j RETURN\n-A DOCKER-USER -o nomad -j RETURN\n"
                           "-A DOCKER-USER -j DROP\n",
                "", OPEN);
    assert_plan(DOCKER OWN "-A DOCKER-USER -j DROP\n", "", NO_FORWARDING);
    assert_plan("*filter\n:FORWARD DROP [0:0]\n" UFW_TAIL, "",
                NO_FORWARDING); /* ufw is disabled. */
    assert_plan(DOCKER OWN ":INPUT DROP [0:0]\n", "", NO_INPUT);
    assert_plan("*filter\n-A INPUT -j REJECT\n-A FORWARD -i nomad -j ACCEPT\n", "", NO_INPUT);
    assert_plan("*filter\n:INPUT DROP [0:0]\n-A INPUT -i nomad -j ACCEPT\n", "", OPEN);
}

static void the_rules_of_an_earlier_release_are_removed(void **state unused_arg)
{
    assert_plan(DOCKER "-A DOCKER-USER -o nomad -j ACCEPT\n-A DOCKER-USER -i nomad -j ACCEPT\n",
                PLAN("-D DOCKER-USER -o nomad -j ACCEPT\n-D DOCKER-USER -i nomad -j ACCEPT\n" OWN),
                OPEN);
    assert_plan(DOCKER "-A DOCKER-USER -i nomad -j ACCEPT\n", PLAN(OWN), OPEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_rules_follow_every_explicit_denial),
        cmocka_unit_test(the_rules_precede_the_default),
        cmocka_unit_test(an_allow_list_gets_no_rules_and_is_reported),
        cmocka_unit_test(other_rules_about_the_bridge_are_no_allow_list),
        cmocka_unit_test(an_administrators_firewall_is_only_reported),
        cmocka_unit_test(the_rules_of_an_earlier_release_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
