// SPDX-License-Identifier: Apache-2.0
/* config validate, config reference: without an agent. */
#include "agent/settings.h"
#include "cli/verbs.h"

static int run_validate(struct cli *c)
{
    struct agent_config *config = agent_config_new(c->arena);
    for (int i = 0; i < c->n_args; i++)
        if (agent_config_read(c->arena, config, c->args[i], &c->err) < 0)
            return fail(c, "Error loading configuration from %s: %s", c->args[i], c->err.text);
    if (config->loaded.n == 0)
        fail(c, "No configuration loaded from %s", c->args[0]);
    int r = agent_config_finish(c->arena, config, &c->err);
    if (r == 0)
        r = agent_config_check_tls(config, now_wall(), &c->err);
    for (size_t i = 0; i < config->warnings.n; i++)
        fail(c, "Warning: %s", config->warnings.items[i]);
    if (r < 0)
        return fail(c, "%s\nConfiguration is invalid", c->err.text);
    say("Configuration is valid!");
    return 0;
}

static int run_reference(struct cli *c)
{
    struct buf b = {0};
    settings_reference(&b);
    fputs(nonull(b.p), stdout);
    buf_free(&b);
    return 0;
}

const struct cli_command config_commands[] = {
    {"config validate", "<path>...", 1, -1, NULL, run_validate,
     .synopsis = "Check agent configuration files",
     .help = "Reads files and directories as `nomad agent -config` does and checks the result, "
             "including certificates. Later files override earlier ones. Exits with 1 if an agent "
             "would not start with the configuration, or if other agents would reject it.",
     .example = "nomad config validate /etc/nomad.d"},
    {"config reference", "", 0, 0, NULL, run_reference,
     .synopsis = "Print a reference of all agent settings",
     .help = "Prints every agent setting with its type, default and description as Markdown.",
     .example = "nomad config reference"},
    {NULL},
};
