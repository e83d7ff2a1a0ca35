// SPDX-License-Identifier: Apache-2.0
/* Reading the configuration again while the agent runs: SIGHUP, `systemctl reload`, the API. */
#include <errno.h>

#include "agent/config_parts.h"
#include "agent/log_outputs.h"
#include "agent/parts.h"
#include "agent/renewal.h"

void agent_apply_live(struct agent *a)
{
    log_set_level((enum log_level)log_level_of(a->now));
    log_outputs_reopen();
    agent_reopen_audit(a);
    if (a->http && http_server_set_headers(a->http, &a->now->http_api_response_headers) < 0)
        log_warn("agent", "http_api_response_headers: out of memory, the old ones stay");
    if (a->client && a->now->tls.http)
        client_set_tls_files(a->client, a->now->tls.ca_file, a->now->tls.cert_file,
                             a->now->tls.key_file);
    if (a->client && client_reload(a->client, &a->now->client.host_volume) < 0)
        log_warn("agent", "client.host_volume: out of memory, the old ones stay");
}

/* Settings that wait for a restart keep the values the agent runs with. */
static void keep_running(struct agent_config *fresh, const struct agent_config *started)
{
    for (size_t i = 0; i < n_settings; i++)
        if (setting_has_value(&settings[i]) && settings[i].use != USE_LIVE)
            memcpy(field_ptr(&settings[i].f, fresh), field_ptr(&settings[i].f, started),
                   settings[i].f.size);
}

static int take_over(struct agent *a, struct arena *m, struct agent_config *fresh)
{
    struct strs live = {0}, restart = {0};
    int r = agent_config_changes(m, a->now, fresh, &live, &restart);
    if (r < 0)
        return r;
    for (size_t i = 0; i < fresh->warnings.n; i++)
        log_warn("agent", "%s", fresh->warnings.items[i]);
    keep_running(fresh, a->config);
    a->now = fresh;
    agent_apply_live(a);
    for (size_t i = 0; i < live.n; i++)
        log_info("agent", "changed: %s", live.items[i]);
    for (size_t i = 0; i < restart.n; i++)
        log_warn("agent", "needs a restart of the agent: %s", restart.items[i]);
    log_info("agent", "configuration reloaded: %zu changed, %zu wait for a restart", live.n,
             restart.n);
    return 0;
}

int agent_reload(struct agent *a, struct err *err)
{
    struct arena *m = arena_new(0);
    struct agent_config *fresh;
    notify_reloading();
    int r = m ? agent_configure(m, a->config->argc, a->config->argv, &fresh, err) : -ENOMEM;
    if (r == 0)
        r = agent_config_check_tls(fresh, now_wall(), err);
    if (r == 0)
        r = agent_reload_tls(a, fresh, err);
    if (r == 0)
        r = take_over(a, m, fresh);
    if (r < 0) {
        const char *why = err->text[0] ? err->text : "out of memory";
        log_error("agent", "the configuration cannot be reloaded, the old one stays: %.*s",
                  (int)strcspn(why, "\n"), why);
        arena_free(m);
    } else {
        arena_free(a->now_arena);
        a->now_arena = m;
        agent_recheck_renewal(a);
        agent_warn_of_certificates(a, now_wall());
        agent_look_at_status(a);
    }
    notify_ready(a->status);
    return r;
}
