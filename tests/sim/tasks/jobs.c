// SPDX-License-Identifier: Apache-2.0
/* Defines the simulated jobs. Each has the task "main", which reads the files that process.c
 * lists. */
#include "jobspec/jobspec.h"
#include "rpc/messages_job.h"
#include "tests/sim/tasks/tasks.h"

enum { DB, BLOCK, WEB, RING, LEFT, RIGHT };
static const char *const names[] = {"db", "block", "web", "ring", "left", "right"};

const char *job_name(const char *id)
{
    size_t i = 0;
    while (!streq(names[i], id))
        i++;
    return names[i];
}

static const char *change_mode(void)
{
    return world_decide(&scene.w, "change mode", 2)
               ? "change_mode = \"restart\"\n"
               : "change_mode = \"signal\"\n change_signal = \"SIGHUP\"\n";
}

static const char *template_block(struct arena *a, const char *destination, const char *settings,
                                  const char *text)
{
    return arena_printf(a, "template {\n destination = \"%s\"\n %s data = <<EOT\n%s\nEOT\n}\n",
                        destination, settings, text);
}

static const char *service_block(struct arena *a, size_t job, const char *settings)
{
    return arena_printf(a,
                        "service {\n name = \"%s\"\n port = \"http\"\n %s\n"
                        " check {\n type = \"http\"\n path = \"/${NOMAD_ALLOC_ID}\"\n"
                        " interval = \"20s\"\n timeout = \"2s\"\n }\n}\n",
                        names[job], settings);
}

static void submit_job(struct rpc_call *call, size_t job, const char *in_group, const char *in_task)
{
    struct job_register_args *args = call->args;
    struct err err;
    const char *text = arena_printf(
        call->arena,
        "job \"%s\" {\n group \"g\" {\n count = %d\n network {\n port \"http\" {}\n }\n"
        " restart {\n mode = \"delay\"\n interval = \"2m\"\n }\n"
        " reschedule {\n delay = \"30s\"\n delay_function = \"constant\"\n }\n %s\n"
        " task \"main\" {\n driver = \"raw_exec\"\n config {\n command = \"/bin/true\"\n }\n"
        " resources {\n cpu = 50\n memory = 50\n }\n %s }\n }\n}\n",
        names[job], COUNT, in_group, in_task);
    if (jobspec_parse_hcl(call->arena, names[job], str_of(text), &(struct hcl_options){0},
                          &args->job, &err) < 0) {
        world_fail(&scene.w, "%s", err.text);
        rpc_call_free(call);
        return;
    }
    world_send(&scene.w, call);
}

static void registered_cb(struct rpc_call *call)
{
    if (call->code)
        world_fail(&scene.w, "a job is refused: %s", call->err.text);
    rpc_call_free(call);
}

static struct rpc_call *new_call(void)
{
    struct rpc_call *call = world_call("Job.Register");
    call->done = registered_cb;
    return call;
}

/* This job has every kind of credential, and a service whose tag comes from a Consul key. */
static void register_db(void)
{
    struct rpc_call *call = new_call();
    struct arena *a = call->arena;
    cleanup_buf struct buf task = {0};
    const long long ttl = scene.life[IDENTITY] / NSEC_SEC;
    buf_printf(&task, "vault {\n env = false\n %s}\n", change_mode());
    buf_printf(
        &task,
        "identity {\n name = \"app\"\n aud = [\"a\"]\n file = true\n ttl = \"%llds\"\n %s}\n", ttl,
        change_mode());
    buf_printf(&task,
               "identity {\n name = \"consul_default\"\n aud = [\"c\"]\n ttl = \"%llds\"\n}\n",
               ttl);
    buf_addz(&task, template_block(
                        a, "secrets/password", change_mode(),
                        "{{ (secret \"database/creds/app\").Data.password }}{{ key \"extra\" }}"));
    const char *mode = change_mode();
    const char *once = world_decide(&scene.w, "once", 2) ? "once = true\n" : "";
    buf_addz(&task, template_block(a, "secrets/certificate", arena_printf(a, "%s%s", mode, once),
                                   "{{ (pkiCert \"pki/issue/app\" \"common_name=a\").Cert }}"));
    buf_addz(&task, template_block(a, "local/word", "env = true\n", "WORD={{ key \"word\" }}"));
    buf_addz(&task, service_block(a, DB, "tags = [\"${WORD}\"]"));
    submit_job(call, DB, "", task.p);
}

static void register_block(void)
{
    submit_job(new_call(), BLOCK, "",
               "shutdown_delay = \"10m\"\n"
               "vault {\n env = false\n}\n"
               "secret \"db\" {\n provider = \"vault\"\n path = \"database/creds/app\"\n}\n"
               "env {\n PASSWORD = \"${secret.db.password}\"\n}\n");
}

static void register_reader(size_t job, size_t of)
{
    struct rpc_call *call = new_call();
    struct arena *a = call->arena;
    const bool in_group = world_decide(&scene.w, "service of the group", 2);
    const char *delay =
        world_decide(&scene.w, "shutdown delay", 3) ? "" : "shutdown_delay = \"3s\"\n";
    const char *service =
        service_block(a, job, scene.readers_use_consul ? "" : "provider = \"nomad\"");
    const char *list =
        arena_printf(a, "{{ range %s \"%s\" }}{{ .ID }} {{ end }}",
                     scene.readers_use_consul ? "service" : "nomadService", names[of]);
    if (!scene.readers_use_consul && world_decide(&scene.w, "ranges over all services", 2))
        list =
            arena_printf(a, "{{ range nomadServices }}{{ if eq .Name \"%s\" }}%s{{ end }}{{ end }}",
                         names[of], list);
    if (world_decide(&scene.w, "timestamp", 3) == 0)
        list = arena_printf(a, "{{ timestamp }} %s", list);
    const char *peers = template_block(a, "local/peers", "", list);
    submit_job(call, job, in_group ? service : "",
               arena_printf(a, "%s%s%s", delay, in_group ? "" : service, peers));
}

void jobs_deploy(bool is_broken)
{
    struct rpc_call *call = new_call();
    struct arena *a = call->arena;
    submit_job(call, WEB,
               arena_printf(a, "update {\n auto_revert = true\n}\n%s", service_block(a, WEB, "")),
               arena_printf(a, "env {\n VERSION = \"%lld\"\n %s\n}\n", (long long)scene_now(),
                            is_broken ? "BROKEN = \"yes\"" : ""));
}

void jobs_register_for_story(const char *text, const char *in_task)
{
    struct rpc_call *call = new_call();
    submit_job(call, DB, "constraint {\n attribute = \"${node.class}\"\n value = \"odd\"\n}\n",
               arena_printf(
                   call->arena,
                   "identity {\n name = \"consul_default\"\n aud = [\"c\"]\n ttl = \"1h\"\n}\n%s%s",
                   in_task, template_block(call->arena, "local/word", "", text)));
}

void jobs_register(void)
{
    register_db();
    register_block();
    jobs_deploy(false);
    register_reader(RING, RING);
    register_reader(LEFT, RIGHT);
    register_reader(RIGHT, LEFT);
}
