# SPDX-License-Identifier: Apache-2.0
suites = {
  'test_devices.c': 'driver-devices',
  'test_docker.c': 'docker',
  'test_docker_request.c': 'docker-request',
  'test_drivers.c': 'drivers',
  'test_images.c': 'images',
  'test_mock.c': 'mock',
  'test_podman.c': 'podman',
  'test_sandboxed.c': 'sandboxed',
  'test_volumes.c': 'volumes',
}
program = executable('test-drivers', suites.keys(), dependencies: [drivers, docker, docker_archive, test_suites])
foreach file, name : suites
  test(name, program, args: file, suite: 'unit')
endforeach

# A test that replaces a part of the product or of a library needs a program of its own.
test(
  'image-access',
  executable('test-image-access', 'test_image_access.c', dependencies: [docker, cmocka], link_args: '-Wl,--wrap=engine_open,--wrap=engine_read,--wrap=engine_request_json,--wrap=engine_get_json,--wrap=engine_call'),
  suite: 'unit',
)
