# SPDX-License-Identifier: Apache-2.0
"""Artifacts from a real S3 store and from an authenticated repository (docs/artifacts.md)."""

import hashlib
import io
import itertools
import json
import pathlib
import tarfile
from urllib.parse import quote

import cluster
import pytest
import store_stand_in as stand_in
from cluster import wait_until
from conftest import need_binary
from jobs import (
    CONFIG,
    NO_RETRY,
    alloc_path,
    blocks_of,
    commands,
    events,
    job,
    purge,
    put,
    quoted,
    ready,
)
from minio import KEY_ID, PORT, SECRET, Minio
from peer_servers import make_certificate

STORE = f"s3::http://127.0.0.1:{PORT}"
ODD_STORE = f"s3::http://127.0.0.1:{stand_in.STORE_PORT}"
KEY = {"aws_access_key_id": KEY_ID, "aws_access_key_secret": SECRET}
WRONG_KEY = KEY | {"aws_access_key_secret": "wrong-secret"}
LIMITS = 'http_max_size = "0.5Mi", decompression_file_count_limit = 1100'
ODD_NAMES = ["a b", "a+b", "größe/日本.txt", "100%25", "q?x=1&y#z", "<&>'\"", "~*(!)$,;:@[]"]
SITE = {name: f"content of {name}" for name in ODD_NAMES} | {"empty": "", "a.zip": "packed"}
ODD_PREFIX = "a bü=&%41*~"
PROGRAM = {"bin/billing": "#!/bin/sh\nenv; echo started; exec sleep 100000\n"}
NUMBERS = itertools.count()


def tar(files):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz") as archive:
        for name, text in files.items():
            info = tarfile.TarInfo(name)
            info.size, info.mode = len(text), 0o755
            archive.addfile(info, io.BytesIO(text.encode()))
    return data.getvalue()


def config(settings):
    return CONFIG.replace("client {", f"client {{\n artifact {{ {settings} }}")


@pytest.fixture(scope="module")
def agent(host):
    """The agent has the store's key in its environment, but does not pass it to downloads."""
    need_binary()
    make_certificate(host, "/srv/repo", "DNS:repo.example.com")
    host.run("sh", "-c", "cat /srv/repo.crt >>/etc/ssl/certs/ca-certificates.crt")
    host.run("sh", "-c", "echo 127.0.0.1 repo.example.com >>/etc/hosts")
    put(host, "/srv/billing.tgz", tar(PROGRAM))
    make_certificate(host, "/srv/private")
    arguments = ["/srv/billing.tgz", "/srv/repo", "/srv/private"]
    host.start_unit("stand-in", "python3", stand_in.__file__, *arguments)
    one = cluster.Agent(host, args=[], config=config(LIMITS))
    one.properties.append(f"Environment=AWS_ACCESS_KEY_ID={KEY_ID} AWS_SECRET_ACCESS_KEY={SECRET}")
    one.properties.append("Environment=SSL_CERT_FILE=/srv/private.crt")
    ready(one.start())
    wait_until(lambda: host.http("GET", "/", port=stand_in.STORAGE_PORT), what="the stand-in")
    return one


@pytest.fixture(scope="module")
def store(host):
    minio = Minio(host)
    objects = {f"site/{name}": text for name, text in SITE.items()}
    objects |= {"site/folder/": "", "site-old/x": "old", f"{ODD_PREFIX}/x": "odd", "one": "1"}
    objects |= {"large/a": "a" * 300000, "large/b": "b" * 300000, "huge": "h" * 600000}
    objects["c++/x"] = "plus"
    minio.call("PUT", "releases")
    for key, text in objects.items():
        minio.call("PUT", f"releases/{key}", text.encode())
    for key in ("app.tar.gz", "packed"):
        minio.call("PUT", f"releases/{key}", tar(PROGRAM))
    return minio


def artifact(source, options=KEY, more=""):
    lines = "".join(f"{name} = {quoted(value)}\n" for name, value in options.items())
    return f"artifact {{\n source = {quoted(source)}\n {more}\n options {{\n{lines} }}\n}}\n"


def download(agent, blocks, name=None):
    """Returns the files of the task's local/ as a dictionary, or the message of the failure."""
    name = name or f"download-{next(NUMBERS)}"
    text = job(name, "true", kind="batch", in_group=NO_RETRY, in_task=blocks)
    agent.put("/v1/jobs", {"Job": agent.put("/v1/jobs/parse", {"JobHCL": text})})

    def ended():
        return [a for a in agent.allocs(name) if a["ClientStatus"] in ("complete", "failed")]

    (alloc,) = wait_until(ended, what=f"the end of {name}")
    assert_no_secret(json.dumps(events(agent, alloc)))
    if alloc["ClientStatus"] == "failed":
        return events(agent, alloc, "Failed Artifact Download")[0]["DisplayMessage"]
    top = pathlib.Path(f"/proc/{agent.host.leader}/root" + alloc_path(agent, alloc, "t/local"))
    return {str(f.relative_to(top)): f.read_text() for f in top.rglob("*") if f.is_file()}


