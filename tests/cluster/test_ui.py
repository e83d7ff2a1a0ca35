# SPDX-License-Identifier: Apache-2.0
"""Tests the web UI in a real browser. NOMAD_PICTURES=FOLDER saves a screenshot of each page."""

import contextlib
import json
import os
import subprocess
from urllib.parse import quote

import pytest
from browser import Browser
from cluster import ROOT, Agent, wait_until
from conftest import need_binary
from jobs import exec_job, job, purge, quoted, ready

HOSTILE = "<img src=x onerror=alert(1)>'\"&%#?@"
CONFIG = f"""
name = {quoted("node " + HOSTILE)}
client {{
  meta {{ rack = {quoted(HOSTILE)} }}
  host_volume "configured" {{ path = "/srv" }}
}}
server {{ heartbeat_grace = "10m" }}
limits {{ rpc_max_conns_per_client = 0 }}
"""
QUICK = """
update { min_healthy_time = "0s" }
restart { attempts = 0 }
reschedule {
  attempts  = 0
  unlimited = false
}
"""
FLEET = f"{ROOT}/build-san/tests/bench/fleet"


@pytest.fixture(scope="module")
def agent(host):
    need_binary()
    return ready(Agent(host, ["-dev"], CONFIG).start())


@pytest.fixture(scope="module")
def browser(agent):
    with Browser(agent) as one:
        yield one


@pytest.fixture
def page(browser):
    browser.fresh()
    yield browser
    assert browser.complaints() == []


def deploy(agent, text):
    agent.cli("job", "run", "-", stdin=text)


def loaded_bytes(page, measure):
    return sum(page.evaluate(f"performance.getEntries().map((e) => e.{measure} ?? 0)"))


def test_the_first_view_is_small_and_all_from_the_agent(agent, page):
    page.open("/")
    page.see("No jobs yet")
    assert all(address.startswith(page.origin + "/") for address in page.sent())
    assert 10_000 < loaded_bytes(page, "decodedBodySize") < 300_000
    assert not any("codemirror" in address or "xterm" in address for address in page.sent())
    policy = agent.http("GET", "/ui/jobs")[1]["Content-Security-Policy"]
    assert "default-src 'self'" in policy and "unsafe" not in policy


def test_a_failing_job_is_found_read_and_reverted_on_a_phone(agent, page):
    page.screen(400, "dark")
    deploy(agent, job("shop", in_group=QUICK))
    page.open("/ui/")
    page.see("healthy")
    slow = QUICK.replace('"0s"', '"2m"')
    agent.run_job(job("shop", "echo cannot reach the database >&2; exit 3", in_group=slow))
    page.see("failing")
    page.follow("shop")
    page.see("cannot reach the database")
    page.see("code 3")
    bottom = "document.querySelector('#diagnosis .log').getBoundingClientRect().bottom"
    assert page.evaluate(bottom) < page.evaluate("innerHeight")
    assert page.count("#diagnosis .copyable") and not page.count(".good")
    wait_until(lambda: agent.get("/v1/job/shop/deployment")["TaskGroups"]["g"]["UnhealthyAllocs"])
    page.check_layout("failing")
    page.confirm("Revert to version 0")
    page.wait_for("#diagnosis[data-health=healthy]")
    page.follow("Jobs")
    page.see("healthy")
    assert agent.get("/v1/job/shop")["Version"] == 2
    purge(agent, "shop")


@pytest.mark.extended
def test_a_task_that_waits_for_its_restart_is_failing(agent, page):
    agent.run_job(job("loop", "exit 7", in_group='restart { delay = "10m" }'))
    page.open("/ui/jobs")
    page.see("code 7")
    for name in ("loop", "loop.g[0]"):
        page.follow(name)
        page.wait_for("#diagnosis[data-health=failing]")
        page.see("code 7")
        assert not page.count(".good")
    purge(agent, "loop")


@pytest.mark.extended
def test_a_crashing_canary_cannot_be_promoted_and_its_revert_is_shown(agent, page):
    update = """
    update {
      canary           = 1
      auto_revert      = true
      min_healthy_time = "%s"
    }
    restart { delay = "10m" }"""
    deploy(agent, job("bird", in_group=update % "0s"))
    agent.run_job(job("bird", "exit 5", in_group=update % "2m"))
    page.open("/ui")
    page.wait_for("[aria-label=Deployments] .badge:is(.bad, .warn)")
    page.follow("bird")
    page.wait_for("[aria-label=Allocations] .badge:is(.bad, .warn) + .tag")
    page.see("code 5")
    page.miss("Promote canaries")
    assert not page.count(".bar .good")
    page.confirm("Fail deployment")
    page.wait_for("#diagnosis[data-health=degraded]")
    page.see("reverted")
    page.follow("Versions")
    page.see("deployment failed")
    purge(agent, "bird")


