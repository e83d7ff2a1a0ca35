// SPDX-License-Identifier: Apache-2.0
#include "client/template/changes.h"

#include "base/signals.h"

/* Changes of several keys often arrive in quick succession. */
#define DEFAULT_WAIT_MIN (200 * NSEC_MSEC)
#define DEFAULT_WAIT_MAX NSEC_SEC

static nsec_t first_set(nsec_t own, nsec_t node, nsec_t usual)
{
    return own != INT_UNSET ? own : node > 0 ? node : usual;
}

struct wait_config changes_wait(const struct template *t, const struct wait_limits *l)
{
    const struct wait_config none = {INT_UNSET, INT_UNSET}, *own = t->wait ? t->wait : &none;
    nsec_t min = first_set(own->min, l->wait.min, DEFAULT_WAIT_MIN);
    if (t->wait)
        min = MAX(min, l->bounds.min);
    nsec_t max = first_set(own->max, l->wait.max, MAX(4 * min, (nsec_t)DEFAULT_WAIT_MAX));
    if (t->wait && l->bounds.max > 0)
        max = MIN(max, l->bounds.max);
    return (struct wait_config){min, MAX(min, max)};
}

nsec_t changes_due(const struct wait_config *w, nsec_t first, nsec_t last)
{
    return MIN(last + w->min, first + w->max);
}

void changes_add(struct change_plan *p, const struct template *t)
{
    int sig = 0;
    if (streq(t->change_mode, "noop"))
        return;
    if (streq(t->change_mode, "restart"))
        p->restart = true;
    else if (streq(t->change_mode, "script"))
        p->scripts = true;
    else if (signal_parse(t->change_signal, &sig) == 0 && sig > 0)
        p->signals |= signal_bit(sig);
    p->at_once |= !t->rolling;
    p->splay = MAX(p->splay, t->splay);
}
