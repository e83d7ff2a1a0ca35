// SPDX-License-Identifier: Apache-2.0
/* Validates the certificates of the `tls` block and reports when they expire. */
#include <stdio.h>

#include "agent/config_parts.h"
#include "agent/parts.h"
#include "agent/renewal_policy.h"
#include "base/log.h"

#define DAY (24 * NSEC_HOUR)
enum { WARN_DAYS = 30 };

struct tls_options agent_tls_options(const struct agent_config *c)
{
    return (struct tls_options){
        .ca_file = c->tls.ca_file,
        .cert_file = c->tls.cert_file,
        .key_file = c->tls.key_file,
        .min_version = c->tls.tls_min_version,
        .ciphers = c->tls.tls_cipher_suites,
        .prefer_server_ciphers = c->tls.tls_prefer_server_cipher_suites,
    };
}

/* With tls.rpc, all agents must share one CA. A certificate only for HTTP may come from any CA. */
static int check_certificate(const struct agent_config *c, struct tls_config *tls, nsec_t now,
                             struct err *err)
{
    char name[256];
    struct err why = {{0}};
    bool server = c->tls.rpc && c->server.enabled;
    snprintf(name, sizeof(name), "server.%s.nomad", c->region);
    const struct tls_use use = {.calls = c->tls.rpc,
                                .serves = server,
                                .name = server && c->tls.verify_server_hostname ? name : NULL};
    if (tls_config_check(tls, &use, now, &why) == 0)
        return 0;
    const char *remedy = !c->tls.auto_renew ? ""
                         : server           ? "; a running server replaces it by itself"
                                            : "; " REJOIN_HINT;
    return config_refuse(c, &c->tls.cert_file, err, "\"%s\" %s%s", c->tls.cert_file, why.text,
                         remedy);
}

int agent_config_check_tls(const struct agent_config *c, nsec_t now, struct err *err)
{
    struct tls_options o = agent_tls_options(c);
    struct tls_config *tls;
    if (!c->tls.rpc && !c->tls.http)
        return 0;
    int r = tls_config_new(&o, &tls, err);
    if (r < 0)
        return err_wrap(err, r, "tls");
    r = check_certificate(c, tls, now, err);
    tls_config_free(tls);
    return r;
}

/* ---- while the agent runs ---- */

static int64_t days_left(nsec_t end, nsec_t now)
{
    return end >= now ? (end - now) / DAY : -1 - (now - end) / DAY;
}

/* Appends nothing unless the certificate expires within WARN_DAYS. */
static void describe_expiry(struct buf *b, const char *what, const char *file, nsec_t end,
                            nsec_t now)
{
    int64_t days = days_left(end, now);
    if (!end || days > WARN_DAYS)
        return;
    buf_printf(b, "%s%s %s ", b->n ? "; " : "", what, file);
    if (days < 0)
        buf_addz(b, "has expired on ");
    else
        buf_printf(b, "expires in %lld day%s, on ", (long long)days, days == 1 ? "" : "s");
    time_format_rfc3339(b, end);
}

void agent_describe_certificates(struct agent *a, nsec_t now, struct buf *b)
{
    nsec_t own, ca;
    if (!a->tls)
        return;
    tls_config_ends(a->tls, &own, &ca);
    if (!a->now->tls.auto_renew)
        describe_expiry(b, "the certificate", a->now->tls.cert_file, own, now);
    describe_expiry(b, "the CA", a->now->tls.ca_file, ca, now);
}

void agent_certificate_metrics(struct agent *a, nsec_t now, metric_cb cb, void *ctx)
{
    static const char *const labels[] = {"ca_file", "cert_file"};
    nsec_t ends[2];
    if (!a->tls)
        return;
    tls_config_ends(a->tls, &ends[1], &ends[0]);
    for (size_t i = 0; i < ARRAY_LEN(ends); i++)
        if (ends[i])
            cb(ctx, &(struct metric){.name = "nomad.tls.days_left",
                                     .value = (double)days_left(ends[i], now),
                                     .labels = &(struct metric_label){"file", labels[i]},
                                     .n_labels = 1});
}

void agent_warn_of_certificates(struct agent *a, nsec_t now)
{
    cleanup_buf struct buf b = {0};
    struct err err = {{0}};
    agent_describe_certificates(a, now, &b);
    if (b.n)
        log_warn("agent", "%s; put new files in their place and reload the agent", b.p);
    if (a->tls && check_certificate(a->now, a->tls, now, &err) < 0)
        log_error("agent", "other agents will refuse this one: %s", err.text);
}
