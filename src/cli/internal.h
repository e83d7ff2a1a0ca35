// SPDX-License-Identifier: Apache-2.0
/* What the verbs share. A command runs once in a process of its own: memory comes from one arena
 * and running short of it ends the process. */
#pragma once
#include <stdio.h>

#include "base/buf.h"
#include "base/err.h"
#include "model/json.h"
#include "rpc/messages.h"
#include "rpc/messages_search.h"

struct cli;
struct curl_slist;
struct template;

/* ---- commands ---- */
enum flag_kind { FLAG_BOOL, FLAG_TEXT, FLAG_LIST, FLAG_TEMPLATE };
struct flag_def {
    const char *name;
    enum flag_kind kind;
    const char *arg, *help; /* "<path>"; one line */
};
/* One row of a command table. Rows give the members up to `run` in order, and the rest by name.
 * The texts appear in -help and in the man pages, which wrap them. */
struct cli_command {
    const char *name;               /* Such as "job run". NULL ends a table. */
    const char *args;               /* The arguments in the usage line, such as "<path>". */
    int min_args, max_args;         /* A maximum of -1 means no limit. */
    const struct flag_def *flags;   /* The command's own flags, or NULL. */
    int (*run)(struct cli *c);      /* Returns the exit code. */
    const struct object_view *view; /* For the commands of cli/objects.h. */
    bool flags_first;               /* Flag parsing stops at the first argument. */
    const char *synopsis;           /* A short phrase for lists of commands. */
    const char *help;               /* One paragraph of whole sentences. */
    const char *example;            /* A complete shell command line. */
};
/* Returns a static NULL-terminated list of all commands, sorted by name. Not thread-safe. */
const struct cli_command *const *all_commands(void);

/* A list of flags ends with a NULL name. Every command accepts global_flags; the other lists are
 * common combinations of the macros below. */
extern const struct flag_def global_flags[], json_flags[], paged_json_flags[], verbose_flags[],
    verbose_json_flags[], detach_flags[];

#define GROUP_FLAG                                                                                 \
    {                                                                                              \
        "group", FLAG_TEXT, "<group>", "With -job: use an allocation of this group"                \
    }
#define LIST_FLAGS                                                                                 \
    {"filter", FLAG_TEXT, "<expression>", "Filter expression, of the form 'Field == \"value\"'"},  \
        {"per-page", FLAG_TEXT, "<number>", "Number of results per page (default all)"},           \
    {                                                                                              \
        "page-token", FLAG_TEXT, "<token>", "Continue at the token from the previous page"         \
    }
#define TEMPLATE_FLAG                                                                              \
    {                                                                                              \
        "t", FLAG_TEMPLATE, "<template>", "Format the JSON output with a Go template"              \
    }

#define JSON_FLAGS {"json", FLAG_BOOL, NULL, "Output as JSON"}, TEMPLATE_FLAG
#define VERBOSE_FLAG                                                                               \
    {                                                                                              \
        "verbose", FLAG_BOOL, NULL, "Show full IDs"                                                \
    }
#define DETACH_FLAG                                                                                \
    {                                                                                              \
        "detach", FLAG_BOOL, NULL, "Return immediately instead of monitoring progress"             \
    }

#define WATCH_FLAG                                                                                 \
    {                                                                                              \
        "watch", FLAG_BOOL, NULL, "Refresh the output on every change, until Ctrl-C"               \
    }

#define WEB_FLAG                                                                                   \
    {                                                                                              \
        "ui", FLAG_BOOL, NULL, "Also open the matching page of the web UI and print its URL"       \
    }

/* lookup.c. argv[0] is the program. As many words as name a command are taken; `nomad run job FILE`
 * is accepted too: people type it. NULL: none. */
const struct cli_command *find_command(struct arena *a, int argc, char **argv, int *ret_used);
const struct cli_command *command_named(const char *name); /* Returns NULL if there is none. */
struct command_alias {
    const char *alias, *name;
};
extern const struct command_alias command_aliases[]; /* ended by a NULL alias */
struct command_group {
    const char *name, *synopsis;
};
extern const struct command_group command_groups[]; /* first words; ended by a NULL name */
const char *command_unalias(const char *word);
const char **command_words(struct arena *a, size_t *ret_n); /* all that may follow `nomad` */
bool command_is_group(const char *words);                   /* "operator", "operator scheduler" */

/* unsupported.c. Do the words (without the program) name a command that Nomad has and this has not,
 * by more than the `used` first? *ret_more: what to use instead, or why; may be NULL. */
