// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_env.h"

#include <ctype.h>
#include <errno.h>

#include "base/hash.h"
#include "base/number.h"
#include "client/task/tokens.h"
#include "drivers/cores.h"
#include "systemd/unit_name.h"

/* Building: failures stick, so the list of variables reads as one. */
struct build {
    struct arena *a;
    struct map vars; /* name to text */
    bool failed;
};

static void put(struct build *b, const char *key, const char *value)
{
    const char *name = task_env_name(b->a, key);
    if (!name || !value || map_put(&b->vars, str_of(name), (void *)value, NULL) < 0)
        b->failed = true;
}

/* Sorted; what is built next starts empty. */
static struct smap take_vars(struct build *b)
{
    struct smap m = {0};
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&b->vars, &i));)
        b->failed |= smap_push(b->a, &m, slot->key.p, slot->value) < 0;
    b->failed |= map_sort(b->a, &m) < 0;
    map_free(&b->vars);
    b->vars = (struct map){0};
    return m;
}

static void put_text(struct build *b, const char *key, const char *value)
{
    if (!isempty(value))
        put(b, key, value);
}

static void put_int(struct build *b, const char *key, int64_t v)
{
    put(b, key, arena_printf(b->a, "%lld", (long long)v));
}

static void put_label(struct build *b, const char *prefix, const char *label, const char *value)
{
    put(b, arena_concat(b->a, prefix, nonull(label), ""), value);
}

static const char *number(struct build *b, int64_t v)
{
    return arena_printf(b->a, "%lld", (long long)v);
}

static const char *host_port(struct build *b, const char *ip, int64_t port)
{
    bool v6 = strchr(nonull(ip), ':') != NULL;
    return arena_printf(b->a, v6 ? "[%s]:%lld" : "%s:%lld", nonull(ip), (long long)port);
}

static void add_ids(struct build *b, const struct task_env_spec *s)
{
    const struct allocation *al = s->alloc;
    put_text(b, "NOMAD_ALLOC_DIR", s->alloc_dir);
    put_text(b, "NOMAD_TASK_DIR", s->local_dir);
    put_text(b, "NOMAD_SECRETS_DIR", s->secrets_dir);
    put(b, "NOMAD_ALLOC_ID", arena_strdup(b->a, UUID_Z(&al->id)));
    put(b, "NOMAD_SHORT_ALLOC_ID", arena_strndup(b->a, UUID_Z(&al->id), 8));
    put_text(b, "NOMAD_ALLOC_NAME", al->name);
    put_text(b, "NOMAD_GROUP_NAME", al->task_group);
    int64_t index = alloc_name_index(al->name);
    if (index >= 0)
        put_int(b, "NOMAD_ALLOC_INDEX", index);
    put_text(b, "NOMAD_TASK_NAME", s->task ? s->task->name : NULL);
    put_text(b, "NOMAD_JOB_ID", al->job ? al->job->id : al->job_id);
    if (al->job) {
        put_text(b, "NOMAD_JOB_NAME", al->job->name);
        put_text(b, "NOMAD_JOB_PARENT_ID", al->job->parent_id);
    }
    put(b, "NOMAD_PARENT_CGROUP", UNIT_ROOT_SLICE);
    put_text(b, "NOMAD_DC", s->node->datacenter);
    put_text(b, "NOMAD_NAMESPACE", al->ns);
    put_text(b, "NOMAD_REGION", s->region);
    put_text(b, "USER", s->user);
    put_text(b, "LOGNAME", s->user);
    put_text(b, "HOME", s->home);
}

static void put_cores(struct build *b, const struct ints *cores)
{
    struct cpuset set = {0};
    cleanup_buf struct buf text = {0};
    cores_add(cores, NULL, &set);
    cpuset_print(&set, &text);
    put_text(b, "NOMAD_CPU_CORES", arena_strdup(b->a, nonull(text.p)));
}

static void add_limits(struct build *b, const struct task_env_spec *s)
{
    const struct allocated_resources *ar = s->alloc->resources;
    if (!s->task)
        return;
    const struct allocated_task *r = ar ? omap_get(&ar->tasks, s->task->name) : NULL;
    int64_t cpu = s->task->resources ? s->task->resources->cpu : 0;
    int64_t mem = s->task->resources ? s->task->resources->memory_mb : 0;
    if (r && r->cpu)
        cpu = r->cpu->shares;
    if (r && r->memory)
        mem = r->memory->mb;
    if (mem > 0)
        put_int(b, "NOMAD_MEMORY_LIMIT", mem);
    if (cpu > 0)
        put_int(b, "NOMAD_CPU_LIMIT", cpu);
    if (r && r->cpu && r->cpu->reserved_cores.n)
        put_cores(b, &r->cpu->reserved_cores);
    if (r && r->memory && r->memory->max_mb > 0)
        put_int(b, "NOMAD_MEMORY_MAX_LIMIT", r->memory->max_mb);
}

