# SPDX-License-Identifier: Apache-2.0
"""What a container is made of: images and who brings them, networks, every option of a job."""

import base64
import json
import re

import cluster
import pytest
from cluster import wait_until
from conftest import drop
from dockerd import (
    REGISTRY,
    SLEEP,
    api,
    containers,
    docker_job,
    inspect,
    kill_engine,
    messages,
    output,
    run,
    start_dockerd,
)
from jobs import CONFIG, LIFE, NO_RETRY, events, job, purge, ready, restart_hard, task
from podman_host import both_engines_in_gate, engine_config, engine_host
from tenant_images import REGISTRY as TENANT_REGISTRY
from tenant_images import ARCHIVE, outcome, pull_as_operator, run_once, shared_node, start_once

ENDPOINT = """
plugin "docker" {
  config {
    endpoint = "tcp://127.0.0.1:2376"

    tls {
      ca   = "/run/tls/nomad-agent-ca.pem"
      cert = "/run/tls/global-cli-nomad.pem"
      key  = "/run/tls/global-cli-nomad-key.pem"
    }
  }
}
"""
AGENT = """
plugin "docker" {
  config {
    allow_caps = ["all"]

    auth {
      config = "/etc/registries.json"
      helper = "test"
    }

    volumes {
      enabled = true
    }

    allowed_modes {
      pid    = ["host"]
      uts    = ["host"]
      userns = ["host"]
    }
  }
}
""" + CONFIG
# test_docker.py has a dockerd on its usual socket.
CERTIFICATES = f"""
mkdir /run/tls
cd /run/tls
{cluster.NOMAD} tls ca create
{cluster.NOMAD} tls cert create -server
{cluster.NOMAD} tls cert create -cli
"""
OVER_TLS = (
    "--host tcp://127.0.0.1:2376 --tlsverify --tlscacert /run/tls/nomad-agent-ca.pem"
    " --tlscert /run/tls/global-server-nomad.pem --tlskey /run/tls/global-server-nomad-key.pem"
)
# Like docker-credential-pass and its like.
HELPER = """#!/bin/sh
read -r server
[ "$server" != 127.0.0.1:5003 ] || name=helper secret=secret
echo "{\\"ServerURL\\": \\"$server\\", \\"Username\\": \\"$name\\", \\"Secret\\": \\"$secret\\"}"
"""


def config_of(host):
    return AGENT + (engine_config(host.engine) or ENDPOINT)


def access_records(agent):
    """The name of podman's directory has the checksum of its socket's path."""
    prefix = "docker" if agent.host.engine == "dockerd" else "podman-1ef7d769"
    return f"{agent.data_dir}/client/{prefix}-image-access"


@pytest.fixture(
    scope="module", params=["dockerd", pytest.param("podman", marks=pytest.mark.extended)]
)
def agent(request):
    host = engine_host(request.param, "docker-config", CERTIFICATES, options=OVER_TLS)
    login = base64.b64encode(b"file:secret").decode()
    host.write("/etc/registries.json", json.dumps({"auths": {"127.0.0.1:5002": {"auth": login}}}))
    host.write("/usr/local/bin/docker-credential-test", HELPER, "0755")
    yield ready(cluster.Agent(host, args=[], config=config_of(host)).start())
    drop(host)


@pytest.fixture(scope="module")
def registry(agent):
    agent.host.write("/tmp/registry.py", REGISTRY)
    agent.host.start_unit("registry", "/usr/bin/python3", "/tmp/registry.py")
    agent.host.run("curl", "-s", "--retry-connrefused", "--retry", "20", "http://127.0.0.1:5001")
    return "127.0.0.1:5000"


def test_an_image_is_downloaded_first(agent, registry):
    alloc = run(agent, "far", image=f"{registry}/any/box:1")
    assert "Downloading image" in messages(agent, alloc)
    echo = agent.cli("alloc", "exec", "-i", "-t=false", alloc["ID"], "cat", stdin=99999 * "x")
    assert echo.stdout == 99999 * "x"  # the end of its input comes through TLS
    purge(agent, "far")


def test_a_registry_wants_to_know_who_asks(agent, registry):
    """The job says it, or the agent's file, or its helper."""
    auth = 'auth {\n username = "job"\n password = "%s"\n }'
    image = "127.0.0.1:5001/any/box:1"
    for name, port, config in (("job", 5001, auth % "secret"), ("file", 5002, ""), ("helper", 5003, "")):
        run(agent, name, image=f"127.0.0.1:{port}/any/box:1", config=config)
        purge(agent, name)
    api(agent.host, f"/images/{image}", "DELETE")
    alloc = run(agent, "stranger", image=image, status="failed", config=auth % "guess", kind="batch")
    assert any("Failed to pull" in text for text in messages(agent, alloc))
    why = agent.cli("job", "why", "stranger").stdout
    assert "cannot get its image: Failed to pull" in why and "guess" not in why
    purge(agent, "stranger")


def remove_pulled_images(host):
    for one in api(host, "/images/json"):
        if not {"box:1", "localhost/box:1"} & set(one["RepoTags"] or []):
            api(host, f"/images/{one['Id']}?force=1", "DELETE")


def outcome_in_other_namespace(agent, name, config, image):
    more = {"kind": "batch", "in_job": 'namespace = "other"', "in_group": NO_RETRY}
    agent.run_job(docker_job(name, "true", config, image, **more))
    path = f"/v1/job/{name}/allocations?namespace=other"
    return wait_until(lambda: {a["ClientStatus"] for a in agent.get(path)} & {"complete", "failed"})