def assert_no_secret(text):
    for secret in (KEY_ID, SECRET, "wrong-secret", "wrong-token", *stand_in.LOGINS):
        assert secret not in text


@pytest.mark.parametrize(
    "path, options, more, files",
    [
        ("one", KEY, "", {"one": "1"}),
        (f"one?aws_access_key_id={KEY_ID}&aws_access_key_secret={SECRET}", {}, "", {"one": "1"}),
        ("site/a+b", KEY, 'mode = "file"\ndestination = "local/x"', {"x": SITE["a+b"]}),
        ("site/a b", KEY, "", {"a b": SITE["a b"]}),
        ("site", KEY, "", SITE),
        ("site//größe", KEY, "", {"日本.txt": SITE["größe/日本.txt"]}),
        (quote(ODD_PREFIX), KEY, 'mode = "dir"', {"x": "odd"}),
        ("c++", KEY, "", {"x": "plus"}),
        ("app.tar.gz", KEY, 'mode = "dir"', PROGRAM),
        ("packed", KEY | {"archive": "tgz"}, "", PROGRAM),
    ],
)
def test_objects_and_prefixes_are_downloaded(agent, store, path, options, more, files):
    assert download(agent, artifact(f"{STORE}/releases/{path}", options, more)) == files


RARE_REFUSALS = [
    (f"{STORE}/nothing/one", KEY, "NoSuchBucket"),
    (f"{STORE}/releases/one", WRONG_KEY, "SignatureDoesNotMatch"),
    (f"{STORE}/releases/one", KEY | {"aws_access_token": "wrong-token"}, "InvalidToken"),
    (f"{STORE}/releases/one", KEY | {"region": "moon-1"}, "AuthorizationHeaderMalformed"),
]


@pytest.mark.parametrize(
    "source, options, reason",
    [
        *(pytest.param(*case, marks=pytest.mark.extended) for case in RARE_REFUSALS),
        (f"{STORE}/releases/sit", KEY, "404 (NoSuchKey"),
        (f"{STORE}/releases/sit/", KEY, 'no object has the prefix "sit/"'),
        (f"{STORE}/releases/one", {}, "AccessDenied: Access Denied.) for a request without cred"),
        (f"{STORE}/releases/one", KEY | {"checksum": "md5:" + "0" * 32}, "0" * 32),
        (f"{STORE}/releases/a b?aws_access_key_secret={SECRET}", {}, "lack aws_access_key_id"),
        (f"{STORE}/releases/huge", KEY, "larger than 512 KiB"),
        (f"{STORE}/releases/large", KEY, "together are larger than 512 KiB"),
        (f"{ODD_STORE}/crowded/d/", KEY, "more than 1100 objects"),
        (f"{ODD_STORE}/dotdot/d/", KEY, "leads out of the directory"),
        (f"{ODD_STORE}/dot/d/", KEY, 'the segment "."'),
        (f"{ODD_STORE}/absolute/d/", KEY, "has an absolute path"),
        (f"{ODD_STORE}/foreign/d/", KEY, "outside of the prefix"),
        (f"{ODD_STORE}/clash/d/", KEY, "goes through a link or file"),
        (f"{ODD_STORE}/twice/d/", KEY, "File exists"),
        (f"{ODD_STORE}/endless/d/", KEY, "repeats a page"),
        (f"{ODD_STORE}/cut/d/", KEY, "the response is incomplete"),
    ],
)
def test_a_failure_names_its_cause(agent, store, source, options, reason):
    assert reason in download(agent, artifact(source, options))


def test_a_listing_of_several_pages_is_read_with_a_temporary_key(agent, store):
    files = {f"{i} +ü": str(i) for i in range(1005)}
    store.call("PUT", "many")
    store.call("PUT", "many/x", tar(files), headers={"x-amz-meta-snowball-auto-extract": "true"})
    key = dict(zip([*KEY, "aws_access_token"], store.temporary_key()))
    assert download(agent, artifact(f"{STORE}/many/", key)) == files
    assert download(agent, artifact(f"{STORE}/releases/c++/", key)) == {"x": "plus"}


def test_an_earlier_version_is_downloaded(agent, store):
    store.call("PUT", "versions")
    enabled = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    store.call("PUT", "versions", enabled, "versioning=")
    first = store.call("PUT", "versions/x", b"first")[0]["x-amz-version-id"]
    store.call("PUT", "versions/x", b"second")
    assert download(agent, artifact(f"{STORE}/versions/x?version={first}")) == {"x": "first"}


def test_a_public_object_needs_neither_credentials_nor_a_listing(agent, store):
    rule = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject"}
    policy = {"Version": "2012-10-17", "Statement": [rule | {"Resource": "arn:aws:s3:::public/*"}]}
    store.call("PUT", "public")
    store.call("PUT", "public", json.dumps(policy).encode(), "policy=")
    store.call("PUT", "public/x", b"free")
    assert download(agent, artifact(f"{STORE}/public/x", {})) == {"x": "free"}


