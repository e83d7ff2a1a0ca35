// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/limits_cases.h"

#include <errno.h>

#include "acl/acl.h"
#include "client/task/task_env.h"
#include "client/template/env_file.h"
#include "filter/filter.h"
#include "jobspec/jobspec.h"
#include "model/constraint.h"
#include "model/diff.h"
#include "model/json.h"
#include "model/msgpack.h"
#include "template/template.h"

void limits_case_input(const struct limits_case *c, size_t n, struct buf *out)
{
    for (size_t part = 0; part < ARRAY_LEN(c->parts); part++)
        for (size_t i = 0; i < (part % 2 ? n : 1); i++)
            for (const char *p = nonull(c->parts[part]); *p; p++)
                if (*p == '#')
                    buf_printf(out, "%zu", 1 + i * 7919 % n);
                else
                    buf_addc(out, *p);
}

static int decode_job(struct arena *a, struct str text, struct job **ret)
{
    struct strs unknown = {0};
    return model_from_json_noting(&job_schema, a, text, "Job", 0, &unknown, (void **)ret, NULL);
}

static int run_json(struct arena *a, struct str text)
{
    struct job *j;
    return decode_job(a, text, &j);
}

/* The text is a job whose `meta` keys begin with ${a} or ${b}, which change places. */
static int run_interpolate(struct arena *a, struct str text)
{
    struct job *j;
    const struct task_env env = {.env = {(struct skv[]){{"a", "z"}, {"b", "y"}}, 2}};
    return decode_job(a, text, &j) == 0 && task_env_replace_obj(&env, a, &job_schema, j) ? 0
                                                                                         : -EINVAL;
}

/* Each byte of the text becomes a task. */
static int run_msgpack(struct arena *a, struct str text)
{
    cleanup_buf struct buf b = {0};
    void *group;
    msgpack_map(&b, 1);
    msgpack_text(&b, "Tasks");
    msgpack_array(&b, text.n);
    for (size_t i = 0; i < text.n; i++)
        msgpack_map(&b, 0);
    struct reader r = reader_of(b.p, b.n);
    return model_from_msgpack(&task_group_schema, a, &r, &group, NULL);
}

static int run_validate(struct arena *a, struct str text)
{
    struct job *j;
    struct strs errors = {0}, warnings = {0};
    if (decode_job(a, text, &j) < 0 || job_check_limits(j, NULL) < 0 ||
        job_canonicalize(a, j) < 0 || job_validate(a, j, &errors) < 0 ||
        job_warnings(a, j, &warnings) < 0)
        return -EINVAL;
    return errors.n ? -EINVAL : 0;
}

/* Compares the job with one whose digits are exchanged, so most of its items move or change. */
static int run_diff(struct arena *a, struct str text)
{
    struct job *old, *new;
    char *other = arena_str(a, text);
    for (char *p = other; *p; p++)
        *p = *p == '1' ? '9' : *p == '9' ? '1' : *p;
    if (decode_job(a, text, &old) < 0 || decode_job(a, str_of(other), &new) < 0 ||
        job_check_limits(new, NULL) < 0)
        return -EINVAL;
    return job_diff(a, old, new, true, NULL) ? 0 : -ENOMEM;
}

static int run_job_file(struct arena *a, struct str text)
{
    struct job *j;
    struct err err;
    return jobspec_parse_hcl(a, "job.nomad", text, &(struct hcl_options){0}, &j, &err);
}

static int run_policy(struct arena *a, struct str text)
{
    struct acl_rules rules;
    struct err err;
    return acl_parse(a, text, true, &rules, &err);
}

static int run_template(struct arena *a, struct str text)
{
    cleanup_buf struct buf out = {0};
    struct template *t;
    struct strs missing;
    struct err err;
    int r = template_parse(a, text, &t, &err);
    return r < 0 ? r : template_fill(a, t, &(struct template_inputs){0}, &out, &missing, &err);
}

static int run_env_file(struct arena *a, struct str text)
{
    return env_file_parse(a, text, &(struct smap){0}, NULL);
}

static int run_map(struct arena *a, struct str text)
{
    struct smap m = {0};
    char *rest = arena_str(a, text);
    int r = 0;
    for (const char *key; r == 0 && (key = strsep(&rest, " "));)
        r = smap_set(a, &m, key, "");
    return r;
}

