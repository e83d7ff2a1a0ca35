// SPDX-License-Identifier: Apache-2.0
/* The methods a client agent answers; client_methods.c puts them into the table. */
#pragma once
#include "rpc/rpc.h"

void client_fs_list(void *impl, struct rpc_call *call);
void client_fs_stat(void *impl, struct rpc_call *call);
void client_fs_stream(void *impl, struct rpc_call *call, struct rpc_stream *stream);
void client_fs_snapshot(void *impl, struct rpc_call *call, struct rpc_stream *stream);
void client_volume_data(void *impl, struct rpc_call *call, struct rpc_stream *stream);
void client_fs_logs(void *impl, struct rpc_call *call, struct rpc_stream *stream);
void client_alloc_restart(void *impl, struct rpc_call *call);
void client_alloc_signal(void *impl, struct rpc_call *call);
void client_alloc_gc(void *impl, struct rpc_call *call);
void client_node_gc(void *impl, struct rpc_call *call);
void client_stop_orphans(void *impl, struct rpc_call *call);
void client_alloc_checks(void *impl, struct rpc_call *call);
void client_alloc_stats(void *impl, struct rpc_call *call);
void client_identity_get(void *impl, struct rpc_call *call);
void client_identity_renew(void *impl, struct rpc_call *call);
void client_meta_read(void *impl, struct rpc_call *call);
void client_meta_apply(void *impl, struct rpc_call *call);
void client_volume_create(void *impl, struct rpc_call *call);
void client_volume_register(void *impl, struct rpc_call *call);
void client_volume_delete(void *impl, struct rpc_call *call);
void client_volume_snapshot(void *impl, struct rpc_call *call);
void client_volume_snapshot_delete(void *impl, struct rpc_call *call);
void client_volume_restore(void *impl, struct rpc_call *call);
void client_volume_usage(void *impl, struct rpc_call *call);
void client_volume_fill(void *impl, struct rpc_call *call);
void client_host_stats(void *impl, struct rpc_call *call);
