// SPDX-License-Identifier: Apache-2.0
/* plugin "mock_driver" { config { ... } } */
#pragma once
#include "drivers/settings.h"

struct mock_options {
    bool enabled; /* -dev does not count */
};
