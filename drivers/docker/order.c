// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/order.h"

#include <stdio.h>
#include <sys/stat.h>

#include "model/table.h"

#define S struct docker_order
static const struct field fields[] = {
    F(1, socket, "socket", NULL, FT_STR, CHG_NONE),
    F(2, name, "name", NULL, FT_STR, CHG_NONE),
    F(3, unit, "unit", NULL, FT_STR, CHG_NONE),
    F(4, alloc, "alloc", NULL, FT_STR, CHG_NONE),
    F(5, create, "create", NULL, FT_STR, CHG_NONE),
    F(6, stop_signal, "stop_signal", NULL, FT_STR, CHG_NONE),
    F(7, tty, "tty", NULL, FT_BOOL, CHG_NONE),
    F(8, no_logs, "no_logs", NULL, FT_BOOL, CHG_NONE),
    F(9, keep, "keep", NULL, FT_BOOL, CHG_NONE),
    F(10, alloc_path, "alloc_path", NULL, FT_STR, CHG_NONE),
    F(11, sources, "sources", NULL, FT_STRS, CHG_NONE),
    F(12, run_dir, "run_dir", NULL, FT_STR, CHG_NONE),
    F(13, image, "image", NULL, FT_STR, CHG_NONE),
    F(14, image_dir, "image_dir", NULL, FT_STR, CHG_NONE),
    F(15, volumes, "volumes", NULL, FT_STRS, CHG_NONE),
    F(16, read_only, "read_only", NULL, FT_STRS, CHG_NONE),
    F(17, owner, "ns", NULL, FT_STR, CHG_NONE),
    F(18, access_dir, "access_dir", NULL, FT_STR, CHG_NONE),
    F(19, advertise_ipv6, "advertise_ipv6", NULL, FT_BOOL, CHG_NONE),
    F(20, restarts, "restarts", NULL, FT_BOOL, CHG_NONE),
    F(21, local_image, "local_image", NULL, FT_STR, CHG_NONE),
    F(22, own_paths, "own_paths", NULL, FT_STRS, CHG_NONE),
    F(23, is_native, "is_native", NULL, FT_BOOL, CHG_NONE),
    F(24, is_csi_plugin, "is_csi_plugin", NULL, FT_BOOL, CHG_NONE),
    F(26, pause_record, "pause_record", NULL, FT_STR, CHG_NONE),
    F(27, has_short_name, "has_short_name", NULL, FT_BOOL, CHG_NONE),
    F(28, is_trusted, "is_trusted", NULL, FT_BOOL, CHG_NONE),
    F(29, allows_systemd, "allows_systemd", NULL, FT_BOOL, CHG_NONE),
    F(30, protects_journal, "protects_journal", NULL, FT_BOOL, CHG_NONE),
    F(31, is_shared_node, "is_shared_node", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(docker_order_schema, "docker_order", fields);
#undef S

#define S struct docker_pull
static const struct field pull_fields[] = {
    F(1, socket, "socket", NULL, FT_STR, CHG_NONE),
    F(2, image, "image", NULL, FT_STR, CHG_NONE),
    F(3, load, "load", NULL, FT_STR, CHG_NONE),
    F(4, dir, "dir", NULL, FT_STR, CHG_NONE),
    F(5, lock_dir, "lock_dir", NULL, FT_STR, CHG_NONE),
    F(6, force, "force", NULL, FT_BOOL, CHG_NONE),
    F(7, timeout, "timeout", NULL, FT_DUR, CHG_NONE),
    F(8, activity_timeout, "activity_timeout", NULL, FT_DUR, CHG_NONE),
    F(9, auth, "auth", NULL, FT_OBJ, CHG_NONE, .sub = &registry_auth_schema),
    F(10, auth_file, "auth_file", NULL, FT_STR, CHG_NONE),
    F(11, auth_helper, "auth_helper", NULL, FT_STR, CHG_NONE),
    F(12, auth_soft_fail, "auth_soft_fail", NULL, FT_BOOL, CHG_NONE),
    F(13, image_dir, "image_dir", NULL, FT_STR, CHG_NONE),
    F(14, owner, "ns", NULL, FT_STR, CHG_NONE),
    F(15, access_dir, "access_dir", NULL, FT_STR, CHG_NONE),
    F(16, is_native, "is_native", NULL, FT_BOOL, CHG_NONE),
    F(17, skips_tls_verify, "skips_tls_verify", NULL, FT_BOOL, CHG_NONE),
    F(18, arch, "arch", NULL, FT_STR, CHG_NONE),
    F(19, os, "os", NULL, FT_STR, CHG_NONE),
    F(20, variant, "variant", NULL, FT_STR, CHG_NONE),
    F(21, has_short_names, "has_short_names", NULL, FT_BOOL, CHG_NONE),
    F(23, is_trusted, "is_trusted", NULL, FT_BOOL, CHG_NONE),
    F(24, is_shared_node, "is_shared_node", NULL, FT_BOOL, CHG_NONE),
    F(25, container, "container", NULL, FT_STR, CHG_NONE),
};
SCHEMA(docker_pull_schema, "docker_pull", pull_fields);
#undef S

#define S struct docker_resize
static const struct field resize_fields[] = {
    F(1, socket, "socket", NULL, FT_STR, CHG_NONE),
    F(2, name, "name", NULL, FT_STR, CHG_NONE),
    F(3, unit, "unit", NULL, FT_STR, CHG_NONE),
    F(4, limits.memory, "memory", NULL, FT_INT, CHG_NONE),
    F(5, limits.reservation, "reservation", NULL, FT_INT, CHG_NONE),
    F(6, limits.cpu_shares, "cpu_shares", NULL, FT_INT, CHG_NONE),
    F(7, limits.cpu_period, "cpu_period", NULL, FT_INT, CHG_NONE),
    F(8, limits.cpu_quota, "cpu_quota", NULL, FT_INT, CHG_NONE),
    F(9, keeps_memory, "keeps_memory", NULL, FT_BOOL, CHG_NONE),
    F(10, limits.memory_swap, "memory_swap", NULL, FT_INT, CHG_NONE),
    F(11, run_dir, "run_dir", NULL, FT_STR, CHG_NONE),
};
SCHEMA(docker_resize_schema, "docker_resize", resize_fields);
#undef S

/* dockerd takes a colon for the end of a path. */
static void mount_path(const char *run_dir, const char *unit, const char *kind, size_t i,
                       char ret[4096])
{
    snprintf(ret, 4096, "%s/mounts/%s/%s%zu", run_dir, unit, kind, i);
    for (char *p = strstr(ret, "/mounts/"); p && (p = strchr(p, ':'));)
        *p = '_';
}

void docker_mount_path(const char *run_dir, const char *unit, size_t i, char ret[4096])
{
    mount_path(run_dir, unit, "", i, ret);
}

void docker_volume_path(const char *run_dir, const char *unit, size_t i, char ret[4096])
{
    mount_path(run_dir, unit, "volume", i, ret);
}

void docker_own_path(const char *run_dir, const char *unit, size_t i, char ret[4096])
{
    mount_path(run_dir, unit, "own", i, ret);
}

void docker_link_path(const char *run_dir, const char *dir, const char *unit, char ret[4096])
{
    snprintf(ret, 4096, "%s/%s", run_dir, dir);
    (void)mkdir(ret, 0755);
    snprintf(ret, 4096, "%s/%s/%s", run_dir, dir, unit);
}