def test_a_running_allocation_with_a_failing_check_is_not_green(agent, page):
    service = """
    update { max_parallel = 0 }
    network {
      port "p" {}
    }
    service {
      provider = "nomad"
      name     = "deaf"
      port     = "p"
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "1s"
      }
    }"""
    agent.run_job(job("deaf", in_group=service))
    (alloc,) = agent.wait_allocs("deaf")
    page.open(f"/ui/clients/{alloc['NodeID'][:8]}")
    page.see('service "deaf" failed')
    assert not page.count("[aria-label=Allocations] .good")
    page.wait_for(".chart .series")
    assert any("history=true" in address for address in page.sent())
    page.follow("deaf.g[0]")
    page.wait_for("[aria-label='Health checks'] .badge.bad")
    page.wait_for("[aria-label='Health checks'] .detail")
    assert not page.count(".good")
    purge(agent, "deaf")


@pytest.mark.extended
def test_a_periodic_job_shows_its_next_launch_and_a_new_artifact_url_in_one_line(agent, page):
    for version in (1, 2):
        agent.run_job(job("yearly", kind="batch", in_job='periodic { crons = ["0 12 9 6 *"] }',
                          in_task=f'artifact {{ source = "http://127.0.0.1/{version}" }}'))
    page.open("/ui/jobs/yearly")
    page.wait_for("dd time[title*='06-09T12:00']")
    page.follow("Versions")
    page.see('"http://127.0.0.1/1" → "http://127.0.0.1/2"')
    page.miss("GetterMode")
    purge(agent, "yearly")


def test_a_file_is_edited_planned_run_and_promoted(agent, page):
    text = job("site", "exec sleep 1000",
               in_group='update {\n canary = 1\n min_healthy_time = "0s"\n}')
    page.open("/ui/jobs/run")
    page.edit(text.replace("driver", "drivr"))
    page.press("Plan")
    page.see('"drivr"')
    page.edit(text)
    assert page.count(".CodeMirror-linenumber") > 10 and page.count(".cm-keyword")
    page.press("Plan")
    page.press("Run")
    wait_until(lambda: agent.get("/v1/job/site")["Stable"])
    page.follow("Definition")
    assert page.editor("getValue()") == text
    page.edit(text.replace("sleep 1000", "sleep 2000"))
    page.press("Plan")
    page.see('"exec sleep 1000" → "exec sleep 2000"')
    page.press("Run")
    page.see("Deployment of version 1")
    wait_until(lambda: agent.get("/v1/job/site/deployment")["TaskGroups"]["g"]["HealthyAllocs"])
    page.press("Promote canaries")
    wait_until(lambda: agent.get("/v1/job/site/deployment")["Status"] == "successful")
    page.miss("Deployment of version 1")
    page.confirm("Scale", {"Count of g": "2"})
    page.see("2/2")
    page.press("Stop job")
    page.press("Cancel")
    assert not agent.get("/v1/job/site")["Stop"]
    page.confirm("Stop job")
    agent.wait_allocs("site", count=0)
    page.press("Start job")
    wait_until(lambda: not agent.get("/v1/job/site")["Stop"])
    purge(agent, "site")


@pytest.mark.extended
def test_an_edit_survives_live_updates_and_stale_health_is_grey(agent, page):
    deploy(agent, job("draft", in_group=QUICK))
    page.open("/ui/jobs/draft/definition")
    page.edit("unsaved")
    page.wait_for(".title .good")
    colour = "getComputedStyle(document.querySelector('.title .badge')).color"
    green = page.evaluate(colour)
    page.refuse("**/v1/jobs/diagnosis*")
    agent.cli("job", "stop", "-detach", "draft")
    page.see("not responding")
    assert page.evaluate(colour) != green
    assert page.editor("getValue()") == "unsaved"
    purge(agent, "draft")


@pytest.mark.extended
def test_a_silent_agent_turns_the_page_grey_until_it_responds(agent, page):
    deploy(agent, job("mute", in_group=QUICK))
    page.installClock()
    page.open("/ui/jobs/mute")
    page.wait_for(".good")
    page.stall("**/v1/**")
    wait_until(lambda: page.advanceClock(10) or page.count("[role=alert]"), what="a warning")
    assert page.count(".stale .good") == page.count(".good")
    page.stopIntercepting()
    wait_until(lambda: page.advanceClock(2) or not page.count(".stale"), what="current data")
    purge(agent, "mute")


