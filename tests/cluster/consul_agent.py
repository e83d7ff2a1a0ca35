#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A stand-in for Consul's agent: the part of its HTTP API that services, checks and templates need,
written from Consul's documentation alone. Consul's own client libraries must work against it
(test_consul.py). One datacenter, one node, everything in memory.

    consul_agent.py ADDRESS:PORT [--socket PATH] [--tls ADDRESS:PORT CERT KEY] [--token T]
"""

import argparse
import base64
import http.client
import json
import os
import re
import socket
import socketserver
import ssl
import threading
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler

from consul_store import Keys, Tokens

NODE = {"Node": "stand-in", "Address": "127.0.0.1", "Datacenter": "dc1"}
UNITS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}
NAMES = """ID Name Tags Meta Port Address TaggedAddresses Weights EnableTagOverride Namespace
Check Checks CheckID ServiceID Notes Status Output HTTP Method Header Body TCP UDP GRPC GRPCUseTLS
TTL Args Interval Timeout TLSServerName TLSSkipVerify Passing Warning""".split()
KNOWN = {name.lower(): name for name in NAMES}


def named(body):
    """Keys are taken whatever their case, and of checks with underscores, too."""
    if isinstance(body, list):
        return [named(one) for one in body]
    if not isinstance(body, dict):
        return body
    found = {KNOWN.get(key.lower().replace("_", ""), key): value for key, value in body.items()}
    parts = [key for key in ("Check", "Checks", "Weights") if key in found]
    return found | {key: named(found[key]) for key in parts}


def seconds(text):
    """A duration as Go writes it."""
    parts = re.findall(r"([0-9.]+)(ns|us|µs|ms|s|m|h)", text or "")
    return sum(float(number) * UNITS[unit] for number, unit in parts)


class Refused(Exception):
    def __init__(self, status, text):
        super().__init__(text)
        self.status = status


class Agent:
    def __init__(self):
        self.lock = threading.RLock()
        self.news = threading.Condition(self.lock)
        self.services, self.checks = {}, {}
        self.keys, self.tokens = Keys(), Tokens()
        self.index = 1

    def changed(self):
        with self.news:
            self.index += 1
            self.news.notify_all()
            return self.index

    # ---- what is registered ----

    def add_service(self, body, query):
        name = body.get("Name")
        if not name:
            raise Refused(400, "Missing service name")
        weights = {"Passing": 1, "Warning": 1} | (body.get("Weights") or {})
        service = {
            "ID": body.get("ID") or name,
            "Service": name,
            "Tags": body.get("Tags") or [],
            "Meta": body.get("Meta") or {},
            "Port": body.get("Port") or 0,
            "Address": body.get("Address") or "",
            "TaggedAddresses": body.get("TaggedAddresses") or {},
            "Weights": weights,
            "EnableTagOverride": bool(body.get("EnableTagOverride")),
            "Datacenter": NODE["Datacenter"],
        }
        checks = list(body.get("Checks") or []) + ([body["Check"]] if body.get("Check") else [])
        with self.lock:
            self.changed()
            self.services[service["ID"]] = service
            if "replace-existing-checks" in query:
                kept = {check.get("CheckID") or check.get("ID") for check in checks}
                for known in [c for c in self.checks.values() if c["ServiceID"] == service["ID"]]:
                    if known["CheckID"] not in kept:
                        del self.checks[known["CheckID"]]
            for i, check in enumerate(checks, 1):
                own = f"service:{service['ID']}" + (f":{i}" if len(checks) > 1 else "")
                self.add_check({"ServiceID": service["ID"], "Default": own} | check)

    def add_check(self, body):
        kinds = [kind for kind in ("HTTP", "TCP", "GRPC", "TTL", "UDP", "Args") if body.get(kind)]
        if not kinds:
            raise Refused(400, "Invalid check: check must have a type")
        if "TTL" in kinds and body.get("Interval"):
            raise Refused(400, "Invalid check: Interval and TTL cannot both be specified")
        if "TTL" not in kinds and seconds(body.get("Interval")) <= 0:
            raise Refused(400, "Invalid check: Interval must be > 0")
        service = self.services.get(body.get("ServiceID") or "", {})
        if body.get("ServiceID") and not service:
            raise Refused(404, f"ServiceID {body['ServiceID']!r} does not exist")
        name = body.get("Name") or f"Service '{service.get('Service', '')}' check"
        check = {
            "Node": NODE["Node"],
            "CheckID": body.get("CheckID") or body.get("ID") or body.get("Default") or name,
            "Name": name,
            "Status": body.get("Status") or "critical",
            "Notes": body.get("Notes") or "",
            "Output": "",
            "ServiceID": body.get("ServiceID") or "",
            "ServiceName": service.get("Service", ""),
            "ServiceTags": service.get("Tags", []),
            "Type": kinds[0].lower(),
            "ExposedPort": 0,
            "Definition": {},
            "CreateIndex": 0,
            "ModifyIndex": 0,
        }
        with self.lock:
            self.changed()
            check["own"] = {"body": body, "due": time.monotonic(), "heard": time.monotonic()}
            self.checks[check["CheckID"]] = check

    def remove_service(self, identity):
        with self.lock:
            if identity not in self.services:
                raise Refused(404, f'Unknown service ID "{identity}". Ensure that the service ID is'
                              " passed, not the service name.")
            self.changed()
            del self.services[identity]
            self.checks = {k: c for k, c in self.checks.items() if c["ServiceID"] != identity}

    def remove_check(self, identity):
        with self.lock:
            if not self.checks.pop(identity, None):
                raise Refused(404, f'Unknown check ID "{identity}"')
            self.changed()

    def set_status(self, identity, status, output):
        with self.lock:
            check = self.checks.get(identity)
            if not check or check["Type"] != "ttl":
                raise Refused(404, f'CheckID "{identity}" does not have associated TTL')
            check["Status"], check["Output"] = status, output
            check["own"]["heard"] = time.monotonic()
            self.changed()

    # ---- its checks ----

    def run_checks(self):
        while True:
            time.sleep(0.1)
            now = time.monotonic()
            with self.lock:
                due = [c for c in self.checks.values() if c["own"]["due"] <= now]
            for check in due:
                body = check["own"]["body"]
                check["own"]["due"] = now + (seconds(body.get("Interval")) or 1)
                threading.Thread(target=self.run_check, args=(check, body), daemon=True).start()

    def found(self, check, status, text):
        with self.lock:
            if (check["Status"], check["Output"]) != (status, text):
                check["Status"], check["Output"] = status, text
                self.changed()

    def run_check(self, check, body):
        timeout = seconds(body.get("Timeout")) or 10
        if check["Type"] == "ttl":
            if time.monotonic() - check["own"]["heard"] > seconds(body["TTL"]):
                self.found(check, "critical", "TTL expired")
            return
        try:
            if check["Type"] == "http":
                url = urllib.parse.urlsplit(body["HTTP"])
                connection = http.client.HTTPConnection(url.hostname, url.port, timeout=timeout)
                target = url.path + (f"?{url.query}" if url.query else "")
                connection.request(body.get("Method") or "GET", target, body.get("Body"))
                answer = connection.getresponse()
                fine, text = answer.status // 100 == 2, f"HTTP {answer.status}"
                connection.close()
            else:
                host, port = (body.get("TCP") or body["GRPC"].split("/")[0]).rsplit(":", 1)
                socket.create_connection((host.strip("[]"), int(port)), timeout).close()
                fine, text = True, "Success"
        except (OSError, http.client.HTTPException) as error:
            fine, text = False, str(error)
        self.found(check, "passing" if fine else "critical", text)

    # ---- answers ----

    def shown_checks(self, service=None):
        with self.lock:
            return [
                {key: value for key, value in check.items() if key != "own"}
                for check in self.checks.values()
                if service is None or check["ServiceName"] == service
            ]

    def catalog(self, name, tag):
        with self.lock:
            found = [s for s in self.services.values() if s["Service"] == name]
        return [
            NODE
            | {
                "ID": "",
                "ServiceID": s["ID"],
                "ServiceName": s["Service"],
                "ServiceAddress": s["Address"],
                "ServicePort": s["Port"],
                "ServiceTags": s["Tags"],
                "ServiceMeta": s["Meta"],
                "ServiceWeights": s["Weights"],
                "ServiceEnableTagOverride": s["EnableTagOverride"],
            }
            for s in found
            if not tag or tag in s["Tags"]
        ]

    def health(self, name, query):
        found = []
        for service in [s for s in self.services.values() if s["Service"] == name]:
            checks = [c for c in self.shown_checks() if c["ServiceID"] == service["ID"]]
            if "passing" in query and any(c["Status"] != "passing" for c in checks):
                continue
            if "tag" not in query or query["tag"] in service["Tags"]:
                found.append({"Node": NODE, "Service": service, "Checks": checks})
        return found

    def myself(self):
        config = NODE | {"NodeName": NODE["Node"], "Server": True, "Version": "1.15.0"}
        return {
            "Config": config | {"Revision": "stand-in"},
            "DebugConfig": {"ConnectEnabled": False, "GRPCPort": -1, "DNSPort": 8600},
            "Member": {"Name": NODE["Node"], "Addr": NODE["Address"], "Tags": {"segment": ""}},
            "Stats": {},
            "Meta": {},
        }

    def node(self, name):
        if name != NODE["Node"]:
            return None
        node = NODE | {"ID": "", "TaggedAddresses": {}, "Meta": {}}
        return {"Node": node, "Services": dict(self.services)}

    def look(self, parts, query):
        """The index of what is asked for, and that."""
        if parts[0] != "kv":
            return self.index, self.get(parts, query)
        index, value = self.keys.get("/".join(parts[1:]), query)
        if value and "raw" in query:
            value = base64.b64decode(value[0]["Value"] or "")
        return index, value

    def wait(self, parts, query):
        """With an index, the answer comes once there is a newer one."""
        known = int(query.get("index") or 0)
        end = time.monotonic() + min(seconds(query.get("wait")) or 300, 600)
        with self.news:
            while True:
                index, value = self.look(parts, query)
                left = end - time.monotonic()
                if index > known or left <= 0 or parts[:1] == ["agent"]:
                    return index, value
                self.news.wait(left)

    def get(self, parts, query):
        simple = {
            ("agent", "self"): self.myself,
            ("agent", "services"): lambda: dict(self.services),
            ("agent", "checks"): lambda: {c["CheckID"]: c for c in self.shown_checks()},
            ("catalog", "datacenters"): lambda: [NODE["Datacenter"]],
            ("catalog", "nodes"): lambda: [NODE],
            ("catalog", "services"): self.names,
            ("status", "leader"): lambda: "127.0.0.1:8300",
            ("status", "peers"): lambda: ["127.0.0.1:8300"],
        }
        if tuple(parts) in simple:
            return simple[tuple(parts)]()
        if len(parts) == 3 and parts[:2] == ["agent", "service"] and parts[2] in self.services:
            return self.services[parts[2]]
        if len(parts) == 3 and parts[:2] == ["catalog", "node"]:
            return self.node(parts[2])
        if len(parts) == 3 and parts[:2] == ["catalog", "service"]:
            return self.catalog(parts[2], query.get("tag"))
        if len(parts) == 3 and parts[:2] == ["health", "service"]:
            return self.health(parts[2], query)
        if len(parts) == 3 and parts[:2] == ["health", "checks"]:
            return self.shown_checks(parts[2])
        if len(parts) == 3 and parts[:2] == ["health", "state"]:
            return [c for c in self.shown_checks() if parts[2] in ("any", c["Status"])]
        raise Refused(404, "Invalid URL path: not a recognized HTTP API endpoint")

    def names(self):
        found = {"consul": []}
        for service in self.services.values():
            found.setdefault(service["Service"], []).extend(service["Tags"])
        return found

    def put(self, parts, query, body):
        identity = parts[3] if len(parts) == 4 else None
        words = {"pass": "passing", "warn": "warning", "fail": "critical"}
        if parts == ["agent", "service", "register"]:
            self.add_service(body, query)
        elif parts == ["agent", "check", "register"]:
            self.add_check(body)
        elif identity and parts[:3] == ["agent", "service", "deregister"]:
            self.remove_service(identity)
        elif identity and parts[:3] == ["agent", "check", "deregister"]:
            self.remove_check(identity)
        elif identity and parts[:3] == ["agent", "check", "update"]:
            if body.get("Status") not in words.values():
                raise Refused(400, f"Invalid check status: {body.get('Status')!r}")
            self.set_status(identity, body["Status"], body.get("Output") or "")
        elif identity and parts[:2] == ["agent", "check"] and parts[2] in words:
            self.set_status(identity, words[parts[2]], query.get("note", ""))
        else:
            raise Refused(404, "Invalid URL path: not a recognized HTTP API endpoint")


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    agent, token = Agent(), None

    def log_message(self, *_):
        pass

    def answer(self, status, value, index=None):
        text = value.encode() if isinstance(value, str) and status != 200 else None
        data = text or (value if isinstance(value, bytes) else json.dumps(value).encode())
        self.send_response(status)
        kind = "application/json" if status == 200 else "text/plain; charset=utf-8"
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(data)))
        self.send_header("X-Consul-Index", str(index or self.agent.index))
        self.send_header("X-Consul-Knownleader", "true")
        self.send_header("X-Consul-Lastcontact", "0")
        self.end_headers()
        self.wfile.write(data)

    def may(self, parts, query):
        given = self.headers.get("X-Consul-Token") or query.get("token")
        given = given or (self.headers.get("Authorization") or "").removeprefix("Bearer ")
        known = (self.token, *self.agent.tokens.known)
        if parts == ["acl", "login"] or not self.token or given in known:
            return given
        raise Refused(403, "Permission denied: token with AccessorID '' lacks permission")

    def read(self, parts, query):
        index, value = self.agent.wait(parts, query)
        missing = parts[0] == "kv" and value is None
        self.answer(404 if missing else 200, b"" if missing else value, index)

    def write_key(self, parts, query, data):
        keys, key = self.agent.keys, "/".join(parts[1:])
        with self.agent.lock:
            index = self.agent.changed()
            if self.command == "DELETE":
                self.answer(200, keys.delete(key, query, index))
            else:
                self.answer(200, keys.put(key, data, query, index))

    def write_token(self, parts, given, data):
        tokens = self.agent.tokens
        if parts[1] == "login":
            found = tokens.login(json.loads(data))
        else:
            found = tokens.known.pop(given, None) and b""
        if found is None:
            raise Refused(403, "Permission denied")
        self.answer(200, found)

    def handle_one(self):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        parts = [urllib.parse.unquote(part) for part in url.path.split("/")[2:]]
        data = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        try:
            given = self.may(parts, query)
            if self.command == "GET":
                self.read(parts, query)
            elif parts[0] == "kv":
                self.write_key(parts, query, data)
            elif parts in (["acl", "login"], ["acl", "logout"]):
                self.write_token(parts, given, data)
            else:
                self.agent.put(parts, query, named(json.loads(data) if data.strip() else {}))
                self.answer(200, b"")
        except Refused as why:
            self.answer(why.status, str(why))
        except ValueError as error:
            self.answer(400, f"Request decode failed: {error}")

    do_GET = do_PUT = do_POST = do_DELETE = handle_one


class Server(socketserver.ThreadingMixIn, socketserver.TCPServer):
    allow_reuse_address = daemon_threads = True


class UnixServer(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True


def split(place):
    host, port = place.rsplit(":", 1)
    return host, int(port)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("address")
    parser.add_argument("--token")
    parser.add_argument("--socket", help="a Unix socket, too")
    parser.add_argument("--tls", nargs=3, help="another address, and its certificate and key")
    options = parser.parse_args()
    Handler.token = options.token
    if options.socket:
        if os.path.exists(options.socket):
            os.unlink(options.socket)
        local = UnixServer(options.socket, Handler)
        threading.Thread(target=local.serve_forever, daemon=True).start()
    if options.tls:
        place, *files = options.tls
        secure = Server(split(place), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*files)
        secure.socket = context.wrap_socket(secure.socket, server_side=True)
        threading.Thread(target=secure.serve_forever, daemon=True).start()
    server = Server(split(options.address), Handler)
    print(":".join(map(str, server.server_address)), flush=True)
    threading.Thread(target=Handler.agent.run_checks, daemon=True).start()
    server.serve_forever()


if __name__ == "__main__":
    main()
