// SPDX-License-Identifier: Apache-2.0
#include "server/cluster.h"

#include <errno.h>
#include <stdio.h>

#include "base/metric.h"
#include "server/keys/kek_sharing.h"
#include "server/keys/signing.h"
#include "server/regions/regions.h"
#include "server/server_internal.h"
#include "server/write.h"

/* What the leader has seen of a server. */
struct cluster_track {
    struct uuid id;
    nsec_t alive, healthy_since; /* monotonic; healthy_since 0: it is not */
};
struct cluster {
    struct founding founding;
    struct uuid named;
    struct cluster_track tracks[RAFT_SERVERS_MAX];
    size_t n_tracks;
    nsec_t leads_since;
    bool changing; /* a change of servers is under way */
    bool leaving;
    struct uuid strangers[CLUSTER_SEEN_MAX]; /* These servers of other clusters were logged. */
    size_t n_strangers;
    char warning[512];            /* It is empty while no server of another cluster answers. */
    _Atomic bool is_transferring; /* A transfer of leadership is in progress. */
    raft_done_cb transfer_cb;
    void *transfer_ctx;
};

struct cluster *cluster_new(struct arena *a)
{
    return arena_new_of(a, struct cluster);
}

#define HEARD_LATELY (5 * NSEC_SEC)
#define DEAD_AFTER (30 * NSEC_SEC)

/* ---- this server ---- */

struct server_intro *cluster_introduce(const struct server *s, struct arena *a)
{
    const struct raft_config *c = raft_host_configuration(s->raft);
    struct server_intro *i = model_new(&server_intro_schema, a);
    if (!i)
        return NULL;
    i->id = raft_host_id(s->raft);
    i->name = s->o->name;
    i->region = s->o->region;
    i->datacenter = s->o->datacenter;
    i->build = s->o->version;
    i->release = s->o->release;
    i->rpc_addr = s->o->rpc_addr;
    i->gossip_addr = regions_address(s);
    i->expect = s->o->bootstrap_expect;
    i->founder = s->cluster->named;
    i->leaving = s->cluster->leaving;
    i->disk_full = raft_host_is_full(s->raft);
    i->command_version = COMMAND_VERSION;
    i->kek_id = server_kek_id(s);
    i->distinct_key_ids = true;
    for (size_t k = 0; k < c->n; k++)
        if (uuids_add(a, &i->cluster, &c->servers[k].id) < 0)
            return NULL;
    return i;
}

static struct server_intro *introduce(void *ctx, struct arena *a)
{
    return cluster_introduce(ctx, a);
}

const char *cluster_address(const struct server *s, const struct raft_server *r)
{
    struct uuid self = raft_host_id(s->raft);
    return uuid_eq(&r->id, &self) || !r->address[0] ? s->o->rpc_addr : r->address;
}

const char *cluster_leader(const struct server *s)
{
    const struct raft_server *r = s->raft ? raft_host_leader(s->raft) : NULL;
    return s->leader ? s->o->rpc_addr : r ? cluster_address(s, r) : NULL;
}

const char *cluster_member(const struct server *s)
{
    struct peer seen[CLUSTER_SEEN_MAX];
    size_t n = s->peers ? peers_all(s->peers, seen, CLUSTER_SEEN_MAX) : 0, found = 0;
    nsec_t now = s->env->mono(s->env);
    const char *chosen = NULL;
    if (!s->raft || raft_host_configuration(s->raft)->n)
        return NULL;
    for (size_t i = 0; i < n; i++)
        if (seen[i].said->cluster.n && now - seen[i].heard < HEARD_LATELY &&
            s->env->random(s->env) % ++found == 0)
            chosen = seen[i].said->rpc_addr;
    return chosen;
}

static bool is_named(const char *name, const struct uuid *id, const char *own, const char *region)
{
    size_t n = strlen(nonull(own));
    return streq(name, UUID_Z(id)) ||
           (n && strncmp(name, own, n) == 0 &&
            (!name[n] || (name[n] == '.' && streq(name + n + 1, region))));
}

