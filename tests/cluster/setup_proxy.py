# SPDX-License-Identifier: Apache-2.0
"""A proxy that adds to the tests' Vault and Consul what `nomad setup` needs and they lack.

Consul 1.7 has no `jwt` auth method. The proxy stores such a method as a `kubernetes` one, and its
binding rules without their claims. The original travels in the description, so Consul checks the
token and stores and deletes the objects, but does not validate those fields.

With `enterprise`, the proxy also keeps a list of namespaces. It records the namespace of each write
and does not pass it on.
"""

import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from cluster import Namespace
from peer_servers import REVIEWER_JWT, make_certificate


def unwrap(reply):
    if isinstance(reply, list):
        return [unwrap(item) for item in reply]
    if isinstance(reply, dict) and reply.get("Description", "").startswith("{"):
        return reply | json.loads(reply["Description"])
    return reply


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "null")
        status, reply = self.server.respond(self.command, self.path, self.headers, body)
        self.send_response(status)
        self.end_headers()
        if status != 204:
            self.wfile.write(json.dumps(reply).encode())

    do_PUT = do_DELETE = do_GET


class Proxy(HTTPServer):
    def __init__(self, host, peer_port, enterprise=False):
        with Namespace(host.leader):
            super().__init__(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.socket.bind(self.server_address)
        self.server_activate()
        self.url = f"http://127.0.0.1:{self.socket.getsockname()[1]}"
        self.host, self.peer_port, self.enterprise = host, peer_port, enterprise
        self.namespaces, self.written_in = {}, {}
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()

    def server_close(self):
        self.shutdown()
        super().server_close()

    def wrap(self, path, body):
        original = {"Description": json.dumps(body)}
        if path == "/v1/acl/binding-rule":
            return body | original | {"Selector": "", "BindName": "unused"}
        if path != "/v1/acl/auth-method":
            return body
        make_certificate(self.host, "/etc/peers/unused")
        certificate = self.host.read("/etc/peers/unused.crt")
        config = {"Host": self.url, "CACert": certificate, "ServiceAccountJWT": REVIEWER_JWT}
        return original | {"Name": body["Name"], "Type": "kubernetes", "Config": config}

    def respond_about_namespace(self, method, name, body):
        if name == "namespaces":
            return 200, list(self.namespaces.values())
        if method == "PUT":
            self.namespaces[body.get("Name", name)] = body
            return 200, body
        if name not in self.namespaces:
            return 404, {"errors": []}
        return 200, self.namespaces.pop(name) if method == "DELETE" else self.namespaces[name]

    def respond(self, method, path, headers, body):
        if self.enterprise and "/namespace" in path:
            return self.respond_about_namespace(method, path.split("/")[-1], body)
        if self.enterprise and path == "/v1/sys/seal-status":
            return 200, {"version": "2.0.1+ent"}
        namespace = headers["X-Vault-Namespace"] or headers["X-Consul-Namespace"]
        if namespace not in (None, "default", *self.namespaces):
            return 400, "no such namespace"
        if method == "PUT":
            self.written_in[path] = namespace
        tokens = {name: value for name, value in headers.items() if name.endswith("-Token")}
        body = self.wrap(path, body)
        status, _, reply = self.host.http(method, path, body, port=self.peer_port, headers=tokens)
        return status, unwrap(reply)
