// SPDX-License-Identifier: Apache-2.0
/* The one binary: the agent, what it starts to fetch artifacts, make volumes and reclaim memory,
 * and the command line. */
#include <string.h>

#include "agent/agent.h"
#include "cli/cli.h"
#include "client/fetch/fetch.h"
#include "client/volume/backend_main.h"
#include "lazy/lazy.h"
#include "systemd/shrink.h"

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "agent") == 0) {
        lazy_load_all();
        return agent_main(argc - 1, argv + 1);
    }
    if (argc > 1 && strcmp(argv[1], "artifact-fetch") == 0) {
        lazy_load_all();
        return fetch_main(0, 1);
    }
    if (argc > 1 && strcmp(argv[1], "volume-make") == 0)
        return volume_backend_main(0, 1);
    if (argc > 1 && strcmp(argv[1], "memory-shrink") == 0)
        return shrink_main();
    return cli_main(argc, argv);
}
