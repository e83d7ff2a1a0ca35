// SPDX-License-Identifier: Apache-2.0
/* Tests the credentials that a client presents to our servers and to Nomad's. */
#include "client/node/credentials.h"
#include "tests/unit/cmocka_all.h"

#define SECRET "10000000-0000-0000-0000-000000000000"

static void a_node_that_nobody_knows_registers_without_its_secret(void **state)
{
    struct credentials c = {.secret = SECRET};
    assert_string_equal(credentials_to_register(&c), "");
    assert_string_equal(credentials_to_call(&c), SECRET);
}

static void an_identity_replaces_the_secret_and_is_renewed(void **state)
{
    struct credentials c = {.secret = SECRET};
    assert_true(credentials_renew(&c, "first"));
    assert_false(credentials_renew(&c, "first"));
    assert_false(credentials_renew(&c, NULL)); /* a heartbeat without a new identity */
    assert_string_equal(credentials_to_call(&c), "first");
    assert_true(credentials_renew(&c, "second"));
    assert_string_equal(credentials_to_register(&c), "second");
    credentials_free(&c);
}

/* Servers that did not sign the identity either know the node's secret or have it register
 * again. */
static void an_identity_that_is_refused_is_not_shown_again(void **state)
{
    struct credentials c = {.secret = SECRET, .intro = "operator's"};
    credentials_renew(&c, "of another cluster");
    credentials_denied(&c);
    assert_null(c.identity);
    assert_string_equal(credentials_to_call(&c), SECRET);
    assert_string_equal(credentials_to_register(&c), "operator's");
}

static void an_introduction_that_has_expired_does_not_keep_a_node_out_that_needs_none(void **state)
{
    struct credentials c = {.secret = SECRET, .intro = "operator's"};
    assert_string_equal(credentials_to_register(&c), "operator's");
    credentials_denied(&c);
    assert_string_equal(credentials_to_register(&c), "");
    credentials_denied(&c);
    assert_string_equal(credentials_to_register(&c), "operator's");
    credentials_denied(&c);
    credentials_accepted(&c);
    assert_string_equal(credentials_to_register(&c), "operator's");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_nobody_knows_registers_without_its_secret),
        cmocka_unit_test(an_identity_replaces_the_secret_and_is_renewed),
        cmocka_unit_test(an_identity_that_is_refused_is_not_shown_again),
        cmocka_unit_test(an_introduction_that_has_expired_does_not_keep_a_node_out_that_needs_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
