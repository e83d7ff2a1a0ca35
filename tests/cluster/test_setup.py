# SPDX-License-Identifier: Apache-2.0
"""`nomad setup vault` and `nomad setup consul` against the real programs."""

import json
import shlex

import cluster
import pytest
from cluster import wait_until
from conftest import need_binary
from jobs import CONFIG, SLEEP, job, ready
from peer_servers import Consul, Vault, make_certificate
from setup_proxy import Proxy

NAME = "nomad-workloads"


@pytest.fixture(scope="module")
def vault(host):
    need_binary()
    return Vault(host).start()


@pytest.fixture(scope="module")
def consul(host):
    need_binary()
    return Consul(host).start("root")


@pytest.fixture(scope="module")
def agent(host, vault):
    config = CONFIG + f'vault {{\n  enabled = true\n  address = "{vault.address}"\n}}\n'
    one = ready(cluster.Agent(host, args=[], config=config).start())
    wait_until(lambda: one.get("/.well-known/jwks.json")["keys"])
    return one


def run_setup(peer, *args, code=0, typed=None, **env):
    """Returns all output. With `typed`, the command runs on a terminal with that input."""
    if isinstance(peer, Vault):
        env = {"VAULT_ADDR": peer.address, "VAULT_TOKEN": peer.root_token} | env
    else:
        env = {"CONSUL_HTTP_ADDR": "127.0.0.1:8500", "CONSUL_HTTP_TOKEN": peer.root_token} | env
    argv = ["env", *map("=".join, env.items()), cluster.NOMAD, "setup"]
    argv += [type(peer).__name__.lower(), *args]
    if typed:
        argv = ["script", "-qec", shlex.join(argv), "/dev/null"]
    done = peer.host.run(*argv, check=False, stdin=typed or "")
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def assert_printed_config_is_valid(host, output):
    host.write("/tmp/printed.hcl", CONFIG + output.split("all agents:\n")[1])
    done = host.run(cluster.NOMAD, "config", "validate", "/tmp/printed.hcl")
    assert "printed.hcl:" not in done.stdout + done.stderr


def vault_token_of_job(agent, namespace):
    script = f"echo $VAULT_TOKEN >/tmp/token-{namespace}; {SLEEP}"
    agent.run_job(job("web", script, in_job=f'namespace = "{namespace}"', in_task="vault {}"))
    return wait_until(lambda: agent.host.read(f"/tmp/token-{namespace}").strip())


def test_after_setup_a_job_reads_only_its_own_secrets(host, agent, vault):
    no_keys = "-jwks-url=http://127.0.0.1:4646/v1/none"
    assert "check -jwks-url" in run_setup(vault, "-y", no_keys, code=1)
    assert_printed_config_is_valid(host, run_setup(vault, "-y", "-kv-path=/apps/"))
    tls = {"VAULT_ADDR": "https://127.0.0.1:8201", "VAULT_CACERT": vault.CERTIFICATE}
    assert run_setup(vault, "-y", "-kv-path=apps", **tls).count("already exists") == 4
    assert "does not match -kv-path" in run_setup(vault, "-y", "-kv-path=other", code=1)
    assert "does not match -jwks-url" in run_setup(vault, "-y", no_keys, code=1)

    vault.call("POST", "sys/mounts/apps", {"type": "kv-v2"})
    agent.cli("namespace", "apply", "other")
    headers = {"X-Vault-Token": vault_token_of_job(agent, "default")}
    vault_token_of_job(agent, "other")
    expected = {"default/web": 200, "default/web/db": 200, "default/api": 403, "other/web": 403}
    for path, status in expected.items():
        wait_until(lambda p=path: vault.call("POST", f"apps/data/{p}", {"data": {"a": "b"}}))
        assert host.http("GET", f"/v1/apps/data/{path}", port=8200, headers=headers)[0] == status
    assert "is ready" in agent.cli("setup", "vault", "-check").stdout

    vault.call("DELETE", "sys/auth/jwt-nomad")
    assert "does not match the accessor" in run_setup(vault, "-y", code=1)
    run_setup(vault, "-y", "-destroy")
    assert "jwt-nomad/" not in vault.call("GET", "sys/auth")
    assert vault.request("GET", f"sys/policies/acl/{NAME}")[0] == 404
    assert run_setup(vault, "-y", "-destroy") == "Nothing to delete.\n"


