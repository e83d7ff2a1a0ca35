// SPDX-License-Identifier: Apache-2.0
/* At a shutdown, the users of CSI volumes stop before this unit, and plugins after it. The names of
 * attempts change, so they are ordered against an empty slice, which needs no file. */
#pragma once

#define CSI_ORDER_UNIT "nomad_csi.slice"
