// SPDX-License-Identifier: Apache-2.0
/* Looks up members of jansson's objects. For a struct val, see val_at() in base/value.h. */
#pragma once
#include <jansson.h>

/* Returns the string value of the key, which `object` owns. Returns NULL if there is none or if
 * `object` is not an object. */
static inline const char *json_text_at(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}
