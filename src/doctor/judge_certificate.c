// SPDX-License-Identifier: Apache-2.0
/* Judges the files of the `tls` block. */
#include <errno.h>
#include <sys/stat.h>

#include "agent/renewal_policy.h"
#include "doctor/judge.h"

#define CHECK "certificate"
#define EXPIRY_WARNING (30 * 24 * NSEC_HOUR)

static const char *format_time(struct arena *a, nsec_t t)
{
    char text[32];
    return arena_strndup(a, text, (size_t)(put_rfc3339(text, t) - text));
}

static void advise_new_certificate(struct doctor_report *r, const struct agent_config *c)
{
    if (c->tls.auto_renew && c->server.enabled)
        doctor_set_fix(r, "Run `nomad setup server`, which replaces the files or says how.");
    else if (c->tls.auto_renew)
        doctor_set_fix(r, "To get a new certificate, " REJOIN_HINT ".");
    else
        doctor_set_fix(
            r,
            "Run `nomad tls cert create -%s -region %s` in the directory of the cluster's "
            "CA, install the files as %s and %s, and reload the agent.",
            c->server.enabled ? "server" : "client", c->region, c->tls.cert_file, c->tls.key_file);
}

static void advise_new_ca(struct doctor_report *r)
{
    doctor_set_fix(r, "Follow \"Rotating the CA\" in the manual's page on TLS certificates.");
}

void judge_certificate(struct doctor_report *r, const struct agent_config *c,
                       const struct certificate_facts *f)
{
    const char *error = f->load_error ?: f->verify_error;
    if (!c->tls.rpc && f->is_exposed) {
        doctor_add(
            r, CHECK, DOCTOR_WARNING,
            "RPC has no TLS, so anyone who reaches a server can run programs on the clients");
        doctor_set_fix(r, "Create certificates, and set tls.rpc on all agents.");
    }
    if (!c->tls.rpc && !c->tls.http)
        return;

    if (f->open_error == -EACCES && !f->is_root) {
        doctor_add_needs_root(r, CHECK, arena_printf(r->arena, "read %s", f->unreadable));
    } else if (f->open_error) {
        doctor_add(r, CHECK, DOCTOR_FAILED, "%s: %s", f->unreadable, strerror(-f->open_error));
        if (c->tls.auto_renew)
            advise_new_certificate(r, c);
        else
            doctor_set_fix(r, "Restore the file, or correct its path in the tls block.");
    } else if (error) {
        doctor_add(r, CHECK, DOCTOR_FAILED, "%.*s", (int)strcspn(error, "\n"), error);
        if (f->load_error && !c->tls.auto_renew)
            doctor_set_fix(r, "Correct the tls block. Its files must be in PEM format, and the key "
                              "must belong to the certificate.");
        else if (strstr(error, "is not valid before"))
            doctor_set_fix(
                r, "Correct the clock of this machine, or of the one that issued the certificate.");
        else if (f->ca_expires && f->ca_expires < f->now)
            advise_new_ca(r);
        else
            advise_new_certificate(r, c);
    } else if (c->tls.rpc && c->tls.verify_server_hostname && !f->has_agent_name) {
        doctor_add(r, CHECK, DOCTOR_FAILED,
                   "%s lacks the DNS name \"client.%s.nomad\", so the servers refuse it",
                   c->tls.cert_file, c->region);
        advise_new_certificate(r, c);
    } else if (f->ca_expires && f->ca_expires - f->now < EXPIRY_WARNING) {
        doctor_add(r, CHECK, DOCTOR_WARNING, "the CA in %s expires on %s", c->tls.ca_file,
                   format_time(r->arena, f->ca_expires));
        advise_new_ca(r);
    } else if (f->is_overdue) {
        doctor_add(r, CHECK, DOCTOR_WARNING, "the renewal of %s is overdue, and it expires on %s",
                   c->tls.cert_file, format_time(r->arena, f->expires));
        doctor_set_fix(r, "Start the agent. If it runs, its status names the cause.");
    } else if (!c->tls.auto_renew && f->expires - f->now < EXPIRY_WARNING) {
        doctor_add(r, CHECK, DOCTOR_WARNING, "%s expires on %s", c->tls.cert_file,
                   format_time(r->arena, f->expires));
        advise_new_certificate(r, c);
    } else {
        doctor_add(r, CHECK, DOCTOR_OK, "%s is valid until %s", c->tls.cert_file,
                   format_time(r->arena, f->expires));
    }

    if (f->key_mode & (S_IRWXG | S_IRWXO)) {
        doctor_add(r, CHECK, DOCTOR_WARNING, "the mode %04o of %s grants access to other users",
                   f->key_mode & ACCESSPERMS, c->tls.key_file);
        doctor_set_fix(r, "Restrict the key to its owner.");
        doctor_add_command(r, "chmod", "0600", c->tls.key_file);
    }
}