const char *cluster_find(const struct server *s, const char *name)
{
    struct peer seen[CLUSTER_SEEN_MAX];
    struct uuid self = s->raft ? raft_host_id(s->raft) : (struct uuid){0};
    size_t n = s->peers ? peers_all(s->peers, seen, CLUSTER_SEEN_MAX) : 0;
    if (streq(name, "leader"))
        return cluster_leader(s);
    if (is_named(name, &self, s->o->name, s->o->region))
        return s->o->rpc_addr;
    for (size_t i = 0; i < n; i++)
        if (is_named(name, &seen[i].said->id, seen[i].said->name, seen[i].said->region))
            return seen[i].said->rpc_addr;
    return NULL;
}

/* ---- the beginning ---- */

static void found(struct server *s, const struct server_intro *const *others, size_t n)
{
    struct raft_config c = {.n = 1};
    c.servers[0] = (struct raft_server){.id = raft_host_id(s->raft), .voter = true};
    snprintf(c.servers[0].address, sizeof(c.servers[0].address), "%s", s->o->rpc_addr);
    for (size_t i = 0; i < n && c.n < RAFT_SERVERS_MAX; i++) {
        struct raft_server *r = &c.servers[c.n++];
        *r = (struct raft_server){.id = others[i]->id, .voter = true};
        snprintf(r->address, sizeof(r->address), "%s", others[i]->rpc_addr);
    }
    int r = raft_host_bootstrap(s->raft, &c);
    if (r == 0)
        log_info("server", "beginning a new cluster of %zu servers", c.n);
}

static void consider_founding(struct server *s, const struct peer *seen, size_t n, nsec_t now)
{
    struct cluster *cl = s->cluster;
    const struct server_intro *others[CLUSTER_SEEN_MAX];
    cleanup_arena struct arena *a = arena_new(0);
    const struct server_intro *self = a ? cluster_introduce(s, a) : NULL;
    size_t k = 0;
    if (!self || self->expect < 2)
        return;
    for (size_t i = 0; i < n; i++)
        if (now - seen[i].heard < FOUNDING_FRESH && !seen[i].said->cluster.n &&
            !seen[i].said->leaving && seen[i].said->expect == self->expect)
            others[k++] = seen[i].said;
    cl->named = founding_name(&cl->founding, self, others, k, now);
    size_t with = founding_begin(&cl->named, self, others, k);
    if (with)
        found(s, others, with);
}

/* ---- the leader's work ---- */

int64_t cluster_command_version(const struct raft_config *c, const struct uuid *self, int64_t own,
                                int64_t written, const struct peer *seen, size_t n)
{
    int64_t all = own;
    for (size_t i = 0; i < c->n; i++) {
        int64_t reads = uuid_eq(&c->servers[i].id, self) ? own : MAX(written, (int64_t)1);
        for (size_t k = 0; k < n; k++)
            if (uuid_eq(&c->servers[i].id, &seen[k].said->id))
                reads = MAX(seen[k].said->command_version, (int64_t)1);
        all = MIN(all, reads);
    }
    return all;
}

static void choose_command_version(struct server *s)
{
    struct peer seen[CLUSTER_SEEN_MAX];
    size_t n = s->peers ? peers_all(s->peers, seen, CLUSTER_SEEN_MAX) : 0;
    struct uuid self = raft_host_id(s->raft);
    cleanup_snap struct snap *snap = state_pin(s->state);
    const int64_t written = (int64_t)snap_entry_version(snap);
    uint8_t version = (uint8_t)cluster_command_version(raft_host_configuration(s->raft), &self,
                                                       COMMAND_VERSION, written, seen, n);
    if (s->env->command_version && version != s->env->command_version)
        log_info("server", "log entries are written in version %u", version);
    s->env->command_version = version;
    bool shares_key_id = false;
    for (size_t i = 0; i < n; i++)
        shares_key_id |= !seen[i].said->distinct_key_ids && !seen[i].said->leaving;
    signer_share_key_id(s->signer, shares_key_id);
}

