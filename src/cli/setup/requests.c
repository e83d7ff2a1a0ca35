// SPDX-License-Identifier: Apache-2.0
/* The API requests and the flags that several commands of `nomad setup` use. */
#include <errno.h>

#include "agent/listen.h"
#include "agent/renewal_policy.h"
#include "base/address.h"
#include "cli/setup/setup.h"
#include "cli/setup/token_text.h"

enum { REQUEST_TIMEOUT_MS = 60000 };

void setup_use_socket(struct cli *c, const char *token)
{
    c->address = SETUP_SOCKET_URL;
    c->token = token;
    c->denied_hint = NULL;
    c->region = c->ns = "";
    c->timeout_ms = REQUEST_TIMEOUT_MS;
    memset(&c->tls, 0, sizeof(c->tls));
}

void setup_use_stranger(struct cli *c, const char *url)
{
    unsetenv("NOMAD_HTTP_AUTH");
    unsetenv("HTTPS_PROXY"); /* Agents need a direct connection too. */
    unsetenv("https_proxy");
    setup_use_socket(c, NULL);
    c->address = url;
    c->tls.skip_verify = true;
}

int setup_fetch_own_node(struct setup *s, struct node **ret)
{
    struct cli *c = s->cli;
    const char *id = read_first_line(c, arena_printf(c->arena, "%s/client-id", s->client_dir));
    c->token = read_first_line(c, arena_printf(c->arena, "%s/secret-id", s->client_dir));
    if (!id || !c->token)
        return -ENOENT;
    const int r = api_get(c, &node_schema, arena_printf(c->arena, "/v1/node/%s", id), (void **)ret);
    return r == 0 && !*ret ? err_set(&c->err, -ENOENT, "the response contains no node") : r;
}

int setup_put(struct cli *c, const char *path, const struct schema *schema, const void *body,
              const struct schema *reply, void *ret)
{
    cleanup_buf struct buf json = {0};
    model_json(schema, body, &json, JSONF_SECRETS);
    const int r = api_send(c, "PUT", path, json.p, reply, ret);
    return r == 0 && ret && !*(void **)ret
               ? err_set(&c->err, -EPROTO, "%s: the response is empty", path)
               : r;
}

int setup_fetch_info(struct cli *c, const struct uuid *key_id, struct setup_info_reply **ret)
{
    struct setup_info_reply *info;
    const char *path =
        key_id ? arena_printf(c->arena, "/v1/setup/info?key=%s", UUID_Z(key_id)) : "/v1/setup/info";
    const int r = api_get(c, &setup_info_reply_schema, path, (void **)&info);
    if (r)
        return r;
    if (!info || isempty(info->ca) || isempty(info->region) || isempty(info->http_addr) ||
        isempty(info->rpc_addr))
        return err_set(&c->err, -EPROTO, "%s does not respond like a Nomad server", c->address);
    *ret = info;
    return 0;
}

int setup_create_token(struct cli *c, const struct setup_info_reply *info,
                       const struct setup_token_args *args, struct setup_token_reply **ret)
{
    const int r = setup_put(c, "/v1/setup/token", &setup_token_args_schema, args,
                            &setup_token_reply_schema, ret);
    if (r)
        return r;
    if (!(*ret)->token || isempty((*ret)->secret))
        return err_set(&c->err, -EPROTO, "the response contains no token");
    const struct token_text text = {args->server, token_text_ca_hash(c->arena, info->ca),
                                    (*ret)->secret};
    (*ret)->secret = token_text_format(c->arena, &text);
    return 0;
}

/* The request can be repeated safely, because a token counts each key once. */
static int request_certificate(struct setup *s, const struct setup_join_args *args,
                               struct setup_join_reply **ret)
{
    const nsec_t deadline = now_mono() + s->timeout;
    int r;
    do
        r = setup_put(s->cli, "/v1/setup/join", &setup_join_args_schema, args,
                      &setup_join_reply_schema, ret);
    while (r && api_pause_for_retry(s->cli, deadline));
    /* The server's reason is a whole message, so the HTTP status around it is dropped. */
    const struct err cause = s->cli->err;
    const char *reason =
        r >= 400 && has_prefix(cause.text, "Unexpected") ? strchr(cause.text, '(') : NULL;
    return reason ? err_set(&s->cli->err, r, "%.*s", (int)strlen(reason) - 2, reason + 1) : r;
}

int setup_enroll(struct setup *s, const char *secret, bool wants_token, struct setup_files *files)
{
    struct cli *c = s->cli;
    cleanup_buf struct buf key = {0}, csr = {0};
    struct setup_join_reply *reply;
    struct issued_certificate issued;
    if (!files->key && key_pair_generate(&key, &c->err))
        return -EIO;
    files->key = files->key ?: arena_str(c->arena, buf_str(&key));
    if (key_pair_make_csr(files->key, &csr, &c->err))
        return -EIO;
    struct setup_join_args args = {.secret = secret,
                                   .csr = csr.p,
                                   .name = s->after->name,
                                   .server = s->plan.server,
                                   .wants_token = wants_token};
    const char *own = listen_advertised(c->arena, s->after->advertise.http, "0.0.0.0", 1);
    args.address = arena_str(c->arena, address_split(own).host);
    if (args.server && renewal_server_names(c->arena, s->after, &args.names) < 0)
        return err_set(&c->err, -ENOMEM, "out of memory");
    if (request_certificate(s, &args, &reply) ||
        key_pair_verify_certificate(reply->certificate, s->info->ca, csr.p, &issued, &c->err))
        return -EIO;
    files->ca = s->info->ca;
    files->certificate = reply->certificate;
    files->intro_token = reply->intro_token;
    if (!isempty(reply->management_token))
        files->management_token = reply->management_token;
    if (reply->omit_critical_services && setup_may_omit_critical_services(s))
        s->plan.omit_critical_services = true;
    if (!isempty(reply->gossip_key))
        s->plan.gossip_key = reply->gossip_key;
    if (isempty(reply->node_pool) || streq(reply->node_pool, s->after->client.node_pool))
        return 0;
    if (s->has_running_tasks)
        setup_say(s, "This node stays in its node pool, because tasks run on it.");
    else
        s->plan.node_pool = reply->node_pool;
    return 0;
}

int setup_duration_flag(struct cli *c, const char *name, nsec_t *value)
{
    const char *text = flag_text(c, name);
    if (text && (duration_parse(str_of(text), value) < 0 || *value <= 0 || *value > INT64_MAX / 2))
        return err_set(&c->err, -EINVAL,
                       "-%s must be a positive duration, such as 30m or 24h, not \"%s\"", name,
                       text);
    return 0;
}

int setup_uses_flag(struct cli *c, const char *name, int64_t min, int64_t *value)
{
    const char *text = flag_text(c, name);
    if (text &&
        (parse_i64(str_of(text), value) < 0 || *value < min || *value > JOIN_TOKEN_USES_MAX))
        return err_set(&c->err, -EINVAL, "-%s must be a number from %lld to %d, not \"%s\"", name,
                       (long long)min, JOIN_TOKEN_USES_MAX, text);
    return 0;
}
