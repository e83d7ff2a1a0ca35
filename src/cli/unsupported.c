// SPDX-License-Identifier: Apache-2.0
/* Lists the Nomad commands that this program does not implement, each with a reason or an
 * alternative. */
#include "cli/internal.h"

#define ENTERPRISE "it is a Nomad Enterprise feature"

/* An entry also covers all subcommands of its name. */
static const struct {
    const char *name, *more;
} unsupported[] = {
    {"-autocomplete-install",
     "the package installs completion; otherwise run: complete -C nomad nomad"},
    {"-autocomplete-uninstall", "complete -r nomad"},
    {"keyring", "use `nomad operator gossip keyring`"},
    {"license", ENTERPRISE},
    {"operator raft migrate-backend", "there is only one log backend"},
    {"operator utilization", ENTERPRISE},
    {"recommendation", ENTERPRISE},
    {"sentinel", ENTERPRISE},
    {"windows", "only Linux is supported"},
};

/* Returns the number of words in `name` if `argv` starts with them, and otherwise 0. */
static int match_words(const char *name, int argc, char **argv)
{
    int n = 0;
    while (*name) {
        size_t len = strcspn(name, " ");
        if (n == argc || !str_eq(str_of(argv[n]), str_n(name, len)))
            return 0;
        n++;
        name += len + (name[len] == ' ');
    }
    return n;
}

bool command_is_absent(int argc, char **argv, int used, const char **ret_name,
                       const char **ret_more)
{
    for (size_t i = 0; i < ARRAY_LEN(unsupported); i++)
        if (match_words(unsupported[i].name, argc, argv) > used) {
            *ret_name = unsupported[i].name;
            *ret_more = unsupported[i].more;
            return true;
        }
    return false;
}