static struct cluster_track *track_of(struct cluster *cl, const struct uuid *id, nsec_t now)
{
    for (size_t i = 0; i < cl->n_tracks; i++)
        if (uuid_eq(&cl->tracks[i].id, id))
            return &cl->tracks[i];
    if (cl->n_tracks == RAFT_SERVERS_MAX)
        return NULL;
    cl->tracks[cl->n_tracks] = (struct cluster_track){.id = *id, .alive = now};
    return &cl->tracks[cl->n_tracks++];
}

nsec_t cluster_healthy_since(const struct cluster *c, const struct uuid *id)
{
    for (size_t i = 0; i < c->n_tracks; i++)
        if (uuid_eq(&c->tracks[i].id, id))
            return c->tracks[i].healthy_since;
    return 0;
}

struct cluster_health cluster_health(struct server *s)
{
    const struct raft_config *c = raft_host_configuration(s->raft);
    const struct uuid self = raft_host_id(s->raft);
    struct cluster_health health = {.is_healthy = true};
    int64_t healthy_voters = 0;
    for (const struct raft_server *r = c->servers; r < c->servers + c->n; r++) {
        const bool is_healthy = uuid_eq(&r->id, &self) || cluster_healthy_since(s->cluster, &r->id);
        health.is_healthy &= is_healthy;
        healthy_voters += is_healthy && r->voter;
    }
    health.failure_tolerance = MAX(healthy_voters - (int64_t)raft_config_voters(c) / 2 - 1, 0);
    return health;
}

static void drop_tracks(struct cluster *cl, const struct raft_config *c)
{
    for (size_t i = cl->n_tracks; i-- > 0;)
        if (!raft_config_find(c, &cl->tracks[i].id))
            cl->tracks[i] = cl->tracks[--cl->n_tracks];
}

/* Answers come with heartbeats: one that is due soon says nothing against a server. */
static void watch_health(struct server *s, const struct autopilot_config *c, nsec_t now)
{
    struct raft_peer_info peers[RAFT_SERVERS_MAX];
    size_t n = raft_host_peers(s->raft, peers);
    struct raft_host_stats stats;
    raft_host_stats(s->raft, &stats);
    for (size_t i = 0; i < n; i++) {
        struct cluster_track *t = track_of(s->cluster, &peers[i].id, now);
        if (!t)
            continue;
        t->alive = MAX(t->alive, peers[i].last_contact);
        metric_time("nomad.raft.leader.lastContact", t->alive);
        bool healthy =
            now - peers[i].last_contact <= c->last_contact_threshold + server_heartbeat(s) &&
            peers[i].match + c->max_trailing_logs >= stats.last_log_index;
        t->healthy_since = !healthy ? 0 : t->healthy_since ? t->healthy_since : now;
    }
}

static void on_handed_over(void *ctx, int r)
{
    if (r < 0)
        log_warn("server", "no other server took the lead: %s", strerror(-r));
}

/* A leader without room refuses every write, though others could take them. */
static void lead_with_room(struct server *s, const struct peer *seen, size_t n, nsec_t now)
{
    const struct raft_config *c = raft_host_configuration(s->raft);
    if (!raft_host_is_full(s->raft))
        return;
    for (size_t i = 0; i < n; i++) {
        const struct server_intro *said = seen[i].said;
        const struct raft_server *r = raft_config_find(c, &said->id);
        if (r && r->voter && !said->disk_full && now - seen[i].heard < HEARD_LATELY &&
            server_transfer(s, &said->id, on_handed_over, s) == 0) {
            log_warn("server", "the disk is nearly full: %s is to lead", said->name);
            return;
        }
    }
}

