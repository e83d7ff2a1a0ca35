// SPDX-License-Identifier: Apache-2.0
/* Include this header instead of <sys/pidfd.h>, which glibc has only since 2.36. */
#pragma once
#if __has_include(<sys/pidfd.h>)
#include <sys/pidfd.h>
#else
#include <sys/syscall.h>
#include <unistd.h>

#define pidfd_open(...) ((int)syscall(SYS_pidfd_open, __VA_ARGS__))
#define pidfd_send_signal(...) ((int)syscall(SYS_pidfd_send_signal, __VA_ARGS__))
#endif
