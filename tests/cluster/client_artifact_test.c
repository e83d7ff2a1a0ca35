// SPDX-License-Identifier: Apache-2.0
/* Artifacts on a real host: into place, shared, kept. */
#include <stdio.h>

#include "tests/cluster/client_rig.h"

static void artifacts_are_unpacked_before_the_task(struct client_rig *r)
{
    rig_shell("rm -rf /srv/art && mkdir -p /srv/art/x/bin && cd /srv/art && "
              "printf '#!/bin/sh\\necho from artifact\\n' >x/bin/run && chmod +x x/bin/run && "
              "tar czf a.tar.gz x && chmod -R a+rX /srv/art");
    struct rig_alloc *a =
        rig_alloc_new(r, JOB_BATCH, "local/app/x/bin/run; stat -c %U local/app/x");
    struct artifact *art = rig_artifact(a, "file:///srv/art/a.tar.gz");
    art->destination = "local/app";
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(
        streq(rig_events(a, "web"), "Received|Task Setup|Downloading Artifacts|Started|Terminated"),
        "%s: %s", rig_events(a, "web"), rig_shown(a, "Failed Artifact Download"));
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "from artifact\nroot\n");
}

static void a_downloaded_file_is_run_as_the_command(struct client_rig *r)
{
    static const char *const commands[] = {"hello", "local/hello", "${NOMAD_TASK_DIR}/hello"};
    rig_shell("mkdir -p /srv/web && printf '#!/bin/sh\necho hello $1\n' >/srv/web/hello && "
              "systemd-run -q --unit=web-server -p Type=exec python3 -m http.server "
              "-d /srv/web -b 127.0.0.1 8765 && "
              "until curl -sf -o /dev/null 127.0.0.1:8765/hello; do sleep 0.1; done");
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "");
        struct val *args = arena_array(a->arena, struct val, 1);
        struct val_entry *e = arena_array(a->arena, struct val_entry, 2);
        args[0] = val_str(str_of("world"));
        e[0] = (struct val_entry){str_of("command"), val_str(str_of(commands[i]))};
        e[1] = (struct val_entry){str_of("args"), {.type = VAL_LIST, .list = {args, 1}}};
        rig_task(a)->config = val_map_of(e, 2);
        rig_artifact(a, "http://127.0.0.1:8765/hello");
        rig_put(r, a);
        rig_wait_status(r, a, ALLOC_COMPLETE);
        CHECK(rig_state(a, "web") && !rig_state(a, "web")->failed, "%s",
              rig_shown(a, "Driver Failure"));
        rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "hello world\n");
    }
    rig_shell("systemctl stop web-server");
}

static void a_wrong_digest_fails_the_task_and_names_both(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "true");
    rig_artifact(a, "file:///etc/hostname?checksum=md5:00000000000000000000000000000000");
    rig_task(a)->restart->attempts = 3;
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_FAILED);
    CHECK(strstr(rig_shown(a, "Failed Artifact Download"), "expected 00000000"), "%s",
          rig_shown(a, "Failed Artifact Download"));
    CHECK(streq(rig_shown(a, "Not Restarting"), "Error was unrecoverable"), "%s",
          rig_shown(a, "Not Restarting"));
}

static void a_destination_outside_is_refused(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "true");
    rig_artifact(a, "file:///etc/hostname")->destination = "../../../../tmp/out";
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_FAILED);
    CHECK(strstr(rig_shown(a, "Failed Artifact Download"), "escapes the alloc directory"), "%s",
          rig_shown(a, "Failed Artifact Download"));
}

static void an_artifact_may_go_where_all_tasks_see_it(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "cat ../alloc/data/shared/hostname");
    rig_artifact(a, "file:///etc/hostname")->destination = "../alloc/data/shared";
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(!rig_state(a, "web")->failed, "%s", rig_shown(a, "Failed Artifact Download"));
}

/* A web server on port 8766 for /srv/kept whose log tells what was asked for. It answers for /none
 * once /srv/kept/go is there. */