def test_the_editor_keeps_hcl_variables_also_after_a_stop_and_start(agent, page):
    text = 'variable "m" { default = "" }\n' + job("vars", count=0, in_job="meta { m = var.m }")
    agent.cli("job", "run", "-detach", "-var", "m=%{x}", "-", stdin=text)
    page.open("/ui/jobs/vars/definition")
    page.edit(text.replace("meta { m", "meta { n"))
    page.press("Plan")
    page.press("Run")
    page.confirm("Stop job")
    assert agent.get("/v1/job/vars")["Meta"] == {"n": "%{x}"}
    page.press("Start job")
    page.follow("Edit job")
    assert "n = var.m" in page.editor("getValue()")
    purge(agent, "vars")


@pytest.mark.extended
def test_a_job_whose_file_cannot_be_parsed_is_edited_as_json(agent, page):
    text = 'variable "m" { default = "" }\n' + job("v6", count=0, in_job="meta { m = var.m }")
    agent.cli("job", "run", "-detach", "-var", "m=[::1]:80", "-", stdin=text)
    page.open("/ui/jobs/v6/definition")
    page.see("shown as JSON")
    page.press("Plan")
    page.see("This updates job v6.")
    page.see("No changes")
    purge(agent, "v6")


@pytest.mark.extended
def test_a_slow_save_locks_its_form_and_leaves_other_pages_alone(agent, page):
    page.open("/ui/variables/new")
    page.fill("Path", "slow")
    page.fill("Key 1", "a")
    page.evaluate("""{
        const send = fetch, gate = new Promise((resolve) => (window.release = resolve));
        window.fetch = async (to, init) => (init?.method === "PUT" && await gate, send(to, init));
        window.confirm = () => true;
        addEventListener("actiondone", () => (window.isDone = true));
    }""")
    page.press("Save")
    page.wait_for("[inert] input")
    page.follow("Jobs")
    page.evaluate("release()")
    wait_until(lambda: page.evaluate("window.isDone"))
    assert page.evaluate("location.pathname") == "/ui/jobs"
    assert agent.get("/v1/var/slow")["Items"] == {"a": ""}


def test_unsaved_text_survives_navigation_and_changes_of_the_job(agent, page):
    agent.run_job(job("kept", count=0))
    page.declineDialogs()
    page.open("/ui/jobs/kept")
    page.follow("Definition")
    page.edit("unsaved")
    page.follow("Versions")
    assert page.declined() == ["confirm"]
    for count, leave in enumerate(("history.back()", "location.reload()"), 2):
        page.evaluate(leave)
        wait_until(lambda: len(page.declined()) == count, what=leave)
    agent.run_job(job("kept", "true", count=0))
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    page.see("changed since you opened it")
    purge(agent, "kept")
    page.see("has been removed")
    assert page.editor("getValue()") == "unsaved"
    assert page.evaluate("location.pathname").endswith("/definition")


@pytest.mark.extended
def test_a_collected_job_still_shows_its_cause(agent, page):
    once = "restart { attempts = 0 }\nreschedule { attempts = 0 }"
    agent.run_job(job("gone", "exit 4", kind="batch", in_group=once))
    wait_until(lambda: agent.http("PUT", "/v1/system/gc") and
               agent.http("GET", "/v1/job/gone")[0] == 404)
    page.open("/ui/jobs/gone")
    page.wait_for("#diagnosis")
    page.see("code 4")


@pytest.mark.extended
def test_a_plan_explains_a_missing_volume(agent, page):
    page.open("/ui/jobs/run")
    page.edit(job("db", in_group='volume "v" {\n type = "host"\n source = "absent"\n}'))
    page.press("Plan")
    page.see("could not place")
    assert '"absent"' in page.evaluate("document.querySelector('.note ul').textContent")


def test_editing_a_variable_preserves_other_items_and_line_breaks(agent, page):
    items = {"a": "one\r\ntwo", "b": "\n  mixed\r\nends\r", "c\nd": " e "}
    agent.put("/v1/var/exact", {"Items": items})
    page.open("/ui/variables/var/exact@default")
    page.press("Show and edit")
    page.fill("Value 1", "one\nthree")
    page.press("Add item")
    page.fill("Key 5", "a")
    assert page.value("Value 3") == " e "
    page.press("Save")
    page.see("more than once")
    page.fill("Key 5", "f")
    page.press("Save")
    page.see("Show and edit")
    assert agent.get("/v1/var/exact")["Items"] == items | {"a": "one\r\nthree", "f": ""}


