// SPDX-License-Identifier: Apache-2.0
#include "lazy/lazy.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lazy/stubs.h"

/* An alignment beyond the page size gives the program another segment, and then Valgrind finds none
 * of its symbols. */
#ifdef __x86_64__
#define LARGEST_PAGE 4096
#else
#define LARGEST_PAGE LAZY_TABLE_BYTES
#endif

/* The table has pages of its own, so that it can become read-only as the linker's does. */
_Alignas(LARGEST_PAGE) void *lazy_addresses[LAZY_TABLE_BYTES / sizeof(void *)];

/* As with the dynamic linker, a library in LD_PRELOAD can replace the function. */
static void *find_function(void *library, const struct lazy_function *f)
{
    void *first = dlsym(RTLD_DEFAULT, f->name);
    if (!f->version || (first && first != dlsym(library, f->name)))
        return first;
    return dlvsym(library, f->name, f->version);
}

void *lazy_resolve(size_t index)
{
    const int saved_errno = errno;
    const struct lazy_function *f = &lazy_functions[index];
    void *library = dlopen(f->library, RTLD_LAZY | RTLD_GLOBAL);
    void *address = library ? find_function(library, f) : NULL;
    if (!address) {
        fprintf(stderr, "%s: error while loading shared libraries: %s\n", program_invocation_name,
                dlerror());
        _exit(LAZY_EXIT_STATUS);
    }
    __atomic_store_n(&lazy_addresses[index], address, __ATOMIC_RELEASE);
    errno = saved_errno;
    return address;
}

void lazy_load_all(void)
{
    if (!lazy_functions)
        return;
    for (size_t i = 0; lazy_functions[i].name; i++)
        if (!lazy_addresses[i])
            lazy_resolve(i);
    (void)mprotect(lazy_addresses, sizeof(lazy_addresses), PROT_READ);
}
