# SPDX-License-Identifier: Apache-2.0
"""Tests that an object printed by one command is read back by its counterpart without loss."""

import json
import pathlib
import shlex
from dataclasses import dataclass

import cluster
import pytest
from conftest import need_binary
from jobs import CONFIG, ready

TEXT = 'a "b" \\ ${c} $${d} %{e} ${ "f\n\tü 日本 😀 \x7f\x85\x1b\b\f/ # x'
VALUES = [TEXT, "", "$", "$${", "%%{", "${meta.a}", "$${meta.a}", "a\r\n", " ${ a+b }\n\n", "EOT\n"]
KEYS = ["for", "null", "true", "dynamic", "//", "a.b", "a b", "1", "ü", "${k}", "${meta.k}", "k\n"]
MAP = {f"v{i}": value for i, value in enumerate(VALUES)} | dict.fromkeys([*KEYS, TEXT], "x")
CONSTRAINTS = [{"LTarget": "${meta.rack}", "Operand": "!=", "RTarget": TEXT}]
TASK = {
    "Name": "t",
    "Driver": "other",
    "Config": {"args": VALUES, "nested": [MAP, {"for": 1.5}, {"null": True}], "none": []},
    "Meta": MAP,
    "Templates": [{"DestPath": "local/t", "EmbeddedTmpl": TEXT + "\n", "Wait": {}}],
}
GROUP = {"Name": "g ${meta.x}", "Tasks": [TASK], "Disconnect": {}, "Networks": [{"DNS": {}}]}
JOB = {"ID": "j", "Type": "batch", "ParameterizedJob": {}, "Constraints": CONSTRAINTS, "Meta": MAP}
JOB |= {"Namespace": "team", "TaskGroups": [GROUP]}
NAMED = {"Name": "x", "Description": TEXT}
NAMESPACE = NAMED | {"Meta": MAP, "Capabilities": {"DisabledTaskDrivers": ["raw_exec"]}}
NAMESPACE |= {"NodePoolConfiguration": {"Default": "default", "Denied": ["a*"]}}
POOL = NAMED | {"Meta": MAP}
LIMIT = {"Region": "global", "RegionLimit": {"CPU": 5, "Cores": -1, "Storage": {"VariablesMB": 3}}}
POLICY = NAMED | {"Rules": '# ü "${x}"\nnode { policy = "read" }\n'}
POLICY |= {"JobACL": {"Namespace": "team", "JobID": "j", "Group": "g"}}
METHOD = {"Name": "x", "Type": "JWT", "TokenLocality": "global", "MaxTokenTTL": "1h"}
METHOD["Default"] = True
METHOD["TokenNameFormat"] = "ü ${auth_method_name}"
METHOD["Config"] = {
    "JWKSURL": "https://127.0.0.1:4646/keys",
    "BoundAudiences": [TEXT],
    "ClaimMappings": {TEXT: "name"},
    "ClockSkewLeeway": "1.5s",
}
VOLUME = {"Namespace": "team", "Constraints": CONSTRAINTS, "RequestedCapacityMinBytes": 1 << 20}
CAPABILITY = {"AccessMode": "single-node-writer", "AttachmentMode": "file-system"}
VOLUME["RequestedCapabilities"] = [CAPABILITY]
VOLUME["RequestedCapacityMaxBytes"] = 2 << 20
REGISTERED = {"Name": "own", "HostPath": "/srv", "CapacityBytes": 1 << 20, "Parameters": MAP}
BOOKKEEPING = ("Index", "Time", "Version", "Status", "State")


@dataclass
class Kind:
    path: str  # The API path of the object.
    body: dict
    reader: str  # The command that reads it; {} is the file, and {at} is "@" before a file's name.
    printers: list[str]
    create_path: str = ""  # The API path that creates it, if that is another.


