// SPDX-License-Identifier: Apache-2.0
/* plugin "qemu" { config { ... } } */
#pragma once
#include "model/schema.h"

struct qemu_options {
    /* Directories with images beside those of the allocation; options that `args` may have;
     * architectures. The latter two: none is all. */
    struct strs image_paths, args_allowlist, emulators_allowlist;
    bool allow_realtime;
};