static bool belongs(const struct raft_config *c, const struct server_intro *i)
{
    bool ours = i->cluster.n == 0;
    for (size_t k = 0; k < i->cluster.n && !ours; k++)
        ours = raft_config_find(c, &i->cluster.items[k]);
    return ours;
}

static size_t make_rows(struct server *s, const struct peer *seen, size_t n, nsec_t now,
                        struct autopilot_row *rows)
{
    const struct raft_config *c = raft_host_configuration(s->raft);
    struct uuid self = raft_host_id(s->raft);
    size_t k = 0;
    for (; k < c->n; k++) {
        const struct cluster_track *t = track_of(s->cluster, &c->servers[k].id, now);
        bool is_self = uuid_eq(&c->servers[k].id, &self);
        rows[k] = (struct autopilot_row){
            .server = c->servers[k],
            .member = true,
            .reached_at = is_self ? s->o->rpc_addr : NULL,
            .dead = !is_self && t && now - t->alive > DEAD_AFTER,
            .healthy_since = t ? t->healthy_since : 0,
        };
    }
    for (size_t i = 0; i < n; i++) {
        const struct server_intro *said = seen[i].said;
        size_t at = 0;
        while (at < k && !uuid_eq(&rows[at].server.id, &said->id))
            at++;
        if (at == k) {
            rows[k++] = (struct autopilot_row){.server = {.id = said->id},
                                               .stranger = said->leaving || !belongs(c, said)};
            snprintf(rows[at].server.address, sizeof(rows[at].server.address), "%s",
                     said->rpc_addr);
        }
        if (now - seen[i].heard < HEARD_LATELY)
            rows[at].reached_at = said->rpc_addr;
    }
    return k;
}

static void on_changed(void *ctx, int r, uint64_t index, void *result)
{
    struct server *s = ctx;
    s->cluster->changing = false;
}

static const char *const step_texts[] = {[AUTOPILOT_ADD] = "adding server",
                                         [AUTOPILOT_MOVE] = "moving server",
                                         [AUTOPILOT_PROMOTE] = "giving a vote to server",
                                         [AUTOPILOT_REMOVE] = "removing server"};

static void look_after(struct server *s, const struct peer *seen, size_t n, nsec_t now)
{
    struct autopilot_row rows[RAFT_SERVERS_MAX + CLUSTER_SEEN_MAX];
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct autopilot_config *c = state_autopilot_config(snap);
    drop_tracks(s->cluster, raft_host_configuration(s->raft));
    watch_health(s, c, now);
    if (s->cluster->changing)
        return;
    struct autopilot_step step = autopilot_next(c, rows, make_rows(s, seen, n, now, rows), now);
    if (!step.what)
        return;
    s->cluster->changing = true;
    int r = raft_host_change_server(s->raft, &step.server, step.what == AUTOPILOT_REMOVE,
                                    on_changed, s);
    s->cluster->changing = r >= 0;
    if (r >= 0)
        log_info("server", "%s %s at %s: %s", step_texts[step.what], UUID_Z(&step.server.id),
                 step.server.address, step.why);
}

static void lead(struct server *s, const struct peer *seen, size_t n, nsec_t now)
{
    lead_with_room(s, seen, n, now);
    look_after(s, seen, n, now);
}

/* ---- both ---- */

/* Only the newcomer can be sure that it is one: it is alone, it has applied its whole log and has
 * nothing to lose, and either the other cluster is larger or its configuration expects others. */
static bool is_newcomer(const struct server *s, const struct raft_config *c,
                        const struct server_intro *other)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    return c->n == 1 && s->leader && cluster_is_unused(snap) &&
           (other->cluster.n > 1 || s->o->bootstrap_expect != 1);
}

