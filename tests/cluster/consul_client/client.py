# SPDX-License-Identifier: Apache-2.0
"""A client library for Python against the stand-in of Consul's agent, as main.go does it in Go."""

import os

import consul

host, port = os.environ["CONSUL_HTTP_ADDR"].split(":")
client = consul.Consul(host=host, port=int(port), token=os.environ.get("CONSUL_HTTP_TOKEN"))
agent = client.agent
assert agent.self()["Config"]["NodeName"]
ttl = consul.Check.ttl("30s")
assert agent.service.register("py", service_id="py-1", port=80, tags=["t"], check=ttl)
assert agent.services()["py-1"]["Tags"] == ["t"]
(name,) = [k for k, check in agent.checks().items() if check["ServiceID"] == "py-1"]
assert agent.check.ttl_pass(name)
_, passing = client.health.service("py", passing=True)
assert [entry["Service"]["Port"] for entry in passing] == [80]
_, known = client.catalog.service("py", tag="t")
assert [entry["ServiceID"] for entry in known] == ["py-1"]
assert client.kv.put("k", "v") and client.kv.get("k")[1]["Value"] == b"v"
assert client.kv.delete("k") and client.kv.get("k")[1] is None
assert agent.service.deregister("py-1") and "py-1" not in agent.services()
print("ok")
