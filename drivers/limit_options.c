// SPDX-License-Identifier: Apache-2.0
#include "drivers/limit_options.h"

#include <errno.h>

/* Less than a page a second stops a task for good: most likely the unit was forgotten. */
#define MIN_RATE 4096
#define SECOND_USEC 1000000

static int read_rate(const char *text, uint64_t *ret)
{
    int64_t n = 0;
    if (!isempty(text) && (parse_size(str_of(text), &n) < 0 || n < MIN_RATE))
        return -EINVAL;
    *ret = (uint64_t)n;
    return 0;
}

/* Those of setrlimit(2) that systemd has, by dockerd's names. */
static const char *const ulimits[][2] = {
    {"as", "AS"},           {"core", "CORE"},         {"cpu", "CPU"},
    {"data", "DATA"},       {"fsize", "FSIZE"},       {"locks", "LOCKS"},
    {"memlock", "MEMLOCK"}, {"msgqueue", "MSGQUEUE"}, {"nice", "NICE"},
    {"nofile", "NOFILE"},   {"nproc", "NPROC"},       {"rss", "RSS"},
    {"rtprio", "RTPRIO"},   {"rttime", "RTTIME"},     {"sigpending", "SIGPENDING"},
    {"stack", "STACK"},
};

static const char *ulimit_name(const char *option)
{
    for (size_t i = 0; i < ARRAY_LEN(ulimits); i++)
        if (streq(ulimits[i][0], option))
            return ulimits[i][1];
    return NULL;
}

int ulimit_parse(const struct skv *u, int64_t *ret_soft, int64_t *ret_hard, struct err *err)
{
    size_t n = strcspn(nonull(u->value), ":");
    const char *second = nonull(u->value)[n] ? u->value + n + 1 : NULL;
    int64_t soft, hard;
    if (parse_i64(str_n(nonull(u->value), n), &soft) < 0 ||
        (second && parse_i64(str_of(second), &hard) < 0))
        return err_set(err, -EINVAL, "ulimit: %s = \"%s\" is neither a number nor two, soft:hard",
                       u->key, nonull(u->value));
    *ret_soft = soft;
    *ret_hard = second ? hard : soft;
    return 0;
}

int ulimit_check_realtime(const struct smap *ulimit, bool allowed, struct err *err)
{
    for (size_t i = 0; !allowed && i < ulimit->n; i++) {
        int64_t soft, hard;
        const struct skv *u = &ulimit->items[i];
        if (strcasecmp(u->key, "rtprio") == 0 && ulimit_parse(u, &soft, &hard, NULL) == 0 && hard)
            return err_set(err, -EPERM,
                           "ulimit: rtprio is not allowed on this node (allow_realtime in the "
                           "agent's configuration of the driver)");
    }
    return 0;
}

static int read_ulimit(const struct skv *u, struct unit_rlimit *ret, struct err *err)
{
    int64_t soft, hard;
    const char *name = ulimit_name(u->key);
    if (!name)
        return err_set(err, -EINVAL, "ulimit: there is no \"%s\"", u->key);
    int r = ulimit_parse(u, &soft, &hard, err);
    if (r < 0)
        return r;
    if (soft < -1 || hard < -1 || (uint64_t)soft > (uint64_t)hard)
        return err_set(err, -EINVAL,
                       "ulimit: %s = \"%s\" must be at least 0, or -1 for none, and the first not "
                       "above the second",
                       u->key, u->value);
    *ret = (struct unit_rlimit){name, (uint64_t)hard, (uint64_t)soft, true};
    return 0;
}

static int check_ulimits(const struct smap *all, struct err *err)
{
    struct unit_rlimit l;
    int r = 0;
    for (size_t i = 0; r == 0 && i < all->n; i++)
        if (!strstr(nonull(all->items[i].value), "${"))
            r = read_ulimit(&all->items[i], &l, err);
    return r;
}

int limit_options_check(const struct limit_options *o, struct err *err)
{
    const struct {
        const char *name;
        int64_t value, min;
    } numbers[] = {
        {"pids_limit", o->pids_limit, 1},
        {"io_read_iops", o->io_read_iops, 2}, /* the kernel takes no less */
        {"io_write_iops", o->io_write_iops, 2},
    };
    const struct {
        const char *name, *text;
    } rates[] = {{"io_read_limit", o->io_read_limit}, {"io_write_limit", o->io_write_limit}};
    uint64_t rate;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        if (numbers[i].value && numbers[i].value < numbers[i].min)
            return err_set(err, -EINVAL, "%s must be at least %d", numbers[i].name,
                           (int)numbers[i].min);
    if (o->io_weight < 0 || o->io_weight > 10000)
        return err_set(err, -EINVAL, "io_weight must be between 1 and 10000");
    for (size_t i = 0; i < ARRAY_LEN(rates); i++)
        if (read_rate(rates[i].text, &rate) < 0)
            return err_set(err, -EINVAL,
                           "%s must be a size with its unit, which is per second, such as "
                           "\"20MB\", not \"%s\"",
                           rates[i].name, rates[i].text);
    return check_ulimits(&o->ulimit, err);
}

/* The share of a second on every processor that `cpu` is of the machine's MHz. */
static int cap_cpu(const struct driver_task *t, struct unit_limits *l, struct err *err)
{
    const struct node_cpu *all = t->node_cpu;
    int64_t mhz = t->resources && t->resources->cpu ? t->resources->cpu->shares : 0;
    if (!all || all->shares <= 0 || all->total_cores <= 0)
        return err_set(err, -EINVAL,
                       "cpu_hard_limit: this node does not know its processors, of which the limit "
                       "is a share");
    double seconds = (double)mhz / (double)all->shares * (double)all->total_cores;
    l->cpu_quota_usec = (uint64_t)(seconds * SECOND_USEC);
    return 0;
}

int limit_options_apply(const struct limit_options *o, const struct driver_task *t,
                        struct unit_limits *l, struct err *err)
{
    l->tasks_max = (uint64_t)o->pids_limit;
    l->io_weight = (uint64_t)o->io_weight;
    l->io_path = t->alloc_dir;
    l->io_read_ops = (uint64_t)o->io_read_iops;
    l->io_write_ops = (uint64_t)o->io_write_iops;
    read_rate(o->io_read_limit, &l->io_read_bytes);
    read_rate(o->io_write_limit, &l->io_write_bytes);
    return o->cpu_hard_limit ? cap_cpu(t, l, err) : 0;
}

int limit_options_apply_all(const struct limit_options *o, const struct driver_task *t,
                            struct arena *a, struct driver_unit *ret, struct err *err)
{
    struct unit_rlimit *l = arena_array(a, struct unit_rlimit, o->ulimit.n + 1);
    int r = l ? 0 : -ENOMEM;
    ret->launch.more_files = !smap_get(&o->ulimit, "nofile");
    for (size_t i = 0; r == 0 && i < o->ulimit.n; i++)
        r = read_ulimit(&o->ulimit.items[i], &l[i], err);
    ret->spec.rlimits = l;
    ret->spec.n_rlimits = o->ulimit.n;
    return r < 0 ? r : limit_options_apply(o, t, &ret->spec.limits, err);
}
