# SPDX-License-Identifier: Apache-2.0
"""Ways to break a cluster, each with the diagnosis that it must get. test_why.py runs them.

Most jobs run on h2. The node h3 goes down, h4 is drained, and h5 is in a node pool of its own.
"""

from collections import namedtuple

from jobs import LIFE, NO_RETRY, job, task

# `first` is deployed before `text` is submitted, and `command` runs once `first` is healthy.
Breakage = namedtuple("Breakage", "health kind cause text first command", defaults=[None] * 3)

SECRET = "s3cret-marker"
CRASH = "echo cannot open the database >&2; exit 3"
QUICK = 'update { min_healthy_time = "0s" }\nmigrate { min_healthy_time = "0s" }\n'
CANARY = 'update {\n canary = 1\n min_healthy_time = "%s"\n}\n'
FAILS_FAST = 'update {\n min_healthy_time = "1s"\n progress_deadline = "0s"\n auto_revert = %s\n}\n'
SHORT_DEADLINE = 'update {\n min_healthy_time = "1s"\n healthy_deadline = "2s"\n}\n'
SLOW_RESTART = 'restart {\n attempts = 5\n interval = "24h"\n delay = "1h"\n}\n'
SLOW_RESCHEDULE = 'restart { attempts = 0 }\nreschedule { delay = "1h" }\n'
PORT = 'network {\n port "p" { static = %d }\n}\n'
VOLUME = 'volume "v" {\n type = "host"\n source = "%s"\n}\n'
TEMPLATE = 'template {\n destination = "local/x"\n data = "%s"\n %s\n}\n'
ARTIFACT = 'artifact {\n source = "%s"\n %s\n}\n'
CHECK = """
service {
  name     = "%s"
  provider = "nomad"
  port     = "p"
  check {
    name     = "alive"
    type     = "http"
    path     = "/ok"
    interval = "1s"
    timeout  = "5s"
    %s
  }
}
"""
SERVE = "touch ok; exec busybox httpd -f -p $NOMAD_PORT_p"
EVERY_SECOND = 'periodic {\n crons = ["* * * * * * *"]\n prohibit_overlap = true\n}\n'
YEARLY = 'periodic {\n crons = ["0 0 29 2 *"]\n}\n'


def constraint(attribute, value, operator="="):
    fields = f'attribute = "${{{attribute}}}"\n operator = "{operator}"\n value = "{value}"'
    return f"constraint {{\n {fields}\n}}\n"


def on(nodes, *script, in_job="", **parts):
    """Returns a job called NAME for the nodes whose names match."""
    pin = constraint("node.unique.name", nodes, "regexp")
    return job("NAME", *script, in_job=pin + in_job, **parts)


def prefers(node, **parts):
    affinity = f'affinity {{\n attribute = "${{node.unique.name}}"\n value = "{node}"\n'
    return on(f"h2|{node}", in_job=affinity + " weight = 100\n}\n", in_group=QUICK, **parts)


def read_variable(path, key):
    return f'{{{{ with nomadVar \\"{path}\\" }}}}{{{{ .{key} }}}}{{{{ end }}}}'


def prestart(script):
    return task("init", "raw_exec", script, LIFE % ("prestart", "false"))


def failing(*fields, **more):
    return Breakage("failing", *fields, **more)


def degraded(*fields, **more):
    return Breakage("degraded", *fields, **more)


