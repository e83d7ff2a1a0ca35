// SPDX-License-Identifier: Apache-2.0
/* Implements `login`, which exchanges a third-party JWT or an OIDC login for an ACL token. */
#include "cli/objects.h"
#include "rpc/messages_login.h"

/* Finds the auth method named by -method, or the default one. Returns the exit code. */
static int pick_method(struct cli *c, const struct auth_method **ret)
{
    const char *name = flag_text(c, "method");
    struct objs l;
    if (api_get_list(c, &auth_method_stub_schema, "/v1/acl/auth-methods", &l))
        return fail_api(c, "listing ACL auth methods");
    OBJS_FOR (const struct auth_method, m, l)
        if (isempty(name) ? m->is_default : streq(m->name, name)) {
            *ret = m;
            return 0;
        }
    return isempty(name) ? fail(c, "Must specify an auth method name, no default found")
                         : fail(c, "Error: method %s not found in the state store.", name);
}

static int send_args(struct cli *c, const char *path, const struct schema *s,
                     const struct login_args *args, const struct schema *reply, void **ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct field *f = &s->fields[i];
        if (f->offset < sizeof(struct rpc_common)) /* Common fields are sent in the URL. */
            continue;
        jw_key(&w, f->name);
        jw_str(&w, nonull(*(const char *const *)field_ptr(f, args)));
    }
    jw_obj_end(&w);
    return api_send(c, "PUT", path, b.p, reply, ret);
}

/* The URL is always printed, because xdg-open also starts on machines without a display. */
static void open_url(struct cli *c, const char *url)
{
    FILE *to = flag_on(c, "json") ? stderr : stdout;
    if (browser_open(url)) {
        fprintf(stderr, "If no browser opens, visit:\n\n%s\n\n", url);
        return;
    }
    fprintf(to,
            "Automatic opening of the OIDC provider for login has failed. To complete the\n"
            "authentication, please visit your provider using the URL below:\n\n%s\n\n",
            url);
    fflush(to);
}

static int login_oidc(struct cli *c, struct login_args *args, struct acl_token **ret)
{
    const char *address = flag_text(c, "oidc-callback-addr");
    struct auth_url_reply *where;
    struct callback *cb;
    if (callback_listen(c, isempty(address) ? "localhost:4649" : address, &cb) < 0)
        return -1;
    args->redirect = callback_url(cb);
    args->nonce = callback_nonce(c);
    int r = send_args(c, "/v1/acl/oidc/auth-url", &auth_url_args_schema, args,
                      &auth_url_reply_schema, (void **)&where);
    if (r == 0 && where) {
        open_url(c, where->url);
        r = callback_wait(c, cb, args);
    }
    callback_close(cb);
    return r ? r
             : send_args(c, "/v1/acl/oidc/complete-auth", &complete_auth_args_schema, args,
                         &acl_token_schema, (void **)ret);
}

static int run_login(struct cli *c)
{
    const struct auth_method *m = NULL;
    struct acl_token *t = NULL;
    if (flag_text(c, "type"))
        fprintf(stderr, "warning: '-type' flag has been deprecated for nomad login command and "
                        "will be ignored.\n");
    int r = pick_method(c, &m);
    if (r)
        return r;
    struct login_args args = {.method = m->name, .token = flag_text(c, "login-token")};
    bool browser = streq(m->type, "OIDC");
    if (!browser && isempty(args.token))
        return fail(c, "You need to provide a login token.");
    if (browser)
        flag_warn_ignored(c, "login-token", "with an OIDC auth method");
    r = browser ? login_oidc(c, &args, &t)
                : send_args(c, "/v1/acl/login", &login_args_schema, &args, &acl_token_schema,
                            (void **)&t);
    if (r || !t)
        return fail_api(c, "performing login");
    if (!flag_on(c, "json"))
        say("Successfully logged in via %s and %s\n", m->type, m->name);
    return object_print(c, &token_view, t);
}

static const struct flag_def login_flags[] = {
    {"method", FLAG_TEXT, "<name>", "Name of the auth method, if not the cluster's default"},
    {"type", FLAG_TEXT, "<type>", "Ignored; accepted for compatibility"},
    {"oidc-callback-addr", FLAG_TEXT, "<host:port>",
     "Local address for the OIDC redirect (default localhost:4649)"},
    {"login-token", FLAG_TEXT, "<jwt>", "Token from the identity provider, for JWT methods"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command login_commands[] = {
    {"login", "", 0, 0, login_flags, run_login, .synopsis = "Get an ACL token from an auth method",
     .help = "Logs in through an identity provider and prints a new ACL token. An OIDC method "
             "opens a browser, and a JWT method needs -login-token. To use the token, set "
             "NOMAD_TOKEN to its secret ID.",
     .example = "nomad login -method=sso"},
    {NULL},
};
