# SPDX-License-Identifier: Apache-2.0
"""The blocking queries of templates do not crowd out a node's own calls to its server."""

import fleet
from cluster import wait_until
from conftest import need_binary
from jobs import NO_RETRY, job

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