KINDS = [
    Kind(
        "/v1/job/j?namespace=team&purge=true",
        {"Job": JOB},
        "job run -detach {}",
        [f"job inspect -namespace=team {flag} j" for flag in ("", "-json", "-hcl")]
        + ["job inspect -namespace=team -hcl j | nomad job run -output -"],
    ),
    Kind(
        "/v1/var/a/b?namespace=team",
        {"Items": MAP},
        "var put -force {at}{}",
        [f"var get -namespace=team -out={form} a/b" for form in ("json", "hcl")],
    ),
    Kind(
        "/v1/namespace/x",
        NAMESPACE,
        "namespace apply {}",
        ["namespace inspect x", "namespace status -json x"],
    ),
    Kind(
        "/v1/quota/x",
        NAMED | {"Limits": [LIMIT]},
        "quota apply {}",
        ["quota inspect x", "quota inspect -json x", "quota status -json x"],
    ),
    Kind("/v1/node/pool/x", POOL, "node pool apply {}", ["node pool info -json x"]),
    Kind("/v1/acl/policy/x", POLICY, "acl policy apply x {}", ["acl policy info -json x"]),
    Kind(
        "/v1/acl/auth-method/x",
        METHOD,
        "acl auth-method create -name=x -config={at}{}",
        ["acl auth-method info -json x"],
        "/v1/acl/auth-method",
    ),
    Kind(
        "/v1/volume/host/{ID}?namespace=team",
        {"Volume": VOLUME | {"Name": "made", "PluginID": "mkdir", "Parameters": {"mode": "0750"}}},
        "volume create {}",
        ["volume status -namespace=team -json made"],
        "/v1/volume/host/create",
    ),
    Kind(
        "/v1/volume/host/{ID}?namespace=team",
        {"Volume": VOLUME | REGISTERED},
        "volume register {}",
        ["volume status -namespace=team -json own"],
        "/v1/volume/host/register",
    ),
]


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    one = cluster.Agent(host, args=[], config=CONFIG + "acl { enabled = true }\n").start()
    one.wait_leader()
    one.token = cluster.wait_until(lambda: one.put("/v1/acl/bootstrap"))["SecretID"]
    ready(one)
    one.put("/v1/namespace/team", {"Name": "team"})
    return one


def nomad(agent, line, check=True):
    """Runs a shell line that begins with a nomad command, in the directory of the file `spec`."""
    function = f'nomad() {{ NOMAD_TOKEN={agent.token} {shlex.quote(cluster.NOMAD)} "$@"; }}'
    return agent.host.run("sh", "-ec", f"cd /tmp; {function}; nomad {line}", check=check)


def spec_file(agent):
    return pathlib.Path(f"/proc/{agent.host.leader}/root/tmp/spec")


def stored(agent, path):
    return {key: value for key, value in agent.get(path).items() if not key.endswith(BOOKKEEPING)}


def create(agent, kind):
    """Returns the API path of the new object."""
    if "Volume" not in kind.body:
        agent.http("DELETE", kind.path)
        agent.put(kind.create_path or kind.path, kind.body)
        return kind.path
    volume = kind.body["Volume"] | {"NodeID": agent.get("/v1/nodes")[0]["ID"]}
    return kind.path.format(**agent.put(kind.create_path, {"Volume": volume})["Volume"])


@pytest.mark.parametrize(
    "kind, printer", [pytest.param(kind, p, id=p) for kind in KINDS for p in kind.printers]
)
def test_printed_objects_are_read_back(agent, kind, printer):
    path = create(agent, kind)
    before = stored(agent, path)
    nomad(agent, f"{printer} >spec")
    for reader in (kind.reader.format("spec", at="@"), kind.reader.format("-", at="") + " <spec"):
        if "Volume" not in kind.body:  # A volume's specification has the ID of an existing one.
            assert agent.http("DELETE", path)[0] < 300
        assert "Warning:" not in nomad(agent, reader).stderr
        assert stored(agent, path) == before


@pytest.mark.parametrize(
    "init, flag, reader",
    [
        ("job init", "-short", "job run -output spec | nomad job validate -"),
        ("var init", "-out=json", "var put -force example @spec"),
        ("quota init", "-json", "quota apply spec"),
        ("node pool init", "-out=json", "node pool apply spec"),
        ("volume init", "-json", "volume create spec; nomad volume delete database"),
    ],
)
def test_examples_are_accepted(agent, init, flag, reader):
    for flags in ("", flag):
        spec_file(agent).unlink(missing_ok=True)
        assert "Warning:" not in nomad(agent, f"{init} {flags} spec; nomad {reader}").stderr


