// SPDX-License-Identifier: Apache-2.0
#include "cli/moves.h"

#include "base/hash.h"
#include "rpc/messages_move.h"

/* A node that is cut off must not delay the rest of the output. */
enum { PROGRESS_TIMEOUT_MS = 2000, NAMES_MAX = 3 };

/* An agent whose servers lack the method responds with status 500, which a command that is
 * following something would retry for a minute. */
static int get_list_once(struct cli *c, const struct schema *s, const char *path, long timeout_ms,
                         struct objs *ret)
{
    struct cli copy = *c;
    copy.is_following = false;
    copy.timeout_ms = timeout_ms;
    const int r = api_get_list(&copy, s, path, ret);
    c->connect_to = copy.connect_to;
    return r;
}

static bool has_repeated_name(struct objs moves)
{
    cleanup_map struct map names = {0};
    OBJS_FOR (const struct move, m, moves)
        OBJS_FOR (struct move_instance, i, m->instances) {
            if (map_get(&names, str_of(nonull(i->name))))
                return true;
            (void)map_put(&names, str_of(nonull(i->name)), i, NULL);
        }
    return false;
}

static void mark_canary(struct cli *c, struct objs moves, const struct uuid *alloc_id)
{
    OBJS_FOR (struct move, m, moves)
        OBJS_FOR (struct move_instance, i, m->instances) {
            if (!uuid_eq(&i->alloc_id, alloc_id))
                continue;
            const bool is_unplaced = streq(m->unplaced, i->name);
            i->name = arena_printf(c->arena, "%s (canary)", nonull(i->name));
            m->unplaced = is_unplaced ? i->name : m->unplaced;
        }
}

/* A canary has the name of the instance that it is to replace. */
static void mark_canaries(struct cli *c, const struct uuid *node_id, struct objs moves)
{
    struct objs allocs;
    const char *path = arena_printf(c->arena, "/v1/node/%s/allocations", UUID_Z(node_id));
    if (!has_repeated_name(moves) ||
        get_list_once(c, &allocation_schema, path, c->timeout_ms, &allocs))
        return;
    OBJS_FOR (const struct allocation, a, allocs)
        if (alloc_is_canary(a))
            mark_canary(c, moves, &a->id);
}

int moves_read(struct cli *c, const struct uuid *node_id, struct objs *ret)
{
    const char *path = arena_printf(c->arena, "/v1/node/%s/moves", UUID_Z(node_id));
    const int r = get_list_once(c, &move_schema, path, c->timeout_ms, ret);
    if (r == 0)
        mark_canaries(c, node_id, *ret);
    return r;
}

/* --- texts --- */

const char *move_subject_text(struct cli *c, const struct move *m)
{
    struct strs names = {0};
    size_t instances = 0;
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (!i->is_idle && instances++ < NAMES_MAX)
            strs_add(c->arena, &names, nonull(i->name));
    if (instances > NAMES_MAX)
        strs_add(c->arena, &names, arena_printf(c->arena, "%zu more", instances - NAMES_MAX));
    OBJS_FOR (const struct move_volume, v, m->volumes)
        strs_add(c->arena, &names, arena_printf(c->arena, "volume \"%s\"", nonull(v->name)));
    if (!names.n)
        return arena_printf(c->arena, "%.8s (which this token may not read)", UUID_Z(&m->id));
    const char *text = strs_text(c, &names, ", ");
    if (!isempty(m->ns) && !streq(m->ns, "default"))
        text = arena_printf(c->arena, "%s in namespace \"%s\"", text, m->ns);
    return one_line(c->arena, text);
}

/* Returns NULL if the move has no target. */
static const char *target_text(struct cli *c, const struct move *m)
{
    if (uuid_is_zero(&m->target_id))
        return NULL;
    return isempty(m->target_name) ? id_short(c, &m->target_id) : m->target_name;
}

