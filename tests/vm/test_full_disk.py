# SPDX-License-Identifier: Apache-2.0
"""A disk that its users have filled: the agent still does what makes room."""

import pytest
from test_agent import NOMAD, job_text, start_agent, until
from test_power import DATA, OPTIONS
from vm import KEPT

pytestmark = pytest.mark.extended

# To the last megabyte, as somebody who is not root; then what is left for root, too.
FILL = f"""
install -d -o nobody {KEPT}/filled
size=$(df --output=avail -B1M {KEPT} | tail -1)
setpriv --reuid=nobody --clear-groups fallocate -l $((size - 1))M {KEPT}/filled/all
test $(df --output=avail -B1M {KEPT} | tail -1) -lt 2
"""
FILL_MORE = f"fallocate -l $(($(stat -f -c '%f * %S' {KEPT}) - 30000000)) {KEPT}/filled/more"


@pytest.fixture
def agent(vm):
    start_agent(vm, *OPTIONS)
    yield vm
    vm.sh(f"systemctl stop nomad-agent nomad.slice; rm -r {DATA}", check=False)


@pytest.fixture
def run(agent):
    """run(name): a job that runs until it is stopped."""

    def job(name):
        text = job_text(name, "sleep", "1000", driver="exec", cpu=20)
        agent.sh(f"cat >/tmp/{name}.hcl <<'END'\n{text}\nEND")
        agent.run(NOMAD, "job", "run", "-detach", f"/tmp/{name}.hcl")
        until(agent, f"job/{name}/allocations", 'any(.ClientStatus == "running")')

    yield job
    agent.sh(f"rm -rf {KEPT}/filled")


def test_a_job_is_stopped_on_a_full_disk(agent, run):
    """What ext4 keeps for root is what server and client need to stop a job. Without that, too, the
    error says whose disk is full; with room again everything goes on."""
    run("hog")
    run("other")
    agent.sh(FILL)
    agent.run(NOMAD, "job", "stop", "hog")
    until(agent, "job/hog/allocations", 'all(.ClientStatus == "complete")')
    agent.sh(FILL_MORE)
    stop = f"{NOMAD} job stop -detach other"
    said = agent.sh(f"while {stop}; do sleep 0.2; done")
    assert f"make room on the file system of {DATA}/server" in said, said
    agent.sh(f"rm -r {KEPT}/filled; until {stop}; do sleep 0.2; done")
    until(agent, "job/other/allocations", 'all(.ClientStatus == "complete")')