@pytest.mark.parametrize(
    "text, items",
    [
        (json.dumps({"Items": MAP}), MAP),
        (json.dumps({"items": MAP}), MAP),
        (json.dumps({"items": [{"a b": TEXT}]}), {"a b": TEXT}),
        ('\ufeff{\r\n"path": "p",\r\n"Items": {"a": "\\/"}}\r\n', {"a": "/"}),
        (r'items = { a = "\a\b\f\v\x1b\101\xc3\xbc${b}" }', {"a": "\a\b\f\v\x1bAü${b}"}),
    ],
    ids=["API names", "HCL names", "list of blocks", "saved on Windows", "Go escapes"],
)
def test_specifications_of_other_programs_are_read(agent, text, items):
    spec_file(agent).write_text(text)
    nomad(agent, "var put -force written @spec")
    assert agent.get("/v1/var/written")["Items"] == items


def test_flags_take_precedence_over_a_printed_object(agent):
    spec_file(agent).write_text(json.dumps(POLICY))
    nomad(agent, "acl policy apply -description=new copy spec")
    policy = agent.get("/v1/acl/policy/copy")
    assert (policy["Description"], policy["JobACL"]["JobID"]) == ("new", "j")
    spec_file(agent).write_text(json.dumps(METHOD))
    nomad(agent, "acl auth-method create -name=copy -default=false -config=@spec")
    before = stored(agent, "/v1/acl/auth-method/copy")
    spec_file(agent).write_text(json.dumps(before["Config"]))
    nomad(agent, "acl auth-method update -config=@spec copy")
    assert stored(agent, "/v1/acl/auth-method/copy") == before and not before["Default"]


def test_a_job_file_and_its_variables_are_read_back(agent):
    text = 'variable "v" {}\njob "v" {\n meta { v = var.v }\n task "t" { driver = "other" }\n}\n'
    value = "it's 100% $a+b"
    spec_file(agent).write_text(text)
    nomad(agent, f"job run -detach -var {shlex.quote('v=' + value)} spec")
    flags = nomad(agent, "job inspect -hcl -with-vars v >spec").stderr.strip()
    job = json.loads(nomad(agent, f"job run -output {flags} spec").stdout)["Job"]
    assert job["Meta"] == {"v": value}


READERS = [kind.reader.format("spec", at="@") for kind in KINDS]
READERS += ["var put a k=@spec", "fmt - <spec"]
NO_ID = "missing volume id"


@pytest.mark.parametrize(
    "reader, data, reason",
    [(reader, b"# one\n# t\0wo\n", "NUL byte in line 2") for reader in READERS]
    + [
        ("var put a k=@spec", b"gr\xf6\xdfe", "UTF-8"),
        ('var put a "k=$(cat spec)"', b"gr\xf6\xdfe", "UTF-8"),
        ("var put a @spec", rb'items { a = "\xf6" }', "UTF-8"),
        ("var put a @spec", rb'items { a = "b\x00c" }', "NUL"),
        ("var put a @spec", rb'{"Items": {"a": "b\u0000c"}}', "NUL"),
        ("acl policy apply y spec", b'{"Rules": "node {}", "JobAC": {"JobID": "j"}}', "JobAC"),
        ("volume create spec", b'external_id = "x"\ntype = "csi"\ncontext { a = "b" }', NO_ID),
        ("volume register spec", b'{"type": "csi", "secrets": [{"a": "b"}]}', NO_ID),
        ("volume register spec", b'{"Type": "csi", "Name": "x"}', NO_ID),
        ("volume create spec", b'name = "x"\ncapacity_min = "1,5GB"', '"1,5GB" is not a size'),
        ("namespace apply spec", b'description = "x"', "name is missing"),
        ("quota apply spec", b'{"Description": "x"}', "name is missing"),
        ("node pool apply spec", b"{}", "name is missing"),
        ("namespace apply spec", b'[{"Name": "x"}]', "one object"),
    ],
)
def test_a_bad_file_is_refused_with_its_cause(agent, reader, data, reason):
    spec_file(agent).write_bytes(data)
    done = nomad(agent, reader, check=False)
    assert done.returncode == 1 and reason in done.stderr
