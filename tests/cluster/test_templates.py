# SPDX-License-Identifier: Apache-2.0
"""Tests task templates: their inputs, their destinations and their change modes."""

import pytest
from cluster import Agent, wait_until
from conftest import need_binary
from jobs import (
    CONFIG,
    NO_RETRY,
    alloc_path,
    blocks_of,
    commands,
    events,
    job,
    outages,
    purge,
    ready,
    restart_hard,
    task_state,
)

TEMPLATE = """
template {
  destination = "%s"
  data        = <<END
%s
END
  %s
}
"""


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    one = ready(Agent(host, args=[], config=CONFIG).start())
    wait_until(lambda: one.get("/v1/operator/keyring/keys"), 60, "a root key")
    return one


def template(text, to="local/x", more=""):
    return TEMPLATE % (to, text, more)


def read(agent, alloc, path):
    return agent.host.read(alloc_path(agent, alloc, f"t/{path}"))


def test_a_template_is_rendered_before_its_task_starts(agent):
    own = 'perms = "640"\n  uid = 65534\n  gid = 12'
    date = template('{{ sprig_toDate "2006-01-02" "2023-07-01" }}', "local/date")
    zones = [f'{{{{ sprig_dateInZone "15:04 MST" 0 "{z}" }}}}' for z in ("Asia/Tokyo", "No/Zone")]
    date += template(" ".join(zones), "local/zones")
    blocks = template("{{ if true }}yes{{ end }}") + template("plain", "secrets/a/b", own) + date
    agent.host.run("ln", "-sf", "/usr/share/zoneinfo/Europe/Vienna", "/etc/localtime")
    script = "cat $NOMAD_TASK_DIR/x >$NOMAD_TASK_DIR/seen; exec sleep 100000"
    agent.run_job(job("thin", script, in_task=blocks))
    (alloc,) = agent.wait_allocs("thin")
    wait_until(lambda: read(agent, alloc, "local/seen") == "yes\n", what="what the task saw")
    assert read(agent, alloc, "secrets/a/b") == "plain\n"
    assert read(agent, alloc, "local/date") == "2023-07-01 00:00:00 +0200 CEST\n"
    assert read(agent, alloc, "local/zones") == "09:00 JST 00:00 UTC\n"
    path = alloc_path(agent, alloc, "t/secrets/a/b")
    assert agent.host.run("stat", "-Lc", "%a %u %g", path).stdout.split() == ["640", "65534", "12"]
    purge(agent, "thin")


VALUE = '{{ with nomadVar "nomad/jobs/%s" }}{{ .%s }}{{ end }}'
# This task counts its starts and signals.
SCRIPT = """
echo "$WORD" >>$NOMAD_TASK_DIR/starts
trap 'echo >>$NOMAD_TASK_DIR/signals' USR1
while :; do sleep 0.1; done
"""


def put(agent, job, **items):
    words = [f"{key}={value}" for key, value in items.items()]
    agent.cli("var", "put", "-force", f"nomad/jobs/{job}", *words)


def lines(agent, alloc, path):
    name = alloc_path(agent, alloc, f"t/local/{path}")
    return agent.host.run("cat", name, check=False).stdout.splitlines()


def wait_lines(agent, alloc, path, count):
    wait_until(lambda: len(lines(agent, alloc, path)) >= count, 60, f"{count} lines in {path}")
    return lines(agent, alloc, path)


def messages(agent, alloc, kind="Template"):
    return [event["DisplayMessage"] for event in events(agent, alloc, kind)]


def test_a_task_waits_for_its_values_and_says_so(agent):
    """The task keeps waiting when its agent is killed, and then starts exactly once."""
    both = template("WORD=" + VALUE % ("waits", "word"), "secrets/env", "env = true")
    agent.run_job(job("waits", SCRIPT, in_task=both))
    (alloc,) = agent.wait_allocs("waits", "pending")
    path = "nomad/jobs/waits"
    waiting = [f"Missing: nomad.var.block({path}@default.global); waiting for nomadVar {path}"]
    wait_until(lambda: messages(agent, alloc) == waiting, 60, "what it waits for")
    assert waiting[0] in agent.cli("alloc", "status", alloc["ID"]).stdout
    restart_hard(agent)
    assert task_state(agent, alloc)["State"] == "pending"
    put(agent, "waits", word="'a b' # no part of it")
    assert wait_lines(agent, alloc, "starts", 1) == ["a b"]
    agent.wait_allocs("waits")
    purge(agent, "waits")


