# SPDX-License-Identifier: Apache-2.0
"""Tests login with a real OpenID Connect provider (oidc_provider.py)."""
import json
import os
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import cluster
import pytest
from browser import Browser
from cluster import NOMAD, Agent, wait_until
from conftest import need_binary
from jobs import blocks_of, commands
from oidc_provider import PROGRAM, SECRET

PROVIDER = f"{cluster.ROOT}/tests/cluster/oidc_provider.py"
FOLDER, PORT = "/run/provider", "4593"
URL = f"http://127.0.0.1:{PORT}/api/oidc"
CLAIMS = {"ClaimMappings": {"email": "email"}, "ListClaimMappings": {"groups": "groups"}}
READ = 'namespace "default" { policy = "read" }'


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    if not os.access(PROGRAM, os.X_OK):
        pytest.skip("glewlwyd is not installed (dist/deps test)")
    config = 'acl { enabled = true  token_min_expiration_ttl = "1s" }'
    one = Agent(host, ["-dev"], config).start()
    host.start_unit("provider", "/usr/bin/python3", PROVIDER, "serve", FOLDER, PORT)
    one.wait_leader()
    one.token = re.search(r"Secret ID *= (\S+)", one.cli("acl", "bootstrap").stdout).group(1)
    wait_until(lambda: host.run("test", "-e", f"{FOLDER}/ready", check=False).returncode == 0)
    for name in ("reader", "ops"):
        nomad(one, "acl", "policy", "apply", name, "-", stdin=READ)
    nomad(one, "acl", "role", "create", "-name=dev", "-policy=reader")
    return one


def nomad(agent, *args, **more):
    return agent.cli(*args, f"-token={agent.token}", **more)


def add_method(agent, name, kind, config, *rules, ttl="1h"):
    nomad(agent, "acl", "auth-method", "create", f"-name={name}", f"-type={kind}",
          f"-max-token-ttl={ttl}", "-token-locality=local", "-config=-",
          "-token-name-format=${auth_method_name}:${value.email}",
          stdin=json.dumps({**CLAIMS, **config}))
    for rule in rules:
        nomad(agent, "acl", "binding-rule", "create", f"-auth-method={name}", *rule)


def provider(agent, *args):
    return agent.host.run("/usr/bin/python3", PROVIDER, *args).stdout.strip()


def signed(agent, **claims):
    now = int(time.time())
    claims = {"iss": URL, "aud": "ci", "sub": "x", "iat": now, "exp": now + 60, **claims}
    return provider(agent, "token", FOLDER, json.dumps(claims))


def login(agent, method, token, **more):
    return agent.cli("login", f"-method={method}", f"-login-token={token}", "-json", **more)


def login_error(agent, method, token):
    done = login(agent, method, token, check=False)
    assert done.returncode == 1 and not done.stdout
    return done.stderr


DEV = ["-bind-type=role", "-bind-name=${list.groups}"]
OPS = ["-bind-type=policy", "-bind-name=ops", '-selector=value.email == "ann@example.org"']


def browse(agent, method):
    """Runs `nomad login` while ann signs in with a browser, and returns its output."""
    host = agent.host
    out = f"/run/login-{method}"
    command = f"env -i {NOMAD} login -method={method} -oidc-callback-addr=127.0.0.1:4649"
    host.start_unit(f"login-{method}", "sh", "-c", f"{command} >{out} 2>&1")
    address = r"^(http://\S+)$"
    wait_until(lambda: re.search(address, host.run("cat", out, check=False).stdout, re.M))
    url = re.search(address, host.read(out), re.M).group(1)
    back = provider(agent, "sign-in", PORT, url)
    assert host.run("curl", "-sf", back).stdout.startswith("<!doctype html>")
    wait_until(lambda: "Roles" in host.read(out) or "Error" in host.read(out), what="it ends")
    return host.read(out)


CLIENT = {"OIDCDiscoveryURL": URL, "OIDCClientSecret": SECRET,
          "AllowedRedirectURIs": ["http://127.0.0.1:4649/oidc/callback"]}


def test_a_browser_login_returns_a_token(agent):
    add_method(agent, "corp", "oidc",
               {**CLIENT, "OIDCClientID": "nomad", "OIDCEnablePKCE": True}, DEV, OPS)
    nomad(agent, "acl", "auth-method", "update", "-default", "corp")  # keeps the secret
    assert SECRET not in nomad(agent, "acl", "auth-method", "info", "corp").stdout
    said = browse(agent, "corp")
    assert "Successfully logged in via OIDC and corp" in said
    assert re.search(r"Name +.*= corp:ann@example.org", said)
    assert "[ops]" in said and re.search(r"  dev$", said, re.M)
    secret = re.search(r"Secret ID *= (\S+)", said).group(1)
    assert agent.cli("job", "status", f"-token={secret}").stdout == "No running jobs\n"
    assert agent.cli("acl", "token", "list", f"-token={secret}", check=False).returncode == 1
    assert SECRET not in agent.host.journal() and secret not in agent.host.journal()


def test_a_cluster_authenticates_with_a_client_assertion(agent):
    how = {"KeySource": "client_secret", "Audience": [f"{URL}/token"]}
    add_method(agent, "signer", "oidc",
               {**CLIENT, "OIDCClientID": "signer", "OIDCClientAssertion": how}, DEV)
    assert "Successfully logged in via OIDC and signer" in browse(agent, "signer")