/* NOMAD_TOKEN and NOMAD_TOKEN_<name>, and where the API is that takes them. */
static void add_tokens(struct build *b, const struct task_env_spec *s)
{
    if (!s->task || !task_exposes_identity(s->task))
        return;
    put(b, "NOMAD_UNIX_ADDR",
        arena_printf(b->a, "unix://%s/" TASK_API_SOCKET, nonull(s->secrets_dir)));
    const struct identity *i;
    for (size_t n = 0; s->tokens && (i = task_identity(s->task, &n));) {
        const struct token_record *t = i->env ? token_find(s->tokens, i->name) : NULL;
        if (t && streq(i->name, IDENTITY_DEFAULT))
            put(b, "NOMAD_TOKEN", t->jwt);
        else if (t)
            put_label(b, "NOMAD_TOKEN_", i->name, t->jwt);
    }
}

static void add_consul(struct build *b, const struct objs *tokens)
{
    const struct token_record *t = tokens ? token_find(tokens, TOKEN_CONSUL) : NULL;
    if (!t)
        return;
    put(b, "CONSUL_TOKEN", t->jwt);
    put(b, "CONSUL_HTTP_TOKEN", t->jwt);
}

static void add_vault(struct build *b, const struct task_env_spec *s)
{
    const struct vault_access *v = s->task ? s->task->vault : NULL;
    const struct token_record *t = v && s->tokens ? token_find(s->tokens, TOKEN_VAULT) : NULL;
    if (!t || !v->env)
        return;
    put_text(b, "VAULT_TOKEN", t->jwt);
    put_text(b, "VAULT_NAMESPACE", v->ns);
}

static void own_ports(struct build *b, const char *ip, const struct objs *ports)
{
    OBJS_FOR (struct port, p, *ports) {
        put_label(b, "NOMAD_IP_", p->label, nonull(ip));
        put_label(b, strchr(nonull(ip), ':') ? "NOMAD_IPv6_" : "NOMAD_IPv4_", p->label, nonull(ip));
        put_label(b, "NOMAD_HOST_PORT_", p->label, number(b, p->value));
        put_label(b, "NOMAD_ADDR_", p->label, host_port(b, ip, p->value));
        put_label(b, "NOMAD_PORT_", p->label, number(b, p->value));
    }
}

static void sibling_ports(struct build *b, const char *task, const char *ip,
                          const struct objs *ports)
{
    OBJS_FOR (struct port, p, *ports) {
        const char *label = arena_printf(b->a, "%s_%s", task, nonull(p->label));
        put_label(b, "NOMAD_ADDR_", label, host_port(b, ip, p->value));
        put_label(b, "NOMAD_IP_", label, nonull(ip));
        put_label(b, "NOMAD_PORT_", label, number(b, p->value));
    }
}

static void group_ports(struct build *b, const struct objs *ports)
{
    OBJS_FOR (struct port, p, *ports) {
        put_label(b, "NOMAD_PORT_", p->label, number(b, p->to > 0 ? p->to : p->value));
        put_label(b, "NOMAD_HOST_PORT_", p->label, number(b, p->value));
    }
}

static void mapped_port(struct build *b, const struct port_mapping *p)
{
    const char *inside = number(b, p->to > 0 ? p->to : p->value);
    const char *addr = host_port(b, p->host_ip, p->value);
    put_label(b, "NOMAD_ADDR_", p->label, addr);
    put_label(b, "NOMAD_HOST_ADDR_", p->label, addr);
    put_label(b, "NOMAD_ALLOC_ADDR_", p->label, addr);
    put_label(b, "NOMAD_IP_", p->label, nonull(p->host_ip));
    put_label(b, "NOMAD_HOST_IP_", p->label, nonull(p->host_ip));
    put_label(b, "NOMAD_ALLOC_IP_", p->label, nonull(p->host_ip));
    put_label(b, "NOMAD_PORT_", p->label, inside);
    put_label(b, "NOMAD_ALLOC_PORT_", p->label, inside);
    put_label(b, "NOMAD_HOST_PORT_", p->label, number(b, p->value));
}

static void inner_port(struct build *b, const struct alloc_network_status *n,
                       const struct port_mapping *p)
{
    put_label(b, "NOMAD_ALLOC_INTERFACE_", p->label, nonull(n->interface_name));
    put_label(b, "NOMAD_ALLOC_IP_", p->label, n->address);
    put_label(b, "NOMAD_ALLOC_ADDR_", p->label,
              host_port(b, n->address, p->to > 0 ? p->to : p->value));
}

