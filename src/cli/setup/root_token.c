// SPDX-License-Identifier: Apache-2.0
/* Gives root on a server a working management token. */
#include <errno.h>

#include "cli/setup/setup.h"
#include "model/access.h"

#define RESET_MARK "reset index: "

static int request_bootstrap(struct cli *c, struct acl_token **ret)
{
    return setup_put(c, "/v1/acl/bootstrap", &empty_args_schema, &(struct rpc_common){0},
                     &acl_token_schema, ret);
}

int setup_bootstrap_acls(struct setup *s)
{
    struct cli *c = s->cli;
    struct acl_token *token;
    int r = request_bootstrap(c, &token);
    const char *mark = r ? strstr(c->err.text, RESET_MARK) : NULL;
    if (mark) {
        const char *reset = arena_printf(c->arena, "%s/acl-bootstrap-reset", s->server_dir);
        r = setup_write_file(s, reset, number(c, strtoll(mark + strlen(RESET_MARK), NULL, 10))) ||
            request_bootstrap(c, &token);
        (void)unlink(reset);
    }
    if (r)
        return r;
    c->token = arena_strdup(c->arena, UUID_Z(&token->secret_id));
    token->name = arena_printf(c->arena, ROOT_TOKEN_PREFIX "%s", s->after->name);
    return setup_put(c, arena_printf(c->arena, "/v1/acl/token/%s", UUID_Z(&token->accessor_id)),
                     &acl_token_schema, token, NULL, NULL);
}

static int redeem_join_token(struct setup *s, const char *secret)
{
    struct str key = {0};
    if (read_bytes(s->cli, SETUP_KEY, &key))
        return -EIO;
    struct setup_files files = {.key = key.p};
    const int r = setup_enroll(s, secret, true, &files);
    s->cli->token = nonull(files.management_token);
    return r ? err_wrap(&s->cli->err, -EACCES, "cannot replace root's management token") : 0;
}

/* Only the leader reads the file that resets the bootstrap. While s->info is not set, the server is
 * being initialized, and is alone. */
static int obtain_token(struct setup *s, const char *join_secret)
{
    struct cli *c = s->cli;
    struct val leader;
    c->token = NULL;
    if (api_value(c, "/v1/status/leader", &leader))
        return -EIO;
    const char *address = leader.type == VAL_STR ? leader.s.p : "";
    if (!s->info || streq(address, s->info->rpc_addr))
        return setup_bootstrap_acls(s);
    if (join_secret)
        return redeem_join_token(s, join_secret);
    return err_set(
        &c->err, -EACCES,
        SETUP_MANAGEMENT_TOKEN
        " is missing or no longer valid. On the leader at %s, run `nomad setup server` and "
        "`nomad setup token -server`. Then run the printed command here",
        address);
}

int setup_ensure_root_token(struct setup *s, const char *join_secret)
{
    struct cli *c = s->cli;
    setup_use_socket(c, read_first_line(c, SETUP_MANAGEMENT_TOKEN));
    const int r = api_send(c, "GET", "/v1/setup/credentials", NULL, NULL, NULL);
    if (r != 403)
        return s->dry_run ? 0 : r;
    if (s->dry_run)
        return setup_write_file(s, SETUP_MANAGEMENT_TOKEN, "\n");
    return obtain_token(s, join_secret) ||
           setup_write_file(s, SETUP_MANAGEMENT_TOKEN, arena_printf(c->arena, "%s\n", c->token));
}