@both_engines_in_gate
def test_an_image_that_came_with_a_jobs_credentials_is_its_namespaces(agent, registry):
    """The node has the image, but another namespace gets it only from the registry."""
    image = "127.0.0.1:5001/any/box:1"
    auth = 'auth {\n username = "job"\n password = "secret"\n }'
    remove_pulled_images(agent.host)
    agent.put("/v1/namespace/other", {"Name": "other"})
    run(agent, "owner", image=image, config=auth)
    assert outcome_in_other_namespace(agent, "without", "", image) == {"failed"}
    (pinned,) = api(agent.host, f"/images/{image}/json")["RepoDigests"]
    assert outcome_in_other_namespace(agent, "pinned", "", pinned) == {"failed"}
    assert outcome_in_other_namespace(agent, "pinned-with", auth, pinned) == {"complete"}
    image_id = api(agent.host, f"/images/{image}/json")["Id"]
    agent.host.write(f"{access_records(agent)}/{image_id}", "default\n")
    assert outcome_in_other_namespace(agent, "with", auth, image) == {"complete"}
    purge(agent, "owner")
    api(agent.host, f"/images/{image}", "DELETE")


@pytest.mark.parametrize("event", ["second-tag", "crash"])
@both_engines_in_gate
def test_an_image_is_private_whatever_happens_during_its_pull(agent, registry, event):
    host, image = agent.host, "127.0.0.1:5001/slow/box:1"
    remove_pulled_images(host)
    records = access_records(agent)
    host.run("rm", "-rf", "/run/asked", "/run/answer", records)
    agent.put("/v1/namespace/other", {"Name": "other"})
    auth = 'auth {\n username = "job"\n password = "secret"\n }'
    agent.run_job(docker_job(event, "true", auth, image, kind="batch", in_group=NO_RETRY))
    wait_until(lambda: "asked" in host.run("ls", "/run").stdout.split(), what="the pull")
    (unit,) = host.units("nomad-*-image:*")
    host.run("systemctl", "kill", "--signal=STOP", unit)
    host.run("touch", "/run/answer")
    wait_until(lambda: api(host, f"/images/{image}/json").get("Id"))
    if event == "second-tag":
        api(host, f"/images/{image}/tag?repo=127.0.0.1:5001/slow/box&tag=2", "POST")
    host.run("systemctl", "kill", "--signal=" + ("KILL" if event == "crash" else "CONT"), unit)
    agent.wait_allocs(event, "failed" if event == "crash" else "complete")
    assert outcome_in_other_namespace(agent, event, "", image) == {"failed"}
    purge(agent, event)
    remove_pulled_images(host)


@pytest.mark.extended
def test_a_job_pulls_a_limited_number_of_images_at_a_time(agent, registry):
    host, image = agent.host, registry + "/slow/box:${NOMAD_ALLOC_INDEX}"
    host.run("rm", "-f", "/run/asked", "/run/answer")
    agent.run_job(docker_job("pulls", "true", "", image, kind="batch", count=20))
    wait_until(lambda: len(host.units("nomad-*-image:*")) >= 16, what="the first pulls")
    run(agent, "quick", image=f"{registry}/any/box:1")
    assert len(host.units("nomad-*-image:*")) == 16
    host.run("touch", "/run/answer")
    agent.wait_allocs("pulls", "complete", count=20)
    purge(agent, "pulls", "quick")
    remove_pulled_images(host)


@both_engines_in_gate
def test_an_image_name_that_changes_during_the_download_is_checked_again(agent, registry):
    """A template turns the name into that of another namespace's private image."""
    host, private, slow = agent.host, "box:1", f"{registry}/slow/box:9"
    image_id = api(host, f"/images/{private}/json")["Id"]
    access = f"{access_records(agent)}/{image_id}"
    host.write(access, "default\n")  # The registry has no second image to make private.
    agent.put("/v1/namespace/other", {"Name": "other"})
    variable = "/v1/var/nomad/jobs/turns?namespace=other"
    agent.put(variable, {"Items": {"image": slow}})
    template = """template {
      env         = true
      change_mode = "noop"
      destination = "local/env"
      data        = "IMG={{ with nomadVar \\"nomad/jobs/turns\\" }}{{ .image }}{{ end }}"
    }"""
    more = {"kind": "batch", "in_job": 'namespace = "other"', "in_group": NO_RETRY}
    host.run("rm", "-f", "/run/asked", "/run/answer")
    agent.run_job(docker_job("turns", "true", "", "${IMG}", in_task=template, **more))
    wait_until(lambda: "asked" in host.run("ls", "/run").stdout.split(), what="the pull")

    def alloc():
        return agent.get("/v1/job/turns/allocations?namespace=other")[0]

    agent.put(variable, {"Items": {"image": private}})
    rendered = f"/v1/client/fs/cat/{alloc()['ID']}?path=t/local/env&namespace=other"
    wait_until(lambda: f"IMG={private}" in host.http("GET", rendered)[2], what="the new name")
    host.run("touch", "/run/answer")
    wait_until(lambda: alloc()["ClientStatus"] in ("complete", "failed"), what="the task's end")
    host.run("rm", "-f", "/run/asked", "/run/answer", access)
    assert alloc()["ClientStatus"] == "failed"
    assert "belongs to another namespace" in json.dumps(alloc()["TaskStates"])
    api(host, f"/images/{slow}", "DELETE")


