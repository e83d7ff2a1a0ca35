# SPDX-License-Identifier: Apache-2.0
"""Mutants of the simulators themselves."""

from mutation.mutant import Case, Mutant, Search

MUTANTS = [
    Mutant(
        "a server without its old log is another server",
        "tests/sim/raft/trouble.c",
        "    n->r.id.b[1]++;\n",
        "",
        Case("raft-sim_faults", "a_removed_server_whose_disk_is_wiped_gets_a_new_id"),
    ),
    Mutant(
        "faults of the consensus simulation do not draw from a link's stream",
        "tests/sim/raft/trouble.c",
        "random_stream_fork(&s->faults)",
        "random_stream_fork(&s->nodes[0].links[1])",
        Search("raft_sim", "--check-streams", bound=20),
    ),
    Mutant(
        "a leader begins once all of the log is applied",
        "tests/sim/region/voter.c",
        "if (leads && !m->led_term && m->r.applied >= raft_noop_index(m->r.raft))",
        "if (leads && !m->led_term)",
        Search("region_sim", "", bound=200),
    ),
    Mutant(
        "network delays do not draw from the stream of the users' actions",
        "tests/sim/region/post.c",
        "struct random_stream *link = &g->links[from][to];",
        "struct random_stream *link = &g->users;",
        Search("region_sim", "--check-streams", bound=20),
    ),
    Mutant(
        "users act at times that do not depend on the server's timers",
        "tests/sim/server/alone.c",
        "        w->v.now = until;\n",
        "        w->v.now = MAX(until, venv_next(&w->v) - 1);\n",
        Search("server_sim", "--no-kills --check-streams", bound=20),
    ),
]
