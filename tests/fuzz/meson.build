# SPDX-License-Identifier: Apache-2.0
# A line a fuzzer: fuzz_<what>.c, and the libraries it links. Kept inputs are in corpus/<what>/.
# With -Dfuzz=true (clang) they are libFuzzer programs; otherwise each replays its kept inputs as
# a test, so a crash once found stays tested by every compiler.
fuzzers = {
  'archive': [fetch],
  'artifact': [fetch],
  'calendar': [calendar],
  'cdi': [device_scan],
  'clock': [base],
  'constraint': [model],
  'cni': [helper],
  'download': [fetch],
  'consul': [consul],
  'csi': [csi],
  'docker': [docker],
  'env_file': [client],
  'gossip': [gossip],
  'helper': [helper],
  'filter': [filter],
  'image_archive': [docker_archive],
  'state_image': [state],
  'grpc': [client],
  'hcl': [hcl],
  'http': [http, server],
  'join_token': [cli],
  'json': [model],
  'jwt': [jwt],
  'login': [login],
  'move': [fetch],
  'msgpack': [model],
  'names': [dns],
  'plugin': [client],
  'raft': [raft_io],
  'record': [client],
  'rpc': [rpc],
  'ruleset': [doctor],
  'smbios': [fetch, fingerprint],
  'template': [template],
  'template_functions': [template],
  'uri': [http],
  'wal': [raft_test],
  'task_messages': [relay_dep],
  'unit_texts': [systemd],
  'vault': [vault],
  'volume_plugin': [client],
  'yamux': [net],
}

foreach what, libraries : fuzzers
  if get_option('fuzz')
    executable(
      'fuzz_' + what,
      'fuzz_' + what + '.c',
      'repeatable.c',
      dependencies: libraries,
      link_args: ['-fsanitize=fuzzer', '-Wl,--wrap=LLVMFuzzerTestOneInput'],
    )
  else
    replay = executable(
      'replay_' + what,
      'fuzz_' + what + '.c',
      'replay.c',
      dependencies: libraries,
    )
    test(
      'replay-' + what,
      replay,
      args: [meson.current_source_dir() / 'corpus' / what],
      suite: 'unit',
    )
  endif
endforeach
