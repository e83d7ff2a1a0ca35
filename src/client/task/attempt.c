// SPDX-License-Identifier: Apache-2.0
#include "client/task/attempt.h"

#include <errno.h>
#include <unistd.h>

#include "client/env/secrets.h"
#include "client/task/network_block.h"
#include "client/task/runtime_dir.h"
#include "client/task/task_csi.h"
#include "client/task/task_devices.h"
#include "client/task/task_journal.h"
#include "drivers/cores.h"
#include "drivers/traits.h"

static const char *const env_denylist[] = {
    "AWS_ACCESS_KEY_ID",
    "AWS_METADATA_URL",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "CONSUL_HTTP_TOKEN",
    "CONSUL_HTTP_TOKEN_FILE",
    "CONSUL_LICENSE",
    "CONSUL_LICENSE_PATH",
    "CONSUL_TOKEN",
    "GOOGLE_APPLICATION_CREDENTIALS",
    "GOOGLE_OAUTH_ACCESS_TOKEN",
    "NOMAD_LICENSE",
    "NOMAD_LICENSE_PATH",
    "NOMAD_TOKEN",
    "VAULT_LICENSE",
    "VAULT_LICENSE_PATH",
    "VAULT_TOKEN",
    NULL,
};

void attempt_free(struct attempt *at)
{
    arena_free(at->a);
    if (at->stdin_fd >= 0)
        close(at->stdin_fd);
}

/* Returns the env.denylist option, or the default list. */
static const char *const *denied_env(const struct client_env *env, struct arena *a)
{
    const char *list = env_option(env, "env.denylist", "env.blacklist");
    const char **names = isempty(list) ? NULL : arena_array(a, const char *, strlen(list) + 1);
    if (!names)
        return env_denylist;
    for (size_t n = 0; *(list += strspn(list, ", ")); list += strcspn(list, ", "))
        names[n++] = nonull(arena_strndup(a, list, strcspn(list, ", ")));
    return names;
}

/* With `own_root`, the variables name directories as the task sees them, not as the host does. */
static int build_env(struct task_runner *tr, struct attempt *at, struct driver_task *dt,
                     bool own_root)
{
    const struct driver *d = driver_find(tr->task->driver);
    const struct alloc_context *ac = tr->ctx;
    dt->alloc_dir = arena_printf(at->a, "%s/alloc", ac->dir.path);
    dt->task_dir = arena_printf(at->a, "%s/%s", ac->dir.path, tr->task->name);
    dt->local_dir = arena_printf(at->a, "%s/local", nonull(dt->task_dir));
    const char *secrets = arena_printf(at->a, "%s/secrets", tr->task->name);
    dt->secrets_dir =
        arena_printf(at->a, "%s/%s", secrets_base_dir(&ac->dir, nonull(secrets)), nonull(secrets));
    struct task_env_spec s = {
        .node = ac->env->node,
        .alloc = ac->alloc,
        .task = tr->task,
        .region = ac->env->config.region,
        .alloc_dir = own_root ? "/alloc" : dt->alloc_dir,
        .local_dir = own_root ? "/local" : dt->local_dir,
        .secrets_dir =
            own_root ? "/secrets" : arena_printf(at->a, "%s/secrets", nonull(dt->task_dir)),
        .host_env = driver_inherited_env(d),
        .denylist = denied_env(ac->env, at->a),
        .user = at->user.name,
        .home = at->user.home,
        .network = ac->network ? &ac->network->status : NULL,
        .tokens = at->omitted & OMIT_TOKENS ? NULL : &tr->tokens.all,
        .secrets = at->omitted & OMIT_SECRETS ? NULL : &tr->secrets.map,
        .templates = at->omitted & OMIT_TEMPLATES ? NULL : &tr->template_env.map,
        .node_values = task_fsm_has_unit(&tr->fsm) && !at->omitted ? &tr->node_values.map : NULL,
        .port_map = driver_port_map(tr->task),
        .csi_endpoint = task_csi_endpoint(tr, at->a, own_root),
    };
    if (task_systemd(tr->task)->credentials.n)
        s.credentials_dir = runtime_dir_path(tr, at->a, own_root, RUNTIME_CREDENTIALS);
    s.process_vars = &at->process_vars;
    s.device_vars = &at->device_vars;
    int r = task_env_build(at->a, &s, &at->env);
    if (r < 0)
        return r;
    dt->env = task_env_list(&at->env, at->a);
    return dt->env ? task_env_replace_val(&at->env, at->a, tr->task->config, &dt->config) : -ENOMEM;
}

