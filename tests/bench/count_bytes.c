// SPDX-License-Identifier: Apache-2.0
/* A library for LD_PRELOAD that adds the size of each allocation to a counter. The counter is the
 * first eight bytes of the file that COUNT_BYTES_FILE names, so another process can read it. */
#include <fcntl.h>
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* glibc also exports its allocator under these names. */
void *glibc_malloc(size_t size) __asm__("__libc_malloc");
void *glibc_calloc(size_t nmemb, size_t size) __asm__("__libc_calloc");
void *glibc_realloc(void *ptr, size_t size) __asm__("__libc_realloc");
void *glibc_memalign(size_t alignment, size_t size) __asm__("__libc_memalign");

static _Atomic uint64_t before_main, *counter = &before_main;

__attribute__((constructor)) static void map_counter(void)
{
    const char *path = getenv("COUNT_BYTES_FILE");
    const int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *mapped = mmap(NULL, sizeof(*counter), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED)
        abort();
    counter = mapped;
    close(fd);
}

void *malloc(size_t size)
{
    *counter += size;
    return glibc_malloc(size);
}

void *calloc(size_t nmemb, size_t size)
{
    *counter += nmemb * size;
    return glibc_calloc(nmemb, size);
}

void *realloc(void *ptr, size_t size)
{
    *counter += size;
    return glibc_realloc(ptr, size);
}

void *aligned_alloc(size_t alignment, size_t size)
{
    *counter += size;
    return glibc_memalign(alignment, size);
}
