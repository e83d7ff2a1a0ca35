// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/csi/groups.h"

int main(void)
{
    const int failures = run_codec_tests();
    return failures + run_connection_tests();
}
