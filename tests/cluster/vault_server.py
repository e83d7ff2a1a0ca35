#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A stand-in for Vault and OpenBao: the part of their HTTP API that tasks need, written from the
public documentation alone. An official client library must work against it (test_vault.py).
Everything is in memory, and there are no namespaces but by name.

    vault_server.py ADDRESS:PORT --root TOKEN
"""

import argparse
import json
import re
import secrets
import socketserver
import subprocess
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler

from signed import claims, is_signed

UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86400}
ALWAYS = ["auth/token/lookup-self", "auth/token/renew-self", "auth/token/revoke-self"]
ALWAYS += ["sys/leases/renew", "sys/internal/ui/mounts/*"]


class Refused(Exception):
    def __init__(self, status, *errors):
        super().__init__(status)
        self.status, self.errors = status, list(errors)


DENIED = (403, "1 error occurred:\n\t* permission denied\n\n")


def seconds(value, otherwise=0):
    """3600, "3600", "1h30m"."""
    if value in (None, "", 0):
        return otherwise
    if re.fullmatch(r"\d+", str(value)):
        return int(value)
    return sum(int(n) * UNITS[unit] for n, unit in re.findall(r"(\d+)([smhd])", str(value)))


def covers(pattern, path):
    """`kv/*`, and `+` for one part."""
    end = ".*" if pattern.endswith("*") else ""
    text = re.escape(pattern.rstrip("*")).replace(r"\+", "[^/]+")
    return re.fullmatch(text + end, path) is not None


class Vault:
    def __init__(self, root):
        self.lock = threading.RLock()
        self.tokens = {root: {"policies": ["root"], "ttl": 0, "max": 0, "since": 0, "until": 0}}
        self.mounts = {}  # "kv/" -> {"type", "options", "data"}
        self.policies, self.methods, self.leases = {}, {}, {}
        self.requests = []  # what was asked for, for tests
        self.sealed = False

    # ---- tokens ----

    def token(self, policies, ttl, longest, renewable=True, parent=None):
        name, now = "hvs." + secrets.token_urlsafe(18), time.time()
        self.tokens[name] = {
            "policies": sorted({"default", *policies}),
            "ttl": ttl,
            "max": longest,
            "since": now,
            "until": now + ttl,
            "renewable": renewable,
            "accessor": secrets.token_hex(8),
            "parent": parent,
        }
        return name

    def known(self, name):
        found = self.tokens.get(name)
        if not found or (found["until"] and found["until"] < time.time()):
            raise Refused(*DENIED)
        return found

    def auth(self, name):
        token = self.tokens[name]
        return {
            "client_token": name,
            "accessor": token.get("accessor", ""),
            "policies": token["policies"],
            "token_policies": token["policies"],
            "metadata": token.get("meta"),
            "lease_duration": max(0, round(token["until"] - time.time())),
            "renewable": token.get("renewable", False),
            "entity_id": "",
            "token_type": "service",
            "orphan": not token.get("parent"),
        }

    def revoke(self, name):
        self.tokens.pop(name, None)
        self.leases = {k: v for k, v in self.leases.items() if v["token"] != name}
        for child in [k for k, v in self.tokens.items() if v.get("parent") == name]:
            self.revoke(child)

    def renew(self, name):
        token, now = self.known(name), time.time()
        if not token.get("renewable"):
            raise Refused(400, "lease is not renewable")
        end = token["since"] + token["max"] if token["max"] else now + token["ttl"]
        token["until"] = min(now + token["ttl"], end)
        return {"auth": self.auth(name)}

    def may(self, name, verb, path):
        policies = self.known(name)["policies"]
        if "root" in policies or any(covers(pattern, path) for pattern in ALWAYS):
            return
        blocks = "\n".join(self.policies.get(policy, "") for policy in policies)
        for pattern, words in re.findall(r'path\s+"([^"]+)"\s*{([^}]*)}', blocks):
            if covers(pattern, path) and f'"{verb}"' in words:
                return
        raise Refused(*DENIED)

    # ---- signing in ----

    def login(self, mount, body):
        method = self.methods.get(mount)
        if not method:
            raise Refused(*DENIED)
        name = body.get("role") or method["config"].get("default_role") or ""
        role = method["roles"].get(name)
        if not role:
            raise Refused(400, f'role "{name}" could not be found')
        with urllib.request.urlopen(method["config"]["jwks_url"], timeout=5) as answer:
            keys = json.load(answer)["keys"]
        said = claims(body["jwt"])
        if not is_signed(body["jwt"], keys):
            raise Refused(400, "error validating token: no known key has signed it")
        audiences = said["aud"] if isinstance(said["aud"], list) else [said["aud"]]
        if not set(audiences) & set(role.get("bound_audiences") or []):
            raise Refused(400, "error validating token: invalid audience (aud) claim")
        if said.get("exp", time.time() + 1) < time.time():
            raise Refused(400, "error validating token: token is expired")
        ttl = seconds(role.get("token_ttl") or role.get("token_period"), 2764800)
        token = self.token(
            role.get("token_policies") or [],
            ttl,
            seconds(role.get("token_max_ttl")),
            role.get("token_type") != "batch",
        )
        wanted = (role.get("claim_mappings") or {}).items()
        self.tokens[token]["meta"] = {to: said[key] for key, to in wanted if key in said}
        return {"auth": self.auth(token)}

    # ---- engines ----

    def mount_of(self, path):
        for name, mount in self.mounts.items():
            if (path + "/").startswith(name):
                return name, mount
        raise Refused(404, f'no handler for route "{path}". route entry not found.')

    def lease(self, token, path, mount, data):
        ttl = seconds(mount["config"].get("default_lease_ttl"), 3600)
        name = f"{path}/{secrets.token_hex(6)}"
        self.leases[name] = {"token": token, "ttl": ttl, "until": time.time() + ttl}
        return {"lease_id": name, "lease_duration": ttl, "renewable": True, "data": data}

    def versions(self, verb, store, rest, body):
        """A KV store of version 2."""
        kind, _, name = rest.partition("/")
        found = store.get(name, [])
        if verb == "list" and kind == "metadata":
            return {"data": {"keys": self.below(store, name)}}
        if verb == "delete" and kind in ("data", "metadata"):
            for one in found[-1:]:
                one["metadata"]["deletion_time"] = time.strftime("%Y-%m-%dT%H:%M:%SZ")
            return None
        if kind != "data":
            raise Refused(404)
        if verb == "write":
            meta = {"created_time": time.strftime("%Y-%m-%dT%H:%M:%SZ"), "deletion_time": ""}
            meta |= {"version": len(found) + 1, "destroyed": False, "custom_metadata": None}
            store[name] = [*found, {"data": body["data"], "metadata": meta}]
            return {"data": meta}
        version = int(body.get("version") or len(found))
        if not 0 < version <= len(found):
            raise Refused(404)
        one = found[version - 1]
        if one["metadata"]["deletion_time"]:
            gone = {"data": {"data": None, "metadata": one["metadata"]}}
            raise Refused(404, gone)
        return {"data": one}

    @staticmethod
    def below(store, name):
        top = f"{name}/" if name else ""
        keys = {key[len(top) :] for key in store if key.startswith(top)}
        names = {re.sub("/.*", "/", key) for key in keys}
        if not names:
            raise Refused(404)
        return sorted(names)

    def engine(self, token, verb, path, body):
        name, mount = self.mount_of(path)
        rest, store = path[len(name) :], mount["data"]
        if mount["type"] == "kv" and (mount["options"] or {}).get("version") == "2":
            return self.versions(verb, store, rest, body)
        if mount["type"] == "database" and rest.startswith("creds/"):
            user = {"username": f"v-{secrets.token_hex(4)}", "password": secrets.token_hex(8)}
            return self.lease(token, path, mount, user)
        if mount["type"] == "pki" and rest.startswith("issue/"):
            return {"data": certificate(body)}
        if mount["type"] != "kv":
            raise Refused(404)
        if verb == "list":
            return {"data": {"keys": self.below(store, rest.rstrip("/"))}}
        if verb == "write":
            store[rest] = body
            return None
        if verb == "delete":
            store.pop(rest, None)
            return None
        if rest not in store:
            raise Refused(404)
        lease = seconds(store[rest].get("ttl"), 2764800)
        return {"data": store[rest], "lease_duration": lease}

    # ---- routes ----

    def system(self, verb, path, body, token):
        kind, _, name = path.partition("/")
        if path.startswith("internal/ui/mounts/"):
            found, mount = self.mount_of(path.removeprefix("internal/ui/mounts/"))
            return {"data": {"path": found, "type": mount["type"], "options": mount["options"]}}
        if kind == "mounts" and verb == "write":
            config = {"config": body.get("config") or {}, "data": {}}
            mount = {"type": body["type"], "options": body.get("options")}
            self.mounts[f"{name}/"] = mount | config
            return None
        if kind == "auth" and verb == "write":
            self.methods[name] = {"config": {}, "roles": {}}
            return None
        if kind in ("policy", "policies") and verb == "write":
            self.policies[name.removeprefix("acl/")] = body["policy"]
            return None
        if path == "leases/renew":
            lease = self.leases.get(body["lease_id"])
            if not lease or lease["token"] != token and token not in self.tokens:
                raise Refused(400, "lease not found")
            lease["until"] = time.time() + lease["ttl"]
            found = {"lease_id": body["lease_id"], "renewable": True}
            return found | {"lease_duration": lease["ttl"], "data": None}
        raise Refused(404)

    def own(self, verb, path, body, token):
        """auth/…"""
        mount, _, rest = path.partition("/")
        if mount != "token":
            kind, _, name = rest.partition("/")
            method = self.methods.get(mount)
            if not method or verb != "write" or kind not in ("config", "role"):
                raise Refused(404)
            (method["roles"].__setitem__(name, body) if name else method["config"].update(body))
            return None
        if rest == "lookup-self":
            found = self.known(token)
            shown = {"id": token, "ttl": round(found["until"] - time.time())}
            return {"data": shown | {"policies": found["policies"], "meta": found.get("meta")}}
        if rest == "renew-self":
            return self.renew(token)
        if rest == "revoke-self":
            self.revoke(token)
            return None
        if rest.split("/")[0] == "create":
            ttl = seconds(body.get("ttl"), 3600)
            mine = self.known(token)["policies"]
            made = self.token(body.get("policies") or mine, ttl, 0, parent=token)
            return {"auth": self.auth(made)}
        raise Refused(404)

    def ask(self, verb, path, body, token):
        status = {"type": "shamir", "initialized": True, "sealed": self.sealed, "version": "1.18.2"}
        status |= {"cluster_name": "stand-in", "cluster_id": "f2c0ffee", "standby": False}
        if path in ("sys/seal-status", "sys/health"):
            return status
        if self.sealed:
            raise Refused(503, "Vault is sealed")
        login = re.fullmatch("auth/([^/]+)/login", path)
        if login:
            return self.login(login[1], body)
        with self.lock:
            self.requests.append(f"{verb} {path}")
            self.may(token, {"write": "update"}.get(verb, verb), path)
            if path.startswith("sys/"):
                return self.system(verb, path.removeprefix("sys/"), body, token)
            if path.startswith("auth/"):
                return self.own(verb, path.removeprefix("auth/"), body, token)
            return self.engine(token, verb, path, body)

    # ---- for tests alone ----

    def look(self, path, body):
        if path == "test/state":
            return {"tokens": self.tokens, "leases": self.leases, "requests": self.requests}
        if path == "test/forget":  # as if it had expired
            self.revoke(body["token"])
        if path == "test/seal":
            self.sealed = body["sealed"]
        return None


def certificate(body):
    ttl = seconds(body.get("ttl"), 86400)
    with tempfile.TemporaryDirectory() as tmp:
        words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key"
        more = ["-out", "cert", "-subj", f"/CN={body['common_name']}", "-days", "1"]
        more += ["-addext", "basicConstraints=critical,CA:FALSE"]
        subprocess.run([*words.split(), *more], cwd=tmp, check=True, capture_output=True)
        with open(f"{tmp}/key") as key, open(f"{tmp}/cert") as cert:
            texts = {"private_key": key.read().strip(), "certificate": cert.read().strip()}
    ca = {"issuing_ca": texts["certificate"], "ca_chain": [texts["certificate"]]}
    return texts | ca | {"expiration": int(time.time()) + ttl, "private_key_type": "ec"}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    vault = None

    def log_message(self, *_):
        pass

    def answer(self, status, value):
        data = b"" if value is None else json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def handle_one(self, verb):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        path = urllib.parse.unquote(url.path).removeprefix("/v1/").strip("/")
        data = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        verb = "list" if query.pop("list", None) == "true" else verb
        whole = {"request_id": secrets.token_hex(16), "lease_id": "", "renewable": False}
        whole |= {"lease_duration": 0, "data": None, "wrap_info": None, "warnings": None}
        try:
            body = query | (json.loads(data) if data.strip() else {})
            if path.startswith("test/"):
                self.answer(200, self.vault.look(path, body))
                return
            token = self.headers.get("X-Vault-Token") or ""
            found = self.vault.ask(verb, path, body, token)
            if found is None:
                self.answer(204, None)
            else:
                self.answer(200, found if "sealed" in found else whole | {"auth": None} | found)
        except Refused as why:
            special = why.errors and isinstance(why.errors[0], dict)
            self.answer(why.status, whole | why.errors[0] if special else {"errors": why.errors})
        except (ValueError, KeyError) as error:
            self.answer(400, {"errors": [f"failed to parse JSON input: {error!r}"]})

    def do_GET(self):
        self.handle_one("read")

    def do_LIST(self):
        self.handle_one("list")

    def do_POST(self):
        self.handle_one("write")

    def do_PUT(self):
        self.handle_one("write")

    def do_DELETE(self):
        self.handle_one("delete")


class Server(socketserver.ThreadingMixIn, socketserver.TCPServer):
    allow_reuse_address = daemon_threads = True


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("address")
    parser.add_argument("--root", required=True, help="the first token")
    options = parser.parse_args()
    Handler.vault = Vault(options.root)
    host, port = options.address.rsplit(":", 1)
    server = Server((host, int(port)), Handler)
    print(":".join(map(str, server.server_address)), flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
