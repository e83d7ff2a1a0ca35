// SPDX-License-Identifier: Apache-2.0
/* Links several test files into one program, which saves a link and a compilation of the fixtures
 * for each file. The program's first argument selects the file, as in `test-base test_trie.c`, and
 * each file still runs in a process of its own.
 *
 * The Meson dependency `test_suites` includes this header in every source file. It turns the file's
 * main() into a registered suite, so the same file can also be built as a separate program. A file
 * that defines a global symbol must be, because the symbol would affect the other suites. */
#pragma once

/* Exactly one of the two functions is set. */
struct test_suite {
    const char *path;
    int (*run)(void);
    int (*run_with_arguments)(int argc, char **argv);
    struct test_suite *next;
};

void test_suite_register(struct test_suite *suite);

/* clang-format off */
/* The first declaration completes the `int` that precedes the macro. */
#define main(...)                                                                                \
    test_suite_unused(void);                                                                     \
    static int suite_main(__VA_ARGS__);                                                          \
    __attribute__((constructor)) static void register_this_suite(void)                           \
    {                                                                                            \
        static struct test_suite this_suite = {                                                  \
            .path = __FILE__,                                                                    \
            .run = _Generic(&suite_main, int (*)(void): suite_main, default: 0),                 \
            .run_with_arguments = _Generic(&suite_main, int (*)(void): 0, default: suite_main),  \
        };                                                                                       \
        test_suite_register(&this_suite);                                                        \
    }                                                                                            \
    static int suite_main(__VA_ARGS__)
/* clang-format on */
