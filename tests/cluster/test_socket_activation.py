# SPDX-License-Identifier: Apache-2.0
"""Socket activation, with the static binary of dist/sample/shop.c and with Debian's daemons."""

import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import cluster
import pytest
from cluster import wait_until
from jobs import CONFIG, NO_RETRY, SLEEP, exec_job, job, purge, quoted, ready, said, wait_evals

PRIVILEGED = 'client { socket_activation { privileged_ports = "443" } }'
SOCKET = 'systemd {\n notify = %s\n socket "web" {}\n}\n'


@pytest.fixture(scope="module")
def agent(host):
    host.run("install", f"{cluster.ROOT}/build-san/tests/cluster/shop", "/usr/local/bin")
    return ready(cluster.Agent(host, args=[], config=CONFIG + PRIVILEGED).start())


def network(port):
    return f'network {{\n port "web" {{ static = {port} }}\n}}\n'


def server(name, script, port, notify="true", in_group="", in_task="", **more):
    """Returns a job whose task has the port's socket, and no capabilities."""
    in_group += network(port) + 'update { min_healthy_time = "0s" }'
    in_task += SOCKET % notify
    text = exec_job(name, script, in_group=in_group, in_task=in_task, memory=128, **more)
    return text.replace("config {", 'config {\n cap_drop = ["all"]')


def version_on(host, port):
    return host.http("GET", "/", port=port)[2].partition(":")[0]


def deploy(agent, name, version, port, **more):
    agent.run_job(server(name, f"exec shop {version}", port, **more))
    wait_until(lambda: version_on(agent.host, port) == str(version), what=f"version {version}")
    newest = max(agent.allocs(name), key=lambda alloc: alloc["CreateIndex"])
    wait_until(lambda: agent.wait_allocs(name)[0]["ID"] == newest["ID"], what="its report")


def listens(host, port):
    return bool(host.run("ss", "-Hltun", f"sport = :{port}").stdout)


@contextmanager
def constant_requests(host, port):
    """Sends requests from two threads while the block runs, and fails if one of them does."""
    stop = threading.Event()

    def send():
        while True:
            assert version_on(host, port)
            if stop.is_set():
                return

    with ThreadPoolExecutor() as pool:
        senders = [pool.submit(send) for _ in range(2)]
        try:
            yield
        finally:
            stop.set()
    for sender in senders:
        sender.result()


def test_twenty_updates_on_a_privileged_port_refuse_no_connection(agent):
    deploy(agent, "shop", 0, 443)
    with constant_requests(agent.host, 443):
        for version in range(1, 21):
            deploy(agent, "shop", version, 443)
    assert len(agent.allocs("shop")) == 21


def test_the_socket_outlives_the_task_the_agent_and_the_relay(agent):
    with constant_requests(agent.host, 443):
        (alloc,) = agent.wait_allocs("shop")
        agent.stop()
        agent.host.run("systemctl", "stop", "nomad-relay")
        ready(agent.start()).cli("alloc", "restart", alloc["ID"])
        wait_until(lambda: len(said(agent, alloc, "Task started")) == 2)
        agent.cli("alloc", "stop", "-detach", alloc["ID"])
        wait_until(lambda: agent.wait_allocs("shop")[0]["ID"] != alloc["ID"])
        agent.run_job(server("shop", "exit 1", 443, in_group=NO_RETRY))
        agent.wait_allocs("shop", "failed")
        deploy(agent, "shop", "fixed", 443)
    agent.cli("job", "stop", "-detach", "shop")
    wait_until(lambda: not listens(agent.host, 443), what="the closed port")


def test_a_system_job_keeps_its_socket_through_an_update(agent):
    deploy(agent, "edge", 1, 8001, kind="system")
    with constant_requests(agent.host, 8001):
        deploy(agent, "edge", 2, 8001, kind="system")
    purge(agent, "edge")


def test_a_privileged_port_needs_the_operators_consent(agent):
    agent.run_job(server("mail", SLEEP, 25))
    wait_evals(agent, "mail")
    assert "privileged_ports} set_contains 25" in agent.cli("job", "status", "mail").stdout
    assert not agent.allocs("mail")
    stored = agent.get("/v1/job/mail")
    stored["TaskGroups"][0]["Networks"][0]["ReservedPorts"][0]["Value"] = 8025
    assert not agent.put("/v1/job/mail/plan", {"Job": stored})["FailedTGAllocs"]


def test_a_failed_job_gives_its_port_to_another(agent):
    agent.run_job(server("broken", "exit 1", 8002, in_group=NO_RETRY))
    agent.wait_allocs("broken", "failed")
    agent.stop()
    ready(agent.start())
    assert listens(agent.host, 8002)
    binds = "exec busybox httpd -f -p 8002 -h /etc"
    agent.run_job(job("next", binds, in_group=network(8002) + NO_RETRY))
    agent.wait_allocs("next")
    wait_until(lambda: agent.host.http("GET", "/passwd", port=8002)[0] == 200)
    purge(agent, "next")