def test_several_changes_are_one_restart(agent):
    """The restart uses no restart attempt, and happens exactly once even if the agent is killed."""
    put(agent, "again", one=1, two=1)
    env = template("WORD=" + VALUE % ("again", "one"), "local/env", 'env = true\n  splay = "6s"')
    other = template(VALUE % ("again", "two"), more='splay = "0s"')
    agent.run_job(job("again", SCRIPT, in_task=env + other, in_group=NO_RETRY))
    (alloc,) = agent.wait_allocs("again")
    wait_lines(agent, alloc, "starts", 1)
    put(agent, "again", one=2, two=2)
    wait_until(lambda: read(agent, alloc, "local/x") == "2\n", 60, "the new file")
    restart_hard(agent)
    assert wait_lines(agent, alloc, "starts", 2) == ["1", "2"]
    restart_hard(agent)  # what has not changed is left alone
    put(agent, "again", one=2, two=2, three=3)
    agent.run_job(job("after"))
    agent.wait_allocs("after")
    assert lines(agent, alloc, "starts") == ["1", "2"]
    assert len(events(agent, alloc, "Restart Signaled")) == 1
    purge(agent, "again", "after")


def test_change_modes_other_than_restart(agent):
    put(agent, "tell", signal=1, script=1, noop=1)
    command = """
  change_script {
    command = "/bin/sh"
    args    = ["-c", "echo >>$NOMAD_TASK_DIR/scripts"]
  }"""
    ways = {
        "signal": 'change_signal = "SIGUSR1"',
        "script": command,
        "noop": "",
    }
    blocks = [
        template(
            VALUE % ("tell", way), f"local/{way}", f'change_mode = "{way}"\n  splay = "0s"\n{more}'
        )
        for way, more in ways.items()
    ]
    agent.run_job(job("tell", SCRIPT, in_task="".join(blocks)))
    (alloc,) = agent.wait_allocs("tell")
    wait_lines(agent, alloc, "starts", 1)
    put(agent, "tell", signal=1, script=1, noop=2)
    wait_until(lambda: lines(agent, alloc, "noop") == ["2"], 60, "the quiet file")
    put(agent, "tell", signal=1, script=2, noop=2)
    wait_lines(agent, alloc, "scripts", 1)
    put(agent, "tell", signal=2, script=2, noop=2)
    wait_lines(agent, alloc, "signals", 1)
    counts = [len(lines(agent, alloc, name)) for name in ("starts", "scripts", "signals")]
    assert counts == [1, 1, 1]
    purge(agent, "tell")


BLOCKED_SCRIPT = """
  change_mode = "script"
  splay       = "0s"
  change_script {
    command = "/bin/sh"
    args    = ["-c", "cd $NOMAD_TASK_DIR; echo >>began; until [ -e go ]; do sleep 0.1; done"]
    timeout = "5m"
  }"""


def test_a_script_that_ends_with_the_agent_is_run_again(agent):
    put(agent, "again", word=1)
    agent.run_job(job("again", in_task=template(VALUE % ("again", "word"), more=BLOCKED_SCRIPT)))
    (alloc,) = agent.wait_allocs("again")
    put(agent, "again", word=2)
    wait_lines(agent, alloc, "began", 1)
    agent.stop()  # Unlike a kill, this records that the task has been notified of the change.
    ready(agent.start())
    wait_lines(agent, alloc, "began", 2)
    agent.host.write(alloc_path(agent, alloc, "t/local/go"), "")
    wait_until(lambda: messages(agent, alloc, "Task hook message"), what="the script's end")
    purge(agent, "again")


def test_runs_of_a_script_do_not_overlap(agent):
    """The second template's script shows when the task has been notified of a change."""
    put(agent, "serial", word=1)
    text = VALUE % ("serial", "word")
    quick = BLOCKED_SCRIPT.replace(">>began; until [ -e go ]", ">>notified; until true")
    both = template(text, more=BLOCKED_SCRIPT) + template(text, "local/y", quick)
    agent.run_job(job("serial", in_task=both))
    (alloc,) = agent.wait_allocs("serial")
    for changes in (1, 2, 3):
        put(agent, "serial", word=1 + changes)
        wait_lines(agent, alloc, "notified", changes)
    assert read(agent, alloc, "local/began") == "\n"
    agent.host.write(alloc_path(agent, alloc, "t/local/go"), "")
    wait_until(lambda: len(messages(agent, alloc, "Task hook message")) == 5, what="all runs")
    assert read(agent, alloc, "local/began") == "\n\n"
    purge(agent, "serial")


