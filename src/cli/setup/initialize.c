// SPDX-License-Identifier: Apache-2.0
#include "cli/setup/initialize.h"

#include <errno.h>

#include "cli/setup/token_text.h"
#include "rpc/messages_keyring.h"
#include "server/keys/kek_store.h"

#define KEK_PATH "/v1/operator/keyring/outer"

/* The first root key appears shortly after the leader. */
static int check_keys(struct setup *s)
{
    struct val keys;
    const int r = api_value(s->cli, "/.well-known/jwks.json", &keys);
    const struct val *list = r ? NULL : val_get(keys, str_of("keys"));
    if (r || (list && list->type == VAL_LIST && list->list.n))
        return r;
    return err_set(&s->cli->err, -EAGAIN, "the server has not created its root key");
}

static int restore_snapshot(struct setup *s, const struct initialization *how)
{
    struct cli *c = s->cli;
    const struct kek_args key = {.key = str_n((const char *)how->recovery_key, KEY_SIZE)};
    setup_say(s, "Restoring the snapshot.");
    if (setup_bootstrap_acls(s) || setup_put(c, KEK_PATH, &kek_args_schema, &key, NULL, NULL))
        return -EIO;
    c->timeout_ms = 0;
    struct answer response = api_call_bytes(c, "PUT", "/v1/operator/snapshot", how->snapshot.bytes);
    buf_free(&response.body);
    setup_use_socket(c, NULL);
    return response.status != 200 || setup_wait(s, "the restored keys", check_keys);
}

static int keep_access_of_jobs(struct setup *s, const struct existing_cluster *e)
{
    OBJS_FOR (const struct acl_policy, policy, e->policies) {
        const char *path = arena_printf(s->cli->arena, "/v1/acl/policy/%s", policy->name);
        if (!s->dry_run && setup_put(s->cli, path, &acl_policy_schema, policy, NULL, NULL))
            return -EIO;
        setup_say(s,
                  "Job \"%s\" reads variables outside its own paths, so it gets the ACL policy %s. "
                  "Check that it fits.",
                  policy->job_acl->job_id, policy->name);
    }
    if (e->jobs && !e->ca)
        setup_say(
            s,
            "Jobs keep running. Tasks and scripts that call the API will need HTTPS and a token.");
    return 0;
}

int setup_configure_ca(struct cli *c, bool generate, nsec_t certificate_ttl)
{
    const struct setup_configure_args args = {.generate = generate,
                                              .certificate_ttl = certificate_ttl};
    return setup_put(c, "/v1/setup/ca", &setup_configure_args_schema, &args, NULL, NULL);
}

/* The first server obtains its certificate with a join token, like any other. */
static int enroll_self(struct setup *s, struct setup_files *files)
{
    struct cli *c = s->cli;
    const struct setup_token_args args = {.server = true, .node_pool = s->plan.node_pool};
    struct setup_token_reply *token;
    struct token_text text;
    return setup_fetch_info(c, NULL, &s->info) || setup_create_token(c, s->info, &args, &token) ||
           token_text_parse(c->arena, token->secret, &text, &c->err) ||
           setup_enroll(s, text.secret, false, files);
}

static int export_recovery_key(struct cli *c, const char **ret)
{
    struct kek_reply *reply;
    cleanup_buf struct buf text = {0};
    if (api_get(c, &kek_reply_schema, KEK_PATH, (void **)&reply))
        return -EIO;
    if (!reply || reply->key.n != KEY_SIZE)
        return err_set(&c->err, -EPROTO, "the server exported no key-encryption key");
    kek_format((const uint8_t *)reply->key.p, &text);
    *ret = arena_str(c->arena, buf_str(&text));
    return 0;
}

/* A client with jobs keeps running, so that an interrupted command leaves them supervised. It
 * pauses if they need policies, because their templates would lose their data until those exist. */
static int start_staging(struct setup *s, const struct initialization *how)
{
    const bool pauses = how->snapshot.state || !how->existing.jobs || how->existing.policies.n;
    const char *text = setup_plan_render_staging(s->cli->arena, &s->plan, pauses);
    /* Each `setup join -server` waits this long. The first leader stores the value in the state. */
    if (!agent_config_names(s->before, "autopilot"))
        text = arena_printf(s->cli->arena,
                            "%s\nautopilot {\n  server_stabilization_time = \"5s\"\n}\n", text);
    setup_use_socket(s->cli, NULL);
    return setup_stop_agent(s) || setup_write_file(s, SETUP_STAGING_CONFIG, text) ||
           setup_start_agent(s) || setup_wait(s, "the server to start", check_keys);
}

static int run_steps(struct setup *s, const struct initialization *how)
{
    const struct snap *restored = how->snapshot.state;
    const bool needs_ca = !how->existing.ca;
    struct setup_files files = {0};
    if (needs_ca)
        setup_say(s, "Creating the CA, the keys and the management token.");
    return start_staging(s, how) || (restored && restore_snapshot(s, how)) ||
           setup_ensure_root_token(s, NULL) || keep_access_of_jobs(s, &how->existing) ||
           setup_configure_ca(s->cli, needs_ca, how->certificate_ttl) || enroll_self(s, &files) ||
           (!restored && !s->is_enrolled && export_recovery_key(s->cli, &files.recovery_key)) ||
           setup_install(s, &files);
}

static void leave_staging(struct setup *s)
{
    const struct err cause = s->cli->err;
    if (setup_stop_agent(s) == 0 && (unlink(SETUP_STAGING_CONFIG) == 0 || errno == ENOENT) &&
        (!s->was_active || setup_start_agent(s) == 0))
        setup_say(s, "The agent has its previous configuration again.");
    s->cli->err = cause;
}

int setup_initialize(struct setup *s, const struct initialization *how)
{
    if (s->dry_run) {
        const struct setup_files files = {
            "", "", "", "", "", how->snapshot.state || s->is_enrolled ? NULL : ""};
        return keep_access_of_jobs(s, &how->existing) || setup_install(s, &files);
    }
    const int r = run_steps(s, how);
    if (r && !how->snapshot.state && !how->existing.ca)
        leave_staging(s);
    return r;
}

int setup_refresh_recovery_key(struct setup *s)
{
    const char *key;
    if (s->dry_run || access(SETUP_RECOVERY_KEY, F_OK) < 0)
        return 0;
    return export_recovery_key(s->cli, &key) ||
           setup_write_file(s, SETUP_RECOVERY_KEY, arena_printf(s->cli->arena, "%s\n", key));
}
