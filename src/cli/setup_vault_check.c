// SPDX-License-Identifier: Apache-2.0
/* setup vault -check: lists the jobs and nodes that cannot log in to Vault with an identity. */
#include "cli/verbs.h"
#include "model/version.h"
#include "rpc/messages_stub.h"

static const char jobs_without_identity[] =
    "any TaskGroups as g { any g.Tasks as t { t.Vault is not nil and "
    "not (any t.Identities as i { i.Name matches \"^" IDENTITY_VAULT "\" }) } }";

static void print_check_json(struct cli *c, const struct objs *jobs, const struct objs *nodes)
{
    struct buf out = {0};
    struct json_writer w = json_writer(&out, JSONF_PRETTY);
    jw_obj_begin(&w);
    jw_key(&w, "JobsWithoutVaultIdentity");
    jw_objs(&w, &job_stub_schema, jobs);
    jw_key(&w, "OutdatedNodes");
    jw_objs(&w, &node_stub_schema, nodes);
    jw_key(&w, "VaultTokens"); /* Servers never create Vault tokens. */
    jw_null(&w);
    jw_obj_end(&w);
    say("%s", print_text(c, &out));
}

static void print_check_text(struct cli *c, const struct objs *jobs, const struct objs *nodes)
{
    struct table t = {{0}};
    if (jobs->n == 0 && nodes->n == 0)
        say("Nomad cluster is ready to use workload identities with Vault.");
    if (jobs->n)
        say("Jobs Without Workload Identity for Vault\nSubmit these jobs again:\n%s\n",
            job_table(c, jobs));
    if (nodes->n == 0)
        return;
    table_head(&t, "ID|Name|Address|Version");
    OBJS_FOR (const struct node_stub, n, *nodes)
        table_row(&t, id_short(c, &n->id), n->name, n->address, n->version);
    say("Outdated Nodes\nUpgrade the agents of these nodes:\n%s", table_format(c->arena, &t));
}

int setup_vault_check(struct cli *c)
{
    struct objs jobs, nodes, outdated = {0};
    const char *path =
        arena_printf(c->arena, "/v1/jobs?filter=%s", url_escape(c, jobs_without_identity));
    if (api_get_list(c, &node_stub_schema, "/v1/nodes", &nodes))
        return fail_api(c, "querying nodes");
    if (!flag_text(c, "namespace"))
        c->ns = "*";
    if (api_get_list(c, &job_stub_schema, path, &jobs))
        return fail_api(c, "querying jobs");
    OBJS_FOR (struct node_stub, n, nodes)
        if (!version_matches(str_of(n->version), str_of(">= 1.7.0-a"), true) &&
            objs_add(c->arena, &outdated, n) < 0)
            return fail(c, "out of memory");
    if (flag_on(c, "json"))
        print_check_json(c, &jobs, &outdated);
    else
        print_check_text(c, &jobs, &outdated);
    return 0;
}
