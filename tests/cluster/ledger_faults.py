# SPDX-License-Identifier: Apache-2.0
"""Submits batch work to the cluster of test_ledger.py, and injects faults in a seeded order.

At most one host is out of contact at a time, so the servers keep their quorum. The seed decides
the order of the faults. Their details also depend on timing and on the scheduler's placements.
"""

import contextlib
import random
import signal
import time

import fleet
import ledger
from jobs import hexid
from ledger_jobs import Job

QUEUE = Job("queue", seconds=3, in_job="parameterized { max_parallel = 2 }")
ON_NODE = 'constraint {\n attribute = "${node.unique.name}"\n value = "%s"\n}\n'
PREFER_NODE = 'affinity {\n attribute = "${node.unique.name}"\n value = "%s"\n weight = 100\n}\n'
LOST_AFTER = 'disconnect { lost_after = "15s" }\n'
# A task that is stopped as it exits may count as either finished or interrupted. Faults that aim
# at one task therefore choose work with at least this many seconds left.
MARGIN = 2
SHORT_DEADLINE = 3


def log(text):
    print(f"{ledger.clock(time.time())} {text}", flush=True)


class Faults:
    def __init__(self, workload, seed):
        self.workload = workload
        # The choices among targets depend on the cluster, and must not shift the faults' order.
        self.order, self.random = random.Random(seed), random.Random(f"{seed}-details")
        # These requests are also made while a node is out of contact or draining.
        self.requests = [self.stop_service_alloc, self.stop_batch_alloc, self.update_service]
        self.requests += [self.update_work, self.scale_work, self.collect_garbage]
        self.faults = [self.partition, self.pause_agent, self.restart_agent, self.reboot]
        self.faults += [self.drain, self.stop_service_unit, self.stop_batch_unit]
        self.faults += [self.stop_alloc_without_capacity, self.scale_service, self.stop_service]
        self.faults += [self.change_leader, *self.requests]
        self.last_restart = ledger.Absence("", 0, 0)
        workload.submit(QUEUE)

    def run_round(self):
        """Injects each kind of fault once."""
        for fault in self.order.sample(self.faults, len(self.faults)):
            self.submit_some_work()
            fault()

    def hold(self, shortest, longest):
        """Lets a fault last for a random number of seconds."""
        end = time.monotonic() + self.random.uniform(shortest, longest)
        self.workload.wait_until(lambda: time.monotonic() > end, "the end of the fault")

    def submit(self, prefix, **settings):
        chosen = {
            "seconds": self.random.choice((1, 2, 4, 8, 12)),
            "traps_signals": self.random.random() < 0.7,
            "retries": self.random.random() < 0.8,
        }
        name = f"{prefix}-{len(self.workload.jobs)}"
        return self.workload.submit(Job(name, **chosen | settings))

    def submit_chain(self, **settings):
        first = self.submit("first", count=self.random.randint(1, 2), **settings)
        self.submit("dependent", seconds=1, depends_on=(first.name,))
        return first

    def submit_some_work(self):
        kinds = [
            lambda: self.submit("plain"),
            lambda: self.submit("array", count=3),
            lambda: self.submit("everywhere", kind="sysbatch"),
            self.submit_chain,
        ]
        self.random.choice(kinds)()
        if sum(name.startswith("queue/") for name in self.workload.open_work()) < 4:
            self.workload.dispatch(QUEUE, self.random.randint(1, 2))

    def wait_started(self, spec):
        """Returns an allocation of a new job whose task is at work."""

        def find_running():
            live = {alloc["ID"]: alloc for alloc in self.workload.live_allocs(spec.name)}
            for line in self.workload.read_lines("work", last=50):
                if line.alloc in live and time.time() < line.time + spec.seconds - MARGIN:
                    return live[line.alloc]
            # The work may have passed unseen on a slow machine. The fault then finds it ended.
            allocs = [alloc for alloc in self.workload.allocs if alloc["JobID"] == spec.name]
            return allocs[0] if allocs and spec.name not in self.workload.open_work() else None

        return self.workload.wait_until(find_running, f"a running task of {spec.name}")

    def choose_service_alloc(self):
        def find_running():
            live = [a for s in self.workload.services() for a in self.workload.live_allocs(s.name)]
            return [alloc for alloc in live if alloc["ClientStatus"] == "running"]

        running = self.workload.wait_until(find_running, "a running service")
        return self.random.choice(sorted(running, key=lambda alloc: alloc["Name"]))

    def choose_node(self):
        """Returns the agent of a node with a service, on which batch work has just started. Some of
        that work will end during the fault, and some will outlast it."""
        agent = self.workload.agent_of(self.choose_service_alloc())
        prefer = PREFER_NODE % agent.host.label
        self.submit_chain(seconds=3, in_group=prefer)
        self.submit("patient", seconds=20, in_group=prefer + LOST_AFTER)
        self.wait_started(self.submit("long", seconds=12, in_group=prefer))
        return agent

    def make_request(self):
        self.random.choice(self.requests)()

    @contextlib.contextmanager
    def absence(self, agent):
        """The absence ends in the ledger when the servers show the node as ready again. It includes
        a restart of the agent after which that had no time to report."""
        begin, restart = time.time(), self.last_restart
        if restart.node == agent.host.label and begin < restart.end + ledger.REPORT_DELAY:
            begin = restart.begin
        self.workload.ledger.absences.append(ledger.Absence(agent.host.label, begin))
        self.workload.unreachable = agent
        yield
        self.wait_recovered(agent)

    def wait_recovered(self, agent):
        fleet.wait_leader(self.workload.servers)
        agent.wait_client()
        self.workload.unreachable = None
        nodes = self.workload.nodes.values()
        self.workload.wait_until(lambda: all(n["Status"] == "ready" for n in nodes), "ready nodes")
        log(f"{agent.host.label} is back")

    def outlast_heartbeats(self, agent):
        """Waits until the node is down. Meanwhile, an operator may drain it."""
        # A write that is forwarded to an absent leader could take effect when that server returns.
        fleet.wait_leader([server for server in self.workload.servers if server is not agent])
        nodes = self.workload.nodes
        with self.draining(agent) if self.random.random() < 0.3 else contextlib.nullcontext():
            self.workload.wait_until(lambda: nodes[agent]["Status"] != "ready", "a missing node")
            log(f"{agent.host.label} is {nodes[agent]['Status']}")
            self.hold(1, 4)
            self.make_request()

    def partition(self):
        agent = self.choose_node()
        log(f"cut off {agent.host.label}")
        with self.absence(agent):
            agent.host.cut()
            self.outlast_heartbeats(agent)
            agent.host.heal()

    def pause_agent(self):
        agent = self.choose_node()
        log(f"pause the agent of {agent.host.label}")
        with self.absence(agent):
            agent.send(signal.SIGSTOP)
            self.outlast_heartbeats(agent)
            agent.send(signal.SIGCONT)

    def reboot(self):
        agent = self.choose_node()
        log(f"reboot {agent.host.label}")
        with self.absence(agent):
            agent.host.restart()
            if self.random.random() < 0.5:
                self.outlast_heartbeats(agent)
            agent.start()

    def restart_agent(self):
        """This is no absence unless the node misses its heartbeats, so it excuses no repetition."""
        agent = self.choose_node()
        end_agent = self.random.choice((agent.stop, agent.kill))
        log(f"{end_agent.__name__} and start the agent of {agent.host.label}")
        self.workload.unreachable = agent
        begin = time.time()
        end_agent()
        self.hold(0, 2)
        agent.start()
        self.wait_recovered(agent)
        self.last_restart = ledger.Absence(agent.host.label, begin, time.time())

    @contextlib.contextmanager
    def draining(self, agent):
        deadline = self.random.choice((SHORT_DEADLINE, 3600))
        log(f"drain {agent.host.label} with a deadline of {deadline} s")
        begin = time.time()
        self.workload.set_drain(agent, deadline)
        if deadline == SHORT_DEADLINE:
            self.cancel_work_on(agent, begin)
        yield
        log(f"make {agent.host.label} eligible")
        self.workload.set_drain(agent, None)

    def cancel_work_on(self, agent, since):
        """Records the jobs that a drain's deadline may stop, and that are then not retried."""
        self.workload.observe()
        for alloc in self.workload.allocs:
            had_ended = alloc["ClientStatus"] == "complete" and alloc["ModifyTime"] < since * 1e9
            if self.workload.agent_of(alloc) is agent and not had_ended:
                self.workload.ledger.cancelled.add(alloc["JobID"])

    def drain(self):
        with self.draining(self.choose_node()):
            self.hold(3, 6)
            self.make_request()

    def stop_alloc(self, alloc):
        log(f"stop allocation {alloc['ID'][:8]} of {alloc['Name']}")
        self.workload.request("PUT", f"/v1/allocation/{alloc['ID']}/stop", missing_ok=True)

    def stop_service_alloc(self):
        self.stop_alloc(self.choose_service_alloc())

    def stop_batch_alloc(self):
        self.stop_alloc(self.wait_started(self.submit_chain(seconds=6)))

    def stop_alloc_without_capacity(self):
        """The replacement has to wait, because the only suitable node is ineligible."""
        agent = self.random.choice(self.workload.clients)
        spec = self.submit_chain(seconds=6, retries=True, in_job=ON_NODE % agent.host.label)
        alloc = self.wait_started(spec)
        path = f"/v1/node/{self.workload.node_id(agent)}/eligibility"
        log(f"make {agent.host.label} ineligible for a moment")
        self.workload.request("PUT", path, {"Eligibility": "ineligible"})
        self.stop_alloc(alloc)
        self.hold(1, 2)
        self.workload.request("PUT", path, {"Eligibility": "eligible"})

    def stop_unit(self, alloc):
        self.workload.ledger.cancelled.add(alloc["JobID"])
        host = self.workload.agent_of(alloc).host
        log(f"stop the unit of allocation {alloc['ID'][:8]} of {alloc['Name']} on {host.label}")
        host.run("systemctl", "stop", f"nomad-{hexid(alloc)}-t-*.service")
        self.hold(1, 1)

    def stop_service_unit(self):
        self.stop_unit(self.choose_service_alloc())

    def stop_batch_unit(self):
        self.stop_unit(self.wait_started(self.submit_chain(seconds=6, traps_signals=True)))

    def update_service(self):
        spec = self.random.choice(self.workload.services())
        log(f"update {spec.name}")
        self.workload.update(spec)

    def update_work(self):
        spec = self.submit("updated", count=2, seconds=4)
        self.wait_started(spec)
        self.hold(0, 5)
        log(f"update {spec.name}")
        self.workload.update(spec)

    def scale_work(self):
        spec = self.submit("scaled", count=2, seconds=4)
        self.wait_started(spec)
        self.hold(0, 5)
        log(f"scale {spec.name} to 3")
        self.workload.scale(spec, 3)

    def scale_service(self):
        """A service loses its highest index only if all instances are healthy."""
        workload = self.workload

        def find_healthy():
            serving = filter(workload.is_serving, workload.services())
            return [s for s in serving if workload.diagnoses[s.name]["Health"] == "healthy"]

        spec = self.random.choice(workload.wait_until(find_healthy, "a healthy service", 180))
        for count in spec.count - 1, spec.count:
            log(f"scale {spec.name} to {count}")
            workload.scale(spec, count)

    def stop_service(self):
        spec = self.random.choice(self.workload.services())
        log(f"stop and start {spec.name}")
        self.workload.stop(spec)
        self.workload.submit(spec)

    def collect_garbage(self):
        log("collect garbage")
        self.workload.collect_garbage()

    def change_leader(self):
        servers = self.workload.servers
        leader = fleet.wait_leader(servers)
        log(f"kill the leader {leader.host.label}")
        self.workload.unreachable = leader
        leader.kill()
        fleet.wait_leader([server for server in servers if server is not leader])
        leader.start()
        self.wait_recovered(leader)
