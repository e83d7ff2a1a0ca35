// SPDX-License-Identifier: Apache-2.0
/* A build with -Dui=false links this empty list in place of the generated one. */
#include "ui/assets.h"

const struct ui_asset ui_assets[] = {{0}};