def test_a_restart_that_the_next_agent_completes_has_the_new_variables(agent):
    put(agent, "late", word="one")
    text = template("WORD=" + VALUE % ("late", "word"), more='env = true\n splay = "0s"')
    agent.run_job(job("late", SCRIPT, in_task=text + 'shutdown_delay = "4s"'))
    (alloc,) = agent.wait_allocs("late")
    put(agent, "late", word="two")
    wait_until(lambda: messages(agent, alloc, "Waiting for shutdown delay"), what="the delay")
    agent.stop()
    ready(agent.start())
    assert wait_lines(agent, alloc, "starts", 2) == ["one", "two"]
    (ended,) = wait_until(lambda: events(agent, alloc, "Terminated"), what="the first end")
    assert ended["Time"] - events(agent, alloc, "Waiting for shutdown delay")[0]["Time"] > 3.9e9
    agent.cli("job", "stop", "-detach", "-no-shutdown-delay", "late")
    purge(agent, "late")


def test_a_file_that_is_ahead_of_its_task_is_put_back_by_the_next_agent(agent):
    """The template reads a file, because that can change while the agent is stopped."""

    def wait_text(text):
        wait_until(lambda: lines(agent, alloc, "x") == [text], what=f"the text {text}")

    put(agent, "ahead", word=1)
    text = '{{ with nomadVar `nomad/jobs/ahead` }}{{ if eq .word.Value `1` }}old'
    text += "{{ else }}{{ file `local/source` }}{{ end }}{{ end }}"
    agent.run_job(job("ahead", in_task=template(text, more='splay = "10000h"')))
    (alloc,) = agent.wait_allocs("ahead")
    source = alloc_path(agent, alloc, "t/local/source")
    agent.host.write(source, "new")
    put(agent, "ahead", word=2)
    wait_text("new")
    agent.stop()
    agent.host.write(source, "old")
    ready(agent.start())
    wait_text("old")
    purge(agent, "ahead")


def test_an_error_in_a_running_tasks_template_is_an_outage(agent):
    put(agent, "broken", word=1)
    text = template(VALUE % ("broken", "word.Value | parseInt"))
    agent.run_job(job("broken", in_task=text))
    (alloc,) = agent.wait_allocs("broken")
    put(agent, "broken", word="one")
    wait_until(lambda: "parseInt" in outages(agent, "broken"), what="the outage")
    assert "parseInt" in agent.host.journal("nomad")
    put(agent, "broken", word=1)
    wait_until(lambda: "Recovered" in messages(agent, alloc)[-1], what="its end")
    assert not outages(agent, "broken")
    purge(agent, "broken")


def test_a_task_that_is_not_notified_keeps_its_variables_until_it_restarts(agent):
    """Its checks would otherwise use values that its process does not have."""
    put(agent, "quiet", word="one")
    text = template("WORD=" + VALUE % ("quiet", "word"), more='env = true\n change_mode = "noop"')
    agent.run_job(job("quiet", SCRIPT, in_task=text))
    (alloc,) = agent.wait_allocs("quiet")
    put(agent, "quiet", word="two")
    wait_until(lambda: lines(agent, alloc, "x") == ["WORD=two"], what="the file")
    assert agent.cli("alloc", "exec", alloc["ID"], "/usr/bin/printenv", "WORD").stdout == "one\n"
    agent.cli("alloc", "restart", alloc["ID"])
    assert wait_lines(agent, alloc, "starts", 2) == ["one", "two"]
    purge(agent, "quiet")


def test_a_restart_slot_of_an_earlier_agent_is_released_when_the_task_is_healthy(agent):
    put(agent, "turns", word="one")
    text = template("WORD=" + VALUE % ("turns", "word"), more="env = true\n rolling = true")
    update = 'update {\n min_healthy_time = "4s"\n}'
    agent.run_job(job("turns", SCRIPT, count=2, in_group=update, in_task=text))
    allocs = agent.wait_allocs("turns", count=2)
    wait_until(lambda: agent.get("/v1/job/turns/deployment")["Status"] == "successful")
    put(agent, "turns", word="two")
    wait_until(lambda: any("two" in lines(agent, a, "starts") for a in allocs), what="a turn")
    agent.stop()
    ready(agent.start())
    for alloc in allocs:
        assert wait_lines(agent, alloc, "starts", 2) == ["one", "two"]
    purge(agent, "turns")


OWN = """#!/bin/sh
echo hunter2 >&2
case $1 in
fingerprint) echo '{"type": "secrets", "version": "2"}' ;;
fetch) printf '{"result": {"said": "%s"}}' "$2 $WORD $NOMAD_JOB_ID" ;;
esac
"""
BLOCK = """
secret "first" {
  provider = "nomad"
  path     = "nomad/jobs/creds"
}
secret "own" {
  provider = "own"
  path     = "a b"
  env {
    WORD = "${secret.first.word}"
  }
}
"""


