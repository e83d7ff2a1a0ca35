// SPDX-License-Identifier: Apache-2.0
/* The definitions that lazy.c shares with the files that generate.py writes. A stub puts its
 * function's index into a scratch register and jumps to the dispatcher. If the function's address
 * is not known yet, the dispatcher saves the argument registers around lazy_resolve(). */
#pragma once
#include <stddef.h>

struct lazy_function {
    const char *library, *name;
    const char *version; /* It is NULL if the library has no symbol versions. */
};
/* An entry without a name ends the list. */
extern const struct lazy_function lazy_functions[] __attribute__((weak));

enum { LAZY_TABLE_BYTES = 64 << 10 }; /* This is the largest page size of the architectures. */
extern void *lazy_addresses[LAZY_TABLE_BYTES / sizeof(void *)]
    __attribute__((visibility("hidden")));

/* Stores and returns the address of a function. It preserves errno. */
void *lazy_resolve(size_t index) __attribute__((visibility("hidden")));

/* clang-format off */
#if defined(__x86_64__)
#define LAZY_ENTRY(index) "endbr64; mov $" #index ", %r10d; jmp lazy_dispatch\n"
#define LAZY_DISPATCH                                                                              \
    "lea lazy_addresses(%rip), %r11; mov (%r11,%r10,8), %r11\n"                                    \
    "test %r11, %r11; jz 1f; jmp *%r11\n"                                                          \
    "1:\n"                                                                                         \
    ".irp r, rax, rdi, rsi, rdx, rcx, r8, r9; push %\\r; .endr\n"                                  \
    "sub $128, %rsp\n"                                                                             \
    ".irp n, 0, 1, 2, 3, 4, 5, 6, 7; movups %xmm\\n, 16*\\n(%rsp); .endr\n"                        \
    "mov %r10, %rdi; call lazy_resolve; mov %rax, %r11\n"                                          \
    ".irp n, 0, 1, 2, 3, 4, 5, 6, 7; movups 16*\\n(%rsp), %xmm\\n; .endr\n"                        \
    "add $128, %rsp\n"                                                                             \
    ".irp r, r9, r8, rcx, rdx, rsi, rdi, rax; pop %\\r; .endr\n"                                   \
    "jmp *%r11\n"
#elif defined(__aarch64__)
/* `hint 34` is `bti c`, in a form that older assemblers accept. */
#define LAZY_ENTRY(index) "hint 34; mov x17, " #index "; b lazy_dispatch\n"
#define LAZY_DISPATCH                                                                              \
    "adrp x16, lazy_addresses; add x16, x16, :lo12:lazy_addresses\n"                               \
    "add x16, x16, x17, lsl 3; ldar x16, [x16]; cbz x16, 1f; br x16\n"                             \
    "1: stp x29, x30, [sp, -224]!; mov x29, sp\n"                                                  \
    ".irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8; str x\\n, [sp, 16+8*\\n]; .endr\n"                         \
    ".irp n, 0, 1, 2, 3, 4, 5, 6, 7; str q\\n, [sp, 96+16*\\n]; .endr\n"                           \
    "mov x0, x17; bl lazy_resolve; mov x16, x0\n"                                                  \
    ".irp n, 0, 1, 2, 3, 4, 5, 6, 7; ldr q\\n, [sp, 96+16*\\n]; .endr\n"                           \
    ".irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8; ldr x\\n, [sp, 16+8*\\n]; .endr\n"                         \
    "ldp x29, x30, [sp], 224; br x16\n"
#endif

#define LAZY_DEFINE(name, code)                                                                    \
    __asm__(".pushsection .text; .balign 16\n"                                                     \
            ".globl " name "; .hidden " name "; .type " name ", %function\n"                       \
            name ":\n" code ".size " name ", . - " name "; .popsection")
/* clang-format on */

#define LAZY_STUB(index, name) LAZY_DEFINE(name, LAZY_ENTRY(index))
#define LAZY_DISPATCHER() LAZY_DEFINE("lazy_dispatch", LAZY_DISPATCH)
