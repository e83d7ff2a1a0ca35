// SPDX-License-Identifier: Apache-2.0
/* Chooses the agent's address and the credentials, from flags, the environment and this machine. */
#include "cli/internal.h"
#include "cli/setup/paths.h"

static const char *flag_or_env(const struct cli *c, const char *flag, const char *env,
                               const char *def)
{
    const char *t = flag_text(c, flag);
    if (!t)
        t = getenv(env);
    return isempty(t) ? def : t;
}

/* After `nomad setup`, the TCP port requires TLS and the API a token. Root's token goes only to the
 * local socket, and never to an address that the user has chosen. */
static void use_local_agent(struct cli *c)
{
    c->address = "http://127.0.0.1:4646";
    if (access(SETUP_CONFIG, F_OK) < 0 || access(SETUP_SOCKET, F_OK) < 0)
        return;
    c->address = SETUP_SOCKET_URL;
    if (!isempty(c->token))
        return;
    c->token = nonull(read_first_line(c, SETUP_MANAGEMENT_TOKEN));
    c->err.text[0] = '\0';
    c->denied_hint =
        *c->token ? "; if root's token is no longer valid, `nomad setup server` replaces it"
                  : "; no token was sent: set NOMAD_TOKEN, or run the command as root on a server";
}

void cli_rediscover_agent(struct cli *c)
{
    if (!flag_or_env(c, "address", "NOMAD_ADDR", NULL) && !streq(c->address, SETUP_SOCKET_URL))
        use_local_agent(c);
}

void cli_environment(struct cli *c)
{
    c->address = flag_or_env(c, "address", "NOMAD_ADDR", NULL);
    c->region = flag_or_env(c, "region", "NOMAD_REGION", "");
    c->ns = flag_or_env(c, "namespace", "NOMAD_NAMESPACE", "");
    c->token = flag_or_env(c, "token", "NOMAD_TOKEN", "");
    if (!c->address)
        use_local_agent(c);
    c->tls.ca_cert = flag_or_env(c, "ca-cert", "NOMAD_CACERT", NULL);
    c->tls.ca_path = flag_or_env(c, "ca-path", "NOMAD_CAPATH", NULL);
    c->tls.client_cert = flag_or_env(c, "client-cert", "NOMAD_CLIENT_CERT", NULL);
    c->tls.client_key = flag_or_env(c, "client-key", "NOMAD_CLIENT_KEY", NULL);
    c->tls.server_name = flag_or_env(c, "tls-server-name", "NOMAD_TLS_SERVER_NAME", NULL);
    const char *skip = flag_or_env(c, "tls-skip-verify", "NOMAD_SKIP_VERIFY", "false");
    (void)parse_bool(str_of(skip), &c->tls.skip_verify);
}
