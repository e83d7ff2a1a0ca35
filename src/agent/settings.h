// SPDX-License-Identifier: Apache-2.0
/* The table of all settings: parser, merge, defaults, checks, reload, `nomad agent -h` and the
 * configuration's manual page are driven by it. Names, types and defaults are Nomad's (1.0.18 and
 * 2.0.5); a default that differs is said in the text. */
#pragma once
#include "agent/config.h"
#include "model/setting.h"

extern const struct setting *settings;
extern size_t n_settings;

/* The flags of `nomad agent`, in the order of its help; false at the end. *i starts at 0. */
struct agent_flag {
    const char *name, *arg, *text, *def;
};
bool agent_flag_next(size_t *i, struct agent_flag *ret);

static inline bool setting_has_value(const struct setting *s)
{
    return s->f.size > 0;
}
const struct setting *setting_by_flag(struct str flag); /* NULL: none has it */
/* The reference as Markdown, for docs/configuration.md and the manual page. */
void settings_reference(struct buf *out);
/* The options of `nomad agent -h`. */
void settings_usage(struct buf *out);

/* The following definitions format help text for `nomad agent` and for the other commands. */
enum { USAGE_WIDTH = 79 };
/* Appends a wrapped paragraph. The caller has already filled the first line up to `indent`. */
void usage_add_wrapped(struct buf *out, const char *text, int indent);
/* Appends an option and its description in two columns. `arg` is NULL for a boolean option. */
void usage_add_option(struct buf *out, const char *name, const char *arg, const char *text);

#define AGENT_HELP                                                                                 \
    "Runs a server, a client or both until it is stopped. Tasks are systemd units and keep "       \
    "running without the agent, except with -dev. SIGHUP reloads the configuration."
#define AGENT_EXAMPLE "nomad agent -config=/etc/nomad.d"
/* Returns where the settings of the i-th driver begin in a configuration. */
size_t agent_config_driver_offset(size_t i);