static const char *step_phrase(struct cli *c, const struct move *m)
{
    static const struct {
        const char *alone, *before_target;
    } phrases[] = {
        [MOVE_PLANNED] = {"waiting", "waiting to go to"},
        [MOVE_RESERVED] = {"reserved", "capacity is reserved on"},
        [MOVE_STOPPING] = {"stopping without a target", "stopping, to start on"},
        [MOVE_COPYING] = {"copying data", "copying data to"},
        [MOVE_STARTING] = {"waiting to be placed", "starting on"},
        [MOVE_RETURNING] = {"returning"},
        [MOVE_DONE] = {"done", "done, now on"},
        [MOVE_ABANDONED] = {"abandoned"},
        [MOVE_CLEANING] = {"deleting the old copy", "deleting the old copy, now on"},
    };
    const char *target = target_text(c, m);
    if ((size_t)m->step >= ARRAY_LEN(phrases))
        return "unknown step";
    if (move_is_stuck(m))
        return "blocked";
    if (m->step == MOVE_STARTING && target && uuid_eq(&m->target_id, &m->source_id))
        return "starting again on this node, where its data are";
    if (m->step == MOVE_DONE && m->cause == MOVE_RETURN && target)
        return arena_printf(c->arena, "done, back on node %s", target);
    return target && phrases[m->step].before_target
               ? arena_printf(c->arena, "%s node %s", phrases[m->step].before_target, target)
               : phrases[m->step].alone;
}

const char *move_step_text(struct cli *c, const struct move *m)
{
    const char *step = step_phrase(c, m);
    return one_line(c->arena,
                    isempty(m->reason) ? step : arena_printf(c->arena, "%s: %s", step, m->reason));
}

/* --- placement failures --- */

/* Only a move without volumes has the ID of its allocation, so this holds even if the token may not
 * read volumes. A move that began to start before the evaluation has not caused its failure. */
static bool delays_placement(const struct move *m, const struct evaluation *e)
{
    return (m->volumes.n || !move_has_alloc(m, &m->id)) && !uuid_is_zero(&m->target_id) &&
           !uuid_eq(&m->target_id, &m->source_id) &&
           (m->step == MOVE_STOPPING || m->step == MOVE_COPYING ||
            (m->step == MOVE_STARTING && m->step_time > e->create_time));
}

static void add_waiting_instances(struct cli *c, const struct move *m, const char *job_id,
                                  const char *group, struct strs *out)
{
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (!i->is_idle && streq(i->job_id, job_id) && streq(i->task_group, group))
            strs_add(
                c->arena, out,
                one_line(c->arena,
                         arena_printf(c->arena,
                                      "Instance %s waits for the copy of its volumes to node %s",
                                      nonull(i->name), target_text(c, m))));
}

struct strs moves_explain_failures(struct cli *c, const struct evaluation *e, struct omap failures)
{
    struct strs out = {0};
    struct objs moves;
    const char *path = arena_printf(c->arena, "/v1/job/%s/moves?namespace=%s",
                                    url_escape(c, nonull(e->job_id)), url_escape(c, nonull(e->ns)));
    if (!failures.n || get_list_once(c, &move_schema, path, c->timeout_ms, &moves))
        return out;
    for (size_t i = 0; i < failures.n; i++) {
        const struct alloc_metric *metrics = failures.items[i].value;
        const size_t before = out.n;
        OBJS_FOR (const struct move, m, moves)
            if (delays_placement(m, e))
                add_waiting_instances(c, m, e->job_id, failures.items[i].key, &out);
        if ((int64_t)(out.n - before) <= metrics->coalesced_failures)
            return (struct strs){0};
    }
    return out;
}

/* --- progress --- */