static void serve_kept(void)
{
    rig_shell("mkdir -p /srv/kept && cd /srv/kept && head -c 3000000 /dev/urandom >big && "
              "rm -f go && printf one >a && printf two >b && : >/srv/kept.log");
    FILE *f = fopen("/srv/serve.py", "we");
    fputs("import http.server, os, time\n"
          "class H(http.server.SimpleHTTPRequestHandler):\n"
          "    def do_GET(self):\n"
          "        self.log_message('GET %s ', self.path)\n"
          "        while self.path == '/none' and not os.path.exists('go'): time.sleep(0.02)\n"
          "        super().do_GET()\n"
          "    def log_request(self, *_): pass\n"
          "http.server.ThreadingHTTPServer(('127.0.0.1', 8766), H).serve_forever()\n",
          f);
    fclose(f);
    rig_shell("systemd-run -q --unit=kept-server -p Type=exec -p WorkingDirectory=/srv/kept "
              "-p StandardError=append:/srv/kept.log python3 /srv/serve.py && "
              "until curl -sf -o /dev/null 127.0.0.1:8766/a; do sleep 0.1; done");
}

static unsigned times_asked_for(const char *file)
{
    char cmd[200];
    unsigned n = 0;
    snprintf(cmd, sizeof(cmd), "grep -c 'GET /%s ' /srv/kept.log", file);
    FILE *f = popen(cmd, "re");
    if (f && fscanf(f, "%u", &n) != 1)
        n = 0;
    if (f)
        pclose(f);
    return n;
}

static const char *with_digest(struct rig_alloc *a, const char *file)
{
    char cmd[200], hex[65] = "";
    snprintf(cmd, sizeof(cmd), "sha256sum /srv/kept/%s", file);
    FILE *f = popen(cmd, "re");
    CHECK(f && fscanf(f, "%64s", hex) == 1, "%s", cmd);
    if (f)
        pclose(f);
    return arena_printf(a->arena, "http://127.0.0.1:8766/%s?checksum=sha256:%s", file, hex);
}

/* The same digest with another file of the server. */
static const char *at_path(struct rig_alloc *a, const char *source, const char *path)
{
    return arena_printf(a->arena, "http://127.0.0.1:8766/%s%s", path, strchr(source, '?'));
}

static void one_download_serves_all_allocations(struct client_rig *r)
{
    struct rig_alloc *a[6];
    serve_kept();
    for (size_t i = 0; i < ARRAY_LEN(a); i++) {
        a[i] = rig_alloc_new(r, JOB_BATCH, "cmp local/big /srv/kept/big && echo spoilt >local/big");
        rig_artifact(a[i], with_digest(a[i], "big"));
    }
    for (size_t i = 0; i < 5; i++)
        rig_put(r, a[i]);
    for (size_t i = 0; i < 5; i++)
        rig_wait_status(r, a[i], ALLOC_COMPLETE);
    CHECK(times_asked_for("big") == 1, "%u downloads", times_asked_for("big"));
    rig_agent_stop(r);
    /* As version 0.1 left it: nothing says which source it is of. */
    rig_shell("cp /srv/kept/a /var/lib/client-test/client/artifacts/sha256-abc");
    rig_agent_start(r);
    rig_shell("! test -e /var/lib/client-test/client/artifacts/sha256-abc");
    rig_shell("systemctl stop kept-server");
    rig_put(r, a[5]); /* also from before this agent, and nobody is there to ask */
    rig_wait_status(r, a[5], ALLOC_COMPLETE);
    CHECK(!rig_state(a[5], "web")->failed, "%s", rig_shown(a[5], "Failed Artifact Download"));
}

static void kept_content_that_was_damaged_is_downloaded_again(struct client_rig *r)
{
    serve_kept();
    for (int i = 0; i < 2; i++) {
        struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "cmp local/big /srv/kept/big");
        rig_artifact(a, with_digest(a, "big"));
        rig_put(r, a);
        rig_wait_status(r, a, ALLOC_COMPLETE);
        CHECK(!rig_state(a, "web")->failed, "%s", rig_shown(a, "Failed Artifact Download"));
        rig_shell("for f in /var/lib/client-test/client/artifacts/sha256-*; do echo x >>$f; done");
    }
    CHECK(times_asked_for("big") == 2, "%u downloads", times_asked_for("big"));
    rig_shell("systemctl stop kept-server");
}

