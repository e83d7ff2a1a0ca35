// SPDX-License-Identifier: Apache-2.0
#include "server/membership/founding.h"

#define HOLD (10 * NSEC_SEC)
#define SILENCE (FOUNDING_FRESH + NSEC_SEC) /* until nobody acts any more on what was said */

void founding_start(struct founding *f, nsec_t now)
{
    *f = (struct founding){.quiet_until = now + SILENCE};
}

struct uuid founding_name(struct founding *f, const struct server_intro *self,
                          const struct server_intro *const *others, size_t n, nsec_t now)
{
    if (!uuid_is_zero(&f->named) && now >= f->since + HOLD)
        *f = (struct founding){.quiet_until = f->since + HOLD + SILENCE};
    if (!uuid_is_zero(&f->named) || now < f->quiet_until || (int64_t)n + 1 < self->expect)
        return f->named;
    f->named = self->id;
    f->since = now;
    for (size_t i = 0; i < n; i++)
        if (uuid_cmp(&others[i]->id, &f->named) < 0)
            f->named = others[i]->id;
    return f->named;
}

size_t founding_begin(const struct uuid *named, const struct server_intro *self,
                      const struct server_intro **others, size_t n)
{
    size_t k = 0;
    if (!uuid_eq(named, &self->id))
        return 0;
    for (size_t i = 0; i < n; i++) {
        const struct server_intro *o = others[i];
        if (!uuid_eq(&o->founder, &self->id))
            continue;
        others[i] = others[k];
        others[k++] = o;
    }
    return (int64_t)k + 1 < self->expect ? 0 : k;
}
