# SPDX-License-Identifier: Apache-2.0
test(
  'drivers',
  executable('test-drivers', 'test_drivers.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
test(
  'docker',
  executable('test-docker', 'test_docker.c', dependencies: [docker, cmocka]),
  suite: 'unit',
)
test(
  'docker-request',
  executable('test-docker-request', 'test_docker_request.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
test(
  'image-access',
  executable('test-image-access', 'test_image_access.c', dependencies: [docker, cmocka], link_args: '-Wl,--wrap=engine_open,--wrap=engine_read'),
  suite: 'unit',
)
test(
  'mock',
  executable('test-mock', 'test_mock.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
test(
  'sandboxed',
  executable('test-sandboxed', 'test_sandboxed.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
test(
  'volumes',
  executable('test-volumes', 'test_volumes.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
test(
  'driver-devices',
  executable('test-driver-devices', 'test_devices.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
test(
  'podman',
  executable('test-podman', 'test_podman.c', dependencies: [drivers, cmocka]),
  suite: 'unit',
)