MISSING = [
    ("nothing", "any/nothing:1", "", "Failed to pull"),
    ("stalled", "slow/box:1", 'image_pull_timeout = "5s"', "image_pull_timeout"),
]


@pytest.mark.extended
def test_dockerd_dies_while_it_downloads(agent, registry):
    """The next one is asked for the rest."""
    host = agent.host
    host.run("rm", "-f", "/run/asked", "/run/answer")
    agent.run_job(docker_job("rest", image=f"{registry}/slow/box:2", in_group=NO_RETRY))
    wait_until(lambda: host.run("test", "-e", "/run/asked"), what="the download")
    kill_engine(host)
    host.run("touch", "/run/answer")
    start_dockerd(host)
    agent.wait_allocs("rest")
    host.run("rm", "/run/answer", "/run/asked")
    purge(agent, "rest")


def test_chown_gives_an_artifact_to_the_user_of_a_container(agent, registry):
    more = f'user = "123:456"\nartifact {{\n source = "http://{registry}/v2"\n chown = true\n}}'
    alloc = run(agent, "owns", f"stat -c %u:%g /local/v2; {SLEEP}", in_task=more)
    assert wait_until(lambda: output(agent, alloc)) == "123:456\n"
    purge(agent, "owns")


@pytest.mark.extended
def test_artifacts_are_kept_when_the_agent_dies_while_an_image_comes(agent, registry):
    host = agent.host
    artifact = f'artifact {{\n source = "http://{registry}/v2"\n }}'
    text = docker_job("kept", image=f"{registry}/slow/box:3", in_task=artifact, in_group=NO_RETRY)
    agent.run_job(text)
    (alloc,) = wait_until(lambda: agent.allocs("kept"), what="the allocation")
    record = f"{agent.data_dir}/client/allocs/{alloc['ID']}"
    wait_until(lambda: host.run("grep", "-qa", "Downloading image", record), what="its record")
    wait_until(lambda: host.run("test", "-e", "/run/asked"), what="the download")
    restart_hard(agent)
    host.run("touch", "/run/answer")
    (alloc,) = agent.wait_allocs("kept")
    host.run("rm", "/run/answer", "/run/asked")
    assert len(events(agent, alloc, "Downloading Artifacts")) == 1
    purge(agent, "kept")


@pytest.mark.parametrize("name, image, config, answer", MISSING)
def test_an_image_that_does_not_come_is_told(agent, registry, name, image, config, answer):
    image = f"{registry}/{image}"
    alloc = run(
        agent, name, image=image, config=config, status="failed", kind="batch", in_group=NO_RETRY
    )
    assert any(answer in text for text in messages(agent, alloc)), messages(agent, alloc)
    purge(agent, name)


@both_engines_in_gate
def test_a_container_cannot_mount_the_directory_of_a_download(agent):
    """It could change the files while the fetcher and the agent work on them."""
    config = 'volumes = ["../.fetch-1-t:/s"]'
    alloc = run(agent, "staging", config=config, in_group=NO_RETRY, status="failed")
    assert any("reserved for the agent" in text for text in messages(agent, alloc))
    purge(agent, "staging")


TIDY = """
    gc {
      image_delay = "1ms"

      dangling_containers {
        creation_grace = "1ms"
      }
    }
"""


def test_what_nobody_needs_is_removed(agent, registry):
    """Images that were downloaded, not others; containers of this node without a unit, however long
    the unit's name is."""
    image = f"{registry}/any/box:1"
    alloc = run(agent, "guest", image=image)
    purge(agent, "guest")
    labels = {"nomad.node_id": alloc["NodeID"], "nomad.unit": "gone.service"}
    others = {
        f"t-{alloc['ID']}": {"com.hashicorp.nomad.alloc_id": alloc["ID"]},
        "neighbour": labels | {"nomad.node_id": "22222222-" + alloc["NodeID"][9:]},
        "other": {},
    }
    for name, more in (("lost", labels), *others.items()):
        body = {"Image": "box:1", "Cmd": ["true"], "Labels": more}
        api(agent.host, f"/containers/create?name={name}", "POST", body)
    agent.run_job(docker_job("long").replace('task "t"', f'task "{42 * "名"}"'))  # listed before the lost
    (long,) = agent.wait_allocs("long")
    agent.config = config_of(agent.host).replace("config {", "config {" + TIDY, 1)
    restart_hard(agent)
    wait_until(lambda: "lost" not in containers(agent.host), what="the lost container's removal")
    assert containers(agent.host).keys() - containers(agent.host, long).keys() == others.keys()
    assert list(containers(agent.host, long).values()) == ["running"]
    purge(agent, "long")

    def images():
        return {tag for one in api(agent.host, "/images/json") for tag in one["RepoTags"]}

    wait_until(lambda: image not in images(), what="the image's removal")
    assert {"box:1", "localhost/box:1"} & images()
    locks = ("find", "/run/nomad", "-maxdepth", "1", "-name", "image-*.lock")
    wait_until(lambda: not agent.host.run(*locks).stdout, what="the removal of the images' locks")
    agent.config = config_of(agent.host)
    for name in others:
        api(agent.host, f"/containers/{name}", "DELETE")
    restart_hard(agent)