def test_the_cache_serves_only_the_key_that_filled_it(agent, store):
    source = f"{STORE}/releases/kept?checksum=sha256:{hashlib.sha256(b'data').hexdigest()}"
    store.call("PUT", "releases/kept", b"data")
    assert download(agent, artifact(source)) == {"kept": "data"}
    store.call("DELETE", "releases/kept")
    assert download(agent, artifact(source)) == {"kept": "data"}
    assert "SignatureDoesNotMatch" in download(agent, artifact(source, WRONG_KEY))
    assert "AccessDenied" in download(agent, artifact(source, {}))


def test_a_redirect_carries_no_credentials(agent):
    key, headers = KEY | {"aws_access_token": "token"}, 'headers { X-Job = "unsent" }'
    assert download(agent, artifact(f"{ODD_STORE}/redirect/x.tgz", key, headers)) == PROGRAM


def test_a_retry_never_mixes_two_responses(agent):
    files = {"busy": "new data", "resumed": "old rest", "replaced": "new data"}
    assert download(agent, "".join(artifact(f"{ODD_STORE}/{x}/{x}") for x in files)) == files


def test_http2_is_used_only_if_the_server_has_nothing_else(agent):
    ports = {"both": stand_in.BOTH_VERSIONS_PORT, "only": stand_in.HTTP2_ONLY_PORT}
    blocks = [artifact(f"https://repo.example.com:{port}/{x}", {}) for x, port in ports.items()]
    assert download(agent, "".join(blocks)) == {"both": "whole", "only": "whole"}


def test_the_manuals_s3_example(agent, store):
    (blocks,) = blocks_of("artifacts.md", "S3-compatible stores")
    agent.put("/v1/var/nomad/jobs/site", {"Items": {"id": KEY_ID, "secret": SECRET}})
    blocks = blocks.replace("s3::https://minio.example.com:9000", STORE)
    assert download(agent, blocks, "site") == {f"www/{name}": text for name, text in SITE.items()}


def test_the_manuals_repository_example_runs_as_printed(agent):
    logins = [commands("artifacts.md", "artifactory"), commands("artifacts.md", "nexus")]
    (text,) = blocks_of("artifacts.md", "Artifactory and Nexus")
    agent.host.write("/tmp/token.txt", stand_in.TOKEN + "\n")
    agent.host.write("/tmp/password.txt", stand_in.PASSWORD + "\n")
    assert len(logins) == 2
    for login in logins:
        agent.host.run("sh", "-ec", f'cd /tmp; nomad() {{ {cluster.NOMAD} "$@"; }}\n{login}')
        agent.run_job(text)
        (alloc,) = agent.wait_allocs("billing")
        log = alloc_path(agent, alloc, "alloc/logs/server.stdout.0")
        wait_until(lambda path=log: "started" in agent.host.read(path), what="the task's output")
        assert_no_secret(agent.host.read(log) + str(agent.get(f"/v1/allocation/{alloc['ID']}")))
        purge(agent, "billing")
    assert_no_secret(agent.host.journal())


def test_the_agents_ca_and_netrc_reach_only_the_jobs_that_the_manual_names(agent):
    source = f"https://127.0.0.1:{stand_in.PRIVATE_PORT}/who"
    assert "certificate" in download(agent, artifact(f"{source} else?token=wrong-token", {}))
    agent.host.write("/root/.netrc", f"machine {source.split('/')[2]} login me password pw\n")
    agent.stop()
    agent.config = config('set_environment_variables = "SSL_CERT_FILE"')
    ready(agent.start())
    assert download(agent, artifact(source, {})) == {"who": "Basic bWU6cHc="}
    plain = f"http://127.0.0.1:{stand_in.UPGRADE_PORT}/who"
    assert download(agent, artifact(plain, {}, 'headers { Authorization = "a" }')) == {"who": "a"}

    agent.put("/v1/namespace/tenant", {"Name": "tenant"})
    blocks = artifact(source, {})
    text = job("who", "grep anonymous local/who", kind="batch", in_group=NO_RETRY, in_task=blocks)
    parsed = agent.put("/v1/jobs/parse", {"JobHCL": text}) | {"Namespace": "tenant"}
    agent.put("/v1/jobs?namespace=tenant", {"Job": parsed})

    def ended():
        allocs = agent.get("/v1/job/who/allocations?namespace=tenant")
        return [a["ClientStatus"] for a in allocs if a["ClientStatus"] in ("complete", "failed")]

    assert wait_until(ended, what="the end of the tenant's job") == ["complete"]


def test_the_operator_can_pass_the_agents_key(agent, store):
    """This test changes the agent's configuration, so it is the last one."""
    agent.stop()
    agent.config = config('set_environment_variables = "AWS_ACCESS_KEY_ID,AWS_SECRET_ACCESS_KEY"')
    ready(agent.start())
    assert download(agent, artifact(f"{STORE}/releases/one", {})) == {"one": "1"}
    assert "SignatureDoesNotMatch" in download(agent, artifact(f"{STORE}/releases/one", WRONG_KEY))
    assert_no_secret(agent.host.journal())
