// SPDX-License-Identifier: Apache-2.0
/* Reads this machine's configuration, and validates the one that the plan would produce. */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "agent/nomad_data.h"
#include "agent/config_parts.h"
#include "agent/listen.h"
#include "base/address.h"
#include "cli/setup/setup.h"
#include "server/keys/authority.h"

#define DEFAULT_TIMEOUT (2 * NSEC_MIN)

/* Reads the directory as the agent will, but without the staging file. `own_file` takes the place
 * of setup.hcl, unless it is NULL. */
static int read_directory(struct cli *c, const char *own_file, struct agent_config **ret)
{
    struct agent_config *listing = agent_config_new(c->arena), *all = agent_config_new(c->arena);
    int r = agent_config_read(c->arena, listing, SETUP_DIR, &c->err);
    for (size_t i = 0; r == 0 && i < listing->loaded.n; i++) {
        const char *path = listing->loaded.items[i];
        if (own_file && strcmp(path, SETUP_CONFIG) >= 0)
            r = agent_config_read(c->arena, all, take_ptr(own_file), &c->err);
        if (r == 0 && !streq(path, SETUP_CONFIG) && !streq(path, SETUP_STAGING_CONFIG))
            r = agent_config_read(c->arena, all, path, &c->err);
    }
    if (r == 0 && own_file)
        r = agent_config_read(c->arena, all, own_file, &c->err);
    *ret = all;
    return r == 0 ? config_find_addresses(c->arena, all, &c->err) : r;
}

static int load_machine(struct setup *s)
{
    struct cli *c = s->cli;
    struct agent_config *own = s->old_own = agent_config_new(c->arena);
    s->operator_token = c->token;
    s->was_interrupted = access(SETUP_STAGING_CONFIG, F_OK) == 0;
    struct str text;
    s->old_ca = read_bytes(c, SETUP_CA, &text) == 0 ? text.p : NULL;
    s->is_enrolled = read_bytes(c, SETUP_CONFIG, &text) == 0 && text.n;
    if (read_directory(c, s->is_enrolled ? SETUP_CONFIG : NULL, &s->before))
        return -EINVAL;
    s->server_dir = config_server_dir(c->arena, s->before);
    s->client_dir = config_client_dir(c->arena, s->before);
    if (!s->is_enrolled && (nomad_data_check_server(c->arena, s->before, &c->err) < 0 ||
                            nomad_data_check_tasks(c->arena, s->before, &c->err) < 0))
        return -EEXIST;
    if (!s->is_enrolled)
        return setup_check_standalone(s->before, &c->err);
    if (agent_config_read(c->arena, own, SETUP_CONFIG, &c->err))
        return -EINVAL;
    if (!own->tls.auto_renew)
        return err_set(&c->err, -EEXIST,
                       SETUP_CONFIG " was not written by `nomad setup`; rename it");
    if (!s->before->tls.auto_renew)
        return config_refuse(s->before, &s->before->tls.auto_renew, &c->err,
                             "is off, so `nomad setup` no longer manages this machine");
    s->plan = s->old_plan = setup_plan_of(c->arena, own);
    return 0;
}

static int lock_machine(struct setup *s)
{
    struct err *err = &s->cli->err;
    if (geteuid() != 0)
        return err_set(err, -EPERM, "run this command as root");
    s->lock_fd = open(SETUP_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->lock_fd < 0)
        return err_set(err, -errno, "cannot open " SETUP_DIR ": %m; install the package first");
    if (access(SETUP_DIR, W_OK) < 0)
        return err_errno(err, -errno, "cannot write to " SETUP_DIR);
    return flock(s->lock_fd, LOCK_EX | LOCK_NB) < 0
               ? err_set(err, -EBUSY, "another `nomad setup` is running on this machine")
               : 0;
}

int setup_run(struct cli *c, int (*run)(struct setup *s))
{
    struct setup s = {c, flag_on(c, "dry-run"), flag_on(c, "json"), DEFAULT_TIMEOUT, .lock_fd = -1};
    umask(022);
    flag_warn_ignored(c, "address", "because the command sets up the machine that it runs on");
    const bool failed = setup_duration_flag(c, "timeout", &s.timeout) || lock_machine(&s) ||
                        setup_find_service(&s) || load_machine(&s) || run(&s);
    if (s.lock_fd >= 0)
        close(s.lock_fd);
    if (failed)
        return fail(c, "Error: %s\n%s", c->err.text,
                    s.changed && !s.dry_run
                        ? "Fix the cause, and run the same command again to finish."
                        : "This machine was not changed.");
    setup_report(&s);
    return 0;
}

/* --- the plan --- */

/* Returns the host of `address` if it is an IP address that other machines can use, or NULL. */
static const char *specific_ip(struct cli *c, const char *address)
{
    const char *ip = arena_str(c->arena, address_split(address).host);
    return address_is_ip(ip) && !address_is_wildcard(ip) && !address_is_loopback(ip) ? ip : NULL;
}