def test_third_party_jwts_are_verified_with_their_keys(agent):
    config = {"JWKSURL": f"{URL}/jwks", "BoundAudiences": ["ci"], "BoundIssuer": [URL]}
    add_method(agent, "ci", "jwt", config, OPS)
    good = json.loads(login(agent, "ci", signed(agent, email="ann@example.org")).stdout)
    assert good["Policies"] == ["ops"] and good["Type"] == "client"
    assert good["ExpirationTTL"] == "1h0m0s"
    assert "no role or policy bindings matched" in login_error(
        agent, "ci", signed(agent, email="b")
    )
    assert "for another audience" in login_error(agent, "ci", signed(agent, aud="wiki"))
    assert "invalid JWT issuer: me" in login_error(agent, "ci", signed(agent, iss="me"))
    assert "has expired" in login_error(agent, "ci", signed(agent, iat=1, exp=2))
    head, claims, _ = signed(agent).split(".")
    assert "validate" in login_error(agent, "ci", f"{head}.{claims}.AAAA")
    assert "not a JSON Web Token" in login_error(agent, "ci", "hello")
    assert "the limit is 64 KiB" in login_error(agent, "ci", "x" * 70000)


def test_a_login_does_not_outlive_its_method(agent):
    """The keys of the old method must not open the rules of the new one."""
    keys = agent.host.run("curl", "-sf", f"{URL}/jwks").stdout
    with cluster.Namespace(agent.host.leader):
        slow = socket.create_server(("127.0.0.1", 0))
    slow.settimeout(30)
    add_method(agent, "race", "jwt", {"JWKSURL": f"http://127.0.0.1:{slow.getsockname()[1]}"}, OPS)
    body = {"AuthMethodName": "race", "LoginToken": signed(agent)}
    with slow, ThreadPoolExecutor() as pool:
        waiting = pool.submit(agent.host.http, "PUT", "/v1/acl/login", body)
        with slow.accept()[0] as connection:
            connection.recv(4096)
            nomad(agent, "acl", "auth-method", "delete", "race")
            add_method(agent, "race", "jwt", {"JWKSURL": f"{URL}/none"}, ["-bind-type=management"])
            connection.sendall(f"HTTP/1.0 200 OK\r\n\r\n{keys}".encode())
        status, _, text = waiting.result()
    assert status == 409 and "was changed or deleted" in text


def test_a_long_claim_makes_no_long_token_name(agent):
    add_method(agent, "long", "jwt", {"JWKSURL": f"{URL}/jwks"}, ["-bind-type=management"])
    token = json.loads(login(agent, "long", signed(agent, email="x" * 1000)).stdout)
    assert token["Name"] == "long:" + "x" * 248 + "..."


def test_an_unreachable_provider_is_named(agent):
    add_method(agent, "gone", "jwt", {"OIDCDiscoveryURL": "http://127.0.0.1:9/x"})
    assert "http://127.0.0.1:9/x/.well-known/openid-configuration" in login_error(
        agent, "gone", signed(agent))


def test_tokens_expire_and_are_collected(agent):
    add_method(agent, "short", "jwt", {"JWKSURL": f"{URL}/jwks"}, ["-bind-type=management"],
               ttl="2s")
    token = json.loads(login(agent, "short", signed(agent)).stdout)
    assert token["Type"] == "management"

    def has_expired():
        ask = ["acl", "token", "self", f"-token={token['SecretID']}"]
        return "expired" in agent.cli(*ask, check=False).stderr

    wait_until(has_expired, what="the token has expired")
    assert token["AccessorID"] in nomad(agent, "acl", "token", "list").stdout
    nomad(agent, "system", "gc")
    assert token["AccessorID"] not in nomad(agent, "acl", "token", "list").stdout


def test_the_web_interface_signs_in_by_token_link_and_provider(agent):
    back = {"AllowedRedirectURIs": ["http://127.0.0.1:4646/ui/settings/tokens"]}
    add_method(agent, "web", "oidc", {**CLIENT, **back, "OIDCClientID": "nomad"}, OPS)
    with Browser(agent) as page:
        page.open("/ui/jobs")
        page.follow("Sign in")
        page.fill("Secret ID", "00000000-1111-2222-3333-444444444444")
        page.press("Sign in")
        page.see("has the required permissions")
        assert page.barriers() == []
        page.fill("Secret ID", agent.token)
        page.press("Sign in")
        page.see("No jobs yet")

        page.fresh()
        page.open(re.search(r"http://\S+", agent.cli("ui", "-authenticate", "-show-url").stdout)[0])
        page.follow("Account")
        page.see("Bootstrap Token")
        page.press("Sign out")

        page.serve(f"{URL}/auth*", "at the provider")
        page.press("Sign in with web")
        page.see("at the provider")
        assert len(re.search(r"nonce=([^&]*)", page.evaluate("location.href"))[1].split("-")) == 8
        page.open(provider(agent, "sign-in", PORT, page.evaluate("location.href")))
        page.see("web:ann@example.org")
        assert page.evaluate("location.search") == "" and page.complaints() == []


def test_the_manuals_auth_methods_let_a_ci_job_log_in(agent):
    for method in agent.get("/v1/acl/auth-methods"):
        nomad(agent, "acl", "auth-method", "delete", method["Name"])
    nomad(agent, "acl", "policy", "apply", "deploy-shop", "-", stdin=READ)
    (config,) = blocks_of("login.md", "OIDC login for users")
    agent.host.write("/tmp/corp.json", config.replace("https://idp.example.org/realm", URL))
    script = commands("login.md", "oidc", "jwt", "ci-login").replace("https://ci.example.org", URL)
    env = [f"NOMAD_TOKEN={agent.token}", f"CI_TOKEN={signed(agent, aud='nomad', project='shop')}"]
    secret = agent.host.run("env", "-C", "/tmp", *env, "sh", "-ec", script).stdout.split()[-1]
    token = agent.get("/v1/acl/token/self", headers={"X-Nomad-Token": secret})
    assert token["Policies"] == ["deploy-shop"]
