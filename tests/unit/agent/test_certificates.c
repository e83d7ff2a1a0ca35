// SPDX-License-Identifier: Apache-2.0
/* Tests the errors and warnings for invalid and expiring certificates. */
#include <stdio.h>
#include <stdlib.h>

#include "agent/config.h"
#include "agent/parts.h"
#include "net/certificate.h"
#include "tests/unit/cmocka_all.h"

#define DAY (24 * NSEC_HOUR)

static char dir[64];
static struct buf ca, ca_key, other, other_key;

static void save(const char *name, const struct buf *b)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_int_equal(fwrite(b->p, 1, b->n, f), b->n);
    fclose(f);
}

static void issue(const char *name, const char *dns, int64_t days, const struct buf *by,
                  const struct buf *key_of)
{
    char file[64];
    const struct certificate_request q = {
        .common_name = name, .days = days, .dns_names = (const char *const[]){dns, NULL}};
    cleanup_buf struct buf cert = {0}, key = {0};
    assert_int_equal(certificate_new(&q, buf_str(by), buf_str(key_of), &cert, &key, NULL), 0);
    snprintf(file, sizeof(file), "%s.pem", name);
    save(file, &cert);
    snprintf(file, sizeof(file), "%s-key.pem", name);
    save(file, &key);
}

static int set_up(void **state)
{
    struct certificate_request q = {.common_name = "one CA", .days = 90};
    cleanup_buf struct buf both = {0};
    snprintf(dir, sizeof(dir), "/tmp/nomad-certificates-XXXXXX");
    if (!mkdtemp(dir) || certificate_new_ca(&q, &ca, &ca_key, NULL) < 0)
        return -1;
    q.common_name = "another CA";
    if (certificate_new_ca(&q, &other, &other_key, NULL) < 0)
        return -1;
    save("ca.pem", &ca);
    save("other.pem", &other);
    buf_add(&both, other.p, other.n);
    buf_add(&both, ca.p, ca.n);
    save("both.pem", &both);
    issue("server", "server.eu.nomad", 60, &ca, &ca_key);
    issue("client", "client.eu.nomad", 60, &ca, &ca_key);
    issue("long", "server.eu.nomad", 365, &ca, &ca_key);
    return 0;
}

static int tear_down(void **state)
{
    char cmd[128];
    struct buf *const all[] = {&ca, &ca_key, &other, &other_key};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        buf_free(all[i]);
    snprintf(cmd, sizeof(cmd), "rm -rf %s", dir);
    return system(cmd);
}

/* An agent's configuration with that pair. */
static struct agent_config *configure(struct arena *a, const char *role, const char *tls,
                                      const char *ca_file, const char *cert)
{
    struct agent_config *c = agent_config_new(a);
    struct err err = {{0}};
    cleanup_buf struct buf b = {0};
    buf_printf(&b,
               "region = \"eu\"\ndata_dir = \"/d\"\n"
               "%s {\n enabled = true\n%s}\n"
               "tls {\n %s = true\n verify_server_hostname = true\n"
               " ca_file = \"%s/%s.pem\"\n cert_file = \"%s/%s.pem\"\n"
               " key_file = \"%s/%s-key.pem\"\n}\n",
               role, streq(role, "client") ? " servers = [\"10.0.0.1\"]\n" : "", tls, dir, ca_file,
               dir, cert, dir, cert);
    save("agent.hcl", &b);
    if (agent_config_read(a, c, arena_printf(a, "%s/agent.hcl", dir), &err) < 0 ||
        agent_config_finish(a, c, &err) < 0)
        fail_msg("%s", err.text);
    return c;
}

static void a_certificate_that_others_would_refuse_is_no_valid_configuration(void **state)
{
    static const struct {
        const char *role, *tls, *ca, *cert;
        int days; /* relative to today */
        const char *want;
    } cases[] = {
        {"server", "rpc", "ca", "server", 0, NULL},
        {"server", "rpc", "both", "server", 0, NULL},
        {"server", "rpc", "ca", "server", 61, "server.pem\" expired on 20"},
        {"server", "http", "ca", "server", 61, "server.pem\" expired on 20"},
        {"server", "rpc", "ca", "server", -2, "server.pem\" is not valid before 20"},
        {"server", "rpc", "ca", "long", 91, "was signed by the CA \"one CA "},
        {"server", "rpc", "ca", "long", 91, "which expired on 20"},
        {"server", "rpc", "other", "server", 0, "which is not the CA of tls.ca_file"},
        {"server", "http", "other", "server", 0, NULL}, /* The HTTP API may use any CA. */
        {"server", "rpc", "ca", "client", 0, "lacks the DNS name \"server.eu.nomad\""},
        {"client", "rpc", "ca", "client", 0, NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct err err = {{0}};
        const struct agent_config *c =
            configure(a, cases[i].role, cases[i].tls, cases[i].ca, cases[i].cert);
        int r = agent_config_check_tls(c, now_wall() + cases[i].days * DAY, &err);
        if (!cases[i].want ? r != 0 : r == 0 || !strstr(err.text, cases[i].want))
            fail_msg("%zu: %s", i, err.text);
        if (cases[i].want)
            /* the location */
            assert_non_null(strstr(err.text, "agent.hcl:10:2: tls.cert_file \""));
    }
}

static void collect(void *ctx, const struct metric *m)
{
    buf_printf(ctx, "%s{%s=%s} %g\n", m->name, m->labels[0].key, m->labels[0].value, m->value);
}

static void the_remaining_days_are_reported(void **state)
{
    static const struct {
        const char *cert;
        int days;
        const char *said, *figures;
    } cases[] = {
        {"server", 0, "", "{file=ca_file} 89\nnomad.tls.days_left{file=cert_file} 59\n"},
        {"server", 29, "server.pem expires in 30 days, on 20", "{file=cert_file} 30\n"},
        {"server", 60, "server.pem has expired on 20", "{file=cert_file} -1\n"},
        {"server", 60, "; the CA ", "{file=ca_file} 29\n"},
        {"long", 70, "the CA ", "{file=ca_file} 19\n"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        cleanup_buf struct buf said = {0}, figures = {0};
        const struct agent_config *c = configure(a, "server", "rpc", "ca", cases[i].cert);
        const struct tls_options o = agent_tls_options(c);
        struct agent g = {.now = c};
        nsec_t now = now_wall() + cases[i].days * DAY + NSEC_MIN;
        assert_int_equal(tls_config_new(&o, &g.tls, NULL), 0);
        agent_describe_certificates(&g, now, &said);
        agent_certificate_metrics(&g, now, collect, &figures);
        tls_config_free(g.tls);
        if (isempty(cases[i].said) ? said.n > 0 : !strstr(nonull(said.p), cases[i].said))
            fail_msg("%zu: %s", i, nonull(said.p));
        if (!strstr(nonull(figures.p), cases[i].figures))
            fail_msg("%zu: %s", i, nonull(figures.p));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_certificate_that_others_would_refuse_is_no_valid_configuration),
        cmocka_unit_test(the_remaining_days_are_reported),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
