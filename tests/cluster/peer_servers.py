# SPDX-License-Identifier: Apache-2.0
"""Runs a real Vault or Consul as a unit of a throwaway host. Both keep their data in memory.

Creating a Vault or Consul object skips the test if the program is missing (see peers.py)."""

import json
import os
import shutil
import subprocess
import time
import unittest
from collections.abc import Callable
from typing import Any, Protocol

import peers

HOST_BIN = "/opt/peers/bin"
START_TIMEOUT_S = 120
LOGIN_STAND_IN = f"{os.path.dirname(os.path.abspath(__file__))}/consul_login.py"
LOGIN_PORT = 8510
# Consul requires a well-formed JWT of its own for the reviews, which the stand-in ignores.
REVIEWER_JWT = "eyJhbGciOiJSUzI1NiJ9.e30.eA"


class Host(Protocol):
    """The part of cluster.Host that this module uses."""

    leader: int

    def run(self, *argv: str, check: bool = ...) -> subprocess.CompletedProcess[str]: ...

    def write(self, path: str, text: str) -> None: ...

    def read(self, path: str) -> str: ...

    def start_unit(self, unit: str, *argv: str) -> None: ...

    def http(
        self, method: str, path: str, body: Any, *, port: int, headers: dict[str, str]
    ) -> tuple[int, Any, Any]: ...


def require(name: str) -> str:
    """Returns the path of the program on this machine, or skips the test."""
    path = peers.find(name)
    if not path:
        raise unittest.SkipTest(peers.skip_reason(name))
    return path


def provide(host: Host, name: str) -> str:
    """Makes the program available in HOST_BIN of the host and returns its path there.

    A host sees only the machine's root file system, and it cannot execute a file that demands a
    capability which the host lacks, as the one in Vault's own package does. Such a program is
    copied. Any other is linked, because a copy costs the host hundreds of megabytes of memory."""
    source, target = require(name), f"{HOST_BIN}/{name}"
    host.run("mkdir", "-p", HOST_BIN)
    host.run("ln", "-sf", source, target)
    if host.run(target, "--version", check=False).returncode != 0:
        host.run("rm", target)
        shutil.copyfile(source, f"/proc/{host.leader}/root{target}")
        host.run("chmod", "0755", target)
    return target


def retry_during_startup(attempt: Callable[[], Any]) -> Any:
    """Repeats a request until the server accepts it, and returns the result."""
    deadline = time.monotonic() + START_TIMEOUT_S
    while True:
        try:
            return attempt()
        except (OSError, AssertionError):
            if time.monotonic() > deadline:
                raise
        time.sleep(0.1)


def make_certificate(host: Host, prefix: str, name: str = "IP:127.0.0.1") -> None:
    """Writes a self-signed certificate for the name to PREFIX.crt and its key to PREFIX.key."""
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    files = ["-out", f"{prefix}.crt", "-keyout", f"{prefix}.key"]
    names = ["-subj", f"/CN={os.path.basename(prefix)}", "-addext", f"subjectAltName={name}"]
    host.run("mkdir", "-p", os.path.dirname(prefix))
    host.run("openssl", "req", "-x509", *names, *key, *files)


