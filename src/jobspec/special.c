// SPDX-License-Identifier: Apache-2.0
/* The few places where job files say things another way than the field tables: constraint
 * shorthands, static ports, tasks without a group, and what is refused by name. */
#include "jobspec/decode.h"

#include <errno.h>

#include "jobspec/template_text.h"
#include "jobspec/validate.h"
#include "model/cluster.h"
#include "model/json.h"

/* Blocks and attributes of Nomad that this product does not have, and why. */
static const struct {
    const struct schema *where;
    const char *name, *why, *json; /* json: refused by the API too */
} refused[] = {
    {&service_schema, "connect", "Consul Connect", "Connect"},
    {&node_pool_schema, "scheduler_config", "a node pool's own scheduler settings (Enterprise)",
     "SchedulerConfiguration"},
    {&namespace_schema, "vault", "Vault clusters of a namespace (Enterprise)",
     "VaultConfiguration"},
    {&namespace_schema, "consul", "Consul clusters of a namespace (Enterprise)",
     "ConsulConfiguration"},
};

/* What says nothing where services are not registered, or never did. */
static const struct {
    const struct schema *where;
    const char *name;
} moot[] = {
    {&job_schema, "consul_token"},
    {&job_schema, "vault_token"},
    {&template_schema, "vault_grace"},
};

static bool is_moot(const struct schema *s, struct str name)
{
    for (size_t i = 0; i < ARRAY_LEN(moot); i++)
        if (moot[i].where == s && str_eqz(name, moot[i].name))
            return true;
    return false;
}

static int refuse(struct decode *d, const struct schema *s, struct str name, struct hcl_range range)
{
    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        if (refused[i].where == s && str_eqz(name, refused[i].name))
            return hcl_error(d->err, range, "not supported: %s (\"%s\")", refused[i].why,
                             refused[i].name);
    return 0;
}

/* `path` is an entry of model_from_json_noting() for an object of `s`, or for a job's request. */
static bool names_refused_field(const struct schema *s, const char *path, size_t row)
{
    const struct schema *where = refused[row].where;
    const char *last = strrchr(path, '.');
    if (s == &job_schema && where == &service_schema)
        return last && str_eqz(str_n(last + 1, strcspn(last + 1, " ")), refused[row].json);
    return where == s && has_prefix(path, refused[row].json);
}

int jobspec_refuse_fields(const struct schema *s, const struct strs *unknown, struct err *err)
{
    for (size_t k = 0; k < unknown->n; k++)
        for (size_t i = 0; i < ARRAY_LEN(refused); i++)
            if (names_refused_field(s, unknown->items[k], i))
                return err_set(err, -EOPNOTSUPP, "not supported: %s (\"%s\")", refused[i].why,
                               refused[i].json);
    return 0;
}

/* `version = "…"` for operator and value at once; `distinct_hosts = true` alone. One that is empty
 * or null is as if it were not there. */
static const char *const constraint_shorthands[] = {
    "version", "semver", "regexp", "set_contains", "set_contains_all", "set_contains_any",
};

static bool is_nothing(struct val v)
{
    return v.type == VAL_NULL || (v.type == VAL_STR && v.s.n == 0);
}