NOT_PLACED = {
    "rack": failing(
        "constraint",
        r'constraint "\$\{meta.rack\} = r9" excludes all 3 nodes',
        job("NAME", in_job=constraint("attr.kernel.name", "linux") + constraint("meta.rack", "r9")),
    ),
    "paris": failing("datacenter", 'datacenter "paris"', job("NAME").replace("dc1", "paris")),
    "huge": failing(
        "resources",
        r'not enough memory .* 9000 MiB, and node "h2" is short by \d+ MiB',
        on("h2", memory=9000),
    ),
    "greedy": failing(
        "quota",
        r'quota "small" is used up: memory exhausted \(200 needed > 100',
        on("h2", in_job='namespace = "team"', memory=200),
    ),
    "latecomer": failing(
        "port", 'port 7301 on node "h2" is taken by job "sick"', on("h2", in_group=PORT % 7301)
    ),
    "boxed": failing(
        "driver",
        'driver "docker" is missing on',
        on("h2").replace('"raw_exec"', '"docker"').replace("config {", 'config {\n image = "x"'),
    ),
    "twins": degraded(
        "constraint",
        "distinct_hosts constraint excludes 1 of 3 nodes",
        on("h2", count=2, in_group=QUICK + "constraint { distinct_hosts = true }"),
    ),
    "homeless": failing(
        "volume", 'host volume "nope" is missing on all', job("NAME", in_group=VOLUME % "nope")
    ),
    "database": failing(
        "node-down",
        'host volume "h3" is on node "h3", which is down',
        first=job("NAME", in_group=QUICK + VOLUME % "h3"),
    ),
    "archive": degraded(
        "node-draining",
        'host volume "h4" is on node "h4", which is draining',
        first=job("NAME", in_group=QUICK + VOLUME % "h4"),
    ),
    "monitor": failing(
        "resources", "not enough CPU", on("h2", kind="system", cpu=900000)
    ),
}

NOT_STARTED = {
    "download": failing(
        "artifact",
        "cannot get an artifact: .*404",
        on(
            "h2",
            in_group=SLOW_RESCHEDULE,
            in_task=ARTIFACT % (f"http://me:{SECRET}@127.0.0.1:7300/gone?token={SECRET}", ""),
        ),
    ),
    "tampered": failing(
        "artifact",
        "checksums did not match",
        on(
            "h2",
            in_group=NO_RETRY,
            in_task=ARTIFACT
            % ("http://127.0.0.1:7300/foreign", f'options {{ checksum = "sha256:{"0" * 64}" }}'),
        ),
    ),
    "unset": failing(
        "missing-value",
        'waiting for variable "nomad/jobs/unset", which is missing',
        on("h2", count=2, in_task=TEMPLATE % (read_variable("nomad/jobs/unset", "a"), "")),
    ),
    "forbidden": failing(
        "missing-value",
        r'waiting for variable "nomad/jobs/typo" \(.*(?i:permission denied)',
        on("h2", in_task=TEMPLATE % (read_variable("nomad/jobs/typo", "password"), "")),
    ),
    "typo": failing(
        "start-failed",
        "cannot start: .*pasword",
        on(
            "h2",
            in_group=NO_RETRY,
            in_task=TEMPLATE
            % (read_variable("nomad/jobs/typo", "pasword"), "error_on_missing_key = true"),
        ),
    ),
    "migration": failing(
        "exited",
        'Prestart task "init" exited with code 3',
        on("h2", in_group=NO_RETRY + prestart(CRASH)),
    ),
    "patient": failing(
        "prestart",
        'Prestart task "init" has not finished',
        on(
            "h2",
            in_group=SHORT_DEADLINE + prestart("exec sleep 100000"),
        ),
    ),
    "foreign": failing(
        "architecture",
        "this program is for s390x",
        on("h2", in_group=NO_RETRY).replace("/bin/sh", "/srv/foreign"),
    ),
    "absent": failing(
        "start-failed",
        '"/bin/nothing" not found',
        on("h2", in_group=NO_RETRY).replace("/bin/sh", "/bin/nothing"),
    ),
    "carol": failing(
        "start-failed",
        'user "carol" does not exist',
        on("h2", in_group=NO_RETRY, in_task='user = "carol"'),
    ),
}