int alloc_context_env(struct alloc_context *ac, struct task_runner *tr, struct arena *a,
                      struct task_env *ret)
{
    return tr ? task_env_omitting(tr, 0, a, ret) : alloc_context_group_env(ac, a, ret);
}

int task_env_omitting(struct task_runner *tr, unsigned omitted, struct arena *a,
                      struct task_env *ret)
{
    struct attempt at = {.a = a, .stdin_fd = -1, .omitted = omitted};
    struct driver_task dt = {0};
    const struct driver *d = driver_find(tr->task->driver);
    (void)task_runner_user_ids(tr, &at.user, NULL); /* Unknown before the first attempt. */
    int r = build_env(tr, &at, &dt, d && d->own_root);
    if (r == 0)
        *ret = at.env;
    return r;
}

int task_runner_host_env(struct task_runner *tr, struct arena *a, struct task_env *ret)
{
    struct err err;
    struct driver_task dt = {0};
    struct attempt at = {.a = a, .stdin_fd = -1};
    int r = task_runner_user_ids(tr, &at.user, &err);
    if (r == 0)
        r = build_env(tr, &at, &dt, false);
    if (r == 0)
        *ret = at.env;
    return r;
}

int task_runner_artifact(struct task_runner *tr, struct arena *a, const struct artifact *raw,
                         struct artifact *ret)
{
    struct task_env env;
    int r = task_runner_host_env(tr, a, &env);
    if (r < 0)
        return r;
    const struct artifact *art = task_env_replace_obj(&env, a, &artifact_schema, raw);
    if (!art)
        return task_env_failure(&env);
    *ret = *art;
    return 0;
}

/* Interpolates the command of a group service's script check, or of a change_script. */
static int interpolate_command(struct attempt *at, struct driver_task *dt, struct err *err)
{
    struct strs *words = arena_new_of(at->a, struct strs);
    if (!words)
        return -ENOMEM;
    for (size_t i = 0; i < dt->command->n; i++) {
        const char *word = task_env_replace(&at->env, at->a, dt->command->items[i]);
        if (!word || strs_add(at->a, words, word) < 0)
            return task_env_explain(task_env_failure(&at->env), err);
    }
    dt->command = words;
    return 0;
}

static void emit_driver_message(struct task_runner *tr, const char *text)
{
    task_emit_event(tr, &(struct task_note){.type = NOTE_DRIVER_MESSAGE, .text = text});
}

static int add_network(struct task_runner *tr, struct attempt *at, struct driver_task *dt,
                       bool is_holder, bool is_start, struct network_block *b, struct err *err)
{
    struct alloc_context *ac = tr->ctx;
    if (!network_has_files(ac->group))
        return 0;
    int r = network_block_resolve(ac, is_holder ? NULL : &at->env, at->a, b, err);
    if (r < 0)
        return r;
    dt->hostname = b->network.hostname;
    dt->dns = b->network.dns;
    dt->namespace_path =
        is_holder || !ac->network ? at->namespace_path : ac->network->namespace_path;
    dt->etc_dir = network_files_dir(ac->env, at->a, &ac->id, tr->task->name, is_start);
    return dt->etc_dir ? 0 : -ENOMEM;
}

/* Each start rewrites the task's hosts and resolv.conf from the current job and host settings. */
static int write_network_files(struct task_runner *tr, struct attempt *at, const struct driver *d,
                               const struct network_block *b, struct err *err)
{
    const struct alloc_context *ac = tr->ctx;
    cleanup_buf struct buf cgroup = {0};
    if (!d->own_root)
        alloc_context_cgroup(ac, at->name.z, &cgroup);
    const struct network_files files = {.alloc = &ac->id,
                                        .task = tr->task->name,
                                        .block = &b->network,
                                        .network = ac->network,
                                        .names = &at->unit.names,
                                        .hostname =
                                            driver_uses_daemon(d) ? nonull(ac->holder_name) : NULL,
                                        .cgroup = cgroup.p};
    const int r = network_files_write(ac->env, &files, err);
    if (b->left_out)
        emit_driver_message(tr,
                            arena_printf(at->a,
                                         "\"%.200s\" is left out of the network's dns block: the "
                                         "reference is unknown",
                                         b->left_out));
    if (r > 0 && !tr->status.head.started_at)
        emit_driver_message(
            tr, "The task has no name server, because it cannot reach those of the node: "
                "name one in the network's dns block");
    return MIN(r, 0);
}

