// SPDX-License-Identifier: Apache-2.0
/* Preloaded into an agent: once main() has returned it says how many threads are left, before the
 * libraries end theirs. */
#include <dirent.h>
#include <stdio.h>

__attribute__((destructor)) static void count(void)
{
    DIR *tasks = opendir("/proc/self/task");
    int n = 0;
    for (struct dirent *d; tasks && (d = readdir(tasks));)
        n += d->d_name[0] != '.';
    fprintf(stderr, "threads left: %d\n", n);
    if (tasks)
        closedir(tasks);
}
