// SPDX-License-Identifier: Apache-2.0
/* The settings of the mock driver, which simulates tasks for tests. They come from the block
 * `plugin "mock_driver" { config { ... } }` in the agent's configuration. */
#pragma once
#include "drivers/settings.h"

struct mock_options {
    bool enabled; /* Must be set explicitly; -dev does not enable the driver. */
};
