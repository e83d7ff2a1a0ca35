// SPDX-License-Identifier: Apache-2.0
/* Tests `nomad ui` and -ui with a fake browser that reports its URL. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define NODE "aaaaaaaa-2222-3333-4444-555555555555"
#define SECRET "bbbbbbbb-2222-3333-4444-555555555555"

static char dir[] = "/tmp/nomad-web-XXXXXX", browser[80], address[80];

static const struct canned agent[] = {
    {"PUT", "/v1/search", 200, "{\"Matches\":{\"jobs\":[],\"nodes\":[\"" NODE "\"],\"evals\":[]}}"},
    {"PUT", "/v1/acl/token/onetime", 200,
     "{\"OneTimeToken\":{\"OneTimeSecretID\":\"" SECRET "\"},\"Index\":7}"},
    {"GET", "/v1/jobs", 200, "[]"},
    {NULL},
};

static int setup(void **state)
{
    assert_non_null(mkdtemp(dir));
    snprintf(browser, sizeof(browser), "%s/xdg-open", dir);
    snprintf(address, sizeof(address), "%s/xdg-open.url", dir);
    FILE *f = fopen(browser, "w");
    fputs("#!/bin/sh\nprintf %s \"$1\" >\"$0.url\"\n", f);
    fclose(f);
    assert_int_equal(chmod(browser, 0700), 0);
    assert_int_equal(mkfifo(address, 0600), 0);
    setenv("PATH", dir, 1);
    fake_start(agent);
    return 0;
}

static int teardown(void **state)
{
    fake_stop();
    unlink(address);
    unlink(browser);
    return rmdir(dir);
}

/* Returns the URL that the browser received, relative to the agent's address. */
static const char *opened(void)
{
    static char url[512];
    int fd = open(address, O_RDONLY); /* blocks until the browser writes */
    ssize_t n = fd < 0 ? -1 : read(fd, url, sizeof(url) - 1);
    assert_true(n > 0);
    /* Otherwise the next call could meet this writer instead of its own. */
    char rest;
    assert_int_equal(read(fd, &rest, 1), 0);
    close(fd);
    url[MAX(n, 0)] = '\0';
    const char *port = strrchr(url, ':');
    return port + 1 + strspn(port + 1, "0123456789");
}

static void a_browser_gets_the_address_that_nomad_would_give_it(void **state)
{
    static const struct {
        const char *line, *url, *out, *err;
    } cases[] = {
        {"ui", "", "Opening URL \"http://", ""},
        {"ui -namespace=ops -authenticate aaaa", "/ui/clients/" NODE "?namespace=ops&ott=" SECRET,
         "?namespace=ops\" with one-time token", ""},
        {"job status -ui", "/ui/jobs", "No running jobs\n",
         "\n\n==> View and manage Nomad jobs in the Web UI: http://"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_cli(cases[i].line);
        assert_int_equal(r.code, 0);
        assert_non_null(strstr(r.out, cases[i].out));
        assert_non_null(strstr(r.err, cases[i].err));
        assert_null(strstr(r.out, SECRET));
        assert_string_equal(opened(), cases[i].url);
    }
}

static void without_a_browser_the_address_is_said(void **state)
{
    setenv("PATH", "/nowhere", 1);
    struct ran r = run_cli("ui -show-url -authenticate");
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.out, "?ott=" SECRET "\n"));
    r = run_cli("ui");
    assert_int_equal(r.code, 1);
    assert_non_null(strstr(r.err, "Error opening URL"));
    r = run_cli("job status -ui");
    assert_int_equal(r.code, 0);
    assert_non_null(strstr(r.err, "Failed to open browser"));
    assert_non_null(strstr(r.err, "/ui/jobs\n"));
    r = run_cli("job status");
    assert_string_equal(r.err, "");
    setenv("PATH", dir, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_browser_gets_the_address_that_nomad_would_give_it),
        cmocka_unit_test(without_a_browser_the_address_is_said),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
