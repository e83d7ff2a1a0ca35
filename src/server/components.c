// SPDX-License-Identifier: Apache-2.0
/* Creates the components of struct server. The agent, the offline tools and the tests all use this.
 */
#include <errno.h>

#include "server/access/access.h"
#include "server/access/identity_queue.h"
#include "server/alloc_reports.h"
#include "server/cluster.h"
#include "server/keys/kek_sharing.h"
#include "server/keys/rotation.h"
#include "server/keys/signing.h"
#include "server/leader.h"
#include "server/machine.h"
#include "server/metrics.h"
#include "server/node_path.h"
#include "server/query.h"
#include "server/regions/fanout.h"
#include "server/regions/replicate.h"
#include "server/route.h"
#include "server/server_internal.h"
#include "server/volumes/volume_work.h"
#include "server/write.h"

int server_components_new(struct server *s, struct arena *a, const struct server_options *o)
{
    static const struct server_settings defaults;
    s->o = o;
    s->settings = o->settings ?: &defaults;
    const bool created =
        (s->machine = machine_new(a)) && (s->queries = queries_new(a)) &&
        (s->writes = writes_new(a)) && (s->routing = routing_new(a)) &&
        (s->node_paths = node_paths_new(a)) && (s->cluster = cluster_new(a)) &&
        (s->metrics = metrics_copy_new(a)) && (s->access = access_cache_new(a)) &&
        (s->identities = identity_queue_new(a)) && (s->signer = signer_new(a)) &&
        (s->kek_sharing = kek_sharing_new(a)) && (s->replicator = replicator_new(a)) &&
        (s->fanouts = fanouts_new(a)) && (s->volume_works = volume_works_new(a)) &&
        (s->reports = alloc_reports_new(a)) && (s->controllers = controllers_new(a)) &&
        (s->key_rotation = arena_new_of(a, struct key_rotation));
    return created ? 0 : -ENOMEM;
}

void server_components_free(struct server *s)
{
    restore_forget(machine_restore(s->machine));
    access_cache_clear(s->access);
    signer_clear(s->signer);
}