class Vault:
    """A server that listens on `port`, and with TLS on the next port. With `is_ha`, the servers of
    a host form a cluster whose storage is the host's Consul, and a standby redirects requests."""

    CERTIFICATE = "/etc/peers/vault.crt"

    def __init__(self, host: Host, port: int = 8200, is_ha: bool = False) -> None:
        self.host = host
        self.storage = {"consul": {"disable_registration": "true"}} if is_ha else {"inmem": {}}
        self.port = port
        self.address = f"http://127.0.0.1:{port}"
        self.program = provide(host, "vault")
        self.root_token = self.unseal_key = ""

    def start_sealed(self) -> None:
        tls = {"tls_cert_file": self.CERTIFICATE, "tls_key_file": "/etc/peers/vault.key"}
        config = {
            "storage": self.storage,
            "listener": [
                {"tcp": {"address": f"127.0.0.1:{self.port}", "tls_disable": True}},
                {"tcp": {"address": f"127.0.0.1:{self.port + 1}"} | tls},
            ],
            "api_addr": self.address,
            "disable_clustering": True,
            "disable_mlock": True,
            "log_level": "warn",
        }
        path = f"/etc/peers/vault-{self.port}.json"
        self.host.write(path, json.dumps(config))
        self.host.start_unit(f"vault-{self.port}", self.program, "server", f"-config={path}")
        retry_during_startup(lambda: self.call("GET", "sys/seal-status"))

    def add_server(self, port: int) -> "Vault":
        """Starts another server of this cluster, which becomes a standby when it is unsealed."""
        other = Vault(self.host, port, is_ha=True)
        other.root_token, other.unseal_key = self.root_token, self.unseal_key
        other.start_sealed()
        return other

    def start(self) -> "Vault":
        """Returns when Vault is initialized and unsealed."""
        make_certificate(self.host, "/etc/peers/vault")
        self.start_sealed()
        keys = self.call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        self.root_token, self.unseal_key = keys["root_token"], keys["keys"][0]
        self.unseal()
        return self

    def version(self) -> str:
        """Returns the version that the program prints, such as "2.0.1"."""
        return self.host.run(self.program, "version").stdout.split()[1].strip("v,")

    def request(self, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        """Sends a request with the root token; returns the status and the decoded body."""
        headers = {"X-Vault-Token": self.root_token}
        path = f"/v1/{path}"
        status, _, reply = self.host.http(method, path, body, port=self.port, headers=headers)
        return status, reply

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """Like request(), but the request must succeed, and only the body is returned."""
        status, reply = self.request(method, path, body)
        assert status in (200, 204), f"Vault: {method} {path}: {status} {reply}"
        return reply

    def shell(self, script: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Runs shell commands in which `vault` addresses this server with the root token."""
        env = [f"VAULT_ADDR={self.address}", f"VAULT_TOKEN={self.root_token}"]
        env += [f"PATH={HOST_BIN}:/usr/bin:/bin"]
        return self.host.run("env", *env, "sh", "-ec", script, check=check)

    def seal(self) -> None:
        self.call("PUT", "sys/seal")

    def unseal(self, standby: bool = False) -> None:
        self.call("PUT", "sys/unseal", {"key": self.unseal_key})
        path = "sys/health?standbyok=true" if standby else "sys/health"
        retry_during_startup(lambda: self.call("GET", path))

    def lookup_token(self, token: str) -> Any:
        """Returns the token's properties, or None if it has expired or was revoked."""
        status, reply = self.request("POST", "auth/token/lookup", {"token": token})
        if status == 403 and "bad token" in str(reply):
            return None
        assert status == 200, f"Vault: token lookup: {status} {reply}"
        return reply["data"]

    def enable_pki(self) -> None:
        """Mounts a certificate authority whose role "web" issues certificates for any name."""
        self.call("POST", "sys/mounts/pki", {"type": "pki"})
        root = {"common_name": "Test CA", "key_type": "ec", "ttl": "240h"}
        self.call("POST", "pki/root/generate/internal", root)
        self.call("POST", "pki/roles/web", {"allow_any_name": True, "key_type": "ec", "ttl": "1h"})


class Consul:
    NODE = "consul-node"

    def __init__(self, host: Host) -> None:
        self.host = host
        self.program = provide(host, "consul")
        self.root_token = ""

    def start(self, root_token: str = "", **settings: Any) -> "Consul":
        """Starts an empty Consul and returns when it accepts writes.

        A root token enables ACLs, which then deny every request without a token. The settings are
        added to Consul's configuration."""
        self.root_token = root_token
        config = {
            "node_name": self.NODE,
            "disable_update_check": True,
            "log_level": "warn",
            "connect": {"enabled": False},
        }
        if root_token:
            tokens = {"master": root_token, "agent": root_token}
            config["acl"] = {"enabled": True, "default_policy": "deny", "tokens": tokens}
        path = "/etc/peers/consul.json"
        self.host.write(path, json.dumps(config | settings))
        self.host.start_unit("consul", self.program, "agent", "-dev", f"-config-file={path}")
        if root_token:
            retry_during_startup(lambda: self.call("GET", "acl/token/self"))
        retry_during_startup(lambda: self.call("DELETE", "kv/startup-probe"))
        return self

    def stop(self) -> None:
        self.host.run("systemctl", "stop", "consul")
        # Consul exits with status 1 on SIGTERM, and a failed unit would keep its name.
        self.host.run("systemctl", "reset-failed", "consul", check=False)

    def version(self) -> str:
        """Returns the version that the program prints, such as "1.7.3"."""
        return self.host.run(self.program, "version").stdout.split()[1].removeprefix("v")

    def request(self, method: str, path: str, body: Any = None, token: str = "") -> tuple[int, Any]:
        """Sends a request, by default with the root token; returns the status and the body."""
        headers = {"X-Consul-Token": token or self.root_token}
        status, _, reply = self.host.http(method, f"/v1/{path}", body, port=8500, headers=headers)
        return status, reply

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """Like request(), but the request must succeed, and only the body is returned."""
        status, reply = self.request(method, path, body)
        assert status == 200, f"Consul: {method} {path}: {status} {reply}"
        return reply

    def put_key(self, key: str, value: str) -> None:
        self.call("PUT", f"kv/{key}", value)

    def services(self, name: str) -> list[Any]:
        """Returns the instances of a service that are registered with the agent."""
        return [s for s in self.call("GET", "agent/services").values() if s["Service"] == name]

    def check_states(self, service: str) -> dict[str, str]:
        """Returns the status of each check of a service, by the name of the check."""
        return {c["Name"]: c["Status"] for c in self.call("GET", f"health/checks/{service}")}

    def token_is_valid(self, token: str) -> bool:
        status, reply = self.request("GET", "acl/token/self", token=token)
        assert status == 200 or "ACL not found" in reply, f"Consul: token: {status} {reply}"
        return status == 200

    def enable_login(self) -> None:
        """Lets an identity with the audience "consul.io" log in at the method "nomad-workloads"
        for a token that may read keys, services and nodes (see consul_login.py)."""
        if self.host.run("systemctl", "is-active", "consul-login", check=False).returncode != 0:
            stand_in = ["/usr/bin/python3", LOGIN_STAND_IN, str(LOGIN_PORT), "consul.io"]
            self.host.start_unit("consul-login", *stand_in)
            make_certificate(self.host, "/etc/peers/unused")
        url = f"http://127.0.0.1:{LOGIN_PORT}"
        retry_during_startup(lambda: self.host.run("curl", "-sSf", url))
        readable = ("key", "service", "node")
        rules = "".join(f'{kind}_prefix "" {{ policy = "read" }}\n' for kind in readable)
        self.call("PUT", "acl/policy", {"Name": "read", "Rules": rules})
        self.call("PUT", "acl/role", {"Name": "tasks", "Policies": [{"Name": "read"}]})
        certificate = self.host.read("/etc/peers/unused.crt")  # required even without TLS
        config = {"Host": url, "CACert": certificate, "ServiceAccountJWT": REVIEWER_JWT}
        method = {"Name": "nomad-workloads", "Type": "kubernetes", "Config": config}
        self.call("PUT", "acl/auth-method", method)
        rule = {"AuthMethod": "nomad-workloads", "BindType": "role", "BindName": "tasks"}
        self.call("PUT", "acl/binding-rule", rule)