@pytest.mark.extended
def test_large_labels_do_not_prevent_the_removal_of_containers(agent):
    """A container inherits the labels of its image, whose author chooses their size."""
    labels = {"nomad.node_id": agent.get("/v1/nodes")[0]["ID"], "nomad.unit": "gone.service"}
    sizes = {"small": 0, "large-1": 9 << 20, "large-2": 9 << 20}
    for name, size in sizes.items():
        body = {"Image": "box:1", "Cmd": ["true"], "Labels": {**labels, "more\0": "x" * size}}
        api(agent.host, f"/containers/create?name={name}", "POST", body)
    assert sizes.keys() <= containers(agent.host).keys()
    agent.config = config_of(agent.host).replace("config {", "config {" + TIDY, 1)
    restart_hard(agent)
    wait_until(lambda: not sizes.keys() & containers(agent.host).keys(), what="their removal")
    agent.config = config_of(agent.host)
    restart_hard(agent)


def test_an_image_comes_from_an_archive(agent, registry):
    """Such as an artifact: what `docker save` writes."""
    host = agent.host
    api(host, "/images/box:1/tag?repo=packed&tag=2", "POST")
    fetch = f"curl -sf --unix-socket {host.socket} -o /srv/packed.tar http://d/images/packed:2/get"
    host.run("sh", "-c", fetch)
    api(host, "/images/packed:2", "DELETE")
    host.start_unit("files", "/usr/bin/python3", "-m", "http.server", "-d", "/srv", "5080")
    artifact = """artifact {
        source = "http://127.0.0.1:5080/packed.tar"
        options {
          archive = false
        }
      }"""
    run(agent, "packed", image="packed:2", config='load = "packed.tar"', in_task=artifact)
    purge(agent, "packed")


PORTS = """
    network {
      port "http" {
        to = 8080
      }
      port "db" {
        static = 5432
      }
      port "free" {}
      port "old" {}
    }
"""
SERVE = """
for port in $NOMAD_PORT_http $NOMAD_PORT_db $NOMAD_PORT_free 9000; do
  mkdir /local/$port; echo $port >/local/$port/index.html; httpd -p $port -h /local/$port
done
env; exec sleep 100000
"""


def test_ports_are_published(agent):
    """Those of the group, where the variables say."""
    options = 'ports = ["http", "db", "free"]\n port_map {\n old = 9000\n }'
    alloc = run(agent, "ports", SERVE, network="bridge", config=options, in_group=PORTS)
    env = dict(line.split("=", 1) for line in output(agent, alloc).splitlines())
    assert (env["NOMAD_PORT_http"], env["NOMAD_PORT_db"]) == ("8080", "5432")
    assert env["NOMAD_PORT_free"] == env["NOMAD_HOST_PORT_free"]
    for label in ("http", "db", "free", "old"):
        address = env[f"NOMAD_ADDR_{label}"]
        assert address == f"{env[f'NOMAD_IP_{label}']}:{env[f'NOMAD_HOST_PORT_{label}']}"
        inside = "9000" if label == "old" else env[f"NOMAD_PORT_{label}"]
        assert agent.host.run("curl", "-sf", f"http://{address}/").stdout == f"{inside}\n"
    purge(agent, "ports")


def test_every_network_mode(agent):
    """How many interfaces a container sees, and who else is there."""
    subnet = {"Config": [{"Subnet": "10.77.0.0/24"}]}
    api(agent.host, "/networks/create", "POST", {"Name": "shop", "IPAM": subnet})
    look = "cat /proc/net/dev /etc/hosts; ip -4 addr; exec sleep 100000"
    shop = 'network_aliases = ["till"]\n ipv4_address = "10.77.0.9"\n mac_address = "02:00:00:00:00:07"'
    seen = {}
    for mode, config in (("bridge", ""), ("none", ""), ("host", ""), ("shop", shop)):
        alloc = run(agent, mode, look, network=mode, config=config)
        seen[mode] = output(agent, alloc)
        networks = inspect(agent.host, alloc)["NetworkSettings"]["Networks"]
        assert agent.host.engine == "podman" or list(networks) == [mode]
        if mode == "shop":
            assert "till" in networks["shop"]["Aliases"]
            assert networks["shop"]["MacAddress"] == "02:00:00:00:00:07"
    bridge = "docker0" if agent.host.engine == "dockerd" else "podman0"
    assert "eth0" not in seen["none"] and bridge not in seen["none"]
    assert bridge in seen["host"]
    assert "eth0" in seen["bridge"] and bridge not in seen["bridge"]
    assert "10.77.0.9/24" in seen["shop"]
    purge(agent, "none", "host", "bridge", "shop")


@pytest.mark.extended
def test_a_task_joins_the_network_of_another(agent):
    """As side-cars do, by the name that every container has."""
    web = 'image = "box:1"\n network_mode = "none"'
    first = task("web", "docker", "httpd -f -p 80 -h /etc", LIFE % ("prestart", "true"))
    first = first.replace("config {", "config {\n" + web)
    script = "until wget -qO- http://127.0.0.1/hostname; do sleep .1; done"
    text = docker_job("pair", script, network="container:web-${NOMAD_ALLOC_ID}", kind="batch")
    agent.run_job(text.replace('    task "t"', first + '    task "t"'))
    (alloc,) = agent.wait_allocs("pair", status="complete")
    assert output(agent, alloc)
    purge(agent, "pair")


