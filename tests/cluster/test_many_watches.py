# SPDX-License-Identifier: Apache-2.0
"""The blocking queries of templates do not crowd out a node's own calls to its server."""

import fleet
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import NO_RETRY, job, peak_mib, purge, quoted

pytestmark = pytest.mark.extended

WATCHES = """
template {
  destination = "local/out"
  data        = <<END
{{ range $i := loop 1900 }}{{ nomadService (print (env "NOMAD_ALLOC_ID") $i) }}{{ end }}
END
}
"""


def test_a_node_works_with_more_watches_than_one_connection_carries(hosts):
    need_binary()
    server, _ = fleet.start(hosts(2))
    server.run_job(job("many", count=5, in_task=WATCHES))
    server.wait_allocs("many", count=5)
    server.run_job(job("surplus", in_task=WATCHES, in_group=NO_RETRY))
    wait_until(lambda: "keys on this node (the limit is 10000)" in str(server.allocs("surplus")))
    server.run_job(job("plain", "echo started; exec sleep 100000"))
    (alloc,) = server.wait_allocs("plain")
    wait_until(lambda: server.cli("alloc", "logs", alloc["ID"]).stdout == "started\n")
    assert [a["ClientStatus"] for a in server.allocs("many")] == ["running"] * 5


def reader(name, keys, instances):
    """Returns a job that watches the service "fat" under many keys."""
    call = f'nomadService {instances} (print $i) \\"fat\\"'
    text = "{{ range $i := loop %d }}{{ len (%s) }}{{ end }}" % (keys, call)
    block = f'template {{\ndestination = "local/out"\nchange_mode = "noop"\ndata = "{text}"\n}}'
    return job(name, in_task=block, in_group=NO_RETRY)


def fat_service_job(server, allocs):
    """Returns a job that registers three instances of 900 KB for each allocation."""
    service = {"Name": "fat", "Provider": "nomad", "Address": "192.0.2.1", "Tags": ["x" * 900000]}
    fat = server.put("/v1/jobs/parse", {"JobHCL": job("fat", count=allocs)})
    fat["TaskGroups"][0]["Services"] = [service | {"PortLabel": str(i)} for i in (1, 2, 3)]
    return fat


def register_fat_service(server, allocs):
    server.put("/v1/jobs", {"Job": fat_service_job(server, allocs)})
    wait_until(lambda: len(server.get("/v1/service/fat")) == 3 * allocs)


def test_watches_that_all_grow_at_once_are_fetched_one_by_one(hosts):
    need_binary()
    server, client = fleet.start(hosts(2))
    server.run_job(reader("reader", keys=1900, instances=1))
    server.wait_allocs("reader")
    register_fat_service(server, allocs=1)
    wait_until(lambda: "(the limit is 256 MiB)" in client.host.journal("nomad"))
    assert peak_mib(server) < 150
    assert peak_mib(client) < 600
    wait_until(lambda: "The files stay as they were" in str(server.allocs("reader")))
    (alloc,) = server.allocs("reader")
    purge(server, "fat")
    service = 'service {\nname = "fat"\nprovider = "nomad"\naddress = "192.0.2.1"\n}'
    server.run_job(job("slim", in_group=service))
    wait_until(lambda: server.cli("alloc", "fs", alloc["ID"], "t/local/out").stdout == "1" * 1900)


def test_a_large_value_is_followed_and_one_beyond_the_limit_fails_its_task(hosts):
    need_binary()
    server, _ = fleet.start(hosts(2))
    server.run_job(reader("modest", keys=2, instances=5))
    (alloc,) = server.wait_allocs("modest")
    register_fat_service(server, allocs=26)
    wait_until(lambda: server.cli("alloc", "fs", alloc["ID"], "t/local/out").stdout == "55")
    server.run_job(reader("greedy", keys=1900, instances=100))
    server.wait_allocs("greedy", "failed")
    assert "exceeds 64 MiB" in str(server.allocs("greedy"))


def test_values_that_a_template_no_longer_reads_do_not_count(hosts):
    """Each rendering reads 18 MB, and four of them together would exceed the limit."""
    need_binary()
    server, _ = fleet.start(hosts(2))
    register_fat_service(server, allocs=1)
    text = """{{ $g := (nomadVar "nomad/jobs").generation }}{{ range $i := loop 20 -}}
        {{ $x := nomadService 1 (printf "%s-%d" $g $i) "fat" }}{{ end }}{{ $g }}"""
    block = f'template {{\ndestination = "out"\nchange_mode = "noop"\ndata = {quoted(text)}\n}}'
    server.put("/v1/var/nomad/jobs", {"Items": {"generation": "0"}})
    server.run_job(job("moves-on", in_task=block))
    (alloc,) = server.wait_allocs("moves-on")
    for value in "12345":
        server.put("/v1/var/nomad/jobs", {"Items": {"generation": value}})
        wait_until(lambda v=value: server.cli("alloc", "fs", alloc["ID"], "t/out").stdout == v)


def test_a_list_of_services_with_too_many_tags_is_refused(hosts):
    need_binary()
    server, _ = fleet.start(hosts(2))
    tagged = server.put("/v1/jobs/parse", {"JobHCL": job("tagged", count=4)})
    tags = [f"${{NOMAD_ALLOC_INDEX}}a{i}" for i in range(25000)]
    service = {"Provider": "nomad", "Address": "192.0.2.1", "Tags": tags}
    tagged["TaskGroups"][0]["Services"] = [service | {"Name": name} for name in "abcd"]
    server.put("/v1/jobs", {"Job": tagged})
    wait_until(lambda: len(server.get("/v1/job/tagged/services")) == 16)
    status, _, text = server.http("GET", "/v1/services")
    assert status == 400 and "the limit is" in text
    assert 'job "tagged" of namespace "default"' in text
    (listed,) = server.get("/v1/services?prefix=a")[0]["Services"]
    assert len(listed["Tags"]) == 100000