def test_on_a_terminal_each_step_needs_confirmation(vault):
    assert "Set VAULT_ADDR" in run_setup(vault, typed="n\n")
    assert "incomplete" in run_setup(vault, typed="y\ny\nn\n")
    run_setup(vault, "-destroy", typed="y\nn\n")
    assert "jwt-nomad/" in vault.call("GET", "sys/auth")
    run_setup(vault, "-destroy", typed="y\ny\n")
    assert "jwt-nomad/" not in vault.call("GET", "sys/auth")


def test_bad_input_and_refusals_are_errors(vault, consul):
    for flag, text in [
        ("-destroy", "requires -y"),
        ("-json", "only be used with -check"),
        ("-kv-path=/", "non-empty"),
        ("-jwks-url=localhost", "must begin with"),
        ("-jwks-ca-file=/etc/os-release", "no PEM"),
    ]:
        assert text in run_setup(vault, flag, code=1)
    assert "VAULT_TOKEN" in run_setup(vault, "-y", "-destroy", code=1, VAULT_TOKEN="wrong")
    assert "certificate" in run_setup(vault, "-y", code=1, VAULT_ADDR="https://127.0.0.1:8201")
    assert "acl:write" in run_setup(consul, "-y", "-destroy", code=1, CONSUL_HTTP_TOKEN="")
    assert "Enterprise" in run_setup(consul, "-y", code=1, CONSUL_NAMESPACE="team")
    if consul.version().startswith("1.7."):
        assert "Consul 1.8 or later" in run_setup(consul, "-y", code=1)


def test_consul_gets_each_object_once_and_loses_it_again(host, consul):
    def counts():
        kinds = ("auth-methods", "binding-rules", "policies", "roles")
        return [len(consul.call("GET", f"acl/{kind}")) for kind in kinds]

    before = counts()
    make_certificate(host, "/tmp/ca")
    host.write("/tmp/token", "root\n")
    flags = ("-y", "-jwks-url=https://127.0.0.1:4646/keys", "-jwks-ca-file=/tmp/ca.crt")
    with Proxy(host, 8500) as proxy:
        env = {"CONSUL_HTTP_ADDR": proxy.url, "CONSUL_HTTP_TOKEN": ""}
        env["CONSUL_HTTP_TOKEN_FILE"] = "/tmp/token"
        assert_printed_config_is_valid(host, run_setup(consul, *flags, **env))
        assert "Created" not in run_setup(consul, *flags, **env)
        assert counts() == [1, 2, before[2] + 1, 1]
        config = json.loads(consul.call("GET", f"acl/auth-method/{NAME}")["Description"])["Config"]
        assert config["JWKSURL"] == "https://127.0.0.1:4646/keys"
        assert config["JWKSCACert"] == host.read("/tmp/ca.crt")
        token = consul.call("PUT", "acl/token", {"Roles": [{"Name": "nomad-default-tasks"}]})
        consul.put_key("a", "b")
        assert consul.request("GET", "kv/a", token=token["SecretID"])[0] == 200
        assert consul.request("PUT", "kv/a", "c", token=token["SecretID"])[0] == 403
        assert "not of type jwt" in run_setup(consul, "-y", "-destroy", code=1)
        run_setup(consul, "-y", "-destroy", **env)
    assert counts() == before


@pytest.mark.usefixtures("agent")
@pytest.mark.parametrize(("name", "port"), [("vault", 8200), ("consul", 8500)])
def test_only_a_namespace_that_setup_created_is_destroyed(host, request, name, port):
    peer = request.getfixturevalue(name)
    with Proxy(host, port, enterprise=True) as proxy:
        proxy.namespaces["team"] = {"Name": "team"}
        for chosen in "", "team":
            env = {"VAULT_ADDR": proxy.url, "CONSUL_HTTP_ADDR": proxy.url}
            env[f"{name.upper()}_NAMESPACE"] = chosen
            assert run_setup(peer, "-y", "-destroy", **env) == "Nothing to delete.\n"
            run_setup(peer, "-y", **env)
            for path, namespace in proxy.written_in.items():
                is_login = path.endswith(("auth-method", "binding-rule"))
                assert namespace == ("default" if is_login else chosen or NAME)
            run_setup(peer, "-y", "-destroy", **env)
            assert list(proxy.namespaces) == ["team"]
