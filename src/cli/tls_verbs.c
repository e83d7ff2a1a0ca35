// SPDX-License-Identifier: Apache-2.0
/* tls ca create|info, tls cert create|info: certificates for agents, without one. File names are
 * Nomad's. */
#include <errno.h>
#include <fcntl.h>

#include "base/write.h"
#include "cli/verbs.h"
#include "net/certificate.h"

static const char *text_or(const struct cli *c, const char *flag, const char *def)
{
    const char *z = flag_text(c, flag);
    return isempty(z) ? def : z;
}

static int read_days(struct cli *c, int64_t def, int64_t *ret)
{
    const char *z = flag_text(c, "days");
    *ret = def;
    if (z && (parse_i64(str_of(z), ret) < 0 || *ret < 1 || *ret > 100000))
        return fail(c, "-days wants a number of days, found \"%s\"", z);
    return 0;
}

static int save(struct cli *c, const char *path, const struct buf *b, mode_t mode)
{
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0 && errno == EEXIST)
        return fail(c, "%s already exists", path);
    if (fd < 0 || write_all(fd, str_n(b->p, b->n)) < 0)
        return fail(c, "Error writing %s: %m", path);
    return 0;
}

/* Neither file may be there before: half a pair is worse than none. */
static int save_pair(struct cli *c, const char *cert_file, const struct buf *cert,
                     const char *key_file, const struct buf *key)
{
    if (access(cert_file, F_OK) == 0 || access(key_file, F_OK) == 0)
        return fail(c, "%s already exists", access(cert_file, F_OK) == 0 ? cert_file : key_file);
    int r = save(c, cert_file, cert, 0644);
    return r ? r : save(c, key_file, key, 0600);
}

/* ---- the CA ---- */

static const char *const *permitted(struct cli *c, const char *domain)
{
    const char **more = flag_list(c, "additional-domain");
    size_t n = 0;
    while (more[n])
        n++;
    const char **all = arena_array(c->arena, const char *, n + 4);
    all[0] = domain;
    all[1] = "localhost";
    all[2] = "nomad";
    memcpy(all + 3, more, n * sizeof(*more));
    return all;
}

static int run_ca_create(struct cli *c)
{
    const char *domain = text_or(c, "domain", "nomad");
    bool constrained = flag_on(c, "name-constraint");
    struct certificate_request q = {
        .common_name = text_or(c, "common-name", "Nomad Agent CA"),
        .organization = flag_text(c, "organization"),
        .organizational_unit = flag_text(c, "organizational-unit"),
        .country = flag_text(c, "country"),
        .province = flag_text(c, "province"),
        .locality = flag_text(c, "locality"),
        .street = flag_text(c, "street-address"),
        .postal_code = flag_text(c, "postal-code"),
        .dns_names = constrained ? permitted(c, domain) : NULL,
    };
    cleanup_buf struct buf cert = {0}, key = {0};
    const char *cert_file = arena_printf(c->arena, "%s-agent-ca.pem", domain);
    const char *key_file = arena_printf(c->arena, "%s-agent-ca-key.pem", domain);
    if ((!streq(domain, "nomad") || !isempty(flag_text(c, "additional-domain"))) && !constrained)
        return fail(c,
                    "Please provide the -name-constraint flag to use a custom domain constraint");
    if (read_days(c, 1825, &q.days))
        return 1;
    if (certificate_new_ca(&q, &cert, &key, &c->err) < 0)
        return fail(c, "%s", c->err.text);
    if (save_pair(c, cert_file, &cert, key_file, &key))
        return 1;
    say("==> CA certificate saved to: %s", cert_file);
    say("==> CA certificate key saved to: %s", key_file);
    return 0;
}

static const struct flag_def ca_flags[] = {
    {"additional-domain", FLAG_TEXT, "<domain>",
     "With -name-constraint: another permitted domain; may be repeated"},
    {"common-name", FLAG_TEXT, "<name>", "Common name (default \"Nomad Agent CA\")"},
    {"country", FLAG_TEXT, "<code>", "Country of the subject"},
    {"days", FLAG_TEXT, "<n>", "Validity in days (default 1825)"},
    {"domain", FLAG_TEXT, "<domain>", "With -name-constraint: cluster domain (default nomad)"},
    {"locality", FLAG_TEXT, "<name>", "Locality of the subject"},
    {"name-constraint", FLAG_BOOL, NULL, "Restrict the CA to -domain, nomad and localhost"},
    {"organization", FLAG_TEXT, "<name>", "Organization of the subject"},
    {"organizational-unit", FLAG_TEXT, "<name>", "Organizational unit of the subject"},
    {"postal-code", FLAG_TEXT, "<code>", "Postal code of the subject"},
    {"province", FLAG_TEXT, "<name>", "Province of the subject"},
    {"street-address", FLAG_TEXT, "<text>", "Street address of the subject"},
    {NULL},
};

/* ---- certificates ---- */

struct role {
    const char *flag, *title;
};
static const struct role roles[] = {{"server", "Server"}, {"client", "Client"}, {"cli", "Cli"}};

static const struct role *chosen_role(const struct cli *c)
{
    const struct role *found = NULL;
    for (size_t i = 0; i < ARRAY_LEN(roles); i++)
        if (flag_on(c, roles[i].flag)) {
            if (found)
                return NULL;
            found = &roles[i];
        }
    return found;
}

