// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/volume_move.h"

#include <errno.h>
#include <openssl/sha.h>

#include "rpc/messages_volume.h"
#include "rpc/move_token.h"
#include "server/query.h"
#include "server/server_internal.h"

/* Agents of earlier releases check the token themselves, against the volume's ID alone. */
static struct uuid signed_id(const struct volume *v, const struct node *source)
{
    const struct uuid both[] = {v->id, v->node_id};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    struct uuid id = v->id;
    if (smap_get(&source->attributes, VOLUME_CHECKS_MOVES_ATTRIBUTE))
        memcpy(id.b, SHA256((const unsigned char *)both, sizeof(both), digest), sizeof(id.b));
    return id;
}

const char *volume_move_token(struct arena *a, const struct volume *v, const struct node *source)
{
    const struct uuid id = signed_id(v, source);
    return move_token_new(a, &id, &source->secret_id);
}

int64_t volume_move_marker(const struct volume *v, const struct node *source)
{
    const struct {
        struct uuid volume, secret;
        uint64_t index;
    } input = {v->id, source ? source->secret_id : (struct uuid){{0}}, v->modify_index};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    int64_t number;
    memcpy(&number, SHA256((const unsigned char *)&input, sizeof(input), digest), sizeof(number));
    return (number & INT64_MAX) | 1;
}

int volume_move_check_new_node(const struct snap *snap, const struct node *n, struct err *err)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if ((uuid_eq(&v->node_id, &n->id) || uuid_eq(&v->from_node, &n->id)) &&
            (streq(v->unfinished, VOLUME_MOVE) || v->copies.n) &&
            !streq(v->node_pool, node_pool_of(n)))
            return err_set(err, -EBUSY,
                           "this node ID cannot leave the pool \"%s\" until volume %s has finished "
                           "its move or is deleted",
                           v->node_pool, UUID_Z(&v->id));
    return 0;
}

static int check_move_token(struct server *s unused_arg, struct rpc_call *call,
                            const struct snap *snap, struct state_key *ret_key)
{
    const struct volume_data_args *args = call->args;
    const struct volume *v = state_get_volume(snap, &args->id);
    const struct node *source = state_get_node(snap, &args->node_id);
    *ret_key = state_key_uuid(TABLE_VOLUMES, STATE_BY_ID, &args->id);
    if (v && source && streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &source->id) &&
        state_get_node(snap, &v->node_id)) {
        const struct uuid id = signed_id(v, source);
        if (move_token_is_valid(args->c.auth_token, &id, &source->secret_id))
            return 0;
    }
    return read_error(call, 403, "Permission denied: the token is not for a current move");
}

void volume_move_handle_check(void *impl, struct rpc_call *call)
{
    server_read(impl, call, check_move_token);
}