static int filter_rows(struct arena *a, struct str text, size_t rows)
{
    static const char *datacenters[] = {"x", "y"};
    struct job *j = model_new(&job_schema, a);
    struct budget budget = filter_budget();
    struct filter *f = NULL;
    j->id = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!";
    j->datacenters = (struct strs){datacenters, ARRAY_LEN(datacenters)};
    int r = filter_parse(a, text, &budget, &f, NULL);
    r = r < 0 ? r : filter_check(f, &job_schema, NULL);
    for (size_t i = 0; r >= 0 && i < rows; i++)
        r = filter_matches(f, &job_schema, j);
    filter_free(f);
    return r;
}

static int run_filter(struct arena *a, struct str text)
{
    return filter_rows(a, text, 100);
}

/* Each byte of the text is a row. */
static int run_list(struct arena *a, struct str text)
{
    return filter_rows(a, str_of("ID matches \"^a+!$\" and \"y\" in Datacenters"), text.n);
}

/* The text is "LEFT|OPERATOR|RIGHT". */
static int run_constraint(struct arena *a, struct str text)
{
    char *right = arena_str(a, text);
    const char *left = strsep(&right, "|"), *op = strsep(&right, "|");
    struct compiled c;
    if (constraint_validate(left, op, right, NULL, NULL) < 0 ||
        constraint_compile(a, left, op, right, &c) < 0)
        return -EINVAL;
    constraint_check(&c, model_new(&node_schema, a));
    constraint_clear(&c);
    return 0;
}

#define JOB "{\"ID\":\"j\",\"Type\":\"batch\","
#define GROUP JOB "\"TaskGroups\":[{\"Name\":\"g\","
#define TASK_FIELDS "\"Name\":\"t\",\"Driver\":\"exec\""
#define TASK GROUP "\"Tasks\":[{" TASK_FIELDS ","
#define ONE_TASK "\"Tasks\":[{" TASK_FIELDS "}]"
#define ONE_GROUP "\"TaskGroups\":[{\"Name\":\"g\"," ONE_TASK "}]"
#define PORTS GROUP ONE_TASK ",\"Networks\":[{\"ReservedPorts\":["
#define FILE_TASK "job \"j\" {\ntask \"t\" {\n"

