# SPDX-License-Identifier: Apache-2.0
"""The limits of a rootless container, whose cgroups belong to its user's service manager."""

import test_podman

agent = test_podman.agent


def test_limits_hold_through_resizes_until_an_oom_kill(agent):
    test_podman.resize_until_an_oom_kill(agent, "rootless")
