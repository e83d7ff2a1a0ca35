# SPDX-License-Identifier: Apache-2.0
rpc_lib = static_library(
  'rpc',
  'unsupported.c', 'answer.c', 'answer_stream.c', 'ask.c', 'ask_stream.c', 'bodies.c', 'call.c', 'peer_check.c', 'envelope.c', 'authorize.c',
  'list_limits.c', 'measure.c',
  'messages.c', 'messages_access.c', 'messages_alloc.c', 'messages_client.c', 'messages_cluster.c',
  'messages_csi.c', 'messages_deployment.c', 'messages_diagnosis.c', 'messages_drain.c', 'messages_eval.c', 'messages_identity.c',
  'messages_instance.c', 'messages_job.c', 'messages_keyring.c', 'messages_launch.c', 'messages_login.c',
  'messages_monitor.c', 'messages_move.c', 'messages_node.c', 'messages_object.c', 'messages_operator.c',
  'messages_plan.c', 'messages_rebalance.c', 'messages_resize.c', 'messages_scaling.c', 'messages_search.c', 'messages_service.c',
  'messages_setup.c', 'messages_statuses.c', 'messages_stub.c', 'messages_variable.c', 'messages_volume.c',
  'move_token.c', 'local_policy.c', 'origin.c', 'post.c', 'route.c', 'rpc.c', 'stream_guard.c', 'subject.c', 'wire.c', 'audit_hook.c',
  include_directories: root_inc,
  implicit_include_directories: false,
  c_pch: src_dir / 'rpc/pch.h',
  dependencies: [acl, model, net, libuv, openssl, threads],
)
rpc = declare_dependency(link_with: rpc_lib, dependencies: [acl, model, net, libuv, threads])
