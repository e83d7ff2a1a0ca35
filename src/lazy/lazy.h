// SPDX-License-Identifier: Apache-2.0
/* Loads a shared library when a program first calls one of its functions, because loading all of
 * them takes much longer than most commands do. Callers need no change: the build links a stub in
 * place of each function (generate.py). In a program without stubs, this module does nothing.
 *
 * If a library or a function is missing, the program prints why and exits with LAZY_EXIT_STATUS.
 * Any thread may make the first call, but a signal handler may not. */
#pragma once

enum { LAZY_EXIT_STATUS = 127 }; /* The dynamic linker uses the same status. */

/* Resolves all functions now, and makes their addresses read-only. A program calls this first if it
 * runs for long or enters a sandbox, so that nothing can fail to load later. */
void lazy_load_all(void);
