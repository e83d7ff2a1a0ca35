# SPDX-License-Identifier: Apache-2.0
"""Verifies JWTs using only openssl and the published keys."""

import base64
import json
import subprocess
import tempfile


def decode(part):
    return base64.urlsafe_b64decode(part + "=" * (-len(part) % 4))


def claims(token):
    return json.loads(decode(token.split(".")[1]))


def der(tag, data):
    size = len(data).to_bytes((len(data).bit_length() + 7) // 8, "big")
    length = bytes([len(data)]) if len(data) < 128 else bytes([128 + len(size)]) + size
    return bytes([tag]) + length + data


def rsa_der(n, e):
    numbers = der(0x30, b"".join(der(2, (b"\0" if x[0] > 127 else b"") + x) for x in (n, e)))
    return der(0x30, bytes.fromhex("300d06092a864886f70d0101010500") + der(3, b"\0" + numbers))


def is_signed(token, published):
    """Returns whether exactly one published key matches the token and verifies its signature."""
    head, body, signature = token.split(".")
    kid, alg = (json.loads(decode(head))[key] for key in ("kid", "alg"))
    keys = [k for k in published if (k["kid"], k["alg"]) == (kid, alg)]
    if len(keys) != 1 or keys[0]["use"] != "sig":
        return False
    if alg == "EdDSA":
        key = bytes.fromhex("302a300506032b6570032100") + decode(keys[0]["x"])
    else:
        key = rsa_der(decode(keys[0]["n"]), decode(keys[0]["e"]))
    how = ["-rawin"] if alg == "EdDSA" else ["-rawin", "-digest", "sha256"]
    words = ["openssl", "pkeyutl", "-verify", "-pubin", "-keyform", "DER", "-inkey", "key"]
    words += ["-in", "text", "-sigfile", "sig"] + how
    with tempfile.TemporaryDirectory() as tmp:
        signed = f"{head}.{body}".encode()
        for name, data in (("key", key), ("text", signed), ("sig", decode(signature))):
            with open(f"{tmp}/{name}", "wb") as file:
                file.write(data)
        return subprocess.run(words, cwd=tmp, check=False, capture_output=True).returncode == 0