def test_a_port_that_a_host_program_has_is_reported(agent):
    with cluster.Namespace(agent.host.leader), socket.create_server(("", 8003)):
        agent.run_job(server("late", SLEEP, 8003, in_group=NO_RETRY))
        (alloc,) = agent.wait_allocs("late", "failed")
    assert said(agent, alloc, 'socket "web": cannot bind TCP port 8003 on all addresses: Address')


def test_haproxy_and_systemds_proxy_accept_their_sockets(agent):
    config = """global\n maxconn 10\nfrontend f\n bind fd@3\n mode http\n timeout client 9s
        http-request return content-type text/plain string haproxy\n"""
    template = f'template {{\n data = {quoted(config)}\n destination = "local/c"\n}}\n'
    agent.run_job(server("haproxy", "exec /usr/sbin/haproxy -Ws -f local/c", 443, in_task=template))
    proxy = "exec /lib/systemd/systemd-socket-proxyd 127.0.0.1:443"
    agent.run_job(server("proxy", proxy, 8004, notify="false"))
    agent.wait_allocs("haproxy")
    agent.wait_allocs("proxy")
    assert version_on(agent.host, 8004) == "haproxy"
    purge(agent, "haproxy", "proxy")


PROBE = """
import ctypes, os, socket
tcp, udp = socket.socket(fileno=3), socket.socket(fileno=4)
print(os.environ["LISTEN_FDNAMES"], os.environ["LISTEN_PID"] == str(os.getpid()))
print(sorted(os.listdir("/proc/self/fd")), tcp.type.name, udp.type.name)
print(tcp.getsockname()[1] == udp.getsockname()[1] == int(os.environ["NOMAD_PORT_web"]))
own = socket.create_server(("127.0.0.1", 0))
visitor = socket.create_connection(("127.0.0.1", tcp.getsockname()[1]))
tcp = tcp.accept()[0]
ctypes.CDLL(None).connect(tcp.fileno(), bytes(16), 16)  # AF_UNSPEC disconnects it.
tcp.setblocking(False)
host = "::ffff:127.0.0.1" if tcp.family == socket.AF_INET6 else "127.0.0.1"
print(tcp.connect_ex((host, own.getsockname()[1])))
later = socket.create_connection(own.getsockname())
print(own.accept()[1] == later.getsockname())
"""


def test_sockets_arrive_in_order_and_cannot_make_connections(agent):
    sockets = 'systemd {\n socket "web" {}\n'
    sockets += 'socket "quic" {\n port = "web"\n protocol = "udp"\n}\n}'
    parts = {"in_task": sockets, "in_group": 'network {\n port "web" {}\n}' + NO_RETRY}
    agent.run_job(job("probe", f"exec python3 -c '{PROBE}'", kind="batch", memory=64, **parts))
    (alloc,) = agent.wait_allocs("probe", "complete")
    assert agent.cli("alloc", "logs", alloc["ID"]).stdout.splitlines() == [
        "web:quic True",
        "['0', '1', '2', '3', '4', '5'] SOCK_STREAM SOCK_DGRAM",
        "True",
        "115",  # EINPROGRESS
        "True",
    ]


@pytest.mark.parametrize("harm", ['connect(("::ffff:127.0.0.1", 9))', "shutdown(2)"])
def test_a_udp_socket_that_a_task_has_spoiled_is_replaced(agent, harm):
    def submit(code):
        script = f"exec python3 -c 'import socket; s = socket.socket(fileno=3); {code}'"
        text = server("udp", script, 8006, notify="false", in_group=NO_RETRY)
        agent.run_job(text.replace('"web" {}', '"web" { protocol = "udp" }'))

    submit(f"s.{harm}")
    agent.wait_allocs("udp", "failed")
    submit("s.sendto(*s.recvfrom(9)); s.recv(9)")
    agent.wait_allocs("udp")
    with cluster.Namespace(agent.host.leader), socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(cluster.PATIENCE)
        client.sendto(b"echo", ("127.0.0.1", 8006))
        assert client.recv(9) == b"echo"
    purge(agent, "udp")


def test_a_node_that_has_lost_its_data_frees_its_ports(agent):
    deploy(agent, "orphan", 1, 8005)
    agent.stop()
    agent.host.run("sh", "-c", f"systemctl stop nomad.slice; rm -rf {agent.data_dir}/*")
    assert listens(agent.host, 8005)
    agent.start()
    wait_until(lambda: not listens(agent.host, 8005), what="the closed port")
