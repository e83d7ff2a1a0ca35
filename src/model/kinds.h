// SPDX-License-Identifier: Apache-2.0
/* The kinds of stored objects that have a name, a row each. State, log entries, RPC messages and
 * methods, HTTP routes and the command line make their part of a kind from its row. What is special
 * to a kind is in the rows of server/apply/object_rules.h. The struct begins with `name` and
 * `description` and has `create_index` and `modify_index`.
 *
 *   type      the struct, whose schema is type_schema
 *   ID        of TABLE_ID (state/state.h) and CMD_ID (server/apply/command.h)
 *   text      what messages call it
 *   table, entry, number
 *             in stored data, never reused: the table, the type of log entry, and the entry's field
 *             of objects
 *   Type      begins the names of its RPC messages
 *   Service, List
 *             the methods are Service.List, Service.GetOne, .UpsertMany and .DeleteMany
 *   One, Many, Names
 *             fields of the messages: the object, the list, the names to delete
 *   read, write, erase
 *             capability for the methods
 *   many, one paths below /v1/ of the list, and of an object without its name
 *   missing   answer to a GET of what is not there */
#pragma once

/* clang-format off */
#define NAMED_KINDS(KIND)                                                                          \
    KIND(namespace, NAMESPACES, "namespace", 7, 12, 30,                                            \
         "Namespace", "Namespace", "ListNamespaces", "Namespace", "Namespaces", "Namespaces",      \
         CAP_ANY_IN_NAMESPACE, CAP_MANAGEMENT, CAP_MANAGEMENT,                                     \
         "namespaces", "namespace", "Namespace not found")                                         \
    KIND(node_pool, NODE_POOLS, "node pool", 12, 13, 31,                                           \
         "NodePool", "NodePool", "List", "NodePool", "NodePools", "Names",                         \
         CAP_READ_NODE_POOL, CAP_WRITE_NODE_POOL, CAP_DELETE_NODE_POOL,                            \
         "node/pools", "node/pool", "node pool not found")                                         \
    KIND(acl_policy, ACL_POLICIES, "ACL policy", 17, 29, 30,                                       \
         "ACLPolicy", "ACL", "ListPolicies", "Policy", "Policies", "Names",                        \
         CAP_SIGNED_IN, CAP_MANAGEMENT, CAP_MANAGEMENT,                                            \
         "acl/policies", "acl/policy", "ACL policy not found")                                    \
    KIND(quota, QUOTAS, "quota", 25, 38, 30,                                                       \
         "QuotaSpec", "Quota", "ListQuotaSpecs", "QuotaSpec", "QuotaSpecs", "Names",               \
         CAP_QUOTA_READ, CAP_QUOTA_WRITE, CAP_QUOTA_WRITE,                                         \
         "quotas", "quota", "quota not found")
/* clang-format on */

/* The lowest numbers that are free for a kind; `number` is 30 for those to come. */
enum { NEXT_TABLE = 30, NEXT_ENTRY = 46 };
