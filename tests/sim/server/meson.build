# SPDX-License-Identifier: Apache-2.0
server_sim = executable(
  'server_sim',
  'alone.c', 'check.c', 'claims.c', 'dump.c', 'hosts.c', 'people.c', 'quotas.c', 'rest.c', 'rollouts.c', 'secrets.c', 'sim.c', 'tally.c',
  'usage.c', 'volumes.c', 'world.c',
  dependencies: [server_test],
)
test('server-sim', server_sim, suite: 'sim', timeout: 120)
server_anything = executable(
  'server_anything',
  'alone.c', 'anything.c', 'check.c', 'claims.c', 'hosts.c', 'people.c', 'quotas.c', 'rest.c', 'rollouts.c', 'secrets.c', 'sparse.c', 'tally.c',
  'usage.c', 'volumes.c', 'world.c',
  dependencies: [server_test, http],
)
test('server-anything', server_anything, suite: 'sim', timeout: 120)
server_updates = executable(
  'server_updates',
  'alone.c', 'check.c', 'claims.c', 'hosts.c', 'people.c', 'quotas.c', 'rest.c', 'rollouts.c', 'secrets.c', 'tally.c',
  'update_events.c', 'updates.c', 'usage.c', 'volumes.c', 'world.c',
  dependencies: [server_test],
)
test('server-updates', server_updates, suite: 'sim', timeout: 120)
update_stories = executable(
  'update_stories',
  'alone.c', 'check.c', 'claims.c', 'hosts.c', 'people.c', 'quotas.c', 'rest.c', 'rollouts.c', 'secrets.c', 'tally.c',
  'update_events.c', 'update_stories.c', 'usage.c', 'volumes.c', 'world.c',
  dependencies: [server_test],
)
test('update-stories', update_stories, suite: 'sim', timeout: 120)