def use_xterm_5(page, folder):
    """Replaces the build's xterm with the version of Debian 13, bundled as the build does it."""
    for name in ("xterm.js", "xterm.css"):
        subprocess.run(
            ["esbuild", f"{ROOT}/src/ui/vendor/{name}", "--bundle", "--format=esm",
             f"--outfile={folder}/{name}"],
            env=os.environ | {"NODE_PATH": f"{ROOT}/tests/ui/node_modules"}, check=True)
        page.serveFile(f"**/vendor/{name}", f"{folder}/{name}")


@pytest.mark.extended
def test_an_error_in_the_page_is_not_blamed_on_the_agent(agent, page):
    page.open("/")
    describe = """(async () => {{
        const home = document.querySelector("script[type=module]").src;
        const {{ errorNote }} = await import(new URL("widgets.js", home));
        const {{ request }} = await import(new URL("api.js", home));
        const {{ render }} = await import(new URL("vendor/preact.js", home));
        const box = document.createElement("div");
        try {{ {} }} catch (error) {{ render(errorNote(error), box); }}
        return box.textContent;
    }})()"""
    own = page.evaluate(describe.format("null.on();"))
    assert "null" in own and "not responding" not in own
    page.refuse("**/v1/refused")
    assert "not responding" in page.evaluate(describe.format('await request("/v1/refused");'))


@pytest.mark.parametrize("xterm", ["built", "5"])
@pytest.mark.extended
def test_the_keyboard_reaches_a_log_that_follows_and_a_terminal(agent, page, xterm, tmp_path):
    if xterm == "5":
        use_xterm_5(page, tmp_path)
    agent.host.run("rm", "-f", "/tmp/said", "/tmp/typed")
    script = "echo waiting; until [ -e /tmp/said ]; do sleep 0.1; done; echo heard; exec sleep 1000"
    deploy(agent, job("talk", script, in_group=QUICK))
    page.open("/ui/jobs")
    for name in ("talk", "talk.g[0]", "Log"):
        page.see(name)
        wait_until(lambda: page.key("Tab") or
                   page.evaluate("document.activeElement.textContent") == name, what=name)
        page.key("Enter")
    page.see("waiting")
    agent.host.run("touch", "/tmp/said")
    page.see("heard")
    page.follow("Terminal")
    page.press("Connect")
    page.see("Connected")
    page.type("echo $NOMAD_JOB_NAME | tee /tmp/typed; exit 4\n")
    page.see("exit code 4")
    assert agent.host.read("/tmp/typed") == "talk\n"
    page.check_layout(f"terminal-{xterm}")
    page.press("Connect")  # This closes the first terminal, and leaving the page closes the second.
    page.see("Connected")
    page.follow("Jobs")
    page.follow("talk")
    page.see("talk.g[0]")
    purge(agent, "talk")


def test_a_node_is_drained(agent, page):
    deploy(agent, job("slow", "until [ -e /tmp/go ]; do sleep 0.1; done",
                      in_group=QUICK, in_task='shutdown_delay = "10m"'))
    page.open("/ui/clients")
    page.follow("node " + HOSTILE)
    page.confirm("Drain")
    page.see("allocations drained")
    page.wait_for("[aria-label=Moves] .badge")
    page.check_layout("node-moves")
    page.follow("Jobs")
    page.follow("slow")
    page.wait_for("[aria-label=Moves] .badge")
    page.open("/ui/clients")
    page.follow("node " + HOSTILE)
    # The only instance has nowhere to go, so it would be kept until the deadline.
    agent.cli("node", "drain", "-enable", "-force", "-detach", "-yes", "-self")
    wait_until(lambda: agent.allocs("slow")[0]["DesiredStatus"] == "stop")
    agent.host.run("touch", "/tmp/go")
    page.see("Mark eligible")
    page.follow("Overview")
    page.see("CPU of 0 usable nodes")
    page.follow("slow")
    page.wait_for("#diagnosis[data-health=failing]")
    purge(agent, "slow")
    page.open(f"/ui/clients/{agent.get('/v1/nodes')[0]['ID']}")
    page.press("Mark eligible")
    wait_until(lambda: agent.get("/v1/nodes")[0]["SchedulingEligibility"] == "eligible")