def test_a_secret_provider_plugin_supplies_secrets(agent):
    """The provider is the manual's example, and is installed after the job that needs it."""
    program, encrypt = commands("templates.md", "creds"), commands("templates.md", "encrypt")
    (block,) = blocks_of("templates.md", "Secret provider plugins")
    block = block.replace("env {", 'env {\n SAID = "${secret.own.said}"')
    script = "echo $DB_PASSWORD $SAID >$NOMAD_TASK_DIR/seen; exec sleep 100000"
    put(agent, "creds", word="app")
    agent.cli("job", "run", "-detach", "-", stdin=job("creds", script, in_task=block + BLOCK))
    path = "/var/lib/nomad/common_plugins/secrets/creds"
    agent.host.run("mkdir", "-p", path.rpartition("/")[0], "/etc/credstore.encrypted")
    evals = "/v1/job/creds/evaluations"
    wait_until(
        lambda: "blocked" in [e["Status"] for e in agent.get(evals)], what="a job without nodes"
    )
    agent.host.write(path, program, "0755")
    agent.host.write(path.replace("creds", "own"), OWN, "0755")
    agent.host.write(path + "-broken", "#!/bin/sh\nexit 1\n", "0755")
    restart_hard(agent)
    (alloc,) = agent.wait_allocs("creds", "pending")
    waits = "waiting for provider creds secret db ("
    wait_until(lambda: waits in str(messages(agent, alloc, "Task Setup")), 60, "why it waits")
    agent.host.run("sh", "-c", encrypt)
    wait_until(
        lambda: read(agent, alloc, "local/seen") == "s3cret a b app creds\n", 60, "the secret"
    )
    agent.wait_allocs("creds")
    said = agent.host.journal() + agent.cli("job", "inspect", "creds").stdout
    assert "s3cret" not in said and "hunter2" not in said
    (node,) = agent.get("/v1/nodes")
    has = agent.get(f"/v1/node/{node['ID']}")["Attributes"]
    assert has["plugins.secrets.creds.version"] == "1.0.0"
    assert "plugins.secrets.creds-broken.version" not in has
    purge(agent, "creds")


def test_a_secret_in_a_key_is_in_no_event(agent):
    put(agent, "hidden", pw="hunter2")
    text = '{{ with nomadVar "nomad/jobs/hidden" }}{{ nomadVar (print "x/" .pw) }}{{ end }}'
    agent.run_job(job("hidden", in_task=template(text)))
    (alloc,) = agent.wait_allocs("hidden", "pending")
    shown = wait_until(
        lambda: [m for m in messages(agent, alloc) if "nomad/jobs" not in m], 60, "the second key"
    )
    assert shown[0] == "Missing: nomad.var.block([redacted]); waiting for nomadVar [redacted]"
    purge(agent, "hidden")


SERVICES = '{{ range loop %d }}{{ nomadService (print "s" %s "-" .) }}{{ end }}'
LINES = '{{ sprig_repeat 300000 "K=v\\n" }}'


@pytest.mark.parametrize(
    ("name", "blocks", "limit"),
    [
        (
            "keys",
            template(SERVICES % (1, 1), "local/a") + template(SERVICES % (2000, 2), "local/b"),
            "too many keys (the limit is 2000)",
        ),
        (
            "lines",
            template(LINES, "local/a", "env = true") + template(LINES, "local/b", "env = true"),
            "too large (the limit is 2 MiB)",
        ),
    ],
    ids=["keys", "lines"],
)
def test_the_templates_of_a_task_are_limited_together(agent, name, blocks, limit):
    agent.run_job(job(name, kind="batch", in_task=blocks, in_group=NO_RETRY))
    (alloc,) = agent.wait_allocs(name, "failed")
    assert any(limit in event["DisplayMessage"] for event in events(agent, alloc))
    purge(agent, name)


def test_keys_that_are_no_longer_read_do_not_count_towards_the_limit(agent):
    put(agent, "moves", n=1)
    text = '{{ $n := (nomadVar "nomad/jobs/moves").n }}{{ $n }}' + SERVICES % (1100, "$n")
    agent.run_job(job("moves", in_task=template(text, more='change_mode = "noop"')))
    (alloc,) = agent.wait_allocs("moves")
    put(agent, "moves", n=2)
    wait_until(lambda: read(agent, alloc, "local/x").startswith("2"), 60, "the new file")
    purge(agent, "moves")


def test_a_template_can_use_the_libraries_that_the_renderer_loads_on_demand(agent):
    text = '{{ md5sum "a" }} {{ regexReplaceAll "b+" "c" "abb" }} '
    text += '{"k":"{{ (parseYAML "k: v").k }}"}'
    agent.run_job(job("libraries", in_task=template(text)))
    alloc = agent.wait_allocs("libraries")[0]
    assert read(agent, alloc, "local/x") == '0cc175b9c0f1b6a831c399e269772661 ac {"k":"v"}\n'
    purge(agent, "libraries")