static int constraint_attr(struct decode *d, const struct hcl_attr *at, const char **ltarget,
                           const char **rtarget, const char **operand)
{
    struct val v;
    int r;
    for (size_t i = 0; i < ARRAY_LEN(constraint_shorthands); i++) {
        if (!str_eqz(at->name, constraint_shorthands[i]))
            continue;
        if ((r = decode_eval(d, at, &v)) < 0)
            return r;
        if (is_nothing(v))
            return 1;
        if (v.type != VAL_STR)
            return hcl_error(d->err, at->range, "%.*s wants a string", STR_ARG(at->name));
        *operand = constraint_shorthands[i];
        *rtarget = v.s.p;
        return 1;
    }
    if (str_eqz(at->name, "distinct_hosts")) {
        if ((r = decode_eval(d, at, &v)) < 0)
            return r;
        if (v.type == VAL_NULL)
            return 1;
        bool text = v.type == VAL_STR && (str_eqz(v.s, "true") || str_eqz(v.s, "false"));
        if (v.type != VAL_BOOL && !text)
            return hcl_error(d->err, at->range, "distinct_hosts wants true or false");
        *operand = "distinct_hosts";
        *rtarget = text ? v.s.p : v.b ? "true" : "false";
        return 1;
    }
    if (str_eqz(at->name, "distinct_property")) {
        if ((r = decode_eval(d, at, &v)) < 0)
            return r;
        if (is_nothing(v))
            return 1;
        if (v.type != VAL_STR)
            return hcl_error(d->err, at->range, "distinct_property wants an attribute in quotes");
        *operand = "distinct_property";
        *ltarget = v.s.p;
        return 1;
    }
    return 0;
}

/* The name that `disabled` had for a while. */
static int logs_enabled(struct decode *d, const struct hcl_attr *at, struct log_config *l)
{
    bool enabled = !l->disabled;
    struct field f = {.type = FT_BOOL};
    int r = decode_attr(d, &f, at, &enabled);
    l->disabled = !enabled;
    return r < 0 ? r : 1;
}

static int allow_preset_pool(struct arena *a, struct namespace_pools *p)
{
    return strs_add(a, &p->allowed, isempty(p->preset) ? "default" : p->preset);
}

int jobspec_no_pools(struct arena *a, struct str json, struct namespace *n)
{
    struct val v;
    if (!n->node_pools || n->node_pools->allowed.n)
        return 0;
    if (val_from_json(a, json, &v, NULL) < 0)
        return -ENOMEM; /* it has been read before */
    const struct val *pools = val_get(v, str_of("NodePoolConfiguration")),
                     *allowed = pools ? val_get(*pools, str_of("Allowed")) : NULL;
    if (!allowed || allowed->type != VAL_LIST)
        return 0;
    return allow_preset_pool(a, n->node_pools);
}

int special_attr(struct decode *d, const struct schema *s, const struct hcl_attr *at, void *obj)
{
    int r = refuse(d, s, at->name, at->name_range);
    if (d->notes && is_moot(s, at->name))
        buf_printf(d->notes, "Warning: %.*s has no effect, and Nomad has removed it\n",
                   STR_ARG(at->name));
    if (r < 0 || is_moot(s, at->name))
        return r < 0 ? r : 1;
    if (s == &log_config_schema && str_eqz(at->name, "enabled"))
        return logs_enabled(d, at, obj);
    if (s == &constraint_schema) {
        struct constraint *c = obj;
        return constraint_attr(d, at, &c->ltarget, &c->rtarget, &c->operand);
    }
    if (s == &affinity_schema) {
        struct affinity *c = obj;
        return constraint_attr(d, at, &c->ltarget, &c->rtarget, &c->operand);
    }
    if (s == &task_schema && str_eqz(at->name, "name"))
        return hcl_error(d->err, at->name_range, "a task's name is its label: task \"name\" { … }");
    return 0;
}

/* A task directly under the job becomes a group of the same name. */
static int lone_task(struct decode *d, const struct hcl_block *b, struct job *j)
{
    struct task_group *g = model_new(&task_group_schema, d->arena);
    struct task *t = model_new(&task_schema, d->arena);
    if (!g || !t)
        return -ENOMEM;
    int r = decode_block(d, &task_schema, b, t);
    if (r < 0)
        return r;
    g->name = t->name;
    if (objs_add(d->arena, &g->tasks, t) < 0 || objs_add(d->arena, &j->task_groups, g) < 0)
        return -ENOMEM;
    return 1;
}