OPTIONS = """
    entrypoint         = ["/bin/busybox", "env"]
    work_dir           = "/local"
    hostname           = "till"
    init               = true
    interactive        = true
    tty                = true
    readonly_rootfs    = true
    runtime            = "runc"
    cap_add            = ["net_raw"]
    cap_drop           = ["chown"]
    security_opt       = ["no-new-privileges"]
    group_add          = ["1234"]
    pid_mode           = "host"
    ipc_mode           = "shareable"
    cgroupns           = "host"
    dns_servers        = ["10.0.0.53"]
    dns_search_domains = ["example.com"]
    dns_options        = ["ndots:2"]
    extra_hosts        = ["db:10.0.0.7"]
    volumes            = ["/srv:/srv:ro", "local/data:/data"]
    shm_size           = 1048576
    oom_score_adj      = 7

    sysctl {
      "net.core.somaxconn" = "77"
    }

    ulimit {
      nofile = "512:1024"
      nproc  = 99
    }

    mount {
      type     = "tmpfs"
      target   = "/scratch"
      readonly = false

      tmpfs_options {
        size = 65536
        mode = 448
      }
    }

    mount {
      type   = "volume"
      target = "/stock"
      source = "stock"

      volume_options {
        no_copy = true

        labels {
          shelf = "3"
        }
      }
    }

    mount {
      type     = "bind"
      target   = "/host"
      source   = "/etc"
      readonly = true

      bind_options {
        propagation = "rslave"
      }
    }

    devices = [{
      host_path          = "/dev/null"
      container_path     = "/dev/nothing"
      cgroup_permissions = "rw"
    }]

    logging {
      type = "json-file"

      config {
        max-size = "1m"
        tag      = "till"
      }
    }

    healthchecks {
      disable = true
    }

    %s
"""
ARRIVES = {
    "Config": {
        "Entrypoint": ["/bin/busybox", "env"],
        "WorkingDir": "/local",
        "Hostname": "till",
        "OpenStdin": True,
        "Tty": True,
        "Healthcheck": {"Test": ["NONE"]},
    },
    "HostConfig": {
        "Init": True,
        "ReadonlyRootfs": True,
        "Runtime": "runc",
        "GroupAdd": ["1234"],
        "PidMode": "host",
        "IpcMode": "shareable",
        "CgroupnsMode": "host",
        "Dns": ["10.0.0.53"],
        "DnsSearch": ["example.com"],
        "DnsOptions": ["ndots:2"],
        "ExtraHosts": ["db:10.0.0.7"],
        "ShmSize": 1048576,
        "OomScoreAdj": 7,
        "Sysctls": {"net.core.somaxconn": "77"},
        "LogConfig": {"Type": "json-file", "Config": {"max-size": "1m", "tag": "till"}},
        "Devices": [
            {
                "PathOnHost": "/dev/null",
                "PathInContainer": "/dev/nothing",
                "CgroupPermissions": "rw",
            }
        ],
    },
}
ONLY_DOCKERD_REPORTS = {"Init", "Runtime", "CgroupnsMode", "Sysctls", "LogConfig", "Devices"}
# What the container itself sees of it.
INSIDE = """
pwd; hostname; ulimit -n; ulimit -Hn; cat /proc/sys/net/core/somaxconn; id -G
grep -E 'CapBnd|NoNewPrivs' /proc/self/status; grep -c ' /stock ' /proc/mounts
stat -c '%a %n' /scratch; grep -w db /etc/hosts; ls /dev/nothing /host/hostname
touch /data/x && echo writable; touch /srv/x || touch /x || echo readonly; echo over
exec sleep 100000
"""
SEEN = """/local
till
512
1024
77
0 1234
CapBnd:\t00000000a80425fa
NoNewPrivs:\t1
1
700 /scratch
10.0.0.7\tdb
/dev/nothing    /host/hostname
writable
touch: /srv/x: Read-only file system
touch: /x: Read-only file system
readonly
over
"""


def test_every_option_arrives(agent):
    """With dockerd, and in the container."""
    options = OPTIONS % 'labels {\n a = "b"\n }'
    alloc = run(agent, "options", INSIDE, network="bridge", config=options)
    found = inspect(agent.host, alloc)
    is_dockerd = agent.host.engine == "dockerd"
    for part, wanted in ARRIVES.items():
        wanted = {k: v for k, v in wanted.items() if is_dockerd or k not in ONLY_DOCKERD_REPORTS}
        assert {key: found[part].get(key) for key in wanted} == wanted
    assert found["Config"]["Labels"]["a"] == "b"
    wait_until(lambda: "over" in output(agent, alloc), what="all of its output")
    seen = SEEN if is_dockerd else SEEN.replace("a80425fa", "800425fa")  # no mknod, audit_write
    assert output(agent, alloc).replace("\r", "") == seen
    purge(agent, "options")


def test_the_hosts_names_and_users(agent):
    """And labels in the other ways they may be written."""
    modes = "".join(f'{ns}_mode = "host"\n' for ns in ("uts", "userns"))
    for labels in ('labels = {\n a = "b"\n }', 'labels = [{\n a = "b"\n }]'):
        alloc = run(agent, "open", config=modes + labels)
        found = inspect(agent.host, alloc)
        assert found["HostConfig"]["UTSMode"] == "host"
        assert found["HostConfig"]["UsernsMode"] == {"dockerd": "host", "podman": ""}[agent.host.engine]
        assert found["Config"]["Labels"]["a"] == "b"
        purge(agent, "open")


