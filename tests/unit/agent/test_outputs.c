// SPDX-License-Identifier: Apache-2.0
/* Tests the agent's log outputs and metric sinks. */
#include "tests/unit/cmocka_all.h"

#include <fcntl.h>
#include <glob.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <netinet/in.h>

#include "agent/log_file.h"
#include "agent/log_outputs.h"
#include "agent/metric_sinks.h"
#include "base/log.h"

static char dir[] = "/tmp/outputs-XXXXXX";

static const char *content(const char *name)
{
    static char text[4096];
    char path[300];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    cleanup_fd int fd = open(path, O_RDONLY);
    ssize_t n = fd < 0 ? 0 : read(fd, text, sizeof(text) - 1);
    text[MAX(n, 0)] = '\0';
    return fd < 0 ? NULL : text;
}

static size_t put_aside(void)
{
    char pattern[300];
    glob_t all = {0};
    snprintf(pattern, sizeof(pattern), "%s/agent-*.log", dir);
    size_t n = glob(pattern, 0, NULL, &all) == 0 ? all.gl_pathc : 0;
    globfree(&all);
    return n;
}

static void a_log_file_that_is_full_or_old_is_put_aside(void **state)
{
    char path[300];
    snprintf(path, sizeof(path), "%s/agent.log", dir);
    nsec_t now = now_wall();
    struct log_file f = {
        .path = path, .max_bytes = 6, .max_files = 2, .max_age = NSEC_HOUR, .fd = -1};
    assert_int_equal(log_file_write(&f, str_of("one\n"), now), 0);
    assert_int_equal(log_file_write(&f, str_of("two\n"), now), 0);
    assert_int_equal(put_aside(), 0);
    assert_int_equal(log_file_write(&f, str_of("three\n"), ++now), 0);
    assert_string_equal(content("agent.log"), "three\n");
    assert_int_equal(put_aside(), 1);
    for (int i = 0; i < 4; i++)
        assert_int_equal(log_file_write(&f, str_of("again\n"), ++now), 0);
    assert_int_equal(put_aside(), 2);
    f.max_bytes = 0;
    assert_int_equal(log_file_write(&f, str_of("young\n"), ++now), 0);
    assert_string_equal(content("agent.log"), "again\nyoung\n");
    assert_int_equal(log_file_write(&f, str_of("old\n"), now + 2 * NSEC_HOUR), 0);
    assert_string_equal(content("agent.log"), "old\n");
    log_file_close(&f); /* A reload does this, because the file may have been rotated. */
    assert_int_equal(unlink(path), 0);
    assert_int_equal(log_file_write(&f, str_of("new\n"), now + 2 * NSEC_HOUR), 0);
    assert_string_equal(content("agent.log"), "new\n");
    log_file_close(&f);
}

static void half_a_line_is_taken_back(void **state)
{
    char path[300];
    struct rlimit old, little;
    snprintf(path, sizeof(path), "%s/full.log", dir);
    struct log_file f = {.path = path, .fd = -1};
    assert_int_equal(log_file_write(&f, str_of("one\n"), now_wall()), 0);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    little = (struct rlimit){6, old.rlim_max}; /* simulates a disk with two free bytes */
    void (*before)(int) = signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &little), 0);
    int r = log_file_write(&f, str_of("three\n"), now_wall());
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    signal(SIGXFSZ, before);
    assert_int_equal(r, -EFBIG);
    assert_string_equal(content("full.log"), "one\n");
    assert_int_equal(log_file_write(&f, str_of("four\n"), now_wall()), 0);
    assert_string_equal(content("full.log"), "one\nfour\n");
    log_file_close(&f);
}

static void a_file_that_cannot_be_put_aside_is_written_on(void **state)
{
    char path[300], long_name[256];
    memset(long_name, 'x', 250); /* With a timestamp added, the name exceeds the limit. */
    long_name[250] = '\0';
    snprintf(path, sizeof(path), "%s/%.*s", dir, 250, long_name);
    struct log_file f = {.path = path, .max_bytes = 1, .fd = -1};
    assert_int_equal(log_file_write(&f, str_of("one\n"), now_wall()), 0);
    assert_int_equal(log_file_write(&f, str_of("two\n"), now_wall()), 0);
    assert_string_equal(content(long_name), "one\ntwo\n");
    log_file_close(&f);
    unlink(path);
}