/* `scaling "cpu"` and `scaling "mem"` of a task. */
static int task_scaling(struct decode *d, const struct hcl_block *b, struct task *t)
{
    static const char *const types[][2] = {{"cpu", "vertical_cpu"}, {"mem", "vertical_mem"}};
    struct scaling_policy *p = model_new(&scaling_policy_schema, d->arena);
    if (!p)
        return -ENOMEM;
    p->type = NULL;
    for (size_t i = 0; i < ARRAY_LEN(types) && b->n_labels == 1; i++)
        if (strcasecmp(b->labels[0].text.p, types[i][0]) == 0)
            p->type = types[i][1];
    if (!p->type)
        return hcl_error(d->err, b->def_range,
                         "scaling of a task wants one label: \"cpu\" or \"mem\"");
    const char *type = p->type;
    int r = decode_body(d, &scaling_policy_schema, b->body, p);
    if (r == 0 && !streq(p->type, type))
        r = hcl_error(d->err, b->def_range, "the type of this scaling block is \"%s\"", type);
    return r < 0 ? r : objs_add(d->arena, &t->scaling, p) < 0 ? -ENOMEM : 1;
}

int special_block(struct decode *d, const struct schema *s, const struct hcl_block *b, void *obj)
{
    int r = refuse(d, s, b->type, b->type_range);
    if (r < 0)
        return r;
    if (is_moot(s, b->type))
        return 1;
    if (s == &task_schema && str_eqz(b->type, "lifecycle") && !hcl_body_attr(b->body, "hook"))
        return hcl_error(d->err, b->def_range,
                         "lifecycle wants a hook: prestart, poststart or poststop");
    if (s == &task_schema && str_eqz(b->type, "scaling") && b->n_labels)
        return task_scaling(d, b, obj);
    if (s == &job_schema && str_eqz(b->type, "task"))
        return lone_task(d, b, obj);
    if (inherits_block(s, b->type))
        return 1; /* once its tasks are known */
    return 0;
}

/* Ports with a static value are reservations. */
static int sort_ports(struct decode *d, struct network_resource *n)
{
    struct objs dynamic = {0};
    OBJS_FOR (struct port, p, n->dynamic_ports)
        if (objs_add(d->arena, p->value ? &n->reserved_ports : &dynamic, p) < 0)
            return -ENOMEM;
    n->dynamic_ports = dynamic;
    return 0;
}

/* See jobspec_no_pools(). */
static int no_pools(struct decode *d, const struct hcl_body *body, struct namespace_pools *p)
{
    const struct hcl_attr *at = hcl_body_attr(body, "allowed");
    struct val v;
    int r = at && !p->allowed.n ? decode_eval(d, at, &v) : 1;
    if (r)
        return MIN(r, 0);
    return v.type == VAL_LIST ? allow_preset_pool(d->arena, p) : 0;
}

/* Where the mistake is; the job's own rules find it, too, but know no file. */
static int check_template(struct decode *d, const struct hcl_body *body, const struct template *t)
{
    const struct hcl_attr *data = hcl_body_attr(body, "data");
    const struct template_text text = {nonull(t->data), t->left_delim, t->right_delim};
    int r = data ? hcl_charge(d->ctx, data->range, strlen(text.text) / 2, d->err) : 0;
    return r == 0 && data ? template_text_check_at(&text, hcl_expr_range(data->expr), d->err) : r;
}

int special_done(struct decode *d, const struct schema *s, const struct hcl_body *body, void *obj)
{
    if (s == &network_resource_schema)
        return sort_ports(d, obj);
    if (s == &task_schema)
        return task_settle_identity(d->arena, obj);
    if (s == &task_group_schema || s == &job_schema)
        return inherit_blocks(d, s, body, obj);
    if (s == &namespace_pools_schema)
        return no_pools(d, body, obj);
    if (s == &template_schema)
        return check_template(d, body, obj);
    if (s == &constraint_schema && isempty(((struct constraint *)obj)->operand))
        ((struct constraint *)obj)->operand = "=";
    if (s == &affinity_schema && isempty(((struct affinity *)obj)->operand))
        ((struct affinity *)obj)->operand = "=";
    return 0;
}