static void a_failed_download_fails_all_who_wait_for_it(struct client_rig *r)
{
    struct rig_alloc *a[2];
    serve_kept();
    for (size_t i = 0; i < ARRAY_LEN(a); i++) {
        a[i] = rig_alloc_new(r, JOB_BATCH, "true");
        rig_artifact(a[i], at_path(a[i], with_digest(a[i], "b"), "none"));
    }
    rig_put(r, a[0]);
    for (int i = 0; i < 500 && times_asked_for("none") == 0; i++)
        rig_linger(r, 10);
    rig_put(r, a[1]);
    for (int k = 0; k < 500 && !strstr(rig_events(a[1], "web"), "Downloading"); k++)
        rig_linger(r, 10);
    rig_shell("touch /srv/kept/go");
    for (size_t i = 0; i < ARRAY_LEN(a); i++) {
        rig_wait_status(r, a[i], ALLOC_FAILED);
        CHECK(strstr(rig_shown(a[i], "Failed Artifact Download"), "bad response code: 404"), "%s",
              rig_shown(a[i], "Failed Artifact Download"));
    }
    CHECK(times_asked_for("none") == 1, "%u requests", times_asked_for("none"));
    rig_shell("systemctl stop kept-server");
}

/* Kept content is there under its digest, and the job names another source with it. */
static void a_digest_does_not_vouch_for_another_source(struct client_rig *r)
{
    static const struct {
        const char *path, *reason;
    } rows[] = {{"b", "checksums did not match"}, {"nowhere", "bad response code: 404"}};
    serve_kept();
    struct rig_alloc *first = rig_alloc_new(r, JOB_BATCH, "true");
    const char *source = with_digest(first, "a");
    rig_artifact(first, source);
    rig_put(r, first);
    rig_wait_status(r, first, ALLOC_COMPLETE);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "true");
        rig_artifact(a, at_path(a, source, rows[i].path));
        rig_put(r, a);
        rig_wait_status(r, a, ALLOC_FAILED);
        CHECK(strstr(rig_shown(a, "Failed Artifact Download"), rows[i].reason), "%s",
              rig_shown(a, "Failed Artifact Download"));
    }
    rig_shell("systemctl stop kept-server");
}

static void the_node_keeps_no_more_than_it_may(struct client_rig *r)
{
    rig_agent_stop(r);
    r->config.artifact.cache_size = 5;
    rig_agent_start(r);
    serve_kept();
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "cat local/a local/b; wc -c <local/big");
    rig_artifact(a, with_digest(a, "a"));
    rig_artifact(a, with_digest(a, "b"));
    rig_artifact(a, with_digest(a, "big")); /* larger than all that may be kept */
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "onetwo3000000\n");
    rig_shell("cd /var/lib/client-test/client/artifacts && [ \"$(cat sha* | wc -c)\" = 3 ]");
    rig_agent_stop(r);
    r->config.artifact.cache_size = artifact_limits_default.cache_size;
    rig_agent_start(r);
    rig_shell("systemctl stop kept-server");
}

static void artifacts_come_into_place_in_their_order(struct client_rig *r)
{
    rig_shell("mkdir -p /srv/many/1/d /srv/many/2/d/sub /srv/many/z && cd /srv/many && "
              "echo 1 >1/d/same && echo 1 >1/d/first && echo 2 >2/d/same && echo 2 >2/d/sub/x && "
              "head -c 20000000 /dev/zero >1/large && tar cf 1.tar -C 1 . && "
              "tar cf 2.tar -C 2 . && tar cjf z.tar.bz2 2 && chmod -R a+rX /srv/many");
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_BATCH, "cd local && cat d/same d/first d/sub/x only/same && ls -A . ../..");
    rig_artifact(a, "file:///srv/many/1.tar"); /* takes longer than the next */
    rig_artifact(a, "file:///srv/many/2.tar");
    rig_artifact(a, "file:///srv/many/z.tar.bz2//2/d")->destination = "local/only";
    rig_artifact(a, "file:///srv/many/2/d");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"),
                  "2\n1\n2\n2\n.:\nd\nlarge\nonly\nsame\nsub\n\n../..:\nalloc\nweb\n");
    CHECK(!rig_state(a, "web")->failed, "%s", rig_shown(a, "Failed Artifact Download"));
}

void run_artifact_tests(struct client_rig *rig)
{
    RUN(rig, artifacts_are_unpacked_before_the_task);
    RUN(rig, a_downloaded_file_is_run_as_the_command);
    RUN(rig, a_wrong_digest_fails_the_task_and_names_both);
    RUN(rig, a_destination_outside_is_refused);
    RUN(rig, an_artifact_may_go_where_all_tasks_see_it);
    RUN(rig, artifacts_come_into_place_in_their_order);
    RUN(rig, one_download_serves_all_allocations);
    RUN(rig, kept_content_that_was_damaged_is_downloaded_again);
    RUN(rig, a_failed_download_fails_all_who_wait_for_it);
    RUN(rig, a_digest_does_not_vouch_for_another_source);
    RUN(rig, the_node_keeps_no_more_than_it_may);
}
