// SPDX-License-Identifier: Apache-2.0
/* Judges the agent's configuration, its service and its drivers. */
#include <errno.h>

#include "doctor/judge.h"
#include "server/keys/own_certificate.h"
#include "drivers/traits.h"

void judge_config(struct doctor_report *r, const struct config_facts *f)
{
    const struct agent_config *c = f->config;
    if (f->is_denied) {
        doctor_add(r, "config", DOCTOR_INCOMPLETE, "not checked: %s", f->error);
        doctor_set_fix(r, "Run this command as root.");
        return;
    }
    if (f->error) { /* The further lines quote the file, which may hold secrets. */
        doctor_add(r, "config", DOCTOR_FAILED, "%.*s", (int)strcspn(f->error, "\n"), f->error);
        doctor_set_fix(
            r, "Correct the configuration (see nomad.hcl(5)), or name another one with -config.");
        return;
    }
    const char *role = !c->server.enabled  ? "client"
                       : c->client.enabled ? "server and client"
                                           : "server";
    doctor_add(r, "config", DOCTOR_OK, "%s in region %s%s", role, c->region,
               f->ignores_tls ? "; valid apart from the tls block" : "");
    for (size_t i = 0; i < c->warnings.n; i++) {
        const char *text = c->warnings.items[i];
        if (f->ignores_tls && strstr(text, "tls."))
            continue;
        doctor_add(r, "config", DOCTOR_WARNING, "%.*s", (int)strcspn(text, "\n"), text);
        doctor_set_fix(r, "Correct or remove the setting (see nomad.hcl(5)).");
    }
}

static const char *get_property(const struct service_facts *f, const char *name)
{
    return nonull(smap_get(&f->properties, name));
}

static void judge_active_service(struct doctor_report *r, const struct service_facts *f)
{
    static const char mark[] = "WARNING: ";
    const char *warning = strstr(get_property(f, "StatusText"), mark);
    if (warning) {
        const bool is_fatal =
            strstr(warning, WARNING_ACLS_OFF) || strstr(warning, WARNING_KEK_MISSING);
        doctor_add(r, "service", is_fatal ? DOCTOR_FAILED : DOCTOR_WARNING,
                   "nomad.service reports: %s", warning + strlen(mark));
        doctor_set_fix(r, "See the other findings, and `journalctl -u nomad`.");
    }
    if (streq(get_property(f, "UnitFileState"), "disabled")) {
        doctor_add(r, "service", DOCTOR_WARNING,
                   "nomad.service is running, but does not start at boot");
        doctor_set_fix(r, "Enable the service.");
        doctor_add_command(r, "systemctl", "enable", "nomad");
    } else if (!warning) {
        doctor_add(r, "service", DOCTOR_OK, "nomad.service is running");
    }
}

static void judge_failed_service(struct doctor_report *r, const struct service_facts *f)
{
    const char *text = get_property(f, "StatusText");
    const bool names_cause = *text && !has_prefix(text, "running");
    doctor_add(r, "service", DOCTOR_FAILED, "nomad.service has failed (%s, status %s)%s%s",
               get_property(f, "Result"), get_property(f, "ExecMainStatus"),
               names_cause ? ": " : "", names_cause ? text : "");
    doctor_set_fix(r,
                   "Remove the cause, which `journalctl -u nomad` shows, and restart the service.");
    doctor_add_command(r, "systemctl", "reset-failed", "nomad");
    doctor_add_command(r, "systemctl", "restart", "nomad");
}

void judge_service(struct doctor_report *r, const struct service_facts *f)
{
    const char *state = get_property(f, "ActiveState"), *load = get_property(f, "LoadState");
    if (f->error) {
        doctor_add(r, "service", DOCTOR_INCOMPLETE, "not checked: %s", f->error);
    } else if (list_has("active reloading", state)) {
        judge_active_service(r, f);
    } else if (streq(state, "failed") || has_prefix(get_property(f, "SubState"), "auto-restart")) {
        judge_failed_service(r, f);
    } else if (!streq(state, "inactive")) {
        doctor_add(r, "service", DOCTOR_WARNING, "nomad.service is %s", state);
        doctor_set_fix(
            r, "Run this command again. If the state persists, read `journalctl -u nomad`.");
    } else if (f->agent_pid) {
        doctor_add(r, "service", DOCTOR_WARNING, "the agent (PID %d) runs outside nomad.service",
                   f->agent_pid);
        doctor_set_fix(r, "Make sure that it starts at boot, or replace it with the service.");
    } else if (streq(load, "not-found")) {
        doctor_add(r, "service", DOCTOR_WARNING, "nomad.service is not installed");
        doctor_set_fix(r, "Install the nomad package.");
    } else {
        doctor_add(r, "service", DOCTOR_WARNING, "nomad.service is not running");
        doctor_set_fix(r, "Start the service once the configuration is complete.");
        if (streq(load, "masked"))
            doctor_add_command(r, "systemctl", "unmask", "nomad");
        doctor_add_command(r, "systemctl", "enable", "--now", "nomad");
    }
}

void judge_driver(struct doctor_report *r, const struct driver *d, const struct driver_info *info,
                  bool is_root)
{
    const char *why = info->health_description;
    if (isempty(why))
        return;
    const char *version =
        smap_get(&info->attributes, arena_printf(r->arena, "driver.%s.version", d->name));
    /* A refused connection is normal, because the daemon need not be installed. */
    const bool is_absent = driver_uses_daemon(d) && strstr(why, strerror(ECONNREFUSED));
    const bool is_broken =
        info->detected || (driver_uses_daemon(d) && strstr(why, strerror(ETIMEDOUT)));
    if (info->healthy) {
        doctor_add(r, "driver", DOCTOR_OK, "%s%s%s is available", d->name, version ? " " : "",
                   nonull(version));
    } else if (!is_root && strstr(why, strerror(EACCES))) {
        doctor_add(r, "driver", DOCTOR_INCOMPLETE, "not checked: %s: %s", d->name, why);
    } else if (is_broken) {
        doctor_add(r, "driver", DOCTOR_WARNING, "%s is unhealthy: %s", d->name, why);
        doctor_set_fix(r, "%s The agent detects the change by itself.",
                       driver_uses_daemon(d) ? "Correct the cause, and restart the daemon."
                                             : "Correct the cause.");
    } else {
        doctor_add(r, "driver", DOCTOR_SKIPPED, "%s is unavailable: %s%s", d->name, why,
                   is_absent ? " (not installed, or stopped)" : "");
    }
}
