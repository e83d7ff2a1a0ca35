// SPDX-License-Identifier: Apache-2.0
/* The route lookup behind net/owner.h. Only owner.c uses it. */
#pragma once
#include "net/owner.h"

/* Classifies a peer's address as OWNER_LOCAL, OWNER_CONTAINER or OWNER_REMOTE by the kernel's route
 * to it. If the peer is on a directly attached network, writes the interface's name to
 * `ret_link`. */
enum owner_location owner_locate_address(const struct sockaddr *theirs, char ret_link[16]);
