// SPDX-License-Identifier: Apache-2.0
/* Tests how the CLI diagnoses an agent that does not respond. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/certificate.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

static char ca_file[] = "/tmp/nomad-ca-XXXXXX", other_file[] = "/tmp/nomad-ca-XXXXXX";
static struct buf ca, ca_key;

static void new_ca(char *file, struct buf *cert, struct buf *key)
{
    const struct certificate_request q = {.common_name = "CA", .days = 2};
    assert_int_equal(certificate_new_ca(&q, cert, key, NULL), 0);
    FILE *f = fdopen(mkstemp(file), "w");
    assert_non_null(f);
    assert_int_equal(fwrite(cert->p, 1, cert->n, f), cert->n);
    fclose(f);
}

static int set_up(void **state)
{
    cleanup_buf struct buf cert = {0}, key = {0};
    new_ca(ca_file, &ca, &ca_key);
    new_ca(other_file, &cert, &key);
    return 0;
}

static int tear_down(void **state)
{
    unlink(ca_file);
    unlink(other_file);
    buf_free(&ca);
    buf_free(&ca_key);
    return 0;
}

static void serve(int64_t days, struct buf *cert, struct buf *key)
{
    static const struct canned jobs[] = {{"GET", "/v1/jobs", 200, "[]"}, {0}};
    const struct certificate_request q = {
        .common_name = "server",
        .days = days,
        .dns_names = (const char *const[]){"server.global.nomad", NULL},
        .ip_addresses = (const char *const[]){"127.0.0.1", NULL},
    };
    assert_int_equal(certificate_new(&q, buf_str(&ca), buf_str(&ca_key), cert, key, NULL), 0);
    fake_start_tls(jobs, cert->p, key->p);
}

static void expect(const char *flags, const char *ca_cert, int code, const char *want)
{
    char line[256];
    snprintf(line, sizeof(line), "job status -ca-cert=%s %s", ca_cert, flags);
    struct ran r = run_cli(line);
    if (r.code != code || !strstr(code ? r.err : r.out, want))
        fail_msg("%s: exit %d, %s%s", line, r.code, r.err, r.out);
}

static void over_tls_it_says_what_is_wrong_with_the_certificate(void **state)
{
    cleanup_buf struct buf cert = {0}, key = {0}, old = {0}, old_key = {0};
    serve(1, &cert, &key);
    expect("", ca_file, 0, "No running jobs");
    expect("", other_file, 1, "unknown CA: /tmp/nomad-ca-");
    expect("", "", 1, "unknown CA: name the one that signed");
    expect("-tls-server-name=server.mars.nomad", ca_file, 1, "wrong name");
    expect("-tls-server-name=server.global.nomad", ca_file, 0, "No running jobs");
    expect("", "/nowhere.pem", 1, "cannot read the CA /nowhere.pem");
    fake_stop();
    serve(-1, &old, &old_key);
    expect("", ca_file, 1, "has expired");
    fake_stop();
}

static void tls_and_plain_http_are_told_apart(void **state)
{
    cleanup_buf struct buf cert = {0}, key = {0};
    char line[128];
    serve(1, &cert, &key);
    (void)run_cli("version"); /* sets NOMAD_ADDR */
    snprintf(line, sizeof(line), "job status -address=http%s", strchr(getenv("NOMAD_ADDR"), ':'));
    struct ran r = run_cli(line);
    assert_int_equal(r.code, 1);
    assert_non_null(strstr(r.err, "does it expect https://"));
    fake_stop();
    fake_start((const struct canned[]){{0}});
    (void)run_cli("version");
    snprintf(line, sizeof(line), "job status -address=https%s", strchr(getenv("NOMAD_ADDR"), ':'));
    r = run_cli(line);
    assert_int_equal(r.code, 1);
    /* The refusal may be lost when the agent hangs up before it has read everything. */
    if (!strstr(r.err, "use http://") && !strstr(r.err, "does it expect http://"))
        fail_msg("%s", r.err);
    fake_stop();
}

static void without_tls_it_says_where_nobody_listens(void **state)
{
    static const char *const cases[][2] = {
        {"http://127.0.0.1:1", "connection refused; is the agent running?"},
        {"unix:///nowhere.sock", "No such file or directory; is the agent running"},
        {"htp://127.0.0.1:1", "htp"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char line[128];
        snprintf(line, sizeof(line), "job status -address=%s", cases[i][0]);
        struct ran r = run_cli(line);
        if (r.code != 1 || !strstr(r.err, cases[i][1]))
            fail_msg("%s: exit %d, %s", line, r.code, r.err);
    }
}

/* Every command prints a single line, which does not quote the web page. */
static void a_web_server_is_not_taken_for_an_agent(void **state)
{
    static const char page[] = "<!DOCTYPE html>\n<html><body>It works!</body></html>";
    static const struct {
        const char *line, *method, *path;
        unsigned status;
        const char *body;
    } cases[] = {
        {"job status", "GET", "/v1/jobs", 404, page},
        {"job status web", "GET", "/v1/jobs", 200, page},
        {"job status", "GET", "/v1/jobs", 200, "hello"},
        {"job status", "GET", "/v1/jobs", 302, ""},
        {"status web", "PUT", "/v1/search", 501, "<html></html>"},
        {"node status -self", "GET", "/v1/agent/self", 200, page},
        {"node config -servers", "GET", "/v1/agent/servers", 502, page},
        {"agent-info", "GET", "/v1/agent/self", 404, page},
        {"check", "GET", "/v1/agent/self", 404, page},
        {"monitor", "GET", "/v1/agent/monitor", 404, page},
        {"server members", "GET", "/v1/agent/members", 404, page},
        {"system gc", "PUT", "/v1/system/gc", 405, page},
        {"namespace apply new", "GET", "/v1/namespace/new", 500, page},
        {"operator api jobs", "GET", "/v1/jobs", 404, page},
        {"operator autopilot health", "GET", "/v1/operator/autopilot/health", 404, page},
        {"operator snapshot save /tmp/nomad-none", "GET", "/v1/operator/snapshot", 404, page},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        const struct canned list[] = {
            {cases[i].method, cases[i].path, cases[i].status, cases[i].body}, {0}};
        char status[32];
        fake_start(list);
        struct ran r = run_cli(cases[i].line);
        fake_stop();
        snprintf(status, sizeof(status), "(HTTP status %u)\n", cases[i].status);
        const char *said = strstr(r.err, "there is no Nomad agent at http://127.0.0.1:");
        if (!said)
            said = strstr(r.out, "there is no Nomad agent at http://127.0.0.1:");
        if (!r.code || !said || !strstr(said, status) || strchr(said, '\n')[1] ||
            strstr(r.err, "<") || strstr(r.out, "<"))
            fail_msg("%s: exit %d, %s%s", cases[i].line, r.code, r.err, r.out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(over_tls_it_says_what_is_wrong_with_the_certificate),
        cmocka_unit_test(a_web_server_is_not_taken_for_an_agent),
        cmocka_unit_test(tls_and_plain_http_are_told_apart),
        cmocka_unit_test(without_tls_it_says_where_nobody_listens),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
