# SPDX-License-Identifier: Apache-2.0
subdir('fetch')
subdir('render')

client_deps = [model, rpc, consul, vault, net, resolv, drivers, fingerprint, systemd, fetch, render, helper, libuv]
client_lib = static_library(
  'client',
  'env/alloc_dir.c', 'env/alloc_file.c', 'env/artifact_cache.c', 'env/artifact_place.c', 'env/env.c',
  'env/errand.c', 'env/fetch_unit.c', 'env/move_order.c', 'env/network.c', 'env/network_files.c', 'env/network_text.c', 'env/pool.c', 'env/proc_read.c', 'env/record_dir.c', 'env/record_files.c',
  'env/record_store.c', 'env/records.c', 'env/secrets.c', 'env/timer.c', 'env/user.c', 'env/work.c',
  'task/attempt.c', 'task/interpolate.c', 'task/restart.c', 'task/stats.c', 'task/steps.c',
  'task/task_api.c', 'task/task_cgroup.c', 'task/task_check.c', 'task/task_dir.c', 'task/task_env.c', 'task/task_event.c', 'task/task_facts.c', 'task/task_fetch.c', 'task/task_fsm.c', 'task/task_identity.c',
  'task/task_logs.c', 'task/task_metrics.c', 'task/task_path.c',
  'task/task_prepare.c', 'task/task_runner.c', 'task/task_start.c',
  'task/task_secrets.c', 'task/task_unit.c', 'task/task_user.c', 'task/token_files.c', 'task/tokens.c',
  'alloc/alloc_clock.c', 'alloc/alloc_data.c', 'alloc/alloc_fsm.c', 'alloc/alloc_health.c', 'alloc/alloc_holder.c', 'alloc/alloc_job.c', 'alloc/alloc_move.c', 'alloc/alloc_network.c', 'task/task_volumes.c',
  'alloc/alloc_runner.c', 'alloc/alloc_secrets.c', 'alloc/alloc_steps.c', 'alloc/allocs.c',
  'service/address.c', 'service/alloc_services.c', 'service/instance.c',
  'check/check_consul.c', 'check/check_id.c', 'check/check_record.c', 'check/check_rules.c', 'check/check_run.c', 'check/checks.c', 'check/grpc_health.c', 'check/probe.c', 'check/script.c',
  'files/alloc_files.c', 'files/fs_stream.c', 'files/log_reader.c',
  'session/exec_session.c', 'session/exec_streams.c', 'session/namespaces.c',
  'node/client.c', 'node/client_calls.c', 'node/client_consul.c', 'node/client_consul_tell.c', 'node/client_cores.c', 'node/client_drivers.c',
  'node/client_follow.c', 'node/client_gc.c', 'node/client_gone.c', 'node/client_claims.c', 'node/client_identity.c',
  'node/client_leave.c', 'node/client_names.c', 'node/client_meta.c', 'node/client_metrics.c', 'node/client_networks.c', 'node/client_methods.c', 'node/client_node.c', 'node/client_restore.c', 'node/client_services.c',
  'node/client_route.c', 'node/client_servers.c', 'node/client_shares.c', 'node/client_silence.c',
  'node/client_update.c', 'node/credentials.c', 'node/host_meter.c', 'node/listing.c', 'node/node_legacy.c',
  'node/rpc_fs.c', 'node/rpc_gc.c', 'node/rpc_host.c', 'node/rpc_snapshot.c', 'node/rpc_stats.c', 'node/server_list.c',
  'node/steps.c',
  'names/answer.c', 'names/forward.c', 'names/listen.c', 'names/lookup.c', 'names/message.c', 'names/names.c', 'names/reply.c', 'names/take.c',
  'template/act.c', 'template/changes.c', 'template/env_file.c', 'template/keys.c', 'template/renderer.c', 'template/round.c',
  'template/sources.c', 'template/spawn.c', 'template/step.c', 'template/turn.c',
  'consul/alloc_consul.c', 'consul/task_consul.c',
  'template/nomad_query.c', 'template/source_consul.c', 'template/source_nomad.c',
  'template/secret_values.c', 'template/source_vault.c',
  'template/kept_secret.c', 'template/plugin.c', 'template/program.c', 'template/source_plugin.c', 'node/client_plugins.c',
  'node/client_vault.c', 'vault/alloc_vault.c', 'vault/task_vault.c',
  'volume/volume_look.c', 'volume/volume_fill.c', 'volume/volumes.c',
  'volume_config.c', 'watch/watch.c', 'node/client_volumes.c', 'volume/btrfs.c', 'volume/keeper_begin.c', 'volume/keeper_change.c', 'volume/known_volume.c', 'volume/lvm.c', 'volume/lvm_list.c', 'volume/lvm_mount.c', 'volume/maker_main.c', 'volume/maker_unit.c', 'volume/maker_look.c', 'volume/makers.c', 'volume/mkdir.c', 'volume/plugin.c', 'volume/quota.c', 'volume/tool.c', 'volume/volume_copy.c', 'volume/plugin_run.c', 'volume/volume_dir.c', 'volume/volume_keeper.c', 'volume/volume_limit.c', 'volume/volume_record.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  dependencies: client_deps,
)
client = declare_dependency(link_with: client_lib, dependencies: client_deps)