static void add_ports(struct build *b, const struct task_env_spec *s)
{
    const struct allocated_resources *r = s->alloc->resources;
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        bool own = s->task && streq(r->tasks.items[i].key, s->task->name);
        OBJS_FOR (struct network_resource, nw, t->networks) {
            if (own) {
                own_ports(b, nw->ip, &nw->reserved_ports);
                own_ports(b, nw->ip, &nw->dynamic_ports);
            } else {
                sibling_ports(b, r->tasks.items[i].key, nw->ip, &nw->reserved_ports);
                sibling_ports(b, r->tasks.items[i].key, nw->ip, &nw->dynamic_ports);
            }
        }
    }
    if (!r || !r->shared)
        return;
    OBJS_FOR (struct network_resource, nw, r->shared->networks) {
        group_ports(b, &nw->reserved_ports);
        group_ports(b, &nw->dynamic_ports);
    }
    OBJS_FOR (struct port_mapping, p, r->shared->ports) {
        mapped_port(b, p);
        if (s->network && !isempty(s->network->address))
            inner_port(b, s->network, p);
    }
}

/* What the driver's own port_map says is inside. */
static void add_port_map(struct build *b, const struct val *map)
{
    if (!map || map->type == VAL_LIST) { /* a list has one map a block */
        for (size_t i = 0; map && i < map->list.n; i++)
            add_port_map(b, &map->list.items[i]);
        return;
    }
    for (size_t i = 0; map->type == VAL_MAP && i < map->map.n; i++) {
        const struct val_entry *e = &map->map.entries[i];
        if (e->value.type == VAL_STR || val_is_number(e->value))
            put_label(b, "NOMAD_PORT_", e->key.p,
                      e->value.type == VAL_STR ? e->value.s.p : number_text(b->a, e->value));
    }
}

static void put_meta(struct build *b, const char *key, const char *value)
{
    char *upper = arena_strdup(b->a, key);
    for (char *p = upper; p && *p; p++)
        *p = (char)toupper((unsigned char)*p);
    put_label(b, "NOMAD_META_", upper, value);
    put_label(b, "NOMAD_META_", key, value);
}

/* Job, then group, then task: the nearer wins. */
static void add_meta(struct build *b, const struct task_env *e, const struct task_env_spec *s)
{
    const struct job *j = s->alloc->job;
    const struct task_group *g = j ? job_find_group(j, s->alloc->task_group) : NULL;
    if (j && j->dispatched && j->parameterized)
        for (size_t i = 0; i < j->parameterized->meta_optional.n; i++)
            put_meta(b, j->parameterized->meta_optional.items[i], "");
    const struct smap *maps[] = {j ? &j->meta : NULL, g ? &g->meta : NULL,
                                 s->task ? &s->task->meta : NULL};
    for (size_t m = 0; m < ARRAY_LEN(maps); m++)
        for (size_t i = 0; maps[m] && i < maps[m]->n && !b->failed; i++) {
            struct task_env now = {.node = e->node, .building = &b->vars, .inserted = e->inserted};
            put_meta(b, task_env_replace(&now, b->a, maps[m]->items[i].key),
                     task_env_replace(&now, b->a, nonull(maps[m]->items[i].value)));
        }
}

/* What systemd told the agent about the agent's own unit. */
static const char *const never[] = {"NOTIFY_SOCKET",
                                    "LISTEN_FDS",
                                    "LISTEN_PID",
                                    "LISTEN_FDNAMES",
                                    "WATCHDOG_USEC",
                                    "WATCHDOG_PID",
                                    "INVOCATION_ID",
                                    "JOURNAL_STREAM",
                                    "SYSTEMD_EXEC_PID",
                                    "MAINPID",
                                    "RUNTIME_DIRECTORY",
                                    "STATE_DIRECTORY",
                                    "CACHE_DIRECTORY",
                                    "LOGS_DIRECTORY",
                                    "CONFIGURATION_DIRECTORY",
                                    "CREDENTIALS_DIRECTORY",
                                    "MEMORY_PRESSURE_WATCH",
                                    "MEMORY_PRESSURE_WRITE",
                                    NULL};

static void add_host(struct build *b, const struct task_env_spec *s)
{
    for (const char *const *h = s->host_env; h && *h; h++) {
        const char *eq = strchr(*h, '=');
        size_t n = eq ? (size_t)(eq - *h) : 0;
        if (n == 0 || str_in_list(str_n(*h, n), s->denylist) || str_in_list(str_n(*h, n), never))
            continue;
        const char *key = arena_strndup(b->a, *h, n);
        if (key && map_get(&b->vars, str_of(key)))
            continue;
        put(b, key, eq + 1);
    }
}

