// SPDX-License-Identifier: Apache-2.0
/* Lets a long-running program notice that its package has been upgraded or removed. */
#pragma once

enum program_state { PROGRAM_CURRENT, PROGRAM_REPLACED, PROGRAM_REMOVED };

/* Compares the running program with the file that it was started from. */
enum program_state program_state(void);
/* Executes the file that has replaced the program. Returns only if that fails. */
void program_exec_replacement(char **argv);
