// SPDX-License-Identifier: Apache-2.0
/* Resolves the types of unquoted YAML 1.1 scalars as consul-template's library, yaml.v2, does. The
 * template functions parseYAML and toYAML share this. */
#pragma once
#include "template/function.h"

/* Returns the value of an unquoted scalar: a number, a bool, nil or else the borrowed string. Dates
 * stay strings. */
struct any yaml_resolve_scalar(struct str s);
/* Returns whether the string must be quoted so that it is not read back as another type. */
bool yaml_needs_quotes(struct str s);
