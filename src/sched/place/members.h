// SPDX-License-Identifier: Apache-2.0
/* How many allocations of a job run where: counts by (node slot, group). */
#pragma once
#include "base/hash.h"
#include "base/vec.h"

struct member_cell {
    uint32_t slot;
    uint16_t group;
    bool is_used;
    /* It is negative while a stop is claimed for an allocation that has been preempted since. */
    int32_t count;
};

struct members {
    struct map groups; /* Each name maps to an int that holds its number plus 1. */
    struct member_cell *cells;
    size_t used, cap;     /* cells ever filled; a power of two */
    size_t total;         /* sum of the counts */
    size_t claims, stops; /* All claims that point here, and the claimed stops among them. */
    size_t name_len;
    char name[]; /* "ns\0job\0" */
};

void members_free(struct members *m);
/* The group's number, entered when missing; -ENOMEM, -E2BIG beyond 65535 groups. */
int members_group(struct members *m, const char *name);
/* The group's number; -1 when unknown. */
int members_find_group(const struct members *m, const char *name);
/* `delta` is 1 or -1. Returns 0 or -ENOMEM. */
int members_add(struct members *m, uint32_t slot, uint16_t group, int delta);
