// SPDX-License-Identifier: Apache-2.0
/* Providers of `secret` blocks: "nomad", "vault", or a program that the operator of a node has put
 * there (client/template/plugin.h). */
#pragma once
#include "base/str.h"

/* What a node says of each that it has; with the provider's name. */
#define PROVIDER_ATTRIBUTE "plugins.secrets.%s.version"

bool provider_is_program(const char *provider);
/* It is a file's name: letters, digits, '.', '_' and '-', and no '.' first. */
bool provider_name_is_valid(const char *provider);
/* May a job set this variable for the program? Not what loaders, shells and interpreters obey
 * before its own first line: it runs as root, the job's author has fewer. */
bool provider_takes_variable(const char *name);