static const char *const *with(struct cli *c, const char *flag, const char *one, const char *two)
{
    const char **more = flag_list(c, flag);
    size_t n = 0;
    while (more[n])
        n++;
    const char **all = arena_array(c->arena, const char *, n + 3);
    all[0] = one;
    all[1] = two;
    memcpy(all + 1 + !!two, more, n * sizeof(*more));
    return all;
}

static int run_cert_create(struct cli *c)
{
    const char *domain = text_or(c, "domain", "nomad");
    const char *region = isempty(c->region) ? "global" : c->region;
    const struct role *role = chosen_role(c);
    if (!role)
        return fail(c, "Please provide either -server, -client, or -cli");
    const char *name = arena_printf(c->arena, "%s.%s.%s", role->flag, region, domain);
    const char *prefix = arena_printf(c->arena, "%s-%s-%s", region, role->flag, domain);
    const char *ca_file = text_or(c, "ca", arena_printf(c->arena, "%s-agent-ca.pem", domain));
    const char *key_file = text_or(c, "key", arena_printf(c->arena, "%s-agent-ca-key.pem", domain));
    struct certificate_request q = {
        .common_name = name,
        .dns_names = with(c, "additional-dnsname", name, "localhost"),
        .ip_addresses = with(c, "additional-ipaddress", "127.0.0.1", NULL),
    };
    cleanup_buf struct buf cert = {0}, key = {0};
    struct str ca, ca_key;
    if (read_days(c, 365, &q.days))
        return 1;
    if (read_text(c, ca_file, &ca) < 0)
        return fail(c, "Error reading CA: %s", c->err.text);
    if (read_text(c, key_file, &ca_key) < 0)
        return fail(c, "Error reading CA key: %s", c->err.text);
    if (streq(role->flag, "server"))
        fail(c, "==> WARNING: whoever has this certificate can act as a server: read all state and "
                "run\n    anything on every node. It belongs on servers only.");
    say("==> Using CA file %s and CA key %s", ca_file, key_file);
    if (certificate_new(&q, ca, ca_key, &cert, &key, &c->err) < 0)
        return fail(c, "%s", c->err.text);
    const char *out = arena_printf(c->arena, "%s.pem", prefix);
    const char *key_out = arena_printf(c->arena, "%s-key.pem", prefix);
    if (save_pair(c, out, &cert, key_out, &key))
        return 1;
    say("==> %s Certificate saved to %s", role->title, out);
    say("==> %s Certificate key saved to %s", role->title, key_out);
    return 0;
}

static const struct flag_def cert_flags[] = {
    {"additional-dnsname", FLAG_TEXT, "<name>",
     "DNS name in addition to <role>.<region>.<domain> and localhost; may be repeated"},
    {"additional-ipaddress", FLAG_TEXT, "<addr>",
     "IP address in addition to 127.0.0.1; may be repeated"},
    {"ca", FLAG_TEXT, "<path>", "CA certificate (default <domain>-agent-ca.pem)"},
    {"cli", FLAG_BOOL, NULL, "Create a certificate for users of the HTTP API"},
    {"client", FLAG_BOOL, NULL, "Create a certificate for a client agent"},
    {"days", FLAG_TEXT, "<n>", "Validity in days (default 365)"},
    {"domain", FLAG_TEXT, "<domain>", "Cluster domain (default nomad)"},
    {"key", FLAG_TEXT, "<path>", "CA private key (default <domain>-agent-ca-key.pem)"},
    {"server", FLAG_BOOL, NULL, "Create a certificate for a server"},
    {NULL},
};

/* ---- looking at them ---- */

static int run_info(struct cli *c)
{
    struct table t = {{0}};
    cleanup_buf struct buf lines = {0};
    struct str pem;
    if (read_text(c, c->args[0], &pem) < 0)
        return fail(c, "Error reading certificate file: %s", c->err.text);
    if (certificate_describe(pem, &lines, &c->err) < 0)
        return fail(c, "%s: %s", c->args[0], c->err.text);
    for (char *p = lines.p, *line; (line = strsep(&p, "\n")) && *line;) {
        char *bar = strchr(line, '|');
        *bar = '\0';
        table_row(&t, line, bar + 1);
    }
    say("%s", kv_format(c->arena, &t));
    return 0;
}

const struct cli_command tls_commands[] = {
    {"tls ca create", "", 0, 0, ca_flags, run_ca_create,
     .synopsis = "Create a certificate authority",
     .help = "Writes the CA certificate <domain>-agent-ca.pem, which every agent needs, and the "
             "signing key <domain>-agent-ca-key.pem, which should not be stored on any agent.",
     .example = "nomad tls ca create"},
    {"tls cert create", "", 0, 0, cert_flags, run_cert_create,
     .synopsis = "Create a certificate for an agent or the CLI",
     .help = "Writes <region>-<role>-<domain>.pem, signed by the CA, and its private key. Select "
             "the role with -server, -client or -cli. -region defaults to global.",
     .example = "nomad tls cert create -server -additional-ipaddress=192.0.2.1"},
    {"tls ca info", "<CA file>", 1, 1, NULL, run_info, .synopsis = "Show a CA certificate",
     .help = "Shows the details of a CA certificate in a PEM file, including its expiry date.",
     .example = "nomad tls ca info nomad-agent-ca.pem"},
    {"tls cert info", "<certificate file>", 1, 1, NULL, run_info, .synopsis = "Show a certificate",
     .help = "Shows the details of a certificate in a PEM file, including its expiry date.",
     .example = "nomad tls cert info global-server-nomad.pem"},
    {NULL},
};