bool command_is_absent(int argc, char **argv, int used, const char **ret_name,
                       const char **ret_more);

struct flag_value {
    const struct flag_def *def;
    const char *text;
    bool was_read; /* See flags_warn_unread(). */
};
struct cli {
    struct arena *arena;
    const struct cli_command *cmd;
    const char **args;
    int n_args;
    struct flag_value *values;
    size_t n_values;
    const char *address, *region, *ns, *token;
    const char *denied_hint; /* This is appended to the error for status 403, unless it is NULL. */
    struct {
        const char *ca_cert, *ca_path, *client_cert, *client_key, *server_name;
        bool skip_verify;
        const char *ca_pem;        /* If this is set, only the CA with this PEM text is trusted. */
    } tls;                         /* for https:// addresses */
    struct curl_slist *connect_to; /* http.c */
    const char **headers;          /* more of them; NULL-terminated or NULL */
    long timeout_ms;               /* of a call; 0: none */
    const char *next_token;        /* of the list that was got last */
    char curl_error[256];          /* CURL_ERROR_SIZE: what curl says of the last call */
    const struct template *template; /* -t: what is shown as JSON goes through it */
    bool template_failed;
    bool color;
    struct str source;             /* what read_job() has read last, for job_source() */
    const char *page, *page_about; /* web_page() */
    uint64_t last_index;           /* X-Nomad-Index of the last answer; 0: none */
    bool is_following;             /* See api_begin_following(). */
    bool unavailable;              /* the last call got no answer, or a 5xx */
    struct err err;
};
/* Address, region, namespace, token and certificates, from flags or the environment. */
void cli_environment(struct cli *c);
/* Call this before a retry. The socket of an agent that was restarting may exist by now. */
void cli_rediscover_agent(struct cli *c);
bool flag_on(const struct cli *c, const char *name);          /* given, and not "=false" */
const char *flag_text(const struct cli *c, const char *name); /* the last one, or NULL */
/* All of a repeated flag, NULL-terminated. */
const char **flag_list(struct cli *c, const char *name);
/* The functions above mark a flag as read, so read a flag only where it has an effect. After a
 * command has succeeded, this warns of each flag that was given but not read. */
void flags_warn_unread(const struct cli *c);
/* Warns immediately that the flag has no effect, if it was given and is not a false boolean.
 * `reason` completes the sentence, as in "with -monitor". */
void flag_warn_ignored(const struct cli *c, const char *name, const char *reason);
void argument_warn_ignored(const char *argument, const char *reason);
/* Prevents the warning for a flag whose request is met without reading it. NULL means all flags. */
void flag_accept(const struct cli *c, const char *name);
/* Consumes argv after the command's words. -EINVAL with text. */
int flags_parse(struct cli *c, int argc, char **argv);
void usage_format(const struct cli_command *cmd, struct buf *out); /* Appends the -help text. */
int misused(const struct cli_command *cmd); /* says where help is; returns the exit code */
/* Prints which arguments the command takes, and returns the exit code. */
int wrong_arguments(const struct cli_command *cmd);

/* ---- the API ---- */
struct answer {
    long status; /* HTTP status; 0: no answer, c->err says why */
    struct buf body;
    uint64_t index;
    const char *next_token; /* of the page that follows; NULL: none */
    struct arena *arena;    /* the command's */
    const char *strange;    /* what no agent answers, such as "a web page"; or NULL */
};
/* path below the address, with query; region, namespace and token are added. body NULL: none. */
struct answer api_call(struct cli *c, const char *method, const char *path, const char *body);
struct answer api_call_bytes(struct cli *c, const char *method, const char *path, struct str body);
/* GET and decode. 0; or the HTTP status (negative errno without one) with c->err set. *ret is NULL
 * for JSON null. */
int api_get(struct cli *c, const struct schema *s, const char *path, void **ret);
/* Returns true, after a pause, if a request that has failed is worth repeating before `deadline`.
 */
bool api_pause_for_retry(const struct cli *c, nsec_t deadline);
#define NO_PATH_TO_NODE "No path to node"
/* Returns whether a request has failed because a node's agent is not connected to the servers. */
static inline bool api_node_is_unreachable(int status, const struct err *err)
{
    return status == 404 && strstr(err->text, NO_PATH_TO_NODE);
}
/* A command calls this before it waits for something. From then on, each GET is repeated for up to
 * FOLLOW_TIMEOUT while the agent or the leader is unavailable. */
