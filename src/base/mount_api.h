// SPDX-License-Identifier: Apache-2.0
/* Include this header instead of <sys/mount.h> for the system calls that mount with descriptors.
 * glibc has wrappers for them only since 2.36. */
#pragma once
#include <sys/mount.h>

#ifndef FSOPEN_CLOEXEC
#include <linux/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#define fsconfig(...) ((int)syscall(SYS_fsconfig, __VA_ARGS__))
#define fsmount(...) ((int)syscall(SYS_fsmount, __VA_ARGS__))
#define fsopen(...) ((int)syscall(SYS_fsopen, __VA_ARGS__))
#define mount_setattr(...) ((int)syscall(SYS_mount_setattr, __VA_ARGS__))
#define move_mount(...) ((int)syscall(SYS_move_mount, __VA_ARGS__))
#define open_tree(...) ((int)syscall(SYS_open_tree, __VA_ARGS__))
#endif
