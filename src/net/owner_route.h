// SPDX-License-Identifier: Apache-2.0
/* Private to the files about owners. */
#pragma once
#include "net/owner.h"

/* OWNER_HERE, OWNER_BESIDE or OWNER_REMOTE; the name of the interface that leads there. */
enum owner_place owner_place_at(const struct sockaddr *theirs, char ret_link[16]);
