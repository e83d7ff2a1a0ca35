# SPDX-License-Identifier: Apache-2.0
"""Runs a real MinIO on the loopback address of a throwaway host that has no other network."""

import hashlib
import hmac
import re
import time
from urllib.parse import quote

from peer_servers import provide, retry_during_startup

PORT = 9000
KEY_ID = "test-key-id"
SECRET = "test+secret/with:marks"


class Minio:
    """The requests that fill the store are signed here, independently of libcurl."""

    def __init__(self, host):
        assert host.net == "private"
        self.host = host
        env = ["MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_SITE_REGION=us-east-1", "HOME=/root"]
        env += [f"MINIO_ROOT_USER={KEY_ID}", f"MINIO_ROOT_PASSWORD={SECRET}"]
        server = [provide(host, "minio"), "server", "--address", f"127.0.0.1:{PORT}", "/srv/minio"]
        properties = [f"Environment={variable}" for variable in env]
        host.start_unit("minio", *server, properties=properties)
        retry_during_startup(lambda: self.call("GET", ""))

    def call(self, method, path, body=b"", query="", headers=None, service="s3"):
        """Returns the headers and the body of the response."""
        path, digest = quote(f"/{path}"), hashlib.sha256(body).hexdigest()
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        own = {"host": f"127.0.0.1:{PORT}", "x-amz-content-sha256": digest, "x-amz-date": now}
        headers = dict(sorted((own | (headers or {})).items()))
        names, lines = ";".join(headers), [f"{name}:{value}" for name, value in headers.items()]
        request = "\n".join([method, path, query, *lines, "", names, digest]).encode()
        scope = f"{now[:8]}/us-east-1/{service}/aws4_request"
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request).hexdigest()}"
        key = f"AWS4{SECRET}".encode()
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        fields = f"Credential={KEY_ID}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
        headers["Authorization"] = f"AWS4-HMAC-SHA256 {fields}"
        status, *response = self.host.http(method, f"{path}?{query}", body, PORT, headers)
        assert status < 300, response[1]
        return response

    def temporary_key(self):
        """Returns the ID, the secret and the session token of a new key."""
        form = {"content-type": "application/x-www-form-urlencoded"}
        body = b"Action=AssumeRole&Version=2011-06-15"
        _, xml = self.call("POST", "", body, headers=form, service="sts")
        names = ("AccessKeyId", "SecretAccessKey", "SessionToken")
        return [re.search(f"<{name}>(.*?)<", xml)[1] for name in names]
