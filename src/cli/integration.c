// SPDX-License-Identifier: Apache-2.0
#include "cli/integration.h"

#include <curl/curl.h>
#include <errno.h>

#define DEFAULT_JWKS_URL "http://localhost:4646/.well-known/jwks.json"

const char *integration_env(const char *name, const char *fallback)
{
    const char *value = getenv(name);
    return isempty(value) ? fallback : value;
}

int integration_env_bool(struct integration *s, const char *name, bool *value)
{
    const char *text = integration_env(name, NULL);
    if (text && parse_bool(str_of(text), value) < 0)
        return err_set(&s->c->err, -EINVAL, "%s must be true or false, not \"%s\"", name, text);
    return 0;
}

const char *integration_jwks_conflict(const struct integration *s, const char *url, const char *ca)
{
    if (flag_text(s->c, "jwks-url") && !streq(url, s->jwks_url))
        return "-jwks-url";
    return s->jwks_ca && !streq(ca, s->jwks_ca) ? "-jwks-ca-file" : NULL;
}

/* ---- requests ---- */

struct response {
    struct integration *s;
    struct val value;
    int result;
};

static void response_cb(void *user, int status, struct str body)
{
    struct response *r = user;
    r->result = r->s->peer->decode(r->s->c, status, body, &r->value);
    uv_stop(&r->s->loop);
}

static struct response send_request(struct integration *s, const char *method, const char *ns,
                                    const char *path, const char *body)
{
    struct response response = {.s = s};
    const struct remote_request request = {
        .method = method,
        .path = arena_printf(s->c->arena, "/v1/%s", path),
        .body = str_of(body),
        .headers = {{s->peer->token_header, s->token},
                    {s->peer->namespace_header, ns},
                    s->extra_header},
    };
    s->c->err.text[0] = '\0';
    response.result = remote_send(s->remote, &request, response_cb, &response, NULL);
    if (response.result == 0)
        uv_run(&s->loop, UV_RUN_DEFAULT);
    if (response.result < 0)
        err_wrap(&s->c->err, response.result, "%s %s%s", method, s->config.address, request.path);
    return response;
}

int integration_get(struct integration *s, const char *ns, const char *path, struct val *ret)
{
    struct response response = {0};
    if (!s->ns_missing || !streq(ns, s->ns))
        response = send_request(s, "GET", ns, path, NULL);
    if (response.result < 0 && response.result != -ENOENT)
        return response.result;
    *ret = response.value;
    return 0;
}

/* ---- creating and deleting; these functions return the exit code ---- */

static bool user_agrees(struct cli *c, const char *question, const char *canceled, int *ret_code)
{
    return flag_on(c, "y") ||
           confirmed(c, arena_printf(c->arena, "%s [y/N]", question), canceled, ret_code);
}

static int fail_lookup(struct integration *s)
{
    return fail(s->c, "Error querying %s: %s", s->peer->name, s->c->err.text);
}

static void print_preview(struct cli *c, const struct integration_object *o)
{
    cleanup_buf struct buf text = {0};
    struct val body;
    if (o->preview)
        buf_addz(&text, o->preview);
    else if (val_from_json(c->arena, str_of(o->body), &body, &c->err) == 0)
        val_to_json(body, &text, JSONF_PRETTY);
    say("\nThe %s will be:\n%s", o->title, nonull(text.p));
}

static int create_objects(struct integration *s)
{
    static const char canceled[] =
        "The setup is incomplete. Run the command again to finish it, or with -destroy to undo it.";
    struct cli *c = s->c;
    for (const integration_lookup_cb *lookup = s->peer->objects; *lookup; lookup++) {
        struct integration_object o = {0};
        int code;
        if ((*lookup)(s, &o) < 0)
            return fail_lookup(s);
        if (o.exists && o.conflict)
            return fail(c,
                        "The %s already exists and does not match %s. Change it in %s, or run "
                        "this command with -destroy first.",
                        o.title, o.conflict, s->peer->name);
        if (o.exists)
            say("The %s already exists.", o.title);
        if (o.exists || !o.title)
            continue;
        print_preview(c, &o);
        if (!user_agrees(c, "Create it?", canceled, &code))
            return code;
        if (send_request(s, "PUT", o.ns, o.create_path, o.body).result < 0)
            return fail(c, "Error creating the %s: %s", o.title, c->err.text);
        s->ns_missing = false; /* The namespace is the first object. */
        say("Created %s.", o.title);
    }
    say("\n%s now accepts workload identities. Add this to the configuration of all agents:\n",
        s->peer->name);
    s->peer->print_agent_config(s);
    return 0;
}