def check_short_names(node):
    """Each namespace gets what it has pulled itself, also after the tag has moved."""
    conf = "/etc/containers/registries.conf"
    search = 'unqualified-search-registries = ["127.0.0.1:5006", "127.0.0.1:5005"]\n'
    node.host.run("mv", conf, conf + ".packaged")
    node.host.write(conf, search + '[[registry]]\nlocation = "127.0.0.1:5005"\ninsecure = true\n')
    node.host.run("systemctl", "try-restart", "podman.service")

    def release(namespace, image="moving:1", config=""):
        return run_once(node, namespace, image, config, "echo $RELEASE", driver="podman")

    assert release("a") == "1"
    assert release("a", config="force_pull = true") == "2"
    assert release("b", "127.0.0.1:5005/moving:1") == "3"
    assert (release("a"), release("b", "127.0.0.1:5005/moving:1")) == ("2", "3")
    pinned = "moving@" + digest_of(node.host, "127.0.0.1:5005/moving")
    assert release("b", pinned, "force_pull = true") in ("1", "2", "3")
    node.host.run("mv", conf + ".packaged", conf)


def tags(host):
    """podman also lists digests among the tags."""
    names = {name for one in api(host, "/images/json") for name in one["RepoTags"] or []}
    return {name for name in names if "@" not in name}


def digest_of(host, repository):
    names = [name for one in api(host, "/images/json") for name in one["RepoDigests"] or []]
    return next(name for name in names if name.startswith(repository + "@")).split("@")[1]


def check_interrupted_pull(node):
    """The operator names an image while the engine is still pulling that name for a job."""
    host, image = node.host, "127.0.0.1:5005/any/slow:1"
    host.run("sh", "-c", "rm -f /run/asked; touch /run/hold")
    start_once(node, "a", image)
    wait_until(lambda: "asked" in host.run("ls", "/run").stdout.split(), what="the pull")
    (unit,) = host.units("nomad-*-image:*")
    host.run("systemctl", "kill", "--signal=KILL", unit)
    host.run("rm", "/run/hold")
    pull_as_operator(host, "127.0.0.1:5005/any/released:1")
    api(host, f"/images/127.0.0.1:5005/any/released:1/tag?repo={image[:-2]}&tag=1", "POST")
    assert run_once(node, "b", image, script="echo $NAME") == "released"


@both_engines_in_gate
def test_a_namespace_cannot_change_what_a_name_means_for_another(agent):
    host, local, loopback = agent.host, "localhost/box:1", "127.0.0.1:5005/any/own:1"
    for name in (local, loopback):
        api(host, "/images/box:1/tag?repo={}&tag={}".format(*name.rsplit(":", 1)), "POST")
    with shared_node(agent) as node:
        before = tags(host)
        assert run_once(node, "a", loopback, "force_pull = true") == "tenant"
        assert run_once(node, "b", loopback) == "operator"
        assert run_once(node, "a", local, "force_pull = true") == "operator"
        assert "is not on this node" in run_once(node, "b", "localhost/absent:1")
        load = 'load = "archive.tar.gz"'
        assert run_once(node, "a", "packed:1", load, in_task=ARCHIVE) == "tenant"
        assert "must be complete" in run_once(node, "b", "sha256:0d")
        if host.engine == "podman":
            archive = "docker-archive:http://127.0.0.1:5005/archive.tar.gz"
            assert run_once(node, "a", archive, driver="podman") == "tenant"
            assert run_once(node, "a", "127.0.0.1:5005/any/short:1", driver="podman") == "tenant"
            assert '"short:1" did not resolve' in run_once(node, "b", "short:1", driver="podman")
            assert run_once(node, "b", "own:1", driver="podman") == "operator"
            check_short_names(node)
        assert run_once(node, "b", "box:1") == "operator"
        assert not [tag for tag in tags(host) - before if "nomad.invalid/image-" not in tag]
        check_interrupted_pull(node)
        for expected, config in (("tenant", "force_pull = true"), ("operator", "")):
            node.put("/v1/namespace/reused", {"Name": "reused"})
            assert run_once(node, "reused", loopback, config) == expected
            wait_until(lambda: node.http("DELETE", "/v1/namespace/reused")[0] == 200)
    assert api(host, f"/images/{loopback}/json")["Id"] == api(host, "/images/box:1/json")["Id"]


@pytest.mark.extended
def test_the_collector_follows_a_name_that_has_moved(agent):
    """It removes the images that the agent has downloaded, and not what their name means now."""
    host, moving = agent.host, "127.0.0.1:5005/any/moving"
    host.write("/tmp/tenant.py", TENANT_REGISTRY)
    host.start_unit("tenant", "/usr/bin/python3", "/tmp/tenant.py")
    wait_until(lambda: host.http("GET", "/v2/", port=5005))
    releases = set()
    for name in ("older", "newer"):
        run(agent, name, image=moving)
        releases.add(api(host, f"/images/{moving}/json")["Id"])
        purge(agent, name)
    api(host, f"/images/box:1/tag?repo={moving}&tag=latest", "POST")
    agent.config = config_of(host).replace("config {", "config {" + TIDY, 1)
    restart_hard(agent)

    def images():
        return {one["Id"] for one in api(host, "/images/json?all=1")}

    wait_until(lambda: len(releases - images()) == 2, what="the removal of both releases")
    assert f"{moving}:latest" in tags(host)
    api(host, f"/images/{moving}", "DELETE")
    host.run("systemctl", "stop", "tenant")
    agent.config = config_of(host)
    restart_hard(agent)


def make_pinned_image(host, repository):
    """The operator pulls an image by its digest alone. Returns that digest."""
    pull_as_operator(host, f"{repository}:1")
    digest = digest_of(host, repository)
    api(host, f"/images/{repository}:1", "DELETE")
    pull_as_operator(host, f"{repository}@{digest}")
    return digest