static void describe_stranger(const struct server *s, const struct raft_config *c,
                              const struct server_intro *other, bool newcomer, char *ret,
                              size_t size)
{
    if (newcomer)
        snprintf(
            ret, size,
            "this machine has begun a cluster of its own, without jobs, variables or volumes, "
            "and cannot join that of %.64s at %.128s. To join it, stop the agent, remove %s on "
            "this machine and start the agent again",
            nonull(other->name), other->rpc_addr, s->o->data_dir);
    else
        snprintf(ret, size,
                 "%.64s at %.128s is in another cluster, of %zu server(s), and is not taken into "
                 "this one, of %zu. Clusters do not merge: see servers.md",
                 nonull(other->name), other->rpc_addr, other->cluster.n, c->n);
}

/* Returns false if the server was noted before. */
static bool note_stranger(struct cluster *cl, const struct uuid *id)
{
    for (size_t i = 0; i < MIN(cl->n_strangers, ARRAY_LEN(cl->strangers)); i++)
        if (uuid_eq(&cl->strangers[i], id))
            return false;
    cl->strangers[cl->n_strangers++ % ARRAY_LEN(cl->strangers)] = *id;
    return true;
}

void cluster_warn_of_strangers(struct server *s, const struct raft_config *c,
                               const struct peer *seen, size_t n)
{
    struct cluster *cl = s->cluster;
    const nsec_t now = s->env->mono(s->env);
    bool advised = false;
    cl->warning[0] = '\0';
    /* A single server leads within moments, and only then knows what its state holds. */
    if (c->n == 0 || (c->n == 1 && !s->leader))
        return;
    for (size_t i = 0; i < n; i++) {
        char text[sizeof(cl->warning)];
        if (belongs(c, seen[i].said) || now - seen[i].heard > DEAD_AFTER)
            continue;
        const bool newcomer = is_newcomer(s, c, seen[i].said);
        describe_stranger(s, c, seen[i].said, newcomer, text, sizeof(text));
        if (note_stranger(cl, &seen[i].said->id))
            log_error("server", "%s", text);
        if (!cl->warning[0] || (newcomer && !advised))
            snprintf(cl->warning, sizeof(cl->warning), "%s", text);
        advised |= newcomer;
    }
}

const char *server_cluster_warning(const struct server *s)
{
    return s->cluster->warning[0] ? s->cluster->warning : NULL;
}

static void keep_autopilot(struct server *s, const struct snap *snap, struct command *c)
{
    const struct autopilot_config *now = state_autopilot_config(snap);
    if (now->modify_index || !s->o->autopilot.last_contact_threshold ||
        model_equal(&autopilot_config_schema, now, &s->o->autopilot, true))
        return;
    c->autopilot_config.config = (struct autopilot_config *)&s->o->autopilot;
    (void)server_write_internal(s, c); /* has said why not; the next leader tries again */
}

static void keep_scheduler(struct server *s, const struct snap *snap, struct command *c)
{
    const struct scheduler_config *o = &s->o->scheduler;
    if (state_scheduler_config(snap)->modify_index ||
        (!o->algorithm && !o->reject_job_registration && !o->pause_eval_broker &&
         !scheduler_preempts(o)))
        return;
    if (scheduler_preempts(o) && s->env->command_version < PREEMPTION_FORMAT) {
        log_warn("server", "default_scheduler_config enables preemption, so it is not used until "
                           "all servers are upgraded");
        return;
    }
    struct scheduler_config config = *o;
    c->scheduler_config.config = &config;
    (void)server_write_internal(s, c);
    c->scheduler_config.config = NULL;
}

/* What the first leader's configuration says becomes everybody's. */
static void keep_settings(struct server *s)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    cleanup_arena struct arena *a = arena_new(0);
    struct command *autopilot = a ? command_new(a, CMD_AUTOPILOT_CONFIG) : NULL,
                   *scheduler = a ? command_new(a, CMD_SCHEDULER_CONFIG) : NULL;
    if (!autopilot || !scheduler)
        return;
    autopilot->now = scheduler->now = server_stamp(s);
    keep_autopilot(s, snap, autopilot);
    keep_scheduler(s, snap, scheduler);
}