def test_a_variable_is_written_but_not_over_anothers_change(agent, page):
    page.open("/ui/variables/new")
    for label, text in (("Path", "app/db"), ("Key 1", HOSTILE), ("Value 1", "one\ntwo")):
        page.fill(label, text)
    page.press("Save")
    page.press("Show and edit")
    assert agent.get("/v1/var/app/db")["Items"] == {HOSTILE: "one\ntwo"}
    agent.put("/v1/var/app/db", {"Items": {HOSTILE: "theirs"}})
    page.press("Save")
    page.see("Another user has changed")
    assert agent.get("/v1/var/app/db")["Items"] == {HOSTILE: "theirs"}


def test_every_page_shows_hostile_names_as_text_and_is_accessible(agent, page):
    name = HOSTILE.replace(" ", "/")
    service = f'service {{\n provider = "nomad"\n name = "web"\n tags = [{quoted(HOSTILE)}]\n}}'
    script = 'echo "$NOMAD_META_x" | tee "local/$NOMAD_META_x"; exec sleep 1000'
    for value in ("plain", HOSTILE):
        text = job(name, script, in_job=f"meta {{ x = {quoted(value)} }}", in_group=QUICK + service)
        deploy(agent, text.replace('group "g"', f"group {quoted(HOSTILE)}"))
    agent.run_job(job("nowhere", in_job=f'constraint {{\n attribute = "${{meta.x}}"\n'
                                        f' value = {quoted(HOSTILE)}\n}}'))
    agent.put("/v1/var/shown", {"Items": {HOSTILE: HOSTILE}})
    agent.cli("volume", "create", "-", stdin='type = "host"\nname = "data"\nplugin_id = "mkdir"')
    (alloc,) = agent.wait_allocs(quote(name, safe=""))
    home, task = f"jobs/{quote(name, safe='')}@default", f"allocations/{alloc['ID'][:8]}/t"
    pages = {
        "": "nowhere", "administration": "ACLs are disabled",
        "jobs": name, home: HOSTILE, f"{home}/versions": HOSTILE, f"{home}/deployments": HOSTILE,
        f"{home}/definition": "Job file", "jobs/nowhere": HOSTILE, task: "MHz",
        f"{task}/logs": HOSTILE, f"{task}/fs/local": HOSTILE,
        f"{task}/fs/local/{quote(HOSTILE, safe='')}": HOSTILE, "clients": HOSTILE,
        f"clients/{alloc['NodeID']}": "meta.rack", "services": HOSTILE, "services/web": name,
        "variables": "shown", "variables/var/shown@default": HOSTILE, "storage": "/srv",
        "evaluations": name, "servers": HOSTILE, "settings/tokens": "ACLs are disabled",
    }
    for number, (address, text) in enumerate(pages.items()):
        page.screen(1200, "light")
        page.open(f"/ui/{address}")
        page.see(text)
        page.miss("Loading…")
        assert not page.evaluate("document.querySelector('img, [role=alert]')?.outerHTML"), address
        page.check_layout(f"{number:02}")


@pytest.mark.extended
def test_a_stuck_csi_claim_leads_to_its_unhealthy_plugin(agent, page):
    """The responses about CSI are canned, so that no plugin has to run."""
    node = agent.get("/v1/nodes")[0]["ID"]
    name = "db[0]" + HOSTILE
    claim = {"AllocID": node, "NodeID": node, "JobID": HOSTILE, "Step": "detaching",
             "StepTime": 10**18, "Status": "busy " + HOSTILE}
    volume = {"ID": name, "Namespace": "default", "PluginID": HOSTILE, "ExternalID": "x" * 128,
              "Capacity": 2**30, "Claims": [claim]}
    plugin = {"ID": HOSTILE, "Provider": HOSTILE, "ControllersHealthy": 0,
              "ControllersExpected": 0, "NodesHealthy": 0, "NodesExpected": 1,
              "Nodes": {node: {"AllocID": node, "HealthDescription": "silent " + HOSTILE}}}
    for path, body in (("volumes*type=csi*", [volume]), ("volume/csi/*", volume),
                       ("plugins*", [plugin]), ("plugin/csi/*", plugin)):
        page.serve(f"**/v1/{path}", json.dumps(body))
    page.open("/ui/storage")
    for link, text in ((name, "busy"), (HOSTILE, "silent")):
        page.follow(link)
        page.see(f"{text} {HOSTILE}")
        assert not page.count("img, [role=alert], .good")
        page.check_layout(f"csi-{text}")
    assert any("/v1/volume/csi/db%5B0%5D" in address for address in page.sent())
    page.follow("node " + HOSTILE)
    page.see("meta.rack")
    page.see(name)