static inline void api_begin_following(struct cli *c)
{
    c->is_following = true;
}
#define FOLLOW_TIMEOUT NSEC_MIN
int api_value(struct cli *c, const char *path, struct val *ret); /* GET, of no schema */
int api_get_list(struct cli *c, const struct schema *s, const char *path, struct objs *ret);
/* Gets a list that only adds detail to the output. It is empty after any error, and the page token,
 * index and error of the command's previous request are kept. */
struct objs api_try_list(struct cli *c, const struct schema *s, const char *path);
int api_send(struct cli *c, const char *method, const char *path, const char *body,
             const struct schema *reply, void **ret);
/* IDs that begin with prefix; context "all": of every kind. */
int api_search(struct cli *c, const char *prefix, const char *context, struct search_reply **ret);
/* Streams the body to cb until the end or until cb returns false. */
int api_stream(struct cli *c, const char *path, bool (*cb)(void *ctx, const char *p, size_t n),
               void *ctx);
struct api_source {
    const char *path;
    bool (*cb)(void *ctx, const char *p, size_t n);
    void *ctx;
    const char *put; /* the body of a PUT; NULL: a GET */
};
/* Several at once, until all have ended. ret_errors, if it is not NULL, says what became of each;
 * NULL there: all is well. */
int api_each(struct cli *c, const struct api_source *from, size_t n, const char **ret_errors);
/* The steps of api_each(), for a set of streams that changes. `multi` is a CURLM. `c` and `from`
 * must stay valid until api_stream_finish(), which also cancels a stream that is not done. */
struct streaming *api_stream_start(struct cli *c, void *multi, const struct api_source *from);
/* Waits for data and delivers it. Returns the number of streams that are not done. */
int api_streams_step(void *multi, int timeout_ms);
void *api_streams_new(void);                          /* Returns such a multi handle. */
bool api_stream_has_begun(const struct streaming *s); /* The agent has accepted the request. */
bool api_stream_is_done(const struct streaming *s);
int api_stream_finish(struct cli *c, void *multi, struct streaming *s);
/* A prepared CURL for a path, and the error of one that got no answer (r: its CURLcode): returns
 * -EIO. */
void *api_handle(struct cli *c, const char *path, struct curl_slist **headers);
int api_no_answer(struct cli *c, void *h, int r, const char *method, const char *path);
/* Does the same for an error of plain_http_send(). */
int api_no_plain_answer(struct cli *c, int error, const char *method, const char *path);
/* The error of an answer that is none (strange, as above) or has a status that says so. */
int api_unexpected(struct cli *c, long status, const char *strange, const char *text);
/* For api_stream. ctx: NULL, or the file to write to. */
bool to_stdout(void *ctx, const char *p, size_t n);
bool to_buf(void *ctx, const char *p, size_t n); /* Appends to the struct buf in `ctx`. */
const char *url_escape(struct cli *c, const char *text);

/* ---- output ---- */
/* say() and fail() replace control characters by spaces. After this call say() leaves them alone,
 * unless the output is a terminal, because another program reads it. */
void say_data_follows(void);
/* Returns a copy in which every control character, line feeds too, is replaced by spaces. */
const char *one_line(struct arena *a, const char *text);
void say(const char *fmt, ...) printf_like(1, 2);                /* a line to stdout */
int fail(struct cli *c, const char *fmt, ...) printf_like(2, 3); /* a line to stderr; returns 1 */
/* "Error <what>: <c->err>" as Nomad words it; returns 1. */
int fail_api(struct cli *c, const char *what);
/* Turns "[bold]", "[green]", "[reset]", … into escapes, or drops them. */
const char *colorize(struct cli *c, const char *text);
/* Prints an empty line, the title in bold, and the text. */
void say_section(struct cli *c, const char *title, const char *text);

/* Rows of texts. A cell is one line whatever it holds: control characters become spaces. */
struct table {
    struct buf text; /* cells ended by NUL, rows by a newline */
};
void table_add(struct table *t, const char *const *cells, size_t n);
void table_end(struct table *t);
/* Further cells of the current row; and the last of them. NULL: empty. */
#define table_cells(t, ...)                                                                        \
    table_add((t), (const char *const[]){__VA_ARGS__},                                             \
              sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))
