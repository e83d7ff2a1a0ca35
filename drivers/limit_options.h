// SPDX-License-Identifier: Apache-2.0
/* Limits a job asks for in the config of a driver that runs processes, beside its resources. */
#pragma once
#include "drivers/driver.h"
#include "model/table.h"

/* Zero or NULL: not asked for. */
struct limit_options {
    int64_t pids_limit;
    bool cpu_hard_limit; /* `cpu` of the resources is also the most the task gets */
    int64_t io_weight;   /* 1..10000, share of a busy disk; tasks that do not ask have 100 */
    const char *io_read_limit, *io_write_limit; /* a second: "20MB", parse_size() */
    int64_t io_read_iops, io_write_iops;
    struct smap ulimit; /* of each process, as ulimit(1) has them: ulimit_parse() */
};

/* Rows 8 to 15 in the field table of a config that has them as its member M. */
#define LIMIT_OPTIONS(M)                                                                           \
    F(8, M.pids_limit, "pids_limit", "pids_limit", FT_INT, CHG_DESTROY),                           \
        F(9, M.cpu_hard_limit, "cpu_hard_limit", "cpu_hard_limit", FT_BOOL, CHG_DESTROY),          \
        F(10, M.io_weight, "io_weight", "io_weight", FT_INT, CHG_DESTROY),                         \
        F(11, M.io_read_limit, "io_read_limit", "io_read_limit", FT_STR, CHG_DESTROY),             \
        F(12, M.io_write_limit, "io_write_limit", "io_write_limit", FT_STR, CHG_DESTROY),          \
        F(13, M.io_read_iops, "io_read_iops", "io_read_iops", FT_INT, CHG_DESTROY),                \
        F(14, M.io_write_iops, "io_write_iops", "io_write_iops", FT_INT, CHG_DESTROY),             \
        F(15, M.ulimit, "ulimit", "ulimit", FT_SMAP, CHG_DESTROY)

/* -EINVAL names the option and what it takes. */
int limit_options_check(const struct limit_options *o, struct err *err);
/* Adds to the task's limits what checked options ask for. Those of a disk are for the one that the
 * allocation's directory is on. -EINVAL: the node does not know its processors. */
int limit_options_apply(const struct limit_options *o, const struct driver_task *t,
                        struct unit_limits *l, struct err *err);
/* The same for a driver whose program is the unit's: with `ulimit`. */
int limit_options_apply_all(const struct limit_options *o, const struct driver_task *t,
                            struct arena *a, struct driver_unit *ret, struct err *err);

/* "2048", or soft and hard as in "2048:4096"; -1: none. -EINVAL names it. */
int ulimit_parse(const struct skv *u, int64_t *ret_soft, int64_t *ret_hard, struct err *err);
/* -EPERM: the limits let a task use real-time scheduling, which ignores the weights of cgroups. */
int ulimit_check_realtime(const struct smap *ulimit, bool allowed, struct err *err);