/* Returns a copy of the driver's config with `command` and `args` replaced. */
static struct val with_command(struct arena *a, struct val config, const struct strs *command)
{
    size_t n = config.type == VAL_MAP ? config.map.n : 0;
    struct val_entry *e = arena_array(a, struct val_entry, n + 2);
    struct val *args = arena_array(a, struct val, command->n);
    if (!e || !args)
        return val_null();
    if (n)
        memcpy(e, config.map.entries, n * sizeof(*e));
    for (size_t i = 1; i < command->n; i++)
        args[i - 1] = val_str(str_of(command->items[i]));
    e[n++] = (struct val_entry){str_of("command"), val_str(str_of(command->items[0]))};
    e[n++] = (struct val_entry){str_of("args"), {.type = VAL_LIST, .list = {args, command->n - 1}}};
    return val_map_of(e, n);
}

static int format_cpuset(struct arena *a, const struct cpuset *set, const char **ret)
{
    cleanup_buf struct buf text = {0};
    cpuset_print(set, &text);
    *ret = text.n > 0 ? arena_strdup(a, text.p) : NULL;
    return text.failed || (text.n > 0 && !*ret) ? -ENOMEM : 0;
}

/* The affinity "prefer" needs no setting: the kernel prefers the node of the CPU that allocates. */
static int add_cores(struct arena *a, const struct node *node, struct driver_task *dt)
{
    const struct numa *numa = dt->task->resources ? dt->task->resources->numa : NULL;
    struct cpuset cpus, nodes;
    cores_of_task(dt->node_cpu, dt->alloc->resources, dt->task->name, &cpus);
    const int r = format_cpuset(a, &cpus, &dt->cpus);
    if (r < 0 || !numa || !streq(numa->affinity, "require"))
        return r;
    cores_find_numa_nodes(&node->attributes, &cpus, &nodes);
    return format_cpuset(a, &nodes, &dt->memory_nodes);
}

/* A volume may be older than the namespace's user, and other namespaces may mount it too. Its files
 * therefore keep the owner that they would have without per-namespace users. */
static int add_user(const struct task_runner *tr, struct attempt *at, struct driver_task *dt,
                    struct err *err)
{
    const char *replaced = task_runner_replaced_user(tr);
    struct user_ids owner;
    dt->user = at->user.uid ? user_for_unit(&at->user, at->user_number) : NULL;
    dt->keeps_user = *tr->ctx->namespace_user && at->user.uid != 0;
    if (!replaced)
        return 0;
    int r = user_get(tr->ctx->env, replaced, &owner, err);
    if (r < 0)
        return r;
    dt->volume_owner = arena_printf(at->a, "%u:%u", owner.uid, owner.gid);
    return dt->volume_owner ? 0 : -ENOMEM;
}

/* Nomad's servers accept such a name, which would give a device's variable a second value. */
static int check_variable_names(const struct attempt *at, struct err *err)
{
    for (size_t i = 0; at->device_vars.n && i < at->env.env.n; i++)
        if (strchr(at->env.env.items[i].key, '='))
            return err_set(err, -EINVAL,
                           "in a task with devices, the name of a variable may not contain \"=\"");
    return 0;
}