#define table_row(t, ...) (table_cells(t, __VA_ARGS__), table_end(t))
void table_head(struct table *t, const char *names);                          /* "ID|Name|Status" */
const char *strs_text(struct cli *c, const struct strs *l, const char *glue); /* "a,b" */
const char *pairs_text(struct cli *c, const struct smap *m, const char *glue); /* "a=1,b=2" */
void sort_texts(const struct strs *l);                    /* Sorts the items in place. */
const char *shell_quote(struct cli *c, const char *text); /* It quotes only if necessary. */
const char *shell_quote_always(struct cli *c, const char *text);
const char *number(struct cli *c, int64_t n);
const char *bytes_text(struct cli *c, double n); /* "1.5 MiB" */
/* Columns by two spaces, empty cells as "<none>"; for `kv` by " = " with aligned keys. No newline
 * at the end. */
const char *table_format(struct arena *a, struct table *t);
const char *kv_format(struct arena *a, struct table *t);
const char *id_short(struct cli *c, const struct uuid *id); /* 8 digits, all with -verbose */
const char *time_text(struct cli *c, nsec_t t);             /* local date, "N/A" for none */
const char *time_ago(struct cli *c, nsec_t t);
/* These return JSON for the body of a request or for a part of a text. */
const char *format_json(struct cli *c, const struct schema *s, const void *obj);
const char *format_compact_json(struct cli *c, const struct schema *s, const void *obj);
const char *format_val(struct cli *c, struct val v);
const char *json_text(struct cli *c, const char *text);
/* These return the whole output of a command, as JSON or through -t. They call say_data_follows().
 */
const char *print_val(struct cli *c, struct val v);
const char *print_text(struct cli *c, struct buf *json); /* is freed */
const char *print_json(struct cli *c, const struct schema *s, const void *obj);
const char *print_json_list(struct cli *c, const struct schema *s, const struct objs *l);

/* ---- pagination.c: LIST_FLAGS ---- */
const char *list_path(struct cli *c, const char *path); /* with what they ask for */
void say_next_page(struct cli *c); /* below a table: how to see the rest, if there is one */
/* Prints the next page's token to stderr if the output was for a program, as with -json. */
void say_next_token(const struct cli *c);

/* ---- shared pieces of the verbs ---- */
void sort_newest_first(struct objs *l, size_t id, size_t index); /* offsets of both members */
#define newest_first(list, type)                                                                   \
    sort_newest_first((list), offsetof(type, id), offsetof(type, create_index))
const char *alloc_table(struct cli *c, struct objs *stubs, bool shows_job); /* the newest first */
/* Returns the cell of the column "Role", which a table has if it lists a canary. */
const char *alloc_role_text(bool is_canary);
struct alloc_stub;
bool alloc_stub_is_canary(const struct alloc_stub *a);
/* Returns alloc_end() for a stub of the job. Earlier releases and Nomad do not send the end. */
enum work_end alloc_stub_end(const struct alloc_stub *a, const struct job *j);
const char *job_table(struct cli *c, const struct objs *stubs);
/* It adds each job's health, if the servers provide it. */
const char *job_health_table(struct cli *c, const struct objs *stubs);
const char *job_status_text(const struct cli *c, int32_t status, bool stop);
const char *alloc_metrics_text(struct cli *c, const struct alloc_metric *m, bool scores,
                               const char *prefix);
struct job_diff;
const char *plan_diff_text(struct arena *a, const struct job_diff *d, bool verbose);
/* The job of that name, else the only one that begins so; in all namespaces where `-namespace *`
 * asks for them. *ret stays as it is when there is none. 0; else the exit code, after saying why.
 */
struct job_stub;
int match_job(struct cli *c, const char *prefix, const struct job_stub **ret);
bool namespace_is_missing(struct cli *c); /* the one that is asked for */
/* One object by prefix. 0; else the exit code, after saying why. */
int find_job(struct cli *c, const char *prefix, struct job **ret);
int find_job_stub(struct cli *c, const char *prefix, const struct job_stub **ret);
/* -job: any allocation of it, or of its -group, a running one first; of a job that launches others,
 * of its last run. c->ns becomes the job's namespace. */
int alloc_of_job(struct cli *c, const char *job_id, struct allocation **ret);
int alloc_of_group(struct cli *c, const char *job_id, const char *group, struct allocation **ret);
/* The named task, or the only one. */
int pick_task(struct cli *c, const struct allocation *a, const char *name, const char **ret);
int find_alloc(struct cli *c, const char *prefix, struct allocation **ret);
int find_eval(struct cli *c, const char *prefix, struct evaluation **ret);
/* A node is also found by its name; node_names.h has the rules. */
int find_node(struct cli *c, const char *text, struct node **ret);
/* Asks for a "y". False: `canceled` was said, and *ret_code is the command's exit code. */
bool confirmed(struct cli *c, const char *question, const char *canceled, int *ret_code);
/* Follows an evaluation to its end, printing as it goes. 0; 1 error; 2 failed placements. */
int monitor(struct cli *c, const struct uuid *eval_id);
/* The same for a job that was changed; and waits until the allocations of a service or system job
 * are healthy. 1 if they do not become so, or if the job is changed again meanwhile. */