static int delete_objects(struct integration *s)
{
    struct cli *c = s->c;
    struct objs found = {0};
    int code = 0;
    for (const integration_lookup_cb *lookup = s->peer->objects; *lookup; lookup++) {
        struct integration_object o = {0};
        if ((*lookup)(s, &o) < 0)
            return fail_lookup(s);
        if (o.exists && o.delete_path &&
            objs_add(c->arena, &found, arena_memdup(c->arena, &o, sizeof(o))) < 0)
            return fail(c, "out of memory");
    }
    if (found.n == 0) {
        say("Nothing to delete.");
        return 0;
    }
    say("These objects will be deleted, and running workloads will lose their tokens:");
    OBJS_FOR (const struct integration_object, o, found)
        say("  * %s", o->title);
    if (!user_agrees(c, "Delete them?", "Nothing was deleted.", &code))
        return code;
    while (found.n) {
        const struct integration_object *o = found.items[--found.n];
        if (send_request(s, "DELETE", o->ns, o->delete_path, NULL).result < 0)
            code = fail(c, "Error deleting the %s: %s", o->title, c->err.text);
        else
            say("Deleted %s.", o->title);
    }
    return code;
}

static int read_jwks_flags(struct integration *s)
{
    struct cli *c = s->c;
    const char *url = flag_text(c, "jwks-url"), *file = flag_text(c, "jwks-ca-file");
    struct str ca = {0};
    s->jwks_url = url ? url : DEFAULT_JWKS_URL;
    if (!has_prefix(s->jwks_url, "http://") && !has_prefix(s->jwks_url, "https://"))
        return fail(c, "-jwks-url must begin with http:// or https://");
    if (file && read_text(c, file, &ca) < 0)
        return fail_api(c, "reading -jwks-ca-file");
    if (file && !strstr(nonull(ca.p), "-----BEGIN CERTIFICATE-----"))
        return fail(c, "-jwks-ca-file: %s contains no PEM certificate", file);
    s->jwks_ca = ca.p;
    return 0;
}

static bool user_confirms_address(struct integration *s, int *ret_code)
{
    struct arena *a = s->c->arena;
    const char *question = arena_printf(a, "Use %s at %s%s%s?", s->peer->name, s->config.address,
                                        s->ns ? " with the namespace " : "", nonull(s->ns));
    const char *canceled =
        arena_printf(a, "Set %s and run the command again.", s->peer->address_variable);
    return user_agrees(s->c, question, canceled, ret_code);
}

int integration_run(struct cli *c, const struct integration_peer *peer)
{
    struct integration s = {.c = c, .peer = peer};
    int code = read_jwks_flags(&s);
    if (code)
        return code;
    if (!flag_on(c, "y") && !isatty(STDIN_FILENO))
        return fail(c, "This command requires -y option when running in non-interactive mode");
    if (peer->configure(&s) < 0)
        return fail_api(c, "reading the environment");
    if (!user_confirms_address(&s, &code))
        return code;
    if (uv_loop_init(&s.loop) < 0)
        return fail(c, "Cannot create an event loop");
    s.config.timeout = NSEC_MIN; /* The peer fetches the signing keys before it responds. */
    curl_global_init(CURL_GLOBAL_DEFAULT);
    s.remote = remote_new(&s.loop, &s.config);
    if (!s.remote)
        code = fail(c, "out of memory");
    else
        code = flag_on(c, "destroy") ? delete_objects(&s) : create_objects(&s);
    remote_free(s.remote);
    uv_run(&s.loop, UV_RUN_DEFAULT);
    uv_loop_close(&s.loop);
    return code;
}
