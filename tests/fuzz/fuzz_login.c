// SPDX-License-Identifier: Apache-2.0
/* Fuzzes OIDC provider responses and binding rules. Bound role and policy names must be valid, and
 * every refusal must have an error message. */
#include <jansson.h>

#include "login/login.h"
#include "login/oidc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool is_so)
{
    if (!is_so)
        abort();
}

static void fuzz_responses(struct arena *a, struct str text)
{
    const struct auth_config c = {.client_id = "nomad", .client_secret = "s"};
    const struct oidc_request r = {"n", "s", "http://localhost/", NULL};
    struct oidc_provider p;
    struct oidc_tokens t;
    struct err err = {{0}};
    json_t *claims = json_pack("{s:s}", "sub", "x");
    if (oidc_read_provider(a, "x", text, &p, &err) == 0)
        require(oidc_auth_url(a, &p, &c, &r) && oidc_code_form(a, &p, &c, &r, "c", NULL));
    else
        require(*err.text);
    if (oidc_read_tokens(a, text, &t, &err) == 0)
        require(*t.id && !strpbrk(t.access, " \r\n"));
    (void)oidc_merge_userinfo(claims, text, &err);
    require(streq(json_string_value(json_object_get(claims, "sub")), "x"));
    json_decref(claims);
}

static void require_valid_names(const struct strs *l)
{
    for (size_t i = 0; i < l->n; i++)
        require(*l->items[i] && !strpbrk(l->items[i], "/ .\n\"$"));
}

/* Uses the text as a claim, a role name and a token name format. */
static void fuzz_binding_rule(struct arena *a, const char *text)
{
    struct skv value[] = {{"v", "x"}}, list[] = {{"/l", "x"}};
    struct auth_config c = {.claims = {value, 1}, .list_claims = {list, 1}};
    const struct auth_method m = {.name = "m", .type = "JWT", .token_name = text, .config = &c};
    struct binding_rule role = {.method = "m", .bind_type = "role", .bind_name = text},
                        by_value = {.method = "m", .bind_type = "policy"};
    void *rules[] = {&role, &by_value};
    json_t *claims = json_pack("{s:s, s:[s, s]}", "v", text, "l", text, "b");
    struct login_claims read;
    struct login_binding b;
    struct err err = {{0}};
    const char *name;
    by_value.bind_name = "${value.x}";
    if (claims && login_read_claims(a, &c, claims, &read, &err) == 0) {
        if (login_bind(a, &(struct objs){rules, 2}, &m, &read, &b, &err) == 0) {
            require_valid_names(&b.roles);
            require_valid_names(&b.policies);
        } else {
            require(*err.text);
        }
        (void)login_token_name(a, &m, &read, &name, &err);
    }
    json_decref(claims);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct str text = str_n((const char *)data, size);
    fuzz_responses(a, text);
    fuzz_binding_rule(a, arena_str(a, text));
    return 0;
}