static int apply_address_flags(struct setup *s, const char *route_address)
{
    struct cli *c = s->cli;
    struct setup_plan *p = &s->plan;
    const char *bind = flag_text(c, "bind"), *advertise = flag_text(c, "advertise");
    if (bind && !address_is_ip(bind))
        return err_set(&c->err, -EINVAL, "-bind must be an IP address, not \"%s\"", bind);
    if (advertise && (!address_is_ip(advertise) || address_is_wildcard(advertise)))
        return err_set(&c->err, -EINVAL,
                       "-advertise must be one IP address without a port, not \"%s\"", advertise);
    if (!s->is_enrolled) {
        p->bind = specific_ip(c, s->before->addresses.rpc) ?: specific_ip(c, s->before->bind_addr);
        p->advertise = specific_ip(c, s->before->advertise.rpc);
    }
    if (bind)
        p->bind = address_is_wildcard(bind) ? NULL : bind;
    if (bind && p->bind && !streq(p->bind, s->old_plan.bind))
        p->advertise = NULL;
    p->advertise = advertise ?: p->advertise ?: p->bind;
    /* A client's address is left open if the agent finds it by itself, because it may change. */
    const char *found = specific_ip(c, listen_advertised(c->arena, NULL, "0.0.0.0", 1));
    const bool is_found = streq(found, route_address) && !strchr(nonull(found), ':');
    if (!p->advertise && (p->server || (!s->is_enrolled && !is_found)))
        p->advertise = route_address;
    const bool has_network =
        specific_ip(c, s->old_plan.advertise) || (p->servers.n && specific_ip(c, route_address));
    if (p->server && has_network &&
        (address_is_loopback(nonull(p->bind)) || address_is_loopback(nonull(p->advertise))))
        return err_set(&c->err, -EINVAL,
                       "other machines cannot reach a server on a loopback address");
    return 0;
}

static bool is_current_name(const struct setup *s, const char *name)
{
    char host[256] = "";
    (void)gethostname(host, sizeof(host) - 1);
    return streq(name, isempty(s->before->name) ? host : s->before->name);
}

static int apply_role_flags(struct setup *s)
{
    struct cli *c = s->cli;
    struct setup_plan *p = &s->plan;
    const char **names = flag_list(c, "additional-name");
    p->name = flag_text(c, "name") ?: p->name;
    if (s->old_plan.server && !streq(p->name, s->old_plan.name) && !is_current_name(s, p->name))
        return err_set(&c->err, -EINVAL, "a server cannot be renamed; remove it and add it again");
    p->datacenter = flag_text(c, "datacenter") ?: p->datacenter;
    if (flag_text(c, "no-client"))
        p->no_client = flag_on(c, "no-client");
    else if (!s->is_enrolled)
        p->no_client = p->server && !s->before->client.enabled;
    if (!p->server && (p->no_client || *names))
        return err_set(&c->err, -EINVAL, "-no-client and -additional-name are only for servers");
    if (*names)
        p->names = (struct strs){0};
    for (; *names; names++) {
        if (**names && !authority_accepts_name(*names))
            return err_set(&c->err, -EINVAL,
                           "-additional-name must be a DNS name or an IP address, not \"%s\"",
                           *names);
        if (**names)
            strs_add(c->arena, &p->names, *names);
    }
    return 0;
}

/* The certificates may not exist yet, so the TLS files are left out of the validation. */
static int validate_plan(struct setup *s)
{
    struct cli *c = s->cli;
    struct agent_config *own = agent_config_new(c->arena);
    const char *file = SETUP_CONFIG;
    const bool has_changed = setup_plan_has_changed(s);
    if ((has_changed && setup_memory_file(c, setup_plan_render(c->arena, &s->plan), &file)) ||
        agent_config_read(c->arena, own, file, &c->err) || read_directory(c, file, &s->after) ||
        setup_check_overrides(s->old_own, own, s->after, &c->err))
        return -EINVAL;
    const int r = config_finish_without_tls(c->arena, s->after, &c->err);
    if (r < 0 && has_changed && has_prefix(c->err.text, file)) {
        const struct err cause = c->err;
        err_set(&c->err, r, "the new setup.hcl%s", cause.text + strlen(file));
    }
    return r;
}

int setup_complete_plan(struct setup *s, const char *route_address)
{
    if (apply_role_flags(s) || apply_address_flags(s, route_address) || validate_plan(s))
        return -EINVAL;
    setup_warn_of_address(s);
    return setup_plan_has_changed(s) ? setup_check_ports(s) : 0;
}

int setup_check_running_tasks(struct setup *s)
{
    const bool has_lost_config = !s->is_enrolled && (s->old_ca || s->has_adopted_node);
    if (((s->before->client.enabled && !s->after->client.enabled) ||
         !streq(s->before->datacenter, s->after->datacenter)) &&
        !has_lost_config && s->has_running_tasks)
        return err_set(&s->cli->err, -EBUSY,
                       "-no-client or another -datacenter would take this machine away from the "
                       "tasks that run on it; drain it or stop their jobs first");
    return 0;
}

int setup_adopt_node(struct setup *s, const struct node *n)
{
    const char *wanted = flag_text(s->cli, "datacenter");
    /* A server that has restarted without the file has already moved its node to the default. */
    if (wanted && !streq(wanted, n->datacenter) && !streq(n->datacenter, s->before->datacenter))
        return err_set(&s->cli->err, -EINVAL,
                       "this node is in datacenter \"%s\"; repair it before you change that",
                       n->datacenter);
    s->has_adopted_node = true;
    s->plan.name = isempty(s->before->name) ? n->name : NULL;
    s->plan.datacenter = streq(n->datacenter, s->before->datacenter) ? NULL : n->datacenter;
    if (!streq(n->node_pool, "default") && !streq(n->node_pool, s->before->client.node_pool))
        s->plan.node_pool = n->node_pool;
    return 0;
}
