#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a real OpenID Connect provider on loopback: Debian's glewlwyd with a private database. It
has the clients "nomad" and "signer", and the user "ann" in the groups "dev" and "qa".

    oidc_provider.py serve FOLDER PORT     runs until killed; creates FOLDER/ready once it is up
    oidc_provider.py sign-in PORT URL      signs in as ann and prints the redirect URL
    oidc_provider.py token FOLDER CLAIMS   prints a token signed with the provider's key
"""
import base64
import json
import os
import sqlite3
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

PROGRAM = "/usr/bin/glewlwyd"
TABLES = "/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3"
SECRET = "s3cret:of the client"
CLIENTS = {"nomad": ["client_secret_basic", "client_secret_post"],
           "signer": ["client_secret_jwt"]}
PASSWORD = "password of ann"

CONFIG = """
port = {port}
bind_address = "127.0.0.1"
external_url = "{url}"
login_url = "login.html"
api_prefix = "api"
cookie_domain = "127.0.0.1"
cookie_secure = 0
session_expiration = 3600
session_key = "GLEWLWYD2_SESSION_ID"
admin_scope = "g_admin"
profile_scope = "g_profile"
log_mode = "file"
log_level = "INFO"
log_file = "{work}/provider.log"
user_module_path = "/usr/lib/glewlwyd/user"
client_module_path = "/usr/lib/glewlwyd/client"
user_auth_scheme_module_path = "/usr/lib/glewlwyd/scheme"
plugin_module_path = "/usr/lib/glewlwyd/plugin"
user_middleware_module_path = "/usr/lib/glewlwyd/user_middleware"
hash_algorithm = "SHA512"
database = {{ type = "sqlite3"; path = "{work}/provider.db"; }};
"""
FIELD = {"multiple": True, "read": True, "write": True, "profile-read": True,
         "profile-write": False}


class NoRedirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *args):
        return None


class Session:
    """An HTTP client that stores cookies like a browser, but does not follow redirects."""

    def __init__(self, url):
        self.url = url
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(), NoRedirect())

    def request(self, method, url, body=None):
        """Returns status, headers and text."""
        url = url if url.startswith("http") else f"{self.url}/api{url}"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"},
                                         method=method)
        try:
            with self.opener.open(request, timeout=10) as answer:
                return answer.status, answer.headers, answer.read().decode()
        except urllib.error.HTTPError as answer:
            return answer.code, answer.headers, answer.read().decode()

    def must(self, method, url, body=None):
        status, _, text = self.request(method, url, body)
        assert status == 200, f"{method} {url}: {status} {text}"
        return text


def key_pair(work):
    """Returns a private and a public RSA key in PEM format."""
    command = ["openssl", "genrsa", "-out", f"{work}/key.pem", "2048"]
    subprocess.run(command, check=True, capture_output=True)
    public = subprocess.run(["openssl", "rsa", "-in", f"{work}/key.pem", "-pubout"], check=True,
                            capture_output=True, text=True).stdout
    with open(f"{work}/key.pem", encoding="ascii") as text:
        return text.read(), public


def prepare(work, url, port):
    with sqlite3.connect(f"{work}/provider.db") as db:
        with open(TABLES, encoding="utf-8") as text:
            db.executescript(text.read())
        parameters = {"use-glewlwyd-connection": True, "data-format": {"groups": FIELD}}
        db.execute("UPDATE g_user_module_instance SET gumi_parameters = ?",
                   [json.dumps(parameters)])
    with open(f"{work}/provider.conf", "w", encoding="utf-8") as out:
        out.write(CONFIG.format(port=port, url=url, work=work))


def configure(work, url):
    admin = Session(url)
    admin.must("POST", "/auth/", {"username": "admin", "password": "password"})
    private, public = key_pair(work)
    ways = ["token", "id-token", "none", "password", "client", "device", "refresh"]
    admin.must("POST", "/mod/plugin/", {
        "module": "oidc", "name": "oidc", "display_name": "oidc", "enabled": True,
        "parameters": {
            "iss": f"{url}/api/oidc", "jwt-type": "rsa", "jwt-key-size": "256", "key": private,
            "cert": public, "access-token-duration": 600, "refresh-token-duration": 600,
            "code-duration": 600, "refresh-token-rolling": False, "allow-non-oidc": False,
            "auth-type-code-enabled": True, **{f"auth-type-{w}-enabled": False for w in ways},
            "jwks-show": True, "request-parameter-allow": True, "pkce-allowed": True,
            "pkce-method-plain-allowed": False,
            "email-claim": "mandatory", "name-claim": "mandatory", "scope": [],
            "claims": [{"name": "groups", "user-property": "groups", "type": "string",
                        "mandatory": True, "on-demand": False, "scope": []}],
        }})
    for client, methods in CLIENTS.items():
        admin.must("POST", "/client/", {
            "client_id": client, "name": client, "enabled": True, "confidential": True,
            "password": SECRET, "client_secret": SECRET, "scope": [],
            "authorization_type": ["code"],
            "redirect_uri": ["http://127.0.0.1:4649/oidc/callback",
                             "http://127.0.0.1:4646/ui/settings/tokens"],
            "token_endpoint_auth_method": methods})
    admin.must("POST", "/user/", {
        "username": "ann", "name": "Ann", "email": "ann@example.org", "enabled": True,
        "password": PASSWORD, "scope": ["g_profile", "openid"], "groups": ["dev", "qa"]})


def is_up(url):
    try:
        return Session(url).request("GET", f"{url}/config/")[0] == 200
    except OSError:
        return False


def serve(work, port):
    url = f"http://127.0.0.1:{port}"
    os.makedirs(work, exist_ok=True)
    prepare(work, url, port)
    with subprocess.Popen([PROGRAM, f"--config-file={work}/provider.conf"]) as process:
        while process.poll() is None and not is_up(url):
            time.sleep(0.1)
        configure(work, url)
        with open(f"{work}/ready", "w", encoding="ascii"):
            pass
        return process.wait()


def sign_in(port, auth_url):
    browser = Session(f"http://127.0.0.1:{port}")
    browser.must("POST", "/auth/", {"username": "ann", "password": PASSWORD})
    for client in CLIENTS:
        browser.must("PUT", f"/auth/grant/{client}/", {"scope": "openid"})
    status, headers, text = browser.request("GET", auth_url + "&g_continue")
    assert status == 302, f"{status} {text}"
    print(headers["Location"])


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def token(work, claims):
    text = encoded(b'{"alg":"RS256","typ":"JWT"}') + b"." + encoded(claims.encode())
    command = ["openssl", "dgst", "-sha256", "-sign", f"{work}/key.pem"]
    signature = subprocess.run(command, input=text, check=True, capture_output=True).stdout
    print((text + b"." + encoded(signature)).decode())


if __name__ == "__main__":
    sys.exit({"serve": serve, "sign-in": sign_in, "token": token}[sys.argv[1]](*sys.argv[2:]))