@pytest.mark.extended
def test_the_keyboard_finds_jobs_nodes_services_and_variables(agent, page):
    service = 'service {\n provider = "nomad"\n name = "needle-api"\n}'
    deploy(agent, job("needle", in_group=QUICK + service))
    (alloc,) = agent.wait_allocs("needle")
    agent.put("/v1/var/hay/needle", {"Items": {"a": "b"}})
    page.open("/ui")
    for shortcut, text, keys, title in (
        ("/", "NEED", [], "needle"),
        ("Control+k", "need", ["ArrowDown"], "needle-api"),
        ("/", "need", ["ArrowUp"], "hay/needle"),
        ("/", alloc["ID"][:8], [], "needle.g[0]"),
        ("/", "node img", [], "node " + HOSTILE),
    ):
        page.wait_for("body:not(:has(dialog)) h1")
        page.key(shortcut)
        page.type(text)
        for key in (*keys, "Enter"):
            page.key(key)
        wait_until(lambda: page.evaluate("document.title") == f"{title} · nomad", what=title)
    page.key("/")
    page.type("y/n")
    page.see("1 of 1 shown")
    assert page.barriers() == []
    page.key("Escape")
    page.miss("1 of 1 shown")
    purge(agent, "needle")


def test_another_site_cannot_act_through_the_browser(agent, page):
    agent.host.start_unit("other", "busybox", "httpd", "-f", "-p", "127.0.0.2:80", "-h", "/srv")
    agent.host.write("/srv/index.html", "another site")
    wait_until(lambda: page.open("http://127.0.0.2/") is None)
    post = f"""fetch("{page.origin}/v1/var/forged", {{method: "POST", mode: "no-cors",
               body: '{{"Items": {{"a": "b"}}}}'}}).then((answer) => answer.type)"""
    assert page.evaluate(post) == "opaque"
    assert agent.http("GET", "/v1/var/forged")[0] == 404
    page.open("/ui/")
    page.evaluate(post)
    assert agent.http("GET", "/v1/var/forged")[0] == 200


@contextlib.contextmanager
def simulated_nodes(agent, count=100, first=0):
    argv = ["nsenter", f"--net=/proc/{agent.host.leader}/ns/net", FLEET, "127.0.0.1:4647"]
    with subprocess.Popen([*argv, str(count), str(first)], stdin=subprocess.PIPE) as nodes:
        try:
            yield
        finally:
            nodes.kill()


def simulated_job(name, count):
    others = 'constraint {\n attribute = "${meta.rack}"\n operator = "!="\n value = %s\n}'
    return exec_job(name, count=count, cpu=1, memory=10, in_job=others % quoted(HOSTILE),
                    in_group="update { max_parallel = 0 }\nephemeral_disk { size = 101 }")


@pytest.mark.extended
def test_the_first_view_of_300_jobs_is_small_and_measures_few_nodes(agent, page):
    parsed = agent.put("/v1/jobs/parse", {"JobHCL": simulated_job("one", 1)})
    names = [f"service-{number}" for number in range(300)]
    with simulated_nodes(agent, 30, first=100):
        nodes = agent.wait_nodes(31)
        for name in names:
            agent.put("/v1/jobs", {"Job": parsed | {"ID": name, "Name": name}})
        for name in names:
            agent.wait_allocs(name)
    page.open("/ui")
    page.see("CPU of 31 usable nodes")
    page.miss("Measuring…")
    assert loaded_bytes(page, "decodedBodySize") < 300_000
    assert len({address for address in page.sent() if "/client/stats" in address}) == 24
    for name in names:
        agent.http("DELETE", f"/v1/job/{name}?purge=true")
    for node in nodes:
        if node.get("Rack") != HOSTILE:
            agent.put(f"/v1/node/{node['ID']}/purge")


@pytest.mark.extended
def test_ten_thousand_allocations_come_by_events_and_few_are_drawn(agent, page):
    agent.run_job(simulated_job("many", 10000))
    page.open("/ui/jobs/many/allocations")
    page.see("No allocations")
    with simulated_nodes(agent):
        page.see("1–25 of 10000")
        page.press("Next")
        page.see("26–50 of 10000")
        assert page.count("tr") < 100
        page.fill("Filter allocations", "[9999]")
        page.see("many.g[9999]")
    assert sum("/v1/job/many/allocations" in address for address in page.sent()) == 1