@pytest.mark.extended
def test_the_images_of_a_shared_node_are_pulled_by_digest_and_collected(agent):
    host, at = agent.host, "127.0.0.1:5005/any"
    auth = 'auth {\n username = "job"\n password = "secret"\n }'
    remove_pulled_images(host)

    def images():
        return {one["Id"] for one in api(host, "/images/json")}

    def name_of(namespace, image, config="", **more):
        return run_once(node, namespace, image, config, "echo $NAME", **more)

    before = images()
    with shared_node(agent) as node:
        assert name_of("a", f"{at}/multi:1") == "amd64"
        if host.engine == "podman":
            assert name_of("b", f"{at}/multi:1", 'variant = "v3"', driver="podman") == "amd64v2"
            assert "no matching manifest" in name_of("b", f"{at}/multi:2", 'arch = "s390x"', driver="podman")
            api(host, "/v4.0.0/libpod/manifests/nomad.invalid/lookup-abandoned:1", "POST")
        assert name_of("a", f"{at}/ports:1") == "ports"
        assert name_of("a", "127.0.0.1:5006/any/secret:1", auth) == "secret"
        assert "Failed to pull" in name_of("b", "127.0.0.1:5006/any/secret:1")
        releases = {run_once(node, "a", f"{at}/moving", script="echo $RELEASE") for _ in "12"}
        assert len(releases) == 2
        pinned = make_pinned_image(host, f"{at}/pinned")
        assert "Failed to pull" in name_of("a", f"{at}/nothing@{pinned}", "force_pull = true")
        before.add(api(host, f"/images/{at}/pinned@{pinned}/json")["Id"])
        start_once(node, "a", f"{at}/kept:1", script=SLEEP)
        (container,) = wait_until(lambda: api(host, "/containers/json"), what="the container")
        assert re.fullmatch(f"{at}/kept(:1)?@sha256:.*", container["Image"])
        pull_as_operator(host, f"{at}/kept:1")
        for job in node.get("/v1/jobs?namespace=a"):
            node.cli("job", "stop", "-purge", "-detach", "-namespace=a", job["ID"])
        wait_until(lambda: not api(host, "/containers/json"), what="the container's end")
    kept = api(host, f"/images/{at}/kept:1/json")["Id"]
    with shared_node(agent, image_delay="1ms"):
        wait_until(lambda: images() <= before | {kept}, what="the collection")
        wait_until(lambda: not any("nomad.invalid" in tag for tag in tags(host)), what="the names")
    assert images() == before | {kept} and f"{at}/kept:1" in tags(host)


@pytest.mark.extended
@pytest.mark.parametrize("agent", ["podman"], indirect=True)
def test_concurrent_tasks_run_their_own_images(agent):
    """podman tags an image by rewriting all its names, and these archives have the same name."""
    with shared_node(agent) as node:
        spaces = [f"team{i}" for i in range(6)]
        for space in spaces:
            node.put(f"/v1/namespace/{space}", {"Name": space})
        for attempt in range(3):
            archive = "docker-archive:http://127.0.0.1:5005/{}/archive.tar.gz"
            builds = [f"build{attempt}{i}" for i in range(4)]
            jobs = [start_once(node, "team0", archive.format(b), "", "echo $NAME", driver="podman") for b in builds]
            assert [outcome(node, "team0", name) for name in jobs] == builds
            image = f"127.0.0.1:5005/any/common{attempt}:1"
            api(agent.host, f"/images/box:1/tag?repo={image[:-2]}&tag=1", "POST")
            jobs = {space: start_once(node, space, image, "force_pull = true") for space in spaces}
            assert {outcome(node, *job) for job in jobs.items()} == {"tenant"}


@pytest.mark.extended
@pytest.mark.parametrize("agent", ["dockerd"], indirect=True)
def test_concurrent_tasks_run_the_archives_that_they_have_loaded(agent):
    load = 'load = "archive.tar.gz"\n force_pull = true'
    with shared_node(agent) as node:
        for attempt in range(3):
            builds = [f"build{attempt}{i}" for i in range(10)]
            artifacts = [ARCHIVE.replace("/archive.tar", f"/{b}/archive.tar") for b in builds]
            jobs = [start_once(node, "a", "packed:1", load, "echo $NAME", in_task=a) for a in artifacts]
            # These starts widen the gap between a task's load and its own start.
            node.run_job(job(f"burst{attempt}", "true", count=40, kind="batch", cpu=5))
            assert [outcome(node, "a", name) for name in jobs] == builds


HOOK = {
    "version": "1.0.0",
    "hook": {"path": "/usr/bin/touch", "args": ["touch", "/run/marked"]},
    "when": {"annotations": {"^com.example.hook$": "true"}},
    "stages": ["prestart"],
}


