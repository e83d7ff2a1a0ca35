#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A stand-in for the one part of a JWT login that Consul 1.7 lacks: judging the token.

Consul gained its `jwt` auth method in 1.8. Its older `kubernetes` method serves the same login and
logout endpoints, but asks a Kubernetes API server whether a bearer token is valid. This program
answers those two requests. It accepts every JWT with the given audience and does not verify the
signature. The agent under test never talks to it; Consul itself issues, checks and deletes tokens.

    consul_login.py PORT AUDIENCE
"""

import base64
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

USER = {"username": "system:serviceaccount:default:task", "uid": "task"}


def audiences(jwt: str) -> list[str]:
    try:
        payload = jwt.split(".")[1]
        claim = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))["aud"]
    except (IndexError, KeyError, ValueError):
        return []
    return claim if isinstance(claim, list) else [claim]


class Handler(BaseHTTPRequestHandler):
    audience = ""

    def respond(self, body: dict[str, object]) -> None:
        data = json.dumps(body).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_POST(self) -> None:
        """Completes a TokenReview."""
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        accepted = self.audience in audiences(review["spec"]["token"])
        self.respond(review | {"status": {"authenticated": accepted, "user": USER}})

    def do_GET(self) -> None:
        """Returns the service account that an accepted token belongs to."""
        metadata = {"namespace": "default", "name": "task", "uid": USER["uid"]}
        self.respond({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})


if __name__ == "__main__":
    Handler.audience = sys.argv[2]
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
