// SPDX-License-Identifier: Apache-2.0
/* Notifies a task of new tokens and files, and reports outages of the systems that it depends
 * on. */
#include "base/metric.h"
#include "base/signals.h"
#include "client/task/task_runner.h"

struct notice {
    bool restarts;
    uint64_t signals; /* See signal_bit(). */
    struct err reason;
};

bool task_token_is_unannounced(const struct task_runner *tr, const char *name)
{
    const struct token_record *t = token_held(&tr->tokens.all, name);
    return t && t->is_unannounced;
}

/* Returns whether the change now determines the notice's reason. A restart replaces signals. */
static bool add_change(struct notice *n, const char *mode, const char *signal)
{
    int number;
    if (n->restarts)
        return false;
    n->restarts = streq(mode, "restart");
    if (!streq(mode, "signal") || signal_parse(signal, &number) < 0 || number <= 0)
        return n->restarts;
    n->signals |= signal_bit(number);
    return true;
}

static void add_tokens(const struct task_runner *tr, struct notice *n)
{
    const struct vault_access *v = tr->task->vault;
    const struct identity *i;
    if (v && task_token_is_unannounced(tr, TOKEN_VAULT) &&
        add_change(n, v->change_mode, v->change_signal))
        err_set(&n->reason, 0, "Vault: new Vault token acquired");
    for (size_t at = 0;
         task_token_is_unannounced(tr, TOKEN_CONSUL) && (i = task_identity(tr->task, &at));)
        if (streq(i->name, IDENTITY_CONSUL CONSUL_CLUSTER) &&
            add_change(n, isempty(i->change_mode) ? "restart" : i->change_mode, i->change_signal))
            err_set(&n->reason, 0, "Consul: new Consul token acquired");
    for (size_t at = 0; (i = task_identity(tr->task, &at));)
        if (task_token_is_unannounced(tr, i->name) &&
            add_change(n, i->change_mode, i->change_signal))
            err_set(&n->reason, 0, "Identity[%s]: new %stoken acquired", i->name,
                    n->restarts ? "" : "Identity ");
}

bool task_has_token_notice(const struct task_runner *tr)
{
    struct notice n = {0};
    add_tokens(tr, &n);
    return n.restarts || n.signals;
}

bool task_notify(struct task_runner *tr, bool restart, uint64_t signals, nsec_t time_left,
                 const char *reason)
{
    const struct token_record *old = token_held(&tr->tokens.all, TOKEN_VAULT_PREVIOUS);
    struct notice n = {0};
    add_tokens(tr, &n);
    if (task_token_is_unannounced(tr, TOKEN_VAULT) && old && old->until)
        time_left = MIN(time_left, old->until - now_wall());
    OBJS_FOR (struct token_record, t, tr->tokens.all)
        t->is_unannounced = false;
    if (tr->fsm.state == TFS_KILL_DELAY) { /* It is about to be stopped anyway. */
        if (!tr->fsm.killed && time_left / 2 < tr->task->shutdown_delay)
            task_runner_event(tr, &(struct task_fsm_event){.type = TFE_TIMER});
        return true;
    }
    if (restart || n.restarts) {
        const struct task_note note = {.type = NOTE_RESTART_SIGNAL,
                                       .text = n.restarts ? n.reason.text : reason};
        task_runner_event(tr, &(struct task_fsm_event){.type = TFE_RESTART,
                                                       .note = &note,
                                                       .max_delay = MAX(time_left / 2, NSEC_MSEC)});
        return true;
    }
    for (int number = 1; number <= 64; number++)
        if ((signals | n.signals) & signal_bit(number))
            task_runner_signal(tr, number, n.signals & signal_bit(number) ? n.reason.text : reason);
    (void)task_save(tr, NULL);
    return false;
}

void task_announce_tokens(struct task_runner *tr)
{
    bool has_new = false;
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        has_new |= t->is_unannounced;
    if (has_new && (tr->fsm.state == TFS_RUNNING || tr->fsm.state == TFS_KILL_DELAY) &&
        !hooks_are_refreshing(&tr->hooks))
        (void)task_notify(tr, false, 0, INT64_MAX, NULL);
}

/* Returns whether the text has changed. */
static bool record_outage(struct task_runner *tr, enum task_outage kind, const char *text)
{
    const unsigned before = tr->status.outages;
    struct err redacted;
    if (text ? !task_keeps_credentials(tr) : !(before >> kind & 1))
        return false;
    err_set(&redacted, 0, "%s", nonull(text));
    task_runner_redact(tr, redacted.text);
    if (!task_status_set_outage(&tr->status, kind, text ? redacted.text : NULL))
        return false;
    task_changed(tr);
    if (text && tr->status.outages != before)
        metric_record(
            &(struct metric){.name = "nomad.client.outages",
                             .kind = METRIC_COUNTER,
                             .value = 1,
                             .labels = &(struct metric_label){"subject", task_outage_name(kind)},
                             .n_labels = 1});
    return true;
}

bool task_outage_set_quietly(struct task_runner *tr, enum task_outage kind, const char *text)
{
    const bool has_changed = record_outage(tr, kind, text);
    if (has_changed && text)
        task_runner_log(tr, LOGL_INFO, "%s", text);
    return has_changed;
}

void task_outage_set(struct task_runner *tr, enum task_outage kind, const char *text)
{
    static const char *const recoveries[OUTAGE_MAX] = {
        [OUTAGE_IDENTITY] = "Recovered: the task's identities are signed",
        [OUTAGE_VAULT] = "Recovered: the task has a valid Vault token",
        [OUTAGE_CONSUL] = "Recovered: the task has a valid Consul token",
        [OUTAGE_VOLUMES] = "Recovered: the CSI volumes are mounted",
        [OUTAGE_SECRETS] = "Recovered: the task's secrets are up to date",
        [OUTAGE_TEMPLATES] = "Recovered: the templates are up to date",
        [OUTAGE_SERVICES] = "Recovered: the services are registered",
        [OUTAGE_NETWORK] = "Recovered: containers can join the allocation's network"};
    const unsigned before = tr->status.outages;
    if (!record_outage(tr, kind, text) || tr->status.outages == before)
        return;
    struct task_note note = {.type = text ? NOTE_HOOK_FAILED : NOTE_HOOK_MESSAGE,
                             .text = text ? text : recoveries[kind]};
    if (kind == OUTAGE_TEMPLATES)
        note.type = NOTE_TEMPLATE;
    else if (tr->fsm.state == TFS_SETUP && kind != OUTAGE_SERVICES)
        note.type = NOTE_SETUP;
    task_runner_log(tr, text ? LOGL_WARN : LOGL_INFO, "%s", note.text);
    task_emit_event(tr, &note);
    task_changed(tr);
}