def check_paths_of_images(node, at):
    """podman and runc follow some links of an image from the host."""
    host = node.host
    host.write("/srv/host/passwd", "user:x:5000:5000::/:/bin/sh\n")

    def run_image(name, config="", script="pwd -P", **more):
        more |= {"driver": "podman", "network": "none"}
        return run_once(node, "a", f"{at}/{name}:1", config, script, **more)

    def count_probes():
        created = host.run("podman", "events", "--stream=false", "--filter=event=create").stdout
        return created.count("name=nomad_probe_")

    users = 'template {\n data = "own:x:0:0::/:/bin/sh"\n destination = "local/users"\n}'
    assert run_image("ports", 'volumes = ["local/users:/etc/passwd"]', "id -un", in_task=users) == "own"
    assert run_image("linked-workdir") == "/srv/host/a/b"
    assert run_image("ports", 'working_dir = "' + 12 * "/.." + '/srv/host/c"') == "/srv/host/c"
    assert "/dev is a symbolic link" in run_image("linked-dev")
    assert "/etc/passwd is not a regular file" in run_image("fifo")
    assert "/etc/group is not a regular file" in run_image("linked-fifo")
    assert "/etc/group is not a regular file" in run_image("linked-device")
    assert run_image("linked-policies") == "/"
    host.write("/etc/system-fips", "")
    assert "FIPS has a symbolic link" in run_image("linked-policies")
    host.run("rm", "/etc/system-fips")
    # podman reads /etc/passwd for the size of a user namespace, even if a volume hides the file.
    auto, size = 'userns = "auto"', "awk '{ print $3 }' /proc/self/uid_map"
    probes = count_probes()
    for _ in range(2):
        assert run_image("linked-passwd", auto, size) == "65536"
    assert count_probes() == probes + 1
    assert run_image("ports", auto, size) == "65534"
    assert "/etc/passwd is not" in run_image("fifo", auto + '\n volumes = ["local:/etc"]')
    assert host.run("ls", "/srv/host").stdout == "passwd\n"
    wait_until(lambda: not containers(host), what="the removal of all containers")


@pytest.mark.parametrize("agent", ["podman"], indirect=True)
def test_an_image_gets_no_more_from_podman_than_its_job(agent):
    host, at = agent.host, "127.0.0.1:5005/any"
    host.write("/etc/systemd/system/marker.service", "[Service]\nExecStart=touch /run/marked\n")
    host.write("/usr/share/containers/oci/hooks.d/marker.json", json.dumps(HOOK))
    with shared_node(agent) as node:
        run_once(node, "a", f"{at}/wants:1")
        assert run_once(node, "a", f"{at}/hook:1") == "tenant"
        assert "marked" not in host.run("ls", "/run").stdout.split()
        # podman keeps one manifest for all images with the same configuration.
        pull_as_operator(host, f"{at}/base:1")
        run_once(node, "a", f"{at}/annotated-base:1")
        assert not api(host, f"/v4.0.0/libpod/images/{at}/base:1/json")["Annotations"]
        assert run_once(node, "b", f"{at}/base:1", script="echo $NAME") == "base"
        # A job can add any digest to the operator's image.
        url = "http://127.0.0.1:5005/v2/any/newer/manifests/1"
        newer = "sha256:" + host.run("sh", "-c", f"curl -s {url} | sha256sum").stdout.split()[0]
        assert run_once(node, "a", f"{at}/forged@{newer}", script="echo $NAME") == "base"
        assert run_once(node, "b", f"{at}/base@{newer}", script="echo $NAME") == "newer"
        host.run("podman", "tag", f"{at}/base:1", "localhost/base:1")
        assert "Failed to pull" in run_once(node, "b", f"localhost/base@{newer}")
        host.run("podman", "import", "--change", "ENV NAME=local", "/tmp/root.tar", "local:1")
        local = f"localhost/local@{digest_of(host, 'localhost/local')}"
        assert run_once(node, "b", local, script="echo $NAME") == "local"
        assert run_once(node, "a", f"{at}/ports:1") == "tenant"
        assert "has no value" in run_once(node, "a", f"{at}/environ:1")
        assert "NUL character" in run_once(node, "a", f"{at}/nul:1")
        wait_until(lambda: not containers(host), what="the removal of the unreadable container")
        check_paths_of_images(node, at)

        # podman finds a digest in any repository, and a registry can make it compute any digest.
        digest = digest_of(host, f"{at}/hook")
        assert "Failed to pull" in run_once(node, "b", f"{at}/nothing@{digest}")
        image_id = api(host, f"/images/{at}/hook@{digest}/json")["Id"]
        assert "Failed to pull" in run_once(node, "b", image_id)
        assert run_once(node, "a", image_id) == "tenant"
        assert run_once(node, "b", api(host, "/images/box:1/json")["Id"]) == "operator"


@both_engines_in_gate
def test_the_holder_of_a_network_is_the_agents_program_and_none_of_its_files_is_read(agent):
    """Root's podman needs no holder unless its socket has another path."""
    host, before = agent.host, agent.config
    if host.engine == "podman":
        host.run("ln", "-sf", host.socket, "/run/other.sock")
        agent.config += 'plugin "docker" {\n config {\n endpoint = "unix:///run/other.sock"\n }\n}\n'
    repository = "nomad-pause" if host.engine == "dockerd" else "localhost/nomad-pause"
    api(host, f"/images/box:1/tag?repo={repository}&tag=2", "POST")
    restart_hard(agent)
    script = f"cat /etc/hosts; echo planted >/etc/hostname; echo end; {SLEEP}"
    alloc = run(agent, "held", script, network="", in_group='network {\n mode = "bridge"\n}')
    holder = api(host, f"/containers/nomad_init_{alloc['ID']}/json")
    assert holder["Image"] != api(host, "/images/box:1/json")["Id"]
    wait_until(lambda: output(agent, alloc).count("end\n") == 1, what="its output")
    restart_hard(agent)
    agent.cli("alloc", "restart", alloc["ID"])
    wait_until(lambda: output(agent, alloc).count("end\n") == 2, what="its second output")
    assert "planted" not in output(agent, alloc)
    assert output(agent, alloc).count(holder["Config"]["Hostname"]) == 2
    purge(agent, "held")
    agent.config = before
    restart_hard(agent)