static void add_systemd(struct build *b, const struct task_env_spec *s)
{
    put_text(b, "CREDENTIALS_DIRECTORY", s->credentials_dir);
    for (size_t i = 0; s->process_vars && i < s->process_vars->n; i++)
        put(b, s->process_vars->items[i].key, s->process_vars->items[i].value);
}

static void add_devices(struct build *b, const struct task_env_spec *s)
{
    for (size_t i = 0; s->device_vars && i < s->device_vars->n; i++)
        put(b, s->device_vars->items[i].key, s->device_vars->items[i].value);
}

static void add_own(struct build *b, const struct task_env *e, const struct task_env_spec *s)
{
    for (size_t i = 0; s->task && i < s->task->env.n && !b->failed; i++) {
        struct task_env now = {.node = e->node, .building = &b->vars, .inserted = e->inserted};
        put(b, s->task->env.items[i].key,
            task_env_replace(&now, b->a, nonull(s->task->env.items[i].value)));
    }
}

static void node_values(struct build *b, const struct task_env_spec *s)
{
    const struct node *n = s->node;
    put(b, "node.unique.id", arena_strdup(b->a, UUID_Z(&n->id)));
    put(b, "node.unique.name", nonull(n->name));
    put(b, "node.datacenter", nonull(n->datacenter));
    put(b, "node.class", nonull(n->node_class));
    put(b, "node.pool", nonull(n->node_pool));
    put_text(b, "node.region", s->region);
    for (size_t i = 0; i < n->attributes.n; i++)
        put_label(b, "attr.", n->attributes.items[i].key, nonull(n->attributes.items[i].value));
    for (size_t i = 0; i < n->meta.n; i++)
        put_label(b, "meta.", n->meta.items[i].key, nonull(n->meta.items[i].value));
    for (size_t i = 0; s->node_values && i < s->node_values->n; i++)
        put(b, s->node_values->items[i].key, nonull(s->node_values->items[i].value));
    for (size_t i = 0; s->secrets && i < s->secrets->n; i++)
        put_label(b, "secret.", s->secrets->items[i].key, s->secrets->items[i].value);
}

/* The environments of all tasks of a job can be in one node's memory at once. The share falls with
 * the allocation's index and not with the count, so scaling changes nothing for those that run.
 * Each task keeps room for the longest argument that Linux takes. */
static struct budget budget_for_inserting(const struct task_env_spec *s)
{
    enum { LEAST = 128 << 10 };
    const struct job *j = s->alloc->job;
    const struct task_group *g = j ? job_find_group(j, s->alloc->task_group) : NULL;
    size_t share = (size_t)TASK_ENV_JOB_INSERTED_MIB << 20;
    if (g)
        share = share / job_group_count(j) /
                ((size_t)MAX(alloc_name_index(s->alloc->name), 0) + 1) / MAX(g->tasks.n, (size_t)1);
    share = MAX(share, (size_t)LEAST);
    const struct budget_limits limits = {.bytes = MIN(share, (size_t)TASK_ENV_INSERTED_MIB << 20)};
    return budget_make(limits, NULL);
}

int task_env_build(struct arena *a, const struct task_env_spec *s, struct task_env *ret)
{
    struct task_env e = {.inserted = arena_new_of(a, struct budget)};
    struct build b = {.a = a};
    if (!e.inserted)
        return -ENOMEM;
    *e.inserted = budget_for_inserting(s);
    node_values(&b, s);
    e.node = take_vars(&b);
    add_ids(&b, s);
    add_systemd(&b, s);
    put_text(&b, "CSI_ENDPOINT", s->csi_endpoint);
    add_limits(&b, s);
    add_tokens(&b, s);
    add_consul(&b, s->tokens);
    add_vault(&b, s);
    add_ports(&b, s);
    add_port_map(&b, s->port_map);
    add_meta(&b, &e, s);
    add_host(&b, s);
    add_devices(&b, s); /* The task's own variables may refer to them. */
    add_own(&b, &e, s);
    for (size_t i = 0; s->templates && i < s->templates->n; i++)
        put(&b, s->templates->items[i].key, nonull(s->templates->items[i].value));
    add_devices(&b, s);
    e.env = take_vars(&b);
    if (b.failed || e.inserted->state != BUDGET_OK)
        return task_env_failure(&e);
    *ret = e;
    return 0;
}

const char *const *task_env_list(const struct task_env *e, struct arena *a)
{
    const char **out = arena_array(a, const char *, e->env.n + 1);
    for (size_t i = 0; out && i < e->env.n; i++) {
        out[i] = arena_concat(a, e->env.items[i].key, "=", nonull(e->env.items[i].value));
        if (!out[i])
            return NULL;
    }
    return out;
}