NOT_UP = {
    "crash": failing(
        "exited", 'Task "t" exited with code 3', on("h2", CRASH, in_group=SLOW_RESTART)
    ),
    "segfault": failing(
        "exited",
        r"killed by signal 11 \(SIGSEGV\)",
        on("h2", "kill -SEGV $$", in_group=SLOW_RESCHEDULE),
    ),
    "daemon": failing(
        "exited", "code 0, but it has to keep running", on("h2", "true", in_group=SLOW_RESTART)
    ),
    "report": failing(
        "exited", "exited with code 3", on("h2", CRASH, kind="batch", in_group=NO_RETRY)
    ),
    "sick": failing(
        "check",
        'Check "alive" of service "sick" failed: HTTP status 404\\.',
        first=on("h2", SERVE, in_group=QUICK + PORT % 7301 + CHECK % ("sick", "")),
        command="alloc exec -i=false -job NAME rm ok",
    ),
    "chatty": failing(
        "check",
        r"HTTP status 404: password=\*\.",
        on(
            "h2",
            "echo E404:local/x >conf; exec busybox httpd -f -c conf -p $NOMAD_PORT_p",
            in_group=SHORT_DEADLINE + PORT % 7304 + CHECK % ("chatty", ""),
            in_task=TEMPLATE % ("password=" + read_variable("nomad/jobs/chatty", "password"), ""),
        ),
    ),
    "forgetful": failing(
        "check",
        r"HTTP status 404\.",
        on(
            "h2",
            "echo E404:local/x >conf; exec busybox httpd -f -c conf -p $NOMAD_PORT_p",
            in_group=SHORT_DEADLINE + PORT % 7319 + CHECK % ("forgetful", ""),
            in_task=TEMPLATE % (read_variable("nomad/jobs/forgetful", "password"), "once = true"),
        ),
    ),
    "deaf": failing(
        "check",
        'ended by check_restart: check "alive" of service "deaf" failed: .*connect',
        on(
            "h2",
            in_group=SLOW_RESTART + PORT % 7302,
            in_task=CHECK % ("deaf", 'check_restart {\n limit = 1\n grace = "0s"\n}'),
        ),
    ),
}

NOT_UPDATED = {
    "canary": failing(
        "exited",
        'A canary of version 1 is failing: task "t" exited with code 3',
        on("h2", CRASH, in_group=CANARY % "1m" + SLOW_RESTART),
        on("h2", in_group=CANARY % "0s"),
    ),
    "candidate": degraded(
        "promotion",
        "canaries of version 1 are healthy and are waiting for promotion",
        on("h2", "exec sleep 99999", in_group=CANARY % "0s"),
        on("h2", in_group=CANARY % "0s"),
    ),
    "reverted": degraded(
        "reverted",
        'Version 1 failed and was reverted automatically to version 0: task "t" exited with code 3',
        on("h2", CRASH, in_group=FAILS_FAST % "true" + NO_RETRY),
        on("h2", in_group=FAILS_FAST % "true"),
    ),
    "halted": failing(
        "update-failed",
        'The update to version 1 failed: task "t" exited with code 3',
        on("h2", CRASH, count=2, in_group=FAILS_FAST % "false" + NO_RETRY),
        on("h2", count=2, in_group=QUICK),
    ),
    "grown": degraded(
        "resources",
        "The update to version 1 is blocked: .* not enough memory",
        on("h2", memory=9000, in_group=QUICK + PORT % 7303),
        on("h2", in_group=QUICK + PORT % 7303),
    ),
}

STOPPED = {
    "retired": Breakage(
        "inactive",
        "stopped",
        'stopped by token "Bootstrap Token"',
        first=on("h2", in_group=QUICK),
        command="job stop -detach NAME",
    ),
    "evacuated": Breakage(
        "healthy", None, 'the drain of node "h4" .* moved to node "h2"', first=prefers("h4")
    ),
    "survivor": Breakage(
        "healthy", None, 'node "h3" went down .* moved to node "h2"', first=prefers("h3")
    ),
}

NOT_RUN = {
    "backup": failing(
        "run-failed",
        'The last run failed: task "t" exited with code 3',
        on("h2", CRASH, kind="batch", in_job=YEARLY, in_group=NO_RETRY),
        command="job periodic force -detach NAME",
    ),
    "overlap": degraded(
        "launch-skipped",
        "skipped, because the previous run is still active",
        on("h2", kind="batch", in_job=EVERY_SECOND),
    ),
}

JOBS = NOT_PLACED | NOT_STARTED | NOT_UP | NOT_UPDATED | STOPPED | NOT_RUN

NODES = {
    "h3": failing("node-down", "no longer receive its heartbeats"),
    "h4": degraded("drain-blocked", 'waits for job "archive" to move: .*host volume "h4"'),
    "h5": Breakage("inactive", None, 'has no work.* node pool "default", which excludes this node'),
}
