# SPDX-License-Identifier: Apache-2.0
"""Tests variables on three servers: key distribution, encryption at rest, and snapshot restores."""

import fleet
import pytest
from cluster import BRIDGE, wait_until
from conftest import boot, drop, need_binary

SECRET = "kaanaryhorse"
DATA = "/var/lib/nomad"


@pytest.fixture(scope="module")
def servers():
    """Three servers that all tests of this file share. The last test removes two of them."""
    need_binary()
    made = [boot(f"h{i}", f"{BRIDGE}=10.99.0.{i}/24") for i in (1, 2, 3)]
    yield fleet.start_servers(made, 3)
    for host in made:
        drop(host)


def password(agent):
    return agent.cli("var", "get", "-item=password", "db/web", check=False).stdout


def test_all_servers_serve_a_variable_and_none_stores_plaintext(servers):
    one, two, _ = servers
    one.host.write("/srv/password", SECRET)
    wait_until(lambda: one.get("/v1/operator/keyring/keys"), 60, "a root key")
    one.cli("var", "put", "db/web", "user=web", "password=@/srv/password")
    one.host.run("rm", "/srv/password")
    assert [password(agent) for agent in servers] == [SECRET] * 3
    for agent in servers:  # Followers forward the variable to the leader in encrypted form.
        agent.cli("var", "put", "-force", "db/web", "user=web", f"password={SECRET}")
        refused = agent.cli("var", "put", "db/web", "password=x", check=False)
        assert refused.returncode == 1 and "does not match" in refused.stderr
    assert [password(agent) for agent in servers] == [SECRET] * 3
    two.cli("operator", "snapshot", "save", "/srv/state.snap")
    for agent in servers:
        files = ["/srv", "/run", DATA]
        found = agent.host.run("grep", "-rlD", "skip", SECRET, *files, check=False).stdout
        assert found == "" and SECRET not in agent.host.journal(), found


def test_every_server_has_the_key_and_can_lead(servers):
    def keys(agent):
        return agent.host.run("ls", f"{DATA}/server/keys", check=False).stdout.split(".")[0]

    key = wait_until(lambda: keys(servers[0]), 60, "the key")
    wait_until(lambda: {keys(agent) for agent in servers} == {key}, 60, "the key everywhere")
    leader = fleet.wait_leader(servers)
    rest = [agent for agent in servers if agent is not leader]
    leader.kill()
    fleet.wait_leader(rest)
    assert password(rest[0]) == SECRET
    rest[0].cli("operator", "root", "keyring", "rotate", "-now", "-full")
    rest[0].cli("var", "put", "-force", "db/other", "password=x")
    leader.start()
    leader.wait_leader()
    assert password(leader) == SECRET


def test_a_restore_elsewhere_needs_the_key_and_names_it(servers):
    one, *rest = servers
    key = one.cli("operator", "root", "keyring", "export").stdout
    one.cli("operator", "snapshot", "save", "/srv/state.snap")
    for agent in servers:
        agent.stop()
        agent.host.run("rm", "-rf", f"{DATA}/server")
    new = fleet.server(one.host).start()
    new.wait_leader()
    wait_until(lambda: new.get("/v1/operator/keyring/keys"), 60, "a root key")
    refused = new.cli("operator", "snapshot", "restore", "/srv/state.snap", check=False)
    assert refused.returncode == 1 and "encrypted with key-encryption key" in refused.stderr
    new.cli("operator", "root", "keyring", "import", stdin=key)
    new.cli("operator", "snapshot", "restore", "/srv/state.snap")
    assert password(new) == SECRET
    new.stop()
    new.start()
    new.wait_leader()
    assert password(new) == SECRET


def wipe_servers(servers):
    """Stops the servers and deletes all their state, including the keys."""
    for agent in servers:
        agent.host.run("systemctl", "stop", agent.unit, check=False)
        agent.host.run("rm", "-rf", f"{DATA}/server")


def back_up(agent, name):
    """Saves a snapshot and returns the exported key."""
    agent.cli("operator", "snapshot", "save", name)
    return agent.cli("operator", "root", "keyring", "export").stdout


def restore_fresh(agent, key, name):
    """Restores the snapshot in a fresh region, which is still creating its own keys."""
    wipe_servers([agent])
    agent.start()
    agent.wait_leader()
    agent.cli("operator", "root", "keyring", "import", stdin=key)
    agent.cli("operator", "snapshot", "restore", name)


def test_each_snapshot_is_restored_with_the_key_exported_with_it(servers):
    wipe_servers(servers)
    one = fleet.server(servers[0].host).start()
    one.wait_leader()
    wait_until(lambda: one.get("/v1/operator/keyring/keys"), 60, "a root key")
    one.cli("var", "put", "db/web", f"password={SECRET}")
    for i in range(4):
        restore_fresh(one, back_up(one, f"/srv/{i}.snap"), f"/srv/{i}.snap")
        if i % 2 == 0:
            one.cli("operator", "root", "keyring", "rotate", "-now")
        assert password(one) == SECRET
    # A region that ran without its key and imports it later ends up with one key again.
    key = back_up(one, "/srv/lost.snap")
    wipe_servers([one])
    one.start()
    one.wait_leader()
    wait_until(lambda: one.get("/v1/operator/keyring/keys"), 60, "the new region's own key")
    one.cli("operator", "snapshot", "restore", "-without-keys", "/srv/lost.snap")
    refused = one.cli("operator", "root", "keyring", "export", check=False)
    assert refused.returncode == 1 and "encrypted with key-encryption key" in refused.stderr
    one.cli("operator", "root", "keyring", "rotate", "-now")
    one.cli("var", "put", "db/new", "password=x")
    assert one.get("/.well-known/jwks.json")["keys"] and password(one) == ""
    one.cli("operator", "root", "keyring", "import", stdin=key)
    restore_fresh(one, back_up(one, "/srv/found.snap"), "/srv/found.snap")
    assert password(one) == SECRET
    assert one.cli("var", "get", "-item=password", "db/new").stdout == "x"


def test_a_follower_brings_a_lost_key_back(servers):
    def again():
        wipe_servers(servers)
        for agent in servers:
            agent.start()
        fleet.wait_leader(servers)
        wait_until(lambda: one.get("/v1/operator/keyring/keys"), 60, "a root key")

    one = servers[0]
    again()
    one.cli("var", "put", "db/web", f"password={SECRET}")
    key = back_up(one, "/srv/three.snap")
    again()
    one.cli("operator", "snapshot", "restore", "-without-keys", "/srv/three.snap")
    one.cli("operator", "root", "keyring", "rotate", "-now")
    leader = fleet.wait_leader(servers)
    follower = next(agent for agent in servers if agent is not leader)
    follower.stop()
    follower.host.write(f"{DATA}/server/keys/found.key", key, "0600")
    follower.start()
    wait_until(lambda: [password(agent) for agent in servers] == [SECRET] * 3, 60, "the variable")


def test_after_a_disaster_unused_keys_are_replaced(servers):
    """No variable depends on them, so the key-encryption key is not required."""
    for again in range(2):
        wipe_servers(servers)
        for agent in servers:
            agent.start()
        fleet.wait_leader(servers)
        wait_until(lambda: servers[0].get("/v1/operator/keyring/keys"), 60, "a root key")
        if again == 0:
            servers[0].cli("operator", "snapshot", "save", "/srv/bare.snap")
    servers[0].cli("operator", "snapshot", "restore", "/srv/bare.snap")
    wait_until(lambda: servers[1].cli("var", "put", "-force", "db/web", f"password={SECRET}"), 90)
    assert password(servers[2]) == SECRET
