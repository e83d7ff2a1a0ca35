// SPDX-License-Identifier: Apache-2.0
#include "helper/nft_listing.h"

#include <nftables/libnftables.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "base/child.h"

enum { CPU_TIME_USEC = 500000, LISTING_MAX = 64 << 20 };

static bool print_listing(const char *command, int fd)
{
    const struct itimerval limit = {.it_value.tv_usec = CPU_TIME_USEC};
    struct nft_ctx *ctx = nft_ctx_new(NFT_CTX_DEFAULT);
    if (!ctx || nft_ctx_buffer_output(ctx) || nft_ctx_buffer_error(ctx) ||
        setitimer(ITIMER_PROF, &limit, NULL) < 0)
        return false;
    nft_ctx_output_set_flags(ctx, NFT_CTX_OUTPUT_NUMERIC_ALL | NFT_CTX_OUTPUT_HANDLE |
                                      NFT_CTX_OUTPUT_TERSE);
    return nft_run_cmd_from_buffer(ctx, command) == 0 &&
           dprintf(fd, "%s", nonull(nft_ctx_get_output_buffer(ctx))) >= 0;
}

static bool run_in_child(const char *command, struct buf *out)
{
    int status;
    cleanup_fd int fd = memfd_create("listing", MFD_CLOEXEC);
    const pid_t child = fd < 0 ? -1 : fork();
    if (child == 0)
        _exit(print_listing(command, fd) ? 0 : 1);
    return child > 0 && waitpid(child, &status, 0) == child && status == 0 &&
           read_whole_fd(fd, LISTING_MAX, out) == 0;
}

/* Returns the part of a listing from the line that opens a block to the one that closes it. */
static char *copy_block(struct arena *a, const char *text, const char *opening, const char *closing)
{
    const char *start = text && opening ? strstr(text, opening) : NULL;
    const char *end = start ? strstr(start, closing) : NULL;
    return end ? arena_strndup(a, start, (size_t)(end - start)) : NULL;
}

const char *nft_list_table(struct str table, enum nft_listing_method method, struct arena *a)
{
    cleanup_buf struct buf text = {0};
    const char *name = nonull(arena_strndup(a, table.p, table.n));
    const char *command = method == NFT_LISTING_BY_TABLE
                              ? arena_printf(a, "list table %s", name)
                              : arena_printf(a, "list ruleset %.*s", (int)strcspn(name, " "), name);
    if (!command || !run_in_child(command, &text))
        return NULL;
    return copy_block(a, text.p, arena_printf(a, "table %s {", name), "\n}");
}

char *nft_find_chain(const char *table, struct str chain, struct arena *a)
{
    return copy_block(a, table, arena_printf(a, "\tchain " STR_FMT " {", STR_ARG(chain)), "\n\t}");
}

bool nft_print_ruleset(void)
{
    struct nft_ctx *ctx = nft_ctx_new(NFT_CTX_DEFAULT);
    if (!ctx)
        return false;
    nft_ctx_output_set_flags(ctx, NFT_CTX_OUTPUT_JSON);
    const int r = nft_run_cmd_from_buffer(ctx, "list ruleset");
    nft_ctx_free(ctx);
    return r == 0 && fflush(stdout) == 0;
}
