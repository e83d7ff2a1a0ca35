// SPDX-License-Identifier: Apache-2.0
/* doctor: prints the findings of src/doctor as text or JSON. */
#include "doctor/doctor.h"
#include "cli/verbs.h"

enum { STATUS_WIDTH = 9, CHECK_WIDTH = 13, FIX_INDENT = STATUS_WIDTH + CHECK_WIDTH };

static const char *format_command(struct cli *c, const struct strs *words)
{
    struct strs quoted = {0};
    for (size_t i = 0; i < words->n; i++)
        (void)strs_add(c->arena, &quoted, shell_quote(c, words->items[i]));
    return strs_text(c, &quoted, " ");
}

static void print_finding(struct cli *c, const struct doctor_finding *f)
{
    static const char *const colors[] = {"[green]", "[yellow]", "[red]", "", ""};
    const char *status = arena_printf(c->arena, "%s%-*s", colors[f->status], STATUS_WIDTH,
                                      doctor_status_name(f->status));
    say("%s%-*s%s", colorize(c, status), CHECK_WIDTH, f->check, one_line(c->arena, f->message));
    if (f->fix)
        say("%*sFix: %s", FIX_INDENT, "", one_line(c->arena, f->fix));
    OBJS_FOR (const struct strs, words, f->commands)
        say("%*s  %s", FIX_INDENT, "", format_command(c, words));
}

static void print_report(struct cli *c, const struct doctor_report *report)
{
    size_t n[DOCTOR_INCOMPLETE + 1] = {0};
    OBJS_FOR (const struct doctor_finding, f, report->findings) {
        print_finding(c, f);
        n[f->status]++;
    }
    say("\n%zu ok, %zu warning%s, %zu failed, %zu skipped", n[DOCTOR_OK], n[DOCTOR_WARNING],
        n[DOCTOR_WARNING] == 1 ? "" : "s", n[DOCTOR_FAILED],
        n[DOCTOR_SKIPPED] + n[DOCTOR_INCOMPLETE]);
}

static void print_report_json(struct cli *c, const struct doctor_report *report)
{
    struct buf out = {0};
    struct json_writer w = json_writer(&out, JSONF_PRETTY);
    jw_arr_begin(&w);
    OBJS_FOR (const struct doctor_finding, f, report->findings) {
        jw_obj_begin(&w);
        jw_key(&w, "Check");
        jw_str(&w, f->check);
        jw_key(&w, "Status");
        jw_str(&w, doctor_status_name(f->status));
        jw_key(&w, "Message");
        jw_str(&w, f->message);
        jw_key(&w, "Fix");
        jw_str(&w, nonull(f->fix));
        jw_key(&w, "Commands");
        jw_arr_begin(&w);
        OBJS_FOR (const struct strs, words, f->commands)
            jw_str(&w, format_command(c, words));
        jw_arr_end(&w);
        jw_obj_end(&w);
    }
    jw_arr_end(&w);
    say("%s", print_text(c, &out));
}

static int run_doctor(struct cli *c)
{
    static const char *const packaged[] = {"/etc/nomad.d", NULL};
    const char **paths = flag_list(c, "config");
    flag_warn_ignored(c, "address", "because only this machine is checked");
    const struct doctor_report *report = doctor_run(paths[0] ? paths : packaged);
    if (flag_on(c, "json"))
        print_report_json(c, report);
    else
        print_report(c, report);
    return doctor_exit_code(report);
}

static const struct flag_def doctor_flags[] = {
    {"config", FLAG_LIST, "<path>", "Agent configuration (default /etc/nomad.d); may be repeated"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command doctor_commands[] = {
    {"doctor", "", 0, 0, doctor_flags, run_doctor,
     .synopsis = "Check this machine and suggest fixes",
     .help =
         "Checks the agent's configuration and service, systemd, cgroups, the clock, disk space, "
         "certificates, ports, the firewall, the servers, DNS and the drivers. It changes nothing, "
         "and needs neither a running agent nor a token. Exits with 2 if a check has failed, with "
         "3 if one lacked permission or time, and otherwise with 0, even if there are warnings.",
     .example = "nomad doctor"},
    {NULL},
};
