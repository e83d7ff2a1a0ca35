// SPDX-License-Identifier: Apache-2.0
/* Probes the agent's configuration, service, certificate and drivers with the agent's own code. */
#include <errno.h>

#include "agent/certificate_files.h"
#include "agent/config_parts.h"
#include "agent/listen.h"
#include "agent/nomad_data.h"
#include "agent/parts.h"
#include "agent/renewal_policy.h"
#include "base/child.h"
#include "client/env/alloc_file.h"
#include "doctor/probe.h"
#include "gossip/text_list.h"

enum { TEXT_MAX = 1 << 20 };

static int load_tls(const struct agent_config *c, struct tls_config **ret, struct err *err)
{
    const struct tls_options options = agent_tls_options(c);
    return tls_config_new(&options, ret, err);
}

/* Unusable TLS files are left to the certificate check, so that all other checks can still run. */
static int finish_config(struct arena *a, struct agent_config *c, struct config_facts *f,
                         struct err *err)
{
    struct tls_config *tls = NULL;
    f->ignores_tls = (c->tls.http || c->tls.rpc) && load_tls(c, &tls, NULL) < 0;
    tls_config_free(tls);
    return f->ignores_tls ? config_finish_without_tls(a, c, err) : agent_config_finish(a, c, err);
}

static const struct agent_config *probe_config(struct doctor_report *r, const char *const *paths,
                                               bool is_root)
{
    struct agent_config *c = agent_config_new(r->arena);
    struct config_facts f = {.config = c};
    struct err err = {{0}};
    int e = 0;
    for (const char *const *path = paths; e == 0 && *path; path++)
        e = agent_config_read(r->arena, c, *path, &err);
    if (e == 0 && !c->loaded.n)
        e = err_set(&err, -ENOENT, "%s has no *.hcl or *.json file", paths[0]);
    if (e == 0)
        e = finish_config(r->arena, c, &f, &err);
    f.error = e < 0 ? err.text : NULL;
    f.is_denied = e < 0 && !is_root && strstr(err.text, strerror(EACCES));
    judge_config(r, &f);
    return e < 0 ? NULL : c;
}

static void read_unit(struct arena *a, struct service_facts *f)
{
    static const char properties[] =
        "LoadState,ActiveState,SubState,UnitFileState,StatusText,Result,ExecMainStatus,MainPID";
    const struct child_spec spec = {
        .argv = (const char *[]){"systemctl", "show", "nomad.service", "-p", properties, NULL},
        .output_max = TEXT_MAX,
        .timeout = DOCTOR_PROBE_TIMEOUT};
    cleanup_buf struct buf out = {0};
    struct err err = {{0}};
    if (child_run(&spec, &out, NULL, &err) < 0)
        f->error = arena_printf(a, "systemctl: %s", err.text);
    for (struct str rest = buf_str(&out); rest.n;) {
        char *value = arena_str(a, str_take_line(&rest));
        const char *name = strsep(&value, "=");
        (void)smap_set(a, &f->properties, name, nonull(value));
    }
}

/* Returns the agent's PID. Testing the lock itself could make an agent fail that is starting. */
static pid_t probe_service(struct doctor_report *r, const struct doctor_context *x)
{
    struct service_facts f = {0};
    int64_t main_pid = 0;
    read_unit(r->arena, &f);
    if (x->config)
        f.agent_pid = probe_find_process(
            "/agent.lock", arena_printf(r->arena, "%s/agent.lock", x->config->data_dir));
    judge_service(r, &f);
    if (!x->is_root)
        (void)parse_i64(str_of(smap_get(&f.properties, "MainPID")), &main_pid);
    return f.agent_pid ?: (pid_t)main_pid;
}

static int read_remembered_servers(struct arena *a, const struct agent_config *c,
                                   struct strs *servers)
{
    cleanup_buf struct buf text = {0};
    const char *dir = c->server.enabled ? config_server_dir(a, c) : config_client_dir(a, c);
    if (c->server.enabled)
        return text_list_load(a, arena_printf(a, "%s/serf.members", dir), servers, NULL);
    const int r = plain_file_read(arena_printf(a, "%s/servers", dir), TEXT_MAX, &text, NULL);
    for (struct str rest = buf_str(&text); rest.n;) {
        const char *line = arena_str(a, str_take_line(&rest));
        if (address_is_place(line))
            (void)strs_add(a, servers, line);
    }
    return r;
}

