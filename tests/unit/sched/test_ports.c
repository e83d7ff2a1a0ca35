// SPDX-License-Identifier: Apache-2.0
/* Tests which static and dynamic ports the placer hands out. */
#include "sched/place/host_ports.h"
#include "sched/place/ledger_impl.h"
#include "tests/unit/cmocka_all.h"

#include "placing.h"

static void static_ports_collide(void **state)
{
    WORLD(w, 3, 4);
    port(w, &network(w)->reserved_ports, "http", 8080, 0);
    w->nodes[1]->reserved = model_new(&reserved_resources_schema, w->a);
    w->nodes[1]->reserved->networks = model_new(&reserved_networks_schema, w->a);
    w->nodes[1]->reserved->networks->host_ports = "22, 8000-8100";
    feed(w);
    ask_count(w, 4);
    place(w);
    assert_int_equal(w->r->allocs.n, 2);
    const struct port_mapping *m = placed(w, 0)->resources->shared->ports.items[0];
    assert_string_equal(m->label, "http");
    assert_int_equal(m->value, 8080);
    assert_int_equal(
        number(&failure(w)->dimension_exhausted, "network: reserved port collision http=8080"), 3);
    assert_int_equal(failure(w)->nodes_exhausted, 3);
}

/* The node has a "public" and a "private" address, and "inner" on the latter. */
static void three_networks(struct world *w, struct node *n)
{
    static const char *const addresses[][3] = {
        {"public", "192.0.2.1", "443"}, {"private", "10.0.0.1", ""}, {"inner", "10.0.0.1", ""}};
    struct node_network *net = model_new(&node_network_schema, w->a);
    for (size_t i = 0; i < ARRAY_LEN(addresses); i++) {
        struct node_address *x = model_new(&node_address_schema, w->a);
        x->alias = addresses[i][0];
        x->address = addresses[i][1];
        x->reserved_ports = addresses[i][2];
        objs_add(w->a, &net->addresses, x);
    }
    objs_add(w->a, &n->resources->node_networks, net);
}

static size_t place_port(struct world *w, struct port *p, const char *host_network, int64_t value)
{
    p->host_network = host_network;
    p->value = value;
    w->n_requests = 0;
    ask(w, "web.g[0]");
    place(w);
    return w->r->allocs.n;
}

static void a_static_port_is_taken_on_its_own_address_only(void **state)
{
    WORLD(w, 1, 1);
    port(w, &network(w)->reserved_ports, "http", 8080, 0);
    struct port *p =
        ((struct network_resource *)fx_group(w->job)->networks.items[0])->reserved_ports.items[0];
    three_networks(w, w->nodes[0]);
    w->nodes[0]->reserved = model_new(&reserved_resources_schema, w->a);
    w->nodes[0]->reserved->networks = model_new(&reserved_networks_schema, w->a);
    w->nodes[0]->reserved->networks->host_ports = "21 22";
    feed(w);
    static const struct {
        const char *network, *address;
        int64_t port;
        size_t fits;
    } steps[] = {
        {"public", "192.0.2.1", 8080, 1},
        {"public", "", 8080, 0},
        {"private", "10.0.0.1", 8080, 1},
        {"inner", "", 8080, 0},
        {"public", "", 443, 0},
        {"private", "10.0.0.1", 443, 1},
        {"public", "", 22, 0},
        {"private", "", 22, 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        assert_int_equal(place_port(w, p, steps[i].network, steps[i].port), steps[i].fits);
        if (!steps[i].fits)
            continue;
        struct allocation *x = placed(w, 0);
        const struct port_mapping *m = x->resources->shared->ports.items[0];
        assert_string_equal(m->host_ip, steps[i].address);
        if (i % 4 == 0) /* as claimed, and as the log has it */
            assert_int_equal(ledger_alloc(w->ledger, NULL, x), 0);
    }
    p->ignore_collision = true;
    assert_int_equal(place_port(w, p, "public", 8080), 1);
}

static void a_host_network_can_be_named_by_the_node(void **state)
{
    static const struct {
        const char *network, *address;
    } rows[] = {
        {"${meta.net}", "10.0.0.1"}, {"${attr.unique.net}", "192.0.2.1"},
        {"${meta.missing}", NULL},   {"${meta.other}", NULL},
        {"${meta.empty}", NULL},     {"${NOMAD_META_net}", NULL},
    };
    WORLD(w, 1, 1);
    port(w, &network(w)->reserved_ports, "http", 8080, 0);
    struct port *p =
        ((struct network_resource *)fx_group(w->job)->networks.items[0])->reserved_ports.items[0];
    three_networks(w, w->nodes[0]);
    smap_set(w->a, &w->nodes[0]->meta, "net", "private");
    smap_set(w->a, &w->nodes[0]->meta, "other", "elsewhere");
    smap_set(w->a, &w->nodes[0]->meta, "empty", "");
    smap_set(w->a, &w->nodes[0]->attributes, "unique.net", "public");
    feed(w);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(place_port(w, p, rows[i].network, 8080 + (int64_t)i), !!rows[i].address);
        if (!rows[i].address)
            continue;
        const struct port_mapping *m = placed(w, 0)->resources->shared->ports.items[0];
        assert_string_equal(m->host_ip, rows[i].address);
        const struct network_resource *n = placed(w, 0)->resources->shared->networks.items[0];
        assert_string_equal(((struct port *)n->reserved_ports.items[0])->host_network,
                            i == 0 ? "private" : "public");
    }
    assert_int_equal(place_port(w, p, "private", 9000), 1);
    assert_int_equal(place_port(w, p, "${meta.net}", 9000), 0);
}

