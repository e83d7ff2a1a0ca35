// SPDX-License-Identifier: Apache-2.0
/* Tests which proxy a download uses, and which servers get which credentials. */
#include <errno.h>

#include "client/fetch/fetch_url.h"
#include "client/fetch/netrc.h"
#include "client/fetch/parts.h"
#include "tests/unit/client/raw_server.h"
#include "tests/unit/cmocka_all.h"

static void no_proxy_has_wildcards_and_ports(void **state)
{
    static const struct {
        const char *no_proxy;
        bool is_direct;
    } rows[] = {
        {"*.corp.example", true},
        {"repo.corp.example:8080", true},
        {"a,*", true},
        {"a corp.example.", true},
        {".repo.corp.example", true},
        {"repo.corp.example:80", false},
        {"orp.example", false},
        {"", false},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct fetch_spec s = {0};
    smap_set(a, &s.env, "all_proxy", "proxy:1");
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        smap_set(a, &s.env, "no_proxy", rows[i].no_proxy);
        assert_string_equal(fetch_proxy_for(&s, "http://u:p@repo.corp.example:8080/f"),
                            rows[i].is_direct ? "" : "proxy:1");
    }
    assert_string_equal(fetch_proxy_for(&s, "http://localhost/f"), "");
}

static void credentials_survive_only_an_upgrade_to_https(void **state)
{
    static const struct {
        const char *source, *location;
        bool shares;
    } rows[] = {
        {"http://host/a", "https://host/a", true},
        {"http://host:80/a", "HTTP://HOST/b", true},
        {"https://[::1]/a", "/b", true},
        {"https://host/a", "http://host/a", false},
        {"https://host/a", "//host:444/a", false},
        {"http://host/a", "https://other/a", false},
        {"http://host/a", "http://host@other", false},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fetch_url source, target;
        assert_int_equal(fetch_url_parse(a, rows[i].source, &source, NULL), 0);
        assert_int_equal(fetch_url_resolve(a, &source, rows[i].location, &target, NULL), 0);
        assert_int_equal(fetch_url_shares_credentials(&source, &target), rows[i].shares);
    }
}

static void a_netrc_login_goes_only_to_its_own_server(void **state)
{
    static const char netrc[] = "# machine comment login a password b\n"
                                "macdef init\nmachine macro login a password b\n\n"
                                "machine repo\n  login me\n  password #pass:word\n"
                                "machine repo:8443 login machine password default account x\n"
                                "default login any password body\n";
    static const struct {
        const char *url, *login, *header;
        bool own_network, insecure;
    } rows[] = {
        {"http://REPO/f", "me:#pass:word"},
        {"https://repo:8443/f", "machine:default", .own_network = true},
        {"http://repo/f", .own_network = true},
        {"https://repo/f", .insecure = true},
        {"https://repo/f", .header = "host"},
        {"https://repo/f", .header = "Authorization"},
        {"https://you@repo/f"},
        {"https://repo:9/f"},
        {"https://repo.other/f"},
        {"https://comment/f"},
        {"https://macro/f"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fetch_spec s = {
            .url = rows[i].url, .digest_url = "https://sums/f", .insecure = rows[i].insecure};
        if (rows[i].header)
            smap_set(a, &s.headers, rows[i].header, "x");
        assert_int_equal(netrc_add_logins(a, str_of(netrc), rows[i].own_network, &s), 0);
        assert_string_equal(nonull(s.login), nonull(rows[i].login));
        assert_null(s.digest_login);
    }
}

static void refuse_logins(void *user, const char *request, struct buf *out)
{
    const bool has_login = raw_header(request, "Authorization").p;
    *(int *)user += has_login;
    buf_printf(out, "HTTP/1.0 %d X\r\n\r\npublic", has_login ? 401 : 200);
}

static void a_wrong_netrc_login_does_not_block_a_public_file(void **state)
{
    static int logins;
    static struct raw_server server = {refuse_logins, &logins};
    cleanup_buf struct buf got = {0};
    raw_server_start(&server);
    const struct fetch_spec s = {.url = server.origin, .file_name = "f", .login = "me:old"};
    assert_int_equal(raw_fetch(s, &got), 0);
    raw_server_stop(&server);
    assert_string_equal(got.p, "public");
    assert_int_equal(logins, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_proxy_has_wildcards_and_ports),
        cmocka_unit_test(credentials_survive_only_an_upgrade_to_https),
        cmocka_unit_test(a_netrc_login_goes_only_to_its_own_server),
        cmocka_unit_test(a_wrong_netrc_login_does_not_block_a_public_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
