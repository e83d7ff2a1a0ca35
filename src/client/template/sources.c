// SPDX-License-Identifier: Apache-2.0
/* The table of template sources. See source.h. */
#include "client/template/source.h"

const struct template_source *const template_sources[] = {
    &template_source_nomad,    &template_source_consul,
    &template_source_vault,    &template_source_plugin,
    &template_source_sockaddr, &template_source_env,
    &template_source_timezone, NULL,
};