int attempt_translate(struct task_runner *tr, struct attempt *at, driver_method *work,
                      const struct strs *command, struct err *err)
{
    const struct allocated_resources *res = tr->ctx->alloc->resources;
    const struct driver *d = driver_find(tr->task->driver);
    struct driver_task dt = {.task = tr->task,
                             .alloc = tr->ctx->alloc,
                             .unit = at->name.z,
                             .command = command,
                             .own_network = !streq(network_mode_of(tr->ctx->group), "host")};
    if (!d)
        return err_set(err, -EINVAL, "driver \"%s\" is not known on this node",
                       nonull(tr->task->driver));
    int r = task_runner_user_ids(tr, &at->user, err);
    if (r == 0 && (!work || command))
        r = task_devices_resolve(tr, at->a, &dt, &at->device_vars, err);
    if (r < 0)
        return r;
    r = build_env(tr, at, &dt, d->own_root);
    if (r < 0)
        return task_env_explain(err_errno(err, r, "cannot build the environment"), err);
    /* A resize and the network holder mount no volumes, and must not fail because one is not ready.
     */
    const bool is_holder = work && work == d->network, is_start = !work && !command;
    struct network_block block;
    r = is_holder || (work && work == d->resize)
            ? 0
            : task_resolve_mounts(tr, &at->env, at->a, &dt, d->own_root, err);
    if (r == 0)
        r = check_variable_names(at, err);
    if (r == 0)
        r = task_devices_add_mounts(at->a, d, &dt);
    if (r == 0)
        r = add_user(tr, at, &dt, err);
    if (r == 0)
        r = add_network(tr, at, &dt, is_holder, is_start, &block, err);
    if (r == 0 && command && at->is_script)
        r = interpolate_command(at, &dt, err);
    if (r < 0)
        return r;
    dt.uid = at->user.uid;
    dt.terminal = at->terminal;
    dt.keeps_memory = at->keeps_memory;
    if (is_start && runtime_dir_is_needed(tr))
        dt.runtime_dir = runtime_dir_path(tr, at->a, false, NULL);
    if (!work)
        work = d->translate;
    if (command && work == d->translate)
        dt.config = with_command(at->a, dt.config, dt.command);
    dt.resources = res ? omap_get(&res->tasks, tr->task->name) : NULL;
    dt.node_cpu = tr->ctx->env->node->resources->cpu;
    if (dt.node_cpu && add_cores(at->a, tr->ctx->env->node, &dt) < 0)
        return -ENOMEM;
    dt.driver = omap_get(&tr->ctx->env->node->drivers, d->name);
    r = driver_work(d, work, &tr->ctx->env->config.host, &dt, at->a, &at->unit, err);
    if (r == 0 && is_start && dt.etc_dir)
        r = write_network_files(tr, at, d, &block, err);
    at->unit.launch.keep_projects =
        r == 0 && task_keeps_projects(tr, at->a, at->unit.launch.sandbox);
    return r;
}

/* These fields appear in the entries that systemd and the task itself write. */
static const char *const *unit_log_fields(const struct task_runner *tr, struct arena *a)
{
    const struct allocation *al = tr->ctx->alloc;
    cleanup_buf struct buf text = {0};
    struct strs fields = {0};
    task_journal_add_identity(tr->ctx, tr, &text);
    int r = text.failed ? -ENOMEM : 0;
    for (struct str rest = buf_str(&text); r == 0 && rest.n;) {
        const struct str line = str_take_line(&rest);
        r = strs_add(a, &fields, arena_strndup(a, line.p, line.n));
    }
    const char *const aliases[] = {arena_printf(a, "NOMAD_JOB_ID=%s", al->job->id),
                                   arena_printf(a, "NOMAD_TASK_NAME=%s", tr->task->name),
                                   arena_printf(a, "NOMAD_GROUP_NAME=%s", nonull(al->task_group)),
                                   NULL};
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(aliases); i++)
        r = strs_add(a, &fields, aliases[i]);
    return r < 0 ? NULL : fields.items;
}

int attempt_complete(struct task_runner *tr, struct attempt *at, struct err *err)
{
    struct unit_spec *s = &at->unit.spec;
    const struct allocation *al = tr->ctx->alloc;
    int sig = task_runner_kill_signal(tr);
    if (sig < 0)
        return err_set(err, -EINVAL, "kill_signal \"%s\" is no signal", tr->task->kill_signal);
    s->name = at->name.z;
    s->slice = at->slice.z;
    s->description = arena_printf(at->a, "%s %s", nonull(al->name), tr->task->name);
    s->node_id = arena_strdup(at->a, UUID_Z(&tr->ctx->env->node_id));
    s->exec = s->exec ? s->exec : tr->ctx->env->config.launcher;
    s->kill_signal = s->kill_signal ? s->kill_signal : sig;
    s->kill_timeout = task_runner_kill_timeout(tr);
    s->main_first = true;
    s->limits_best_effort = true;
    if (tr->ctx->network && !driver_uses_daemon(driver_find(tr->task->driver)))
        s->sandbox.network_namespace_path = tr->ctx->network->namespace_path;
    s->stdin_fd = at->stdin_fd;
    s->log_fields = unit_log_fields(tr, at->a);
    return s->description && s->log_fields ? task_csi_order_unit(tr, at->a, s) : -ENOMEM;
}
