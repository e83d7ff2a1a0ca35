// SPDX-License-Identifier: Apache-2.0
/* A volume that is a directory, <volumes_dir>/<id>: what makers of such ones share. */
#pragma once
#include <sys/types.h>

#include "client/volume/maker.h"

struct volume_owner {
    uid_t uid; /* -1: the agent's */
    gid_t gid;
    mode_t mode;
};
/* Of the parameters `uid`, `gid` and `mode` (octal, 0700). -EINVAL for others. Pure. */
int volume_owner_of(const struct smap *parameters, struct volume_owner *ret, struct err *err);

const char *volume_dir_path(const struct maker_order *o, struct arena *a); /* NULL: memory */
/* Makes it, unless it is there. A descriptor of it, to read, or -errno. */
int volume_dir_make(const struct maker_order *o, const char *path, struct err *err);
/* Moves it, and what is in it, to where ret->garbage says. Gone is fine. */
int volume_put_aside(const struct maker_order *o, struct arena *a, const char *path,
                     struct maker_result *ret, struct err *err);
/* The volume and its snapshots. */
int volume_dir_remove(const struct maker_order *o, struct arena *a, const char *path,
                      struct maker_result *ret, struct err *err);
/* Bytes of its files; -1: it has too many to look at them all. */
int64_t volume_dir_used(const char *path);
/* Nothing of anybody's is in it; true too where it is not there. */
bool volume_dir_is_empty(const char *path);
/* What is put aside by volume_dir_remove(), and an agent that died did not remove. */
void volume_dir_each_garbage(const char *volumes_dir, void (*fn)(void *ctx, char *path), void *ctx);
