# SPDX-License-Identifier: Apache-2.0
"""Mutants of templates, credentials, services and checks."""

from mutation.mutant import Case, Mutant, Search

MUTANTS = [
    Mutant(
        "a new credential is rendered with the last usable inputs",
        "src/client/template/deps.c",
        "tpl->has_new_lease && tpl->has_stored_inputs && !tpl->first_change",
        "false",
        Case(
            "client-template_hook",
            "a_new_lease_falls_back_to_the_stored_inputs_if_a_key_is_missing",
        ),
    ),
    Mutant(
        "a template that is rendered once keeps its leases",
        "src/client/template/deps.c",
        "        drop_unleased_keys(tpl);",
        "        task_template_unwatch(tpl), (void)drop_unleased_keys;",
        Case("client-template_hook", "a_template_that_is_rendered_once_keeps_watching_its_leases"),
    ),
    Mutant(
        "an instance that returns after each restart is awaited",
        "src/client/template/damping.c",
        "m->returns += disrupted_at > m->returned_at;",
        "",
        Case(
            "client-damping",
            "a_member_that_returns_after_each_restart_is_awaited_for_a_limited_time",
        ),
    ),
    Mutant(
        "a check that fails in Consul after a restart is a sign of a loop",
        "src/client/template/service_lists.c",
        "tr->ctx->unlisted_at > d->restarted_at",
        "false",
        Case("client-template_hook", "an_instance_whose_check_failed_after_a_restart_is_awaited"),
    ),
    Mutant(
        "a restart of an instance does not change a file that has the time in it",
        "src/client/template/renderer.c",
        "key_lists_services(x->key)",
        "false",
        Case("client-render", "a_new_registration_of_the_same_instance_is_the_same_input"),
    ),
    Mutant(
        "the history of a list outlives the agent",
        "src/client/template/service_lists.c",
        "!stored->restarted_at ||",
        "true ||",
        Case("client-template_hook", "a_new_agent_remembers_which_instance_to_await"),
    ),
    Mutant(
        "a shutdown_delay does not outlast credentials",
        "src/client/task/task_fsm.c",
        "s->e->max_delay ?: INT64_MAX",
        "INT64_MAX",
        Case("client-policy", "expiring_credentials_shorten_the_shutdown_delay"),
        also=Search("tasks_sim", "--hours 12", bound=40),
    ),
    Mutant(
        "a lease that ends with a batch token waits for the next token",
        "src/client/template/source_vault.c",
        "action == LEASE_ACQUIRE && awaits_next_token(s)",
        "false && awaits_next_token(s)",
        Case(
            "client-source_vault",
            "a_lease_that_ends_with_a_batch_token_is_replaced_under_the_next_token",
        ),
    ),
    Mutant(
        "what was leased under a replaced token is read again",
        "src/client/template/source_vault.c",
        "    if (ends_with_old_token(s)) {",
        "    if (false) {",
        Case("client-source_vault", "a_new_token_replaces_leases_but_not_certificates"),
        also=Search("tasks_sim", "--hours 12", bound=40),
    ),
    Mutant(
        "a task hears of a new token together with its leases",
        "src/client/task/task_notify.c",
        "!hooks_are_refreshing(&tr->hooks)",
        "true",
        Case("client-template_hook", "a_token_is_not_announced_before_its_leases_are_replaced"),
        also=Search("tasks_sim", "--hours 12", bound=40),
    ),
    Mutant(
        "a new agent renders before it announces a token",
        "src/client/template/hook.c",
        "tt->state > TEMPLATES_AWAITED && is_outdated)",
        "tt->state > TEMPLATES_AWAITED && is_outdated && is_rendered(tt))",
        Case("client-template_hook", "a_new_agent_announces_no_token_before_it_has_rendered"),
    ),
    Mutant(
        "Vault is asked whether it has revoked a lease",
        "src/client/template/source_vault.c",
        ".is_verifiable = is_leased}",
        ".is_verifiable = false}",
        Case(
            "client-source_vault",
            "a_revoked_lease_is_noticed_and_a_forbidden_lookup_is_not_taken_for_one",
        ),
    ),
    Mutant(
        "a lease outlives the agent",
        "src/client/template/source_vault.c",
        "memory_file_write(&s->tr->ctx->dir, s->file_name, &held_schema, s->held);",
        "",
        Case("client-source_vault", "what_was_made_for_a_task_outlives_the_agent"),
        also=Search("tasks_sim", "--hours 12", bound=40),
    ),
    Mutant(
        "a task that follows services keeps its own while it restarts",
        "src/client/service/alloc_services.c",
        "if (tr && tr->keeps_services)",
        "if (false)",
        Case("client-template_hook", "a_task_keeps_its_services_while_a_list_restarts_it"),
    ),
    Mutant(
        "an instance that restarts on purpose stays in templates",
        "src/client/template/nomad_query.c",
        " streq(s->phase, REGISTRATION_RESTARTING) ||",
        "",
        Case("client-sources", "instances_whose_checks_fail_are_left_out"),
    ),
    Mutant(
        "checks count while Consul is away",
        "src/client/check/checks.c",
        "    nsec_t since = 1;\n",
        "if (ar->checks && !consul_is_available(ar->checks->all->consul)) return 1;"
        " nsec_t since = 1;",
        Case("client-check", "no_check_counts_as_passing_while_consul_is_unavailable"),
    ),
    Mutant(
        "what Consul has lost is registered again",
        "src/consul/sync.c",
        "if (!s->is_registered)",
        "if (false)",
        Search("tasks_sim", "--hours 12", bound=30),
    ),
    Mutant(
        "the end of an outage is reported",
        "src/client/task/credential.c",
        "task_outage_set(c->tr, c->kind->outage, NULL);",
        "",
        Search("tasks_sim", "--hours 12", bound=30),
    ),
]
