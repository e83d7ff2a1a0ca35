// SPDX-License-Identifier: Apache-2.0
/* Records the iptables rules of CNI plugins, and restores them after a firewall reload. */
#include <errno.h>

#include "base/hash.h"
#include "base/log.h"
#include "helper/attachment.h"
#include "helper/cni_rules.h"
#include "helper/conntrack.h"
#include "helper/iptables.h"
#include "helper/plugins.h"
#include "helper/workers.h"

static const char *const rules_keys[] = {"Rules", "Rules6"};
static const char *const programs[] = {"iptables", "ip6tables"};

/* Returns the allocation's address of that IP version, or NULL. */
static const char *address_of(const struct attachment *j, bool six, struct arena *a)
{
    struct helper_response x = {0};
    if (cni_addresses(j->record, a, &x, NULL) < 0)
        return NULL;
    return six ? x.address6 : strchr(x.address, ':') ? NULL : x.address;
}

static void record_rules(struct attachment *j, bool six, const char *address, struct str all)
{
    cleanup_buf struct buf own = {0};
    cni_rules_select(all, UUID_Z(&j->alloc), address, &own);
    if (!own.failed)
        json_object_set_new(j->record, rules_keys[six], json_string(nonull(own.p)));
}

void attachment_record_rules(struct attachment *j)
{
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t six = 0; a && six < ARRAY_LEN(rules_keys); six++) {
        cleanup_buf struct buf all = {0};
        const char *address = address_of(j, six, a);
        if (address && iptables_save(programs[six], NULL, &all, NULL) == 0)
            record_rules(j, six, address, buf_str(&all));
    }
}

static void add_network(const struct attachment *j, bool six, struct arena *a,
                        struct objs *networks)
{
    struct helper_network *w = arena_new_of(a, struct helper_network);
    if (w && cni_record_ports(j->record, a, &w->ports) == 0 && objs_add(a, networks, w) == 0)
        w->address = address_of(j, six, a);
}

/* If a newer iptables prints a rule differently, it seems to be missing after each restore, and
 * each restore causes another repair. So the attempts pause when they change nothing. */
static struct {
    uint64_t missing; /* A hash of the rules that the last restore left missing. */
    unsigned count;
    nsec_t paused_until;
} failed_restores[ARRAY_LEN(rules_keys)];

static void track_restore_result(bool six, const struct buf *missing)
{
    enum { ATTEMPTS = 4 };
    const uint64_t hash = missing->n ? hash_bytes(missing->p, missing->n, 0) : 0;
    failed_restores[six].count =
        hash && hash == failed_restores[six].missing ? failed_restores[six].count + 1 : 0;
    failed_restores[six].missing = hash;
    failed_restores[six].paused_until =
        failed_restores[six].count >= ATTEMPTS ? now_mono() + 10 * NSEC_MIN : 0;
}

static int find_missing(const struct buf *wanted, bool six, struct buf *ret, struct err *err)
{
    cleanup_buf struct buf present = {0};
    const int r = wanted->n ? iptables_save(programs[six], NULL, &present, err) : 0;
    buf_reset(ret);
    if (r == 0)
        cni_rules_missing(buf_str(wanted), buf_str(&present), ret);
    return ret->failed || wanted->failed ? -ENOMEM : r;
}

static int restore_rules(const struct objs *attachments, bool six, struct arena *a, struct err *err)
{
    cleanup_buf struct buf wanted = {0}, missing = {0};
    struct objs networks = {0};
    OBJS_FOR (const struct attachment, j, *attachments)
        buf_addz(&wanted, cni_record_text(j->record, rules_keys[six]));
    int r = find_missing(&wanted, six, &missing, err);
    if (r < 0 || !missing.n ||
        (now_mono() < failed_restores[six].paused_until &&
         hash_bytes(missing.p, missing.n, 0) == failed_restores[six].missing))
        return r;
    if ((r = iptables_restore(programs[six], buf_str(&missing), err)) < 0 ||
        (r = find_missing(&wanted, six, &missing, err)) < 0)
        return r;
    track_restore_result(six, &missing);
    OBJS_FOR (const struct attachment, j, *attachments)
        add_network(j, six, a, &networks);
    conntrack_purge_untranslated(&networks);
    return 0;
}

/* Adds the rules to a record from an earlier release, which did not store them. */
static void complete_record(struct attachment *j)
{
    if (json_object_get(j->record, rules_keys[0]) || json_object_get(j->record, rules_keys[1]))
        return;
    attachment_record_rules(j);
    (void)attachment_save(j, NULL);
}

void plugins_repair(const char *dir, const struct uuids *allocs, const struct list *workers)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs attachments = {0};
    struct err err = {0};
    for (size_t i = 0; a && i < allocs->n; i++) {
        struct attachment j;
        attachment_load(&j, dir, &allocs->items[i]);
        /* The namespace is 0 once a removal has begun. */
        void *copy = json_integer_value(json_object_get(j.record, "Namespace")) &&
                             !workers_are_busy_with(workers, &j.alloc)
                         ? arena_memdup(a, &j, sizeof(j))
                         : NULL;
        if (!copy || objs_add(a, &attachments, copy) < 0)
            json_decref(j.record);
    }
    OBJS_FOR (struct attachment, j, attachments)
        complete_record(j);
    for (size_t six = 0; six < ARRAY_LEN(rules_keys); six++)
        if (restore_rules(&attachments, six, a, &err) < 0)
            log_warn("helper", "cannot restore the rules of CNI plugins: %s", err.text);
    OBJS_FOR (const struct attachment, j, attachments)
        json_decref(j->record);
}
