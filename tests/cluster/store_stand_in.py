# SPDX-License-Identifier: Apache-2.0
"""Stands in for Artifactory and Nexus, and for an S3 store that does what MinIO would not.

It runs on a throwaway host, with an archive and two certificates without ".crt" as arguments.
Redirects lead to STORAGE_PORT, which refuses every request that carries a credential."""

import base64
import hashlib
import http.server
import pathlib
import ssl
import sys
import threading

STORE_PORT, STORAGE_PORT = 8130, 8131
PRIVATE_PORT, UPGRADE_PORT = 8132, 8133
BOTH_VERSIONS_PORT, HTTP2_ONLY_PORT = 8134, 8135
TOKEN, PASSWORD = "repository-token", "repository pass:word"
LOGINS = [f"Bearer {TOKEN}", "Basic " + base64.b64encode(f"deploy:{PASSWORD}".encode()).decode()]
LISTINGS = {
    "dotdot": ["d/../../evil"],
    "dot": ["d/./x"],
    "absolute": ["d//tmp/evil"],
    "foreign": ["evil"],
    "clash": ["d/a", "d/a/b"],
    "twice": ["d/a/b", "d/a//b"],
    "endless": [],
    "cut": ["d/x"],
    "crowded": [f"d/{i}" for i in range(2000)],
}


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self, status, body=b"", headers=None):
        self.send_response(status)
        for name, value in ({"Content-Length": len(body)} | (headers or {})).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def redirect(self):
        self.respond(307, b"moved", {"Location": f"http://127.0.0.1:{STORAGE_PORT}/blob"})

    def log_message(self, *_):
        pass


class Storage(Handler):
    def do_GET(self):
        leaked = any(name.lower().startswith(("authorization", "x-amz")) for name in self.headers)
        self.respond(400 if leaked else 200, self.server.archive)


class Repository(Handler):
    def do_GET(self):
        if self.headers["Authorization"] not in LOGINS:
            self.respond(401)
        elif self.path.endswith(".sha256"):
            self.respond(200, hashlib.sha256(self.server.archive).hexdigest().encode())
        else:
            self.redirect()


class Upgrade(Handler):
    def do_GET(self):
        self.respond(301, headers={"Location": f"https://127.0.0.1:{PRIVATE_PORT}{self.path}"})


class Private(Handler):
    """Its certificate is not in the system's bundle. The response is the request's credential."""

    def do_GET(self):
        self.respond(200, self.headers.get("Authorization", "anonymous").encode())


class Http2(Handler):
    """Where it also has HTTP/1.1, it resets each HTTP/2 stream in the middle of the body."""

    DATA, HEADERS, RST_STREAM, SETTINGS = 0, 1, 3, 4
    END_STREAM, END_HEADERS = 1, 4

    def send_frame(self, kind, flags, stream, payload=b""):
        length = len(payload).to_bytes(3, "big")
        self.wfile.write(length + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload)

    def handle(self):
        has_both = self.server.server_port == BOTH_VERSIONS_PORT
        is_http2 = self.connection.selected_alpn_protocol() == "h2"
        if has_both and not is_http2:
            super().handle()
            return
        self.send_frame(self.SETTINGS, 0, 0)
        if not is_http2:
            return
        self.rfile.read(24)
        kind = None
        while kind != self.HEADERS:
            header = self.rfile.read(9)
            kind = header[3]
            self.rfile.read(int.from_bytes(header[:3], "big"))
        self.send_frame(self.HEADERS, self.END_HEADERS, 1, b"\x88")  # This is ":status 200".
        self.send_frame(self.DATA, 0, 1, b"wh")
        if has_both:
            self.send_frame(self.RST_STREAM, 0, 1, bytes(4))
        else:
            self.send_frame(self.DATA, self.END_STREAM, 1, b"ole")
        self.rfile.read()

    def do_GET(self):
        self.respond(200, b"whole")


class Store(Handler):
    """The bucket's name selects the behaviour."""

    seen = set()

    def do_GET(self):
        bucket = self.path.split("/")[1]
        is_first = bucket not in self.seen
        self.seen.add(bucket)
        if "X-Job" in self.headers:
            self.respond(400)
        elif "list-type=2" in self.path:
            self.list_objects(bucket)
        elif bucket == "redirect":
            self.redirect()
        elif bucket == "cut":
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\nnew ")
        elif bucket == "busy" and is_first:
            self.respond(503, b"<Error><Code>SlowDown</Code></Error>")
        elif bucket in ("resumed", "replaced") and is_first:
            self.respond(200, b"old ", {"Content-Length": 8, "ETag": '"old"'})
        elif bucket == "replaced" and self.headers["If-Match"]:
            self.respond(412)
        elif self.headers["Range"]:
            self.respond(206, b"rest", {"Content-Range": "bytes 4-7/8"})
        else:
            self.respond(200, b"new data")

    def list_objects(self, bucket):
        entry = "<Contents><Key>{}</Key><Size>8</Size></Contents>"
        xml = "".join(entry.format(key) for key in LISTINGS[bucket])
        xml += "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"
        self.respond(200, f"<ListBucketResult>{xml}</ListBucketResult>".encode())


def main(archive, certificate, private_certificate):
    servers = [
        (443, Repository, certificate),
        (PRIVATE_PORT, Private, private_certificate),
        (BOTH_VERSIONS_PORT, Http2, certificate),
        (HTTP2_ONLY_PORT, Http2, certificate),
        (UPGRADE_PORT, Upgrade, None),
        (STORE_PORT, Store, None),
        (STORAGE_PORT, Storage, None),
    ]
    for port, handler, prefix in servers:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", port), handler)
        server.archive = pathlib.Path(archive).read_bytes()
        if prefix:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(f"{prefix}.crt", f"{prefix}.key")
            tls.set_alpn_protocols(["h2", "http/1.1"] if handler is Http2 else ["http/1.1"])
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    threading.Event().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