static struct copy_progress *sum_transfers(struct cli *c, const struct move *m,
                                           struct objs transfers)
{
    struct copy_progress sum = {m};
    size_t found = 0, volumes_measured = 0, measured = 0;
    OBJS_FOR (const struct transfer_progress, t, transfers) {
        const bool is_volume = move_has_volume(m, &t->id);
        const int64_t limit = INT64_MAX / (int64_t)transfers.n;
        if (!is_volume && !move_has_alloc(m, &t->id) && !uuid_eq(&m->id, &t->id))
            continue;
        if (t->updated_at && t->updated_at < m->step_time)
            continue; /* It is from before the move turned back. */
        found++;
        sum.is_stalled |= t->is_stalled;
        measured += t->bytes_total > 0;
        volumes_measured += is_volume && t->bytes_total > 0;
        sum.bytes_sent += MIN(MAX(t->bytes_sent, (int64_t)0), limit);
        sum.bytes_total += MIN(MAX(t->bytes_total, (int64_t)0), limit);
        sum.bytes_per_second += MIN(MAX(t->bytes_per_second, (int64_t)0), limit);
    }
    if (measured < found || volumes_measured < m->volumes.n)
        sum.bytes_total = 0;
    sum.is_stalled &= !sum.bytes_per_second;
    return found ? arena_memdup(c->arena, &sum, sizeof(sum)) : NULL;
}

struct objs moves_read_progress(struct cli *c, struct objs moves)
{
    struct objs transfers = {0}, out = {0};
    const struct uuid *sender = NULL; /* The moves of one node follow each other. */
    OBJS_FOR (const struct move, m, moves) {
        if (m->step != MOVE_COPYING)
            continue;
        const char *path =
            arena_printf(c->arena, "/v1/client/transfers?node_id=%s", UUID_Z(&m->source_id));
        if (!(sender && uuid_eq(sender, &m->source_id)) &&
            get_list_once(c, &transfer_progress_schema, path, PROGRESS_TIMEOUT_MS, &transfers))
            transfers = (struct objs){0};
        sender = &m->source_id;
        struct copy_progress *p = sum_transfers(c, m, transfers);
        if (p)
            objs_add(c->arena, &out, p);
    }
    return out;
}

static const char *time_left_text(struct cli *c, int64_t seconds)
{
    const long long s = seconds;
    return s < 60     ? arena_printf(c->arena, "%llds", s)
           : s < 3600 ? arena_printf(c->arena, "%lldm%02llds", s / 60, s % 60)
                      : arena_printf(c->arena, "%lldh%02lldm", s / 3600, s % 3600 / 60);
}

const char *copy_progress_text(struct cli *c, const struct copy_progress *p)
{
    const char *text = bytes_text(c, (double)p->bytes_sent);
    if (p->bytes_total && p->bytes_sent >= p->bytes_total)
        return arena_printf(c->arena, "%s sent, verifying", text);
    if (p->bytes_total)
        text =
            arena_printf(c->arena, "%s of %s (%d%%)", text, bytes_text(c, (double)p->bytes_total),
                         (int)(100.0 * (double)p->bytes_sent / (double)p->bytes_total));
    if (p->is_stalled)
        return arena_printf(c->arena, "%s, stalled", text);
    if (p->bytes_per_second)
        text = arena_printf(c->arena, "%s, %s/s", text, bytes_text(c, (double)p->bytes_per_second));
    if (p->bytes_per_second && p->bytes_total)
        text = arena_printf(
            c->arena, "%s, %s left", text,
            time_left_text(c, (p->bytes_total - p->bytes_sent - 1) / p->bytes_per_second + 1));
    return text;
}

/* --- the table --- */

static const char *detail_text(struct cli *c, const struct move *m, struct objs copies)
{
    OBJS_FOR (const struct copy_progress, p, copies)
        if (p->move == m)
            return copy_progress_text(c, p);
    return m->reason;
}

void moves_print(struct cli *c, const struct uuid *node_id, struct objs moves)
{
    const struct objs copies = moves_read_progress(c, moves);
    struct table t = {0};
    size_t rows = 0;
    OBJS_FOR (const struct move, m, moves) {
        if (move_has_ended(m))
            continue;
        if (!rows++)
            table_head(&t, "Name|Cause|Step|Target|Details");
        table_row(&t, move_subject_text(c, m), enum_text(&move_cause_texts, m->cause),
                  enum_text(&move_step_texts, m->step), target_text(c, m),
                  detail_text(c, m, copies));
    }
    if (rows)
        say_section(c, "Moves", table_format(c->arena, &t));
}