static void dynamic_ports_are_used_twice_only_where_addresses_differ(void **state)
{
    WORLD(w, 1, 1);
    port(w, &network(w)->dynamic_ports, "http", 0, 0);
    struct port *p =
        ((struct network_resource *)fx_group(w->job)->networks.items[0])->dynamic_ports.items[0];
    three_networks(w, w->nodes[0]);
    w->nodes[0]->resources->min_dynamic_port = 30000;
    w->nodes[0]->resources->max_dynamic_port = 30002;
    feed(w);
    int64_t sum = 0;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(place_port(w, p, i % 2 ? "private" : "public", 0), 1);
        sum += ((struct port_mapping *)placed(w, 0)->resources->shared->ports.items[0])->value;
    }
    assert_int_equal(sum, 90003); /* each once */
    assert_int_equal(place_port(w, p, "public", 0), 1);
    assert_int_equal(place_port(w, p, "public", 0), 0);
    assert_int_equal(place_port(w, p, "inner", 0), 1);
    assert_int_equal(place_port(w, p, "private", 0), 1);
    assert_int_equal(place_port(w, p, "private", 0), 0);
}

static void dynamic_ports_are_distinct_and_run_out(void **state)
{
    WORLD(w, 1, 6);
    struct network_resource *n = network(w);
    port(w, &n->dynamic_ports, "a", 0, -1);
    port(w, &n->dynamic_ports, "b", 0, 80);
    w->nodes[0]->resources->min_dynamic_port = 30000;
    w->nodes[0]->resources->max_dynamic_port = 30008;
    feed(w);
    ask_count(w, 6);
    place(w);
    assert_int_equal(w->r->allocs.n, 4);
    bool seen[9] = {false};
    for (size_t i = 0; i < 4; i++) {
        const struct allocated_shared *s = placed(w, i)->resources->shared;
        for (size_t k = 0; k < 2; k++) {
            const struct port_mapping *m = s->ports.items[k];
            assert_in_range(m->value, 30000, 30008);
            assert_false(seen[m->value - 30000]);
            seen[m->value - 30000] = true;
            assert_int_equal(m->to, k == 0 ? m->value : 80);
        }
        const struct network_resource *nr = s->networks.items[0];
        assert_int_equal(((struct port *)nr->dynamic_ports.items[0])->value,
                         ((struct port_mapping *)s->ports.items[0])->value);
    }
    assert_int_equal(
        number(&failure(w)->dimension_exhausted, "network: dynamic port selection failed"), 1);
}

static void an_update_does_not_inherit_a_port_that_was_only_shared(void **state)
{
    WORLD(w, 1, 1);
    struct objs *ports = &network(w)->reserved_ports;
    port(w, ports, "http", 8080, 0);
    struct port *p = ports->items[0];
    struct allocation *holders[2];
    feed(w);
    struct place_request *q = ask(w, "web.g[0]");
    for (size_t i = 0; i < ARRAY_LEN(holders); i++) {
        p->ignore_collision = i == 1;
        place(w);
        holders[i] = placed(w, 0);
        assert_int_equal(ledger_alloc(w->ledger, NULL, holders[i]), 0);
    }
    p->ignore_collision = false;
    q->stop_reason = STOP_UPDATING;
    q->previous = holders[1];
    place(w);
    assert_int_equal(w->r->allocs.n, 0);

    q->previous = holders[0]; /* The owner can still be updated. */
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(ledger_alloc(w->ledger, NULL, placed(w, 0)), 0);
    assert_int_equal(ledger_alloc(w->ledger, placed(w, 0), NULL), 0);
    assert_int_equal(ledger_alloc(w->ledger, holders[0], NULL), 0);

    q->previous = holders[1]; /* Now it is the only holder. */
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void a_node_forgets_the_addresses_that_it_no_longer_has(void **state)
{
    WORLD(w, 1, 1);
    feed(w);
    const struct uuid id = w->nodes[0]->id;
    struct host_ports *ports =
        (struct host_ports *)w->ledger->rows[COUNTABLE_PORTS] + ledger_slot(w->ledger, &id);
    for (int round = 0; round < 10; round++) {
        struct node *n = model_copy(&node_schema, w->a, w->nodes[0]);
        struct node_network *net = model_new(&node_network_schema, w->a);
        for (int i = 0; i < 20; i++) {
            struct node_address *x = model_new(&node_address_schema, w->a);
            x->address = arena_printf(w->a, "10.0.%d.%d", round, i);
            x->reserved_ports = arena_printf(w->a, "80,80,%d", 100 + round);
            objs_add(w->a, &net->addresses, x);
        }
        objs_add(w->a, &n->resources->node_networks, net);
        assert_int_equal(ledger_node(w->ledger, &id, n), 0);
        assert_int_equal(host_ports_count(ports, NULL, 80), 40);
        assert_int_equal(host_ports_count(ports, NULL, 99 + round), 0);
        assert_int_equal(host_ports_count(ports, "10.0.3.7", 80), round == 3 ? 2 : 0);
    }
    assert_int_equal(ports->by_text.n, 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_forgets_the_addresses_that_it_no_longer_has),
        cmocka_unit_test(static_ports_collide),
        cmocka_unit_test(a_static_port_is_taken_on_its_own_address_only),
        cmocka_unit_test(a_host_network_can_be_named_by_the_node),
        cmocka_unit_test(dynamic_ports_are_used_twice_only_where_addresses_differ),
        cmocka_unit_test(dynamic_ports_are_distinct_and_run_out),
        cmocka_unit_test(an_update_does_not_inherit_a_port_that_was_only_shared),
    };
    return cmocka_run_group_tests_name("sched-ports", tests, NULL, NULL);
}
