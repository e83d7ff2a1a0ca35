# SPDX-License-Identifier: Apache-2.0
"""Debian's own kernel accepts the rules of a bridge. The cluster tests use the host's kernel."""

import pytest
from test_agent import NOMAD, job_text, start_agent, until

pytestmark = pytest.mark.extended

CONFIG = 'client { bridge_network_subnet_ipv6 = "fd00:a::/64" }'
GROUP = 'group "g" {\n network {\n mode = "bridge"\n port "p" { static = 7002 }\n }'


def test_a_group_runs_on_a_bridge_with_ipv6(vm):
    text = job_text("bridged", "grep", "^fd00000a", "/proc/net/if_inet6")
    text = text.replace('group "g" {', GROUP)
    vm.sh(f"echo '{CONFIG}' >/tmp/bridge.hcl; cat >/tmp/bridged.hcl <<'END'\n{text}\nEND")
    start_agent(vm, "-dev", "-config=/tmp/bridge.hcl")
    try:
        vm.run(NOMAD, "job", "run", "-detach", "/tmp/bridged.hcl")
        until(vm, "job/bridged/allocations", 'any(.ClientStatus == "complete")')
    finally:
        vm.sh("systemctl stop nomad-agent nomad.slice", check=False)