void probe_agent(struct doctor_report *r, const char *const *config_paths, struct doctor_context *x)
{
    struct strs remembered = {0};
    struct err err = {{0}};
    x->is_root = geteuid() == 0;
    x->config = probe_config(r, config_paths, x->is_root);
    x->agent_pid = probe_service(r, x);
    if (!x->config)
        return;
    if (nomad_data_check(r->arena, x->config, &err) < 0)
        doctor_add(r, "migration", DOCTOR_FAILED, "%s", err.text);
    const int n = needed_ports_list(r->arena, x->config, x->ports);
    if (n < 0)
        abort();
    x->n_ports = (size_t)n;
    if (links_read(r->arena, &x->links, &err) < 0)
        doctor_add(r, "addresses", DOCTOR_INCOMPLETE, "not checked: %s", err.text);
    x->hides_servers = read_remembered_servers(r->arena, x->config, &remembered) == -EACCES;
    x->servers = doctor_list_servers(r->arena, x->config, &remembered, &x->links);
}

static bool certifies_role(struct arena *a, struct tls_config *tls, const char *role,
                           const char *region, nsec_t now)
{
    const struct tls_use use = {.name = arena_printf(a, "%s.%s.nomad", role, region)};
    return tls_config_check(tls, &use, now, NULL) == 0;
}

static void read_certificate(struct arena *a, const struct agent_config *c,
                             struct certificate_facts *f)
{
    const char *const files[] = {c->tls.ca_file, c->tls.cert_file, c->tls.key_file};
    struct tls_config *tls;
    struct err err = {{0}};
    struct stat st;
    if (stat(nonull(c->tls.key_file), &st) == 0 && S_ISREG(st.st_mode))
        f->key_mode = st.st_mode;
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (!isempty(files[i]) && access(files[i], R_OK) < 0) {
            f->unreadable = files[i];
            f->open_error = -errno;
            return;
        }
    if (load_tls(c, &tls, &err) < 0) {
        f->load_error = arena_strdup(a, err.text);
        return;
    }
    if (agent_config_check_tls(c, f->now, &err) < 0)
        f->verify_error = arena_strdup(a, err.text);
    f->has_agent_name = certifies_role(a, tls, "client", c->region, f->now) ||
                        certifies_role(a, tls, "server", c->region, f->now);
    tls_config_ends(tls, &f->expires, &f->ca_expires);
    tls_config_free(tls);
    struct certificate_files own;
    f->is_overdue = c->tls.auto_renew && (certificate_files_read(a, c, &own, NULL) < 0 ||
                                          renewal_is_overdue(own.issued.validity, f->now));
}

void probe_certificate(struct doctor_report *r, const struct doctor_context *x)
{
    struct certificate_facts f = {.now = now_wall(),
                                  .is_root = x->is_root,
                                  .is_exposed = probe_has_remote_servers(r->arena, x)};
    for (size_t i = 0; i < x->n_ports; i++)
        f.is_exposed |= x->ports[i].purpose == PORT_FOR_RPC && x->ports[i].is_public;
    if (x->config->tls.rpc || x->config->tls.http)
        read_certificate(r->arena, x->config, &f);
    judge_certificate(r, x->config, &f);
}

static const char *get_option(const struct driver_host *h, const char *name, const char *old_name)
{
    const char *value = smap_get(h->options, name);
    return isempty(value) ? smap_get(h->options, old_name) : value;
}

void probe_driver(struct doctor_report *r, const struct doctor_context *x, const struct driver *d)
{
    const struct driver_host all = agent_driver_host(r->arena, x->config);
    struct driver_host host = driver_host_of(&all, d);
    struct driver_info *info = model_new(&driver_info_schema, r->arena);
    host.is_root = true; /* The service runs as root, whoever runs this command. */
    host.probe_timeout = DOCTOR_PROBE_TIMEOUT;
    host.only = get_option(&host, "driver.allowlist", "driver.whitelist");
    host.except = get_option(&host, "driver.denylist", "driver.blacklist");
    if (driver_is_offered(&host, d->name))
        d->fingerprint(&host, r->arena, info);
    else
        info->health_description = DRIVER_DENIED;
    judge_driver(r, d, info, x->is_root);
}
