# SPDX-License-Identifier: Apache-2.0
"""A random walk of everyday use. A feature joins it as a @step in one of STEP_MODULES.

The sequence of steps is a shuffled list that depends only on the seed. Each step draws from a
random stream of its own, so the state that one step finds never changes the choices of another."""

import random
import time

import walk_agent
import walk_csi
import walk_features
import walk_jobs
import walk_scheduling
from cluster import wait_until
from walk_agent import end_drain, save
from walk_base import PEER_OF_STEP, STEPS
from walk_jobs import add_namespace

# Importing these modules registers their steps.
STEP_MODULES = (walk_jobs, walk_features, walk_scheduling, walk_csi, walk_agent)
# The agent configuration that the steps of each peer require.
PEER_CONFIG = {
    "vault": """
vault {
  enabled = true
  address = "http://127.0.0.1:8200"
}
""",
    "consul": """
consul {
  token       = "root"
  follow_keys = "followed/"

  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}
""",
}


def plan(seed, rounds):
    """Returns the steps of a walk. A longer walk begins with the steps of a shorter one."""
    order, steps = random.Random(f"{seed}/order"), []
    for _ in range(rounds):
        one_round = [function for function, count in STEPS.items() for _ in range(count)]
        order.shuffle(one_round)
        steps += one_round
    return steps


def set_up(walk):
    wait_until(lambda: walk.agent.get("/.well-known/jwks.json")["keys"], what="a signing key")
    add_namespace(walk)
    walk_csi.set_up(walk)
    save(walk)
    if walk.consul:
        walk.consul.enable_login()
    if walk.vault:
        call = walk.vault.call
        call("POST", "sys/mounts/kv", {"type": "kv", "options": {"version": "2"}})
        walk.vault.enable_pki()
        rules = 'path "kv/*" { capabilities = ["read"] }\n'
        rules += 'path "pki/*" { capabilities = ["update"] }'
        call("PUT", "sys/policies/acl/walk", {"policy": rules})
        call("POST", "sys/auth/jwt-nomad", {"type": "jwt"})
        keys = "http://127.0.0.1:4646/.well-known/jwks.json"
        call("POST", "auth/jwt-nomad/config", {"jwks_url": keys, "default_role": "walk"})
        role = {"role_type": "jwt", "bound_audiences": ["vault.io"], "user_claim": "sub"}
        role |= {"token_policies": ["walk"], "token_period": "45s"}
        call("POST", "auth/jwt-nomad/role/walk", role)


def clean_up(walk):
    """Cleans up after the walk, and checks that nothing is left behind."""
    walk.log.append("the end")
    end_drain(walk)
    for job in walk.request("GET", "/v1/jobs?namespace=*"):
        walk.request("DELETE", walk.job(job["ID"], query="&purge=true"))
    units = walk.agent.host.units
    detectors = units("nomad-*devices*detect*.service")
    assert len(detectors) == 1, detectors
    wait_until(lambda: units("nomad-*-*.service") == detectors, 120, "no unit of a task")
    walk.end()


def go(walk, rounds):
    set_up(walk)
    for walk.position, walk.current in enumerate(plan(walk.seed, rounds), 1):
        if walk.position == walk.drain_ends_at:
            end_drain(walk)
        if PEER_OF_STEP[walk.current] not in (None, *walk.peers):
            continue
        walk.dice = random.Random(f"{walk.seed}/{walk.position}")
        walk.log.append(f"step {walk.position}: {walk.current.__name__}")
        begin = time.monotonic()
        walk.current(walk)
        walk.seconds[walk.current.__name__] += time.monotonic() - begin
        walk.completed[walk.current] += 1
    clean_up(walk)
