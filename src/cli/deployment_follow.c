// SPDX-License-Identifier: Apache-2.0
/* Monitors a deployment with blocking queries; see deployment.h. */
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/deployment.h"
#include "cli/diagnosis.h"

/* The text at the bottom of the terminal, which is redrawn after each change. */
struct screen {
    bool live; /* If false, text is appended instead of redrawn. */
    size_t rows;
    const char *shown;
};

static struct winsize size_of_screen(void)
{
    struct winsize w = {0};
    bool known = ioctl(1, TIOCGWINSZ, &w) == 0 && w.ws_col && w.ws_row;
    return known ? w : (struct winsize){.ws_row = 24, .ws_col = 80};
}

static size_t count_rows(const char *text)
{
    size_t width = size_of_screen().ws_col, rows = 0;
    for (const char *p = text, *end; *p; p = end + (*end == '\n')) {
        end = strchrnul(p, '\n');
        rows += MAX((size_t)(end - p), (size_t)1) / width + 1;
    }
    return rows;
}

static void update_screen(struct screen *s, const char *text)
{
    if (streq(s->shown, text))
        return;
    if (s->live && s->rows && s->rows < size_of_screen().ws_row) /* Taller text has scrolled. */
        printf("\033[%zuA\033[J", s->rows);
    say("%s", text);
    fflush(stdout);
    s->rows = count_rows(text);
    s->shown = text;
}

/* Returns a summary such as "<description>: web 2/3 healthy, 1 unhealthy; db 1/1 healthy". */
static const char *line_text(struct cli *c, const struct deployment *d)
{
    struct buf b = {0};
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        bool canaries = s->desired_canaries > 0 && !s->promoted;
        buf_printf(&b, "%s%s %lld/%lld %shealthy", i ? "; " : "", d->task_groups.items[i].key,
                   (long long)s->healthy,
                   (long long)(canaries ? s->desired_canaries : s->desired_total),
                   canaries ? "canaries " : "");
        if (s->unhealthy)
            buf_printf(&b, ", %lld unhealthy", (long long)s->unhealthy);
    }
    const char *text = arena_printf(c->arena, "%s%s%s", deployment_description(d), b.n ? ": " : "",
                                    b.n ? b.p : "");
    buf_free(&b);
    return text;
}

static const char *deployment_path(struct cli *c, const struct uuid *id)
{
    return arena_printf(c->arena, "/v1/deployment/%s", UUID_Z(id));
}

static int read_next(struct cli *c, const char *path, uint64_t *index, struct deployment **ret)
{
    api_begin_following(c);
    /* A diagnosis changes without the deployment, so the wait is short. */
    path = arena_printf(c->arena, "%s?index=%llu&wait=2s", path, (unsigned long long)*index);
    if (api_get(c, &deployment_schema, path, (void **)ret) || !*ret)
        return fail(c, "==> Error reading the deployment: %s", c->err.text);
    *index = c->last_index;
    return 0;
}

/* Returns the deployment of the version that the job reverts to, or NULL if none appears. */
static struct deployment *find_revert(struct cli *c, const struct deployment *failed)
{
    const char *path =
        arena_printf(c->arena, "/v1/job/%s/deployment", url_escape(c, failed->job_id));
    struct deployment *d;
    uint64_t index = 0;
    for (int i = 0; i < 25 && !read_next(c, path, &index, &d); i++)
        if (!uuid_eq(&d->id, &failed->id))
            return d;
    return NULL;
}

static int follow_until_done(struct cli *c, const struct uuid *id, struct deployment **ret)
{
    struct screen s = {.live = isatty(1), .shown = ""};
    const char *path = deployment_path(c, id), *last_problem = NULL;
    uint64_t index = 0;
    do {
        int r = read_next(c, path, &index, ret);
        if (r)
            return r;
        const struct deployment *d = *ret;
        const struct diagnosis *problem =
            d->status == DEPLOYMENT_SUCCESSFUL
                ? NULL
                : find_job_problem(c, d->ns, d->job_id, d->job_version);
        if (s.live) {
            update_screen(&s, arena_printf(c->arena, "%s%s%s", deployment_text(c, d),
                                           problem ? "\n\n" : "",
                                           problem ? diagnosis_text(c, problem, true) : ""));
        } else {
            update_screen(&s, arena_printf(c->arena, "    %s", line_text(c, d)));
            say_new_problem(c, problem, &last_problem);
        }
    } while (!deployment_terminal(*ret) && (*ret)->status != DEPLOYMENT_BLOCKED);
    if (!s.live)
        say("\n%s", deployment_text(c, *ret));
    return 0;
}

int deployment_follow(struct cli *c, const struct uuid *id)
{
    struct deployment *d;
    say("==> Monitoring deployment \"%s\"", id_short(c, id));
    int r = follow_until_done(c, id, &d);
    if (r || d->status == DEPLOYMENT_SUCCESSFUL || d->status == DEPLOYMENT_BLOCKED)
        return r;
    bool reverts = strstr(nonull(d->status_description), " - rolling back to job version ");
    struct deployment *next = reverts ? find_revert(c, d) : NULL;
    if (next) {
        say("\n==> Reverting the job: monitoring deployment \"%s\"", id_short(c, &next->id));
        follow_until_done(c, &next->id, &next);
    }
    return 1;
}

/* --- multiregion deployments --- */

static int follow_region(struct cli *c, const struct region_status *s)
{
    say("\n==> Region \"%s\"", s->region);
    return s->d ? deployment_follow(c, &s->d->id) : fail(c, "    %s", s->error);
}

/* Waits for a region's deployment to be unblocked after all regions have rolled out. */
static int await_region(struct cli *c, const struct region_status *s)
{
    struct deployment *d;
    uint64_t index = 0;
    do {
        if (read_next(c, deployment_path(c, &s->d->id), &index, &d))
            return 1;
    } while (!deployment_terminal(d));
    say("==> Region \"%s\": %s", s->region, nonull(d->status_description));
    return d->status != DEPLOYMENT_SUCCESSFUL;
}

int deployment_follow_all(struct cli *c, const struct uuid *id)
{
    const char *own_region = c->region;
    struct region_status *s;
    struct deployment *d;
    uint64_t index = 0;
    int r = read_next(c, deployment_path(c, id), &index, &d);
    if (r)
        return r;
    size_t n = deployment_regions(c, d, &s);
    if (!n)
        return deployment_follow(c, id);
    for (size_t i = 0; r == 0 && i < 2 * n; i++) {
        c->region = s[i % n].region;
        r = (i < n ? follow_region : await_region)(c, &s[i % n]);
    }
    c->region = own_region;
    return r;
}
