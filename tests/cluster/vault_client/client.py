# SPDX-License-Identifier: Apache-2.0
"""An official client library against the stand-in of Vault."""

import os

import hvac

client = hvac.Client(url=os.environ["VAULT_ADDR"], token=os.environ["VAULT_TOKEN"])
assert client.is_authenticated() and not client.sys.is_sealed()
client.sys.enable_secrets_engine("kv", path="kv", options={"version": "2"})
client.sys.enable_secrets_engine("kv", path="old", options={"version": "1"})
client.sys.enable_secrets_engine("database", path="database")
client.sys.enable_secrets_engine("pki", path="pki")

client.secrets.kv.v2.create_or_update_secret("app/db", {"password": "one"}, mount_point="kv")
client.secrets.kv.v2.create_or_update_secret("app/db", {"password": "two"}, mount_point="kv")
found = client.secrets.kv.v2.read_secret_version(
    "app/db", mount_point="kv", raise_on_deleted_version=True
)
assert found["data"]["data"] == {"password": "two"} and found["data"]["metadata"]["version"] == 2
found = client.secrets.kv.v2.list_secrets("app", mount_point="kv")
assert found["data"]["keys"] == ["db"]
client.secrets.kv.v1.create_or_update_secret("x", {"a": "b"}, mount_point="old")
assert client.secrets.kv.v1.read_secret("x", mount_point="old")["data"] == {"a": "b"}

creds = client.secrets.database.generate_credentials("app")
assert creds["data"]["username"] and creds["renewable"]
assert client.sys.renew_lease(creds["lease_id"])["lease_duration"] == creds["lease_duration"]
issued = client.secrets.pki.generate_certificate("web", "a.example", mount_point="pki")
assert "BEGIN CERTIFICATE" in issued["data"]["certificate"]

client.sys.create_or_update_policy("app", 'path "kv/data/app/*" { capabilities = ["read"] }')
made = client.auth.token.create(policies=["app"], ttl="1h")["auth"]
task = hvac.Client(url=os.environ["VAULT_ADDR"], token=made["client_token"])
assert task.secrets.kv.v2.read_secret_version(
    "app/db", mount_point="kv", raise_on_deleted_version=True
)
try:
    task.secrets.kv.v1.read_secret("x", mount_point="old")
    raise AssertionError("a policy says nothing of it")
except hvac.exceptions.Forbidden:
    pass
assert task.auth.token.renew_self()["auth"]["lease_duration"] == 3600
task.auth.token.revoke_self()
assert not task.is_authenticated()

client.sys.enable_auth_method("jwt", path="jwt-nomad")
client.auth.jwt.configure(jwks_url="http://127.0.0.1:4646/.well-known/jwks.json", path="jwt-nomad")
client.auth.jwt.create_role(
    "web",
    user_claim="sub",
    allowed_redirect_uris=[],
    bound_audiences=["vault.io"],
    path="jwt-nomad",
)
print("ok")
