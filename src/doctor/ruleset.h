// SPDX-License-Identifier: Apache-2.0
/* Predicts what the kernel's input filter does with the first packet of a connection. Listings of
 * nftables and iptables are parsed into one form, which also covers firewalld and ufw because they
 * generate such rules. A condition that is not understood is followed both ways, so a prediction
 * may have several outcomes. All functions are pure, and all memory is in the rule set's arena. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

enum packet_field {
    PACKET_UNKNOWN,
    PACKET_FAMILY,   /* "ipv4" or "ipv6" */
    PACKET_PROTOCOL, /* "tcp" or "udp" */
    PACKET_PORT,     /* The destination port. */
    PACKET_SOURCE,
    PACKET_DESTINATION,
    PACKET_INTERFACE,
    PACKET_STATE,        /* Always "new". */
    PACKET_STATUS,       /* A new connection has no conntrack status. */
    PACKET_ADDRESS_TYPE, /* Always "local". */
};

struct rule_condition {
    enum packet_field field;
    bool is_negated;
    /* Alternatives such as "tcp", "80-90", "10.0.0.0/8" or "eth*". NULL is an unknown value. */
    struct strs values;
};

enum rule_action {
    RULE_CONTINUE,
    RULE_ACCEPT,
    RULE_DROP,
    RULE_RETURN,
    RULE_JUMP,
    RULE_GOTO,
    RULE_UNKNOWN
};

struct ruleset_rule {
    struct objs conditions; /* struct rule_condition */
    enum rule_action action;
    const struct ruleset_chain *target;
};

struct ruleset_chain {
    const char *family, *table, *name; /* For example "inet", "filter" and "input". */
    const char *program;               /* The iptables variant that owns it, or NULL. */
    bool is_input, drops_by_default;
    struct objs rules; /* struct ruleset_rule */
};

struct ruleset {
    struct arena *arena;
    struct omap chains; /* struct ruleset_chain */
};

/* Adds the output of "nft --json list ruleset". Returns -EINVAL for any other text. */
int ruleset_parse_nft(struct ruleset *s, struct str json, struct err *err);
/* Adds the output of "PROGRAM-save -t filter". `family` is "ip" or "ip6". Returns false if the
 * output has no INPUT chain. */
bool ruleset_parse_iptables(struct ruleset *s, const char *program, const char *family,
                            struct str saved);

/* Returns a chain, and creates an empty one if it is missing. `program` is NULL for nftables. */
struct ruleset_chain *ruleset_get_chain(struct ruleset *s, const char *program, const char *family,
                                        const char *table, const char *name);
/* The parsers build rules with these functions, which copy the last argument. */
void ruleset_add_condition(struct ruleset *s, struct ruleset_rule *rule,
                           const struct rule_condition *c);
void ruleset_add_rule(struct ruleset *s, struct ruleset_chain *chain,
                      const struct ruleset_rule *rule);

struct ruleset_packet {
    const char *protocol, *destination;
    const char *interface, *source; /* NULL stands for any. */
    unsigned first_port, last_port;
};

enum ruleset_outcome { RULESET_OPEN, RULESET_UNCERTAIN, RULESET_CLOSED };

struct ruleset_verdict {
    enum ruleset_outcome outcome; /* The worst outcome among the ports. */
    const char *chain;            /* The chain whose rule drops the packet, or NULL for a policy. */
    const char *zone;             /* The firewalld zone that the packet enters, or NULL. */
};

/* Follows the packets through one input chain. The work is bounded. */
struct ruleset_verdict ruleset_evaluate(const struct ruleset_chain *input,
                                        const struct ruleset_packet *packet);