int monitor_change(struct cli *c, const struct uuid *eval_id);
/* All of a file, "-" for standard input. -errno with c->err. */
int read_bytes(struct cli *c, const char *path, struct str *ret);
int read_text(struct cli *c, const char *path, struct str *ret); /* and it is text */
/* Returns the first line of a text file, or NULL with c->err set. */
const char *read_first_line(struct cli *c, const char *path);
/* If stdout is a file, makes it private, because the shell has created it with the user's umask.
 * Returns 0, or a negative errno with c->err set. */
int protect_output_file(struct cli *c);
/* read_job() reads these flags. */
#define JOB_FILE_FLAGS                                                                             \
    {"json", FLAG_BOOL, NULL, "Parse the file as JSON (detected by default)"},                     \
        {"var", FLAG_LIST, "<key=value>", "Set an HCL variable; may be repeated"},                 \
        {"vault-namespace", FLAG_TEXT, "<namespace>", "Namespace for vault blocks without one"},   \
        {"var-file", FLAG_LIST, "<path>", "File of HCL variables; may be repeated"},               \
    {                                                                                              \
        "hcl2-strict", FLAG_BOOL, NULL, "Reject values for undeclared variables (default true)"    \
    }
/* The job of a file, "-" for standard input, HCL or JSON. 0 or -errno with c->err. Its region and
 * namespace become those of what is asked next. */
int read_job(struct cli *c, const char *path, struct job **ret);
/* What the last read_job() has read, for job_body(): ,"Submission":{…}. */
const char *job_source(struct cli *c);
void print_job(const struct job *j); /* {"Job": …} */
/* What the server says of an accepted job; "" or NULL: nothing. */
void say_warnings(struct cli *c, const char *warnings);
/* Prints them to stderr, for commands whose whole output is read by scripts. */
void report_warnings(const char *warnings);
const char *job_hcl(struct cli *c, const struct job *j); /* as a job file */
int job_list(struct cli *c);
int job_list_of(struct cli *c, const char *path, const char *none); /* the jobs a path answers */
int job_detail(struct cli *c, const char *prefix);
/* Nothing where there are none. */
void say_job_services(struct cli *c, const struct job *j, const struct objs *allocs);
void say_alloc_services(struct cli *c, const struct allocation *a);
const char *service_address_text(struct cli *c, const struct service_registration *r);
int alloc_detail(struct cli *c, const char *prefix);
int eval_detail(struct cli *c, const char *prefix);
int node_list(struct cli *c);
int node_list_of(struct cli *c, const char *path);
int node_detail(struct cli *c, const char *prefix);
int node_self(struct cli *c, const char **ret); /* the ID of the agent that answers */
const char *job_body(struct cli *c, const struct job *j, const char *more);

/* watch.c: calls `show` now and after events, until it fails. query: "topic=Node". */
int watch_events(struct cli *c, const char *query, int (*show)(struct cli *c));

/* web.c: what people do at the page of what the command shows, and its path: that below /ui, an ID
 * (or NULL), and its namespace (or NULL). With -ui it is opened and named once the command has
 * ended well, or by web_show(). */
void web_page(struct cli *c, const char *what, const char *path, const char *id, const char *ns);
void web_show(struct cli *c);

/* complete.c: what may stand for the last of argv's words, half typed or empty. *ret_context: IDs
 * of these objects too, for complete_objects(); NULL: none. */
int complete_words(struct arena *a, int argc, char **argv, struct strs *ret,
                   const char **ret_context);
/* Returns the IDs or names that begin with `prefix`, or nothing after an error. `context` is one of
 * /v1/search, or one of those that complete_objects.c adds. */
struct strs complete_objects(struct cli *c, const char *context, const char *prefix);
#define DISKS_OF_JOB "disks of " /* A job's ID completes this context. */
/* `complete -C nomad nomad` in bash and zsh: prints them for the line in COMP_LINE. Silent and
 * quick whatever fails. */
int complete_main(struct arena *a, const char *line);