static void a_directory_stands_for_a_file_in_it(void **state)
{
    char path[300];
    snprintf(path, sizeof(path), "%s/", dir);
    struct log_file f = {.path = path, .fd = -1};
    assert_int_equal(log_file_write(&f, str_of("x\n"), now_wall()), 0);
    assert_string_equal(content("nomad.log"), "x\n");
    log_file_close(&f);
    f.path = "/nonexistent/x.log";
    assert_true(log_file_write(&f, str_of("x\n"), now_wall()) < 0);
}

static void facilities_have_the_names_of_syslog(void **state)
{
    assert_true(log_facility("LOCAL0") > 0);
    assert_int_equal(log_facility("local0"), log_facility("LOCAL0"));
    assert_int_equal(log_facility("nope"), -1);
}

/* ---- metrics ---- */

static const struct metric_label labels[] = {{"job", "we b"}, {"task", "t:1"}};
static const struct metric used = {
    .name = "nomad.client.allocs.x", .value = 1.5, .labels = labels, .n_labels = 2};

static void lines_are_what_statsd_and_datadog_read(void **state)
{
    static const struct metric count = {.name = "a.b", .kind = METRIC_COUNTER, .value = 3},
                               sample = {.name = "a.b", .kind = METRIC_SAMPLE, .value = 3};
    const char *tags[] = {"team:web"};
    const struct strs all = {tags, 1};
    struct buf b = {0};
    metric_line(&b, METRIC_STATSD, &used, &all);
    metric_line(&b, METRIC_STATSD, &count, &all);
    metric_line(&b, METRIC_STATSD, &sample, &all);
    metric_line(&b, METRIC_DATADOG, &used, &all);
    metric_line(&b, METRIC_DATADOG, &count, &all);
    metric_line(&b, METRIC_DATADOG, &sample, NULL);
    assert_string_equal(b.p, "nomad.client.allocs.x.we_b.t_1:1.500000|g\n"
                             "a.b:3.000000|c\n"
                             "a.b:3.000000|ms\n"
                             "nomad.client.allocs.x:1.500000|g|#job:we_b,task:t_1,team:web\n"
                             "a.b:3|c|#team:web\n"
                             "a.b:3.000000|ms\n");
    buf_free(&b);
}

static void prefixes_say_which_metrics_there_are(void **state)
{
    const char *filter[] = {"-nomad.raft", "+nomad.raft.apply", "-nomad.raft.apply.x"};
    struct telemetry t = {.prefix_filter = {filter, 3}, .filter_default = true};
    const struct metric_rules r = {.t = &t};
    assert_true(metric_is_wanted(&r, "nomad.uptime"));
    assert_false(metric_is_wanted(&r, "nomad.raft.is_leader"));
    assert_true(metric_is_wanted(&r, "nomad.raft.apply"));
    assert_false(metric_is_wanted(&r, "nomad.raft.apply.xyz"));
    t.filter_default = false;
    assert_false(metric_is_wanted(&r, "nomad.uptime"));
}

static void counters_and_samples_are_summed_up(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct telemetry t = {.filter_default = true};
    const struct metric_rules r = {.t = &t, .host = "h"};
    struct metric_set s = {.rules = &r, .arena = a};
    struct buf b = {0};
    for (int i = 1; i <= 3; i++)
        metric_record(&(struct metric){.name = "nomad.s", .kind = METRIC_SAMPLE, .value = i});
    metric_count("nomad.c", 2);
    metric_count("nomad.c", 3);
    metric_set_add(&s, &used);
    metrics_foreach(metric_set_add, &s, now_mono());
    metric_set_sort(&s);
    metric_set_prometheus(&s, &b);
    assert_string_equal(b.p, "# HELP nomad_c nomad_c\n"
                             "# TYPE nomad_c counter\n"
                             "nomad_c 5\n"
                             "# HELP nomad_client_allocs_x nomad_client_allocs_x\n"
                             "# TYPE nomad_client_allocs_x gauge\n"
                             "nomad_client_allocs_x{job=\"we b\",task=\"t:1\",host=\"h\"} 1.5\n"
                             "# HELP nomad_s nomad_s\n"
                             "# TYPE nomad_s summary\n"
                             "nomad_s{quantile=\"0.5\"} 2\n"
                             "nomad_s{quantile=\"0.9\"} 3\n"
                             "nomad_s{quantile=\"0.99\"} 3\n"
                             "nomad_s_sum 6\n"
                             "nomad_s_count 3\n");
    buf_free(&b);
    metric_set_json(&s, 0, &b);
    assert_non_null(strstr(b.p, "\"Counters\":[{\"Name\":\"nomad.c\",\"Count\":2,\"Rate\":0.5,"
                                "\"Sum\":5,\"Min\":2,\"Max\":3,\"Mean\":2.5,"));
    assert_non_null(strstr(b.p, "\"Samples\":[{\"Name\":\"nomad.s\",\"Count\":3,\"Rate\":0.6,"
                                "\"Sum\":6,\"Min\":1,\"Max\":3,\"Mean\":2,\"Stddev\":1,"));
    buf_free(&b);
    vec_free(&s.all);
    /* Metrics with labels expire, because their source may no longer exist. */
    metric_record(&(struct metric){
        .name = "nomad.gone", .kind = METRIC_COUNTER, .value = 1, .labels = labels, .n_labels = 2});
    s.all.n = 0;
    metrics_foreach(metric_set_add, &s, now_mono() + 2 * NSEC_MIN);
    assert_int_equal(s.all.n, 2);
    vec_free(&s.all);
}