/* clang-format off */
const struct limits_case limits_cases[] = {
    {"JSON: map entries", 400, run_json, {JOB "\"Meta\":{", "\"key#\":\"value\",", "\"z\":\"\"}}"}},
    {"JSON: empty tasks", 1000, run_json, {GROUP "\"Tasks\":[", "{},", "{}]}]}"}},
    {"JSON: unknown fields", 400, run_json, {JOB, "\"Unknown#\":1,", "\"z\":1}"}},
    {"JSON: nested lists", 10, run_json, {TASK "\"Config\":{\"a\":", "[", "", "]", "}}]}]}"}},
    {"msgpack: empty tasks", 1000, run_msgpack, {"", "."}},
    {"job: groups", 50, run_validate, {JOB "\"TaskGroups\":[", "{\"Name\":\"g#\"," ONE_TASK "},", "{\"Name\":\"z\"," ONE_TASK "}]}"}},
    {"job: ports", 99, run_validate, {PORTS, "{\"Label\":\"p#\",\"Value\":#},", "{\"Label\":\"z\"}]}]}]}"}},
    {"job: services on ports", 99, run_validate, {PORTS, "{\"Label\":\"p#\"},", "{\"Label\":\"z\"}]}],\"Services\":[", "{\"Name\":\"s#\",\"PortLabel\":\"p#\"},", "{}]}]}"}},
    {"job: equal ports", 99, run_validate, {PORTS, "{\"Label\":\"p\"},", "{\"Label\":\"z\"}]}]}]}"}},
    {"job: dispatch keys", 200, run_validate, {JOB ONE_GROUP ",\"ParameterizedJob\":{\"MetaRequired\":[", "\"r#\",", "\"r\"],\"MetaOptional\":[", "\"o#\",", "\"o\"]}}"}},
    {"job: regexp constraints", 20, run_validate, {JOB ONE_GROUP ",\"Constraints\":[", "{\"LTarget\":\"a\",\"Operand\":\"regexp\",\"RTarget\":\"(?i)[ -\\\\x{10ffff}]\"},", "{\"Operand\":\"distinct_hosts\"}]}"}},
    {"job: cron fields", 100, run_validate, {JOB ONE_GROUP ",\"Periodic\":{\"Enabled\":true,\"Spec\":\"", "0-59,", "0 * * * *\"}}"}},
    {"job: schedules", 9, run_validate, {GROUP "\"Tasks\":[", "{\"Name\":\"t#\",\"Driver\":\"exec\",\"Schedule\":{\"Cron\":{\"Start\":\"0 0 0 1 1 * 2099\",\"End\":\"0 1\",\"Timezone\":\"Europe/Vienna\"}}},", "{" TASK_FIELDS "}]}]}"}},
    {"diff: groups", 50, run_diff, {JOB "\"TaskGroups\":[", "{\"Name\":\"g#\"},", "{}]}"}},
    {"diff: constraints", 99, run_diff, {JOB "\"Constraints\":[", "{\"RTarget\":\"#\"},", "{}]}"}},
    {"diff: list of strings", 200, run_diff, {JOB "\"ParameterizedJob\":{\"MetaOptional\":[", "\"k#\",", "\"z\"]}}"}},
    {"diff: driver arguments", 200, run_diff, {TASK "\"Config\":{\"args\":[", "\"#\",", "\"z\"]}}]}]}"}},
    {"job file: groups", 50, run_job_file, {"job \"j\" {\n", "group \"g#\" {\ntask \"t\" {\ndriver = \"exec\"\n}\n}\n", "}\n"}},
    {"job file: env blocks", 100, run_job_file, {FILE_TASK, "env {\nK# = 1\n}\n", "}\n}\n"}},
    {"job file: volumes", 99, run_job_file, {"job \"j\" {\ngroup \"g\" {\n", "volume \"v#\" {}\n", "}\n}\n"}},
    {"job file: inherited secrets", 10, run_job_file, {"job \"j\" {\n", "secret \"s#\" {}\n", "", "task \"t#\" {}\n", "}\n"}},
    {"job file: nested expression", 10, run_job_file, {"job \"j\" {\nname = ", "(", "1", ")", "\n}\n"}},
    {"job file: replace()", 4000, run_job_file, {"job \"j\" {\npriority = strlen(replace(\"", "aa", "\", \"", "a", "b\", \"\"))\n}\n"}},
    {"job file: yamldecode()", 400, run_job_file, {"job \"j\" {\nmeta = yamldecode(<<E\n", "k#: v\n", "E\n)\n}\n"}},
    {"ACL policy: namespaces", 40, run_policy, {"", "namespace \"n#\" { policy = \"read\" }\n"}},
    {"template: variables", 400, run_template, {"", "{{$v# := 1}}", "", "{{$v#}}"}},
    {"template: definitions", 400, run_template, {"", "{{define \"d#\"}}x{{end}}", "", "{{template \"d#\"}}"}},
    {"template: nested blocks", 200, run_template, {"", "{{block \"b#\" 1}}", "x", "{{end}}"}},
    {"template: keys", 100, run_template, {"", "{{key \"k#\"}}"}},
    {"env template: lines", 100, run_env_file, {"", "K#=v\n"}},
    {"references in map keys", 400, run_interpolate, {"{\"Meta\":{", "\"${a}#\":\"\",\"${b}#\":\"\",", "\"z\":\"\"}}"}},
    {"sorted map: insertions", 100, run_map, {"", "k# "}, .memory_only = true},
    {"filter: comparisons", 20, run_filter, {"", "ID == \"j#\" or ", "ID is empty"}},
    {"filter: nested all", 1, run_filter, {"", "all Datacenters as a {", "ID != \"\"", "}"}},
    {"filter: backtracking", 1, run_filter, {"", "ID matches \"(a|aa)+b?$\" or ", "ID is empty"}},
    {"filter: rows", 5000, run_list, {"", "."}},
    {"constraint: set_contains", 100, run_constraint, {"", "k#,", "z|set_contains|", "k#,", "z"}},
    {"constraint: version", 100, run_constraint, {"1.2.3|version|", ">= 0.#,", "> 0"}},
    {"constraint: backtracking", 100, run_constraint, {"", "a", "|regexp|a*a*a*[bc]"}},
    {0},
};
/* clang-format on */