static void on_looked(void *ctx)
{
    struct server *s = ctx;
    struct peer seen[CLUSTER_SEEN_MAX];
    size_t n = peers_all(s->peers, seen, CLUSTER_SEEN_MAX);
    const struct raft_config *c = raft_host_configuration(s->raft);
    nsec_t now = s->env->mono(s->env);
    for (size_t i = 0; i < c->n; i++)
        peers_hint(s->peers, c->servers[i].address);
    if (c->n == 0)
        consider_founding(s, seen, n, now);
    else if (s->leader)
        lead(s, seen, n, now);
    const uint8_t earlier_version = s->env->command_version;
    choose_command_version(s);
    if (s->leader && s->env->command_version > earlier_version)
        keep_settings(s);
    server_share_kek(s, cluster_leader(s), seen, n);
    cluster_warn_of_strangers(s, raft_host_configuration(s->raft), seen, n);
}

void cluster_reset(struct server *s)
{
    choose_command_version(s);
    server_share_kek(s, cluster_leader(s), NULL, 0);
    if (s->leader)
        keep_settings(s);
    s->cluster->n_tracks = 0;
    s->cluster->changing = false;
    s->cluster->leads_since = s->env->mono(s->env);
}

int cluster_start(struct server *s, struct err *err)
{
    const struct peers_options o = {.env = s->env,
                                    .net = s->o->net,
                                    .wire = s->o->wire,
                                    .rpc = s->rpc,
                                    .region = s->o->region,
                                    .self = introduce,
                                    .looked = on_looked,
                                    .ctx = s};
    founding_start(&s->cluster->founding, s->env->mono(s->env));
    if (!(s->peers = peers_new(&o)))
        return err_set(err, -ENOMEM, "out of memory");
    for (size_t i = 0; i < s->o->join.n; i++)
        if (!regions_first(s, s->o->join.items[i]) && peers_add(s->peers, s->o->join.items[i]) < 0)
            return err_set(err, -ENOMEM, "out of memory");
    return 0;
}

bool server_has_met_others(const struct server *s)
{
    struct peer one;
    return s->peers && peers_all(s->peers, &one, 1) > 0;
}

void cluster_stop(struct server *s)
{
    s->peers = peers_free(s->peers);
}

static void on_transferred(void *ctx, int r)
{
    struct cluster *c = ctx;
    c->is_transferring = false;
    c->transfer_cb(c->transfer_ctx, r);
}

int server_transfer(struct server *s, const struct uuid *to, raft_done_cb done_cb, void *ctx)
{
    if (s->cluster->is_transferring)
        return -EBUSY;
    s->cluster->transfer_cb = done_cb;
    s->cluster->transfer_ctx = ctx;
    int r = raft_host_transfer(s->raft, to, on_transferred, s->cluster);
    s->cluster->is_transferring = r >= 0;
    return r;
}

bool cluster_is_transferring(const struct cluster *c)
{
    return c->is_transferring;
}

void cluster_set_leaving(struct cluster *c, bool leaving)
{
    c->leaving = leaving;
}

bool cluster_is_leaving(const struct cluster *c)
{
    return c->leaving;
}

nsec_t cluster_leading_since(const struct cluster *c)
{
    return c->leads_since;
}

nsec_t server_heartbeat(const struct server *s)
{
    return 100 * NSEC_MSEC * MAX(s->settings->raft_multiplier, 1);
}

int server_addresses(const struct server *s, struct arena *a, struct strs *ret)
{
    const struct raft_config *c = s->raft ? raft_host_configuration(s->raft) : NULL;
    int r = 0;
    for (size_t i = 0; r == 0 && c && i < c->n; i++)
        r = strs_add(a, ret, arena_strdup(a, cluster_address(s, &c->servers[i])));
    return r < 0 || ret->n ? r : strs_add(a, ret, s->o->rpc_addr);
}