static int set_up(void **state)
{
    return mkdtemp(dir) ? 0 : -1;
}

static int tear_down(void **state)
{
    char command[64];
    snprintf(command, sizeof(command), "rm -r %s", dir);
    return system(command);
}

static unsigned n_warnings;

static void count_warning_cb(enum log_level level, const char *subsystem, const char *message)
{
    if (strstr(message, "are dropped"))
        n_warnings++;
}

static void dropped_metrics_are_reported_once(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_fd int fd = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    assert_int_equal(bind(fd, (void *)&at, sizeof(at)), 0);
    assert_int_equal(getsockname(fd, (void *)&at, &(socklen_t){sizeof(at)}), 0);
    const struct telemetry t = {.filter_default = true,
                                .statsd_address =
                                    arena_printf(a, "127.0.0.1:%u", ntohs(at.sin_port))};
    const struct metric_rules rules = {.t = &t, .host = "h"};
    const struct metric large = {.name = arena_printf(a, "%0*d", 1 << 20, 0)};
    struct metric_sinks *sinks;
    log_tap(LOGL_WARN, count_warning_cb);
    assert_int_equal(metric_sinks_new(&rules, &sinks), 0);
    for (int i = 0; i < 20; i++)
        metric_sinks_send(sinks, &large);
    metric_sinks_free(sinks);
    log_tap(LOGL_WARN, NULL);
    assert_int_equal(n_warnings, 1);
}

static void the_timestamp_has_the_configured_formats(void **state)
{
    static const char *const cases[][2] = {
        {"both", "{\"Timestamp\":\"2023-11-14T22:13:20Z\",\"timestamp\":\"2023-11-14 22:13:20 "
                 "+0000 UTC\",\"Gauges\""},
        {"nomad", "{\"Timestamp\":\"2023-11-14 22:13:20 +0000 UTC\",\"Gauges\""},
        {"rfc3339", "{\"Timestamp\":\"2023-11-14T22:13:20Z\",\"Gauges\""},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct telemetry t = {.timestamp_format = cases[i][0]};
        const struct metric_set s = {.rules = &(struct metric_rules){.t = &t}};
        cleanup_buf struct buf b = {0};
        metric_set_json(&s, 1700000000 * NSEC_SEC, &b);
        if (!has_prefix(b.p, cases[i][1]))
            fail_msg("%s: %s", cases[i][0], b.p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_timestamp_has_the_configured_formats),
        cmocka_unit_test(a_log_file_that_is_full_or_old_is_put_aside),
        cmocka_unit_test(half_a_line_is_taken_back),
        cmocka_unit_test(a_file_that_cannot_be_put_aside_is_written_on),
        cmocka_unit_test(a_directory_stands_for_a_file_in_it),
        cmocka_unit_test(facilities_have_the_names_of_syslog),
        cmocka_unit_test(lines_are_what_statsd_and_datadog_read),
        cmocka_unit_test(prefixes_say_which_metrics_there_are),
        cmocka_unit_test(counters_and_samples_are_summed_up),
        cmocka_unit_test(dropped_metrics_are_reported_once),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
