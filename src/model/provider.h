// SPDX-License-Identifier: Apache-2.0
/* Validates the provider of a task's `secret` block. A provider is "nomad", "vault", or a plugin
 * program that the operator has installed on the node (client/template/plugin.h). All functions are
 * pure. */
#pragma once
#include "base/str.h"

/* The format of the node attribute that advertises a provider; %s is its name. */
#define PROVIDER_ATTRIBUTE "plugins.secrets.%s.version"

/* Returns whether the provider is a plugin, that is, neither "nomad" nor "vault". */
bool provider_is_program(const char *provider);
/* Returns whether the name is a safe file name: letters, digits, '.', '_' and '-', with no leading
 * '.'. */
bool provider_name_is_valid(const char *provider);
/* Returns whether a job may set this environment variable for the plugin. Variables that affect
 * loaders, shells and interpreters are refused, because the plugin runs as root. */
bool provider_allows_env(const char *name);
