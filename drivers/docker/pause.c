// SPDX-License-Identifier: Apache-2.0
/* nomad-pause: all that is in the image of a container that holds the network of an allocation. */
#include <signal.h>
#include <unistd.h>

static void on_signal(int sig)
{
    _exit(sig == SIGTERM ? 0 : 128 + sig);
}

int main(void)
{
    static const int ends[] = {SIGTERM, SIGINT, SIGHUP};
    for (unsigned i = 0; i < sizeof(ends) / sizeof(*ends); i++)
        signal(ends[i], on_signal);
    for (;;)
        pause();
}
